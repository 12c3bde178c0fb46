package data

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/brokers"
)

// addBrokersFlags adds the flags of commands that are Kafka clients.
func addBrokersFlags(f *pflag.FlagSet, c *brokers.Config) {
	f.StringSliceVarP(&c.Addresses, "brokers", "b", c.Addresses, "bootstrap addresses, HOST:PORT")
	f.BoolVar(&c.TLS, "tls", c.TLS, "connect to the brokers over TLS")
	f.StringVar(&c.CA, "tls-ca", c.CA, "PEM file of the authority that signed the brokers' certificates; turns TLS on; default: the system's trusted authorities")
	f.StringVar(&c.Cert, "tls-cert", c.Cert, "PEM file with the certificate that this client presents to the brokers; turns TLS on")
	f.StringVar(&c.Key, "tls-key", c.Key, "PEM file with its key")
	f.StringVar(&c.User, "sasl-user", c.User, "user, for a listener with logins")
	f.StringVar(&c.PasswordFile, "sasl-password-file", c.PasswordFile, "file with the user's password")
	f.StringVar(&c.Mechanism, "sasl-mechanism", c.Mechanism, strings.Join(brokers.Mechanisms, ", "))
	addAlias(f, "sasl-user", "user", "")
	addAdvice(f, "password", "", "other users could see it: write it into a file, and name that with --sasl-password-file")
	addAlias(f, "brokers", "bootstrap-server", "")
}
