package run

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func addListenerFlags(f *pflag.FlagSet, c *agent.Config) {
	f.StringSliceVar(&c.KafkaLogins, "kafka-logins", c.KafkaLogins, "ways in which the clients of --kafka must log in: "+strings.Join(agent.LoginWays(), ", ")+"; needed beyond loopback")
	f.Var((*listeners)(&c.Listeners), "listener", "another address for Kafka clients, as name=NAME,address=HOST:PORT, optionally with advertise=, logins=, tls-cert= and tls-key=; can be repeated")
	f.BoolVar(&c.PlaintextSecrets, "allow-plaintext-secrets", c.PlaintextSecrets, "allow the logins plain and oauthbearer without TLS where other machines can connect, as behind a load balancer that ends TLS")
	units.DurationVar(f, &c.Wire.MaxReauth, "connections-max-reauth", c.Wire.MaxReauth, "time after which SASL clients must log in again, as Kafka's connections.max.reauth.ms; 0: only when their token expires")
}

// listeners is the value of --listener.
type listeners []agent.Listener

func (l *listeners) Type() string { return cli.ListenerType }

func (l *listeners) String() string { return strings.Join(l.GetSlice(), ",") }

func (l *listeners) Set(text string) error {
	more, err := agent.ParseListeners(text)
	*l = append(*l, more...)
	return err
}

// Append implements pflag.SliceValue, so that --print-config prints a list.
func (l *listeners) Append(text string) error { return l.Set(text) }

// Replace implements pflag.SliceValue.
func (l *listeners) Replace(texts []string) error {
	*l = nil
	return l.Set(strings.Join(texts, ","))
}

// GetSlice implements pflag.SliceValue.
func (l *listeners) GetSlice() (texts []string) {
	for _, one := range *l {
		texts = append(texts, one.String())
	}
	return texts
}
