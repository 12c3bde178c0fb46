package brokers

import (
	"strings"

	"github.com/spf13/pflag"
)

// AddFlags adds the flags that say where the brokers are, and how to log in there.
func (c *Config) AddFlags(f *pflag.FlagSet) {
	f.StringSliceVarP(&c.Addresses, "brokers", "b", c.Addresses, "bootstrap addresses, HOST:PORT")
	f.BoolVar(&c.TLS, "tls", c.TLS, "connect to the brokers over TLS")
	f.StringVar(&c.CA, "tls-ca", c.CA, "PEM file of the authority that signed the brokers' certificates; turns TLS on; default: the system's trusted authorities")
	f.StringVar(&c.Cert, "tls-cert", c.Cert, "PEM file with the certificate that this client presents to the brokers; turns TLS on")
	f.StringVar(&c.Key, "tls-key", c.Key, "PEM file with its key")
	f.StringVar(&c.User, "sasl-user", c.User, "user, for a listener with logins")
	f.StringVar(&c.PasswordFile, "sasl-password-file", c.PasswordFile, "file with the user's password")
	f.StringVar(&c.Mechanism, "sasl-mechanism", c.Mechanism, strings.Join(Mechanisms, ", "))
}
