package data

import (
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
)

// addBrokersFlags adds the flags of commands that are Kafka clients.
func addBrokersFlags(f *pflag.FlagSet, c *brokers.Config) {
	c.AddFlags(f)
	addAlias(f, "sasl-user", "user", "")
	addAdvice(f, "password", "", "other users could see it: write it into a file, and name that with --sasl-password-file")
	addAlias(f, "brokers", "bootstrap-server", "")
}
