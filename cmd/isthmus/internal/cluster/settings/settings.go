// Package settings writes what a Kafka client needs to connect to a listener, in the form that its library reads.
package settings

import (
	"cmp"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// The programs that there are settings for.
const (
	Java       = "Java"
	Librdkafka = "librdkafka"
	Flink      = "Flink"
)

const (
	certificate = "CERTIFICATE"
	bearer      = "OAUTHBEARER"
	javaLogins  = "org.apache.kafka.common.security."
	tokenURL    = "file:/run/app/token"
)

// Connection is a listener, and what a client does there.
type Connection struct {
	Addresses            []string
	TLS                  bool
	Login                string   // a SASL mechanism, or CERTIFICATE; empty: none
	User, Password       string   // for the Login; empty: the person fills them in. They need no escapes
	PublicCA             bool     // a public authority has signed the agents' certificates
	Tokens               []string // describes the tokens that are accepted
	Writes               bool
	ConsumerGroup, Topic string
	Registry             string // URL of the schema registry; empty: there is none
	Format               string // of the topic's values, such as AVRO; empty: unknown
	Fields               []*schemapb.Field
}

func (c Connection) user() string     { return cmp.Or(c.User, "USER") }
func (c Connection) password() string { return cmp.Or(c.Password, "PASSWORD") }

// sheet collects settings, and what a person must do besides.
type sheet struct {
	pairs [][2]string
	notes []string
}

// set keeps a value on its line. Agents choose their addresses, and must not be able to add a setting.
func (s *sheet) set(key, value string) {
	s.pairs = append(s.pairs, [2]string{key, printable.Line(value)})
}

func (s *sheet) note(text string) { s.notes = append(s.notes, text) }

// For returns the text to paste into a program, and what a person must fill in.
func (c Connection) For(program string) (text string, notes []string) {
	var s sheet
	s.set("bootstrap.servers", strings.Join(c.Addresses, ","))
	c.secure(&s, program)
	if c.Writes {
		s.set("enable.idempotence", "true")
		s.set("linger.ms", "50")
		s.set("batch.size", "1000000")
		if program == Librdkafka {
			s.note("With more than five partitions for each agent, add connections=N to client.id: docs/use/clients.md#librdkafka-with-idempotence")
		} else { // Java's default buffer has room for only 33 such batches
			s.set("buffer.memory", "134217728")
			s.set("max.request.size", "8388608")
			s.note("With more than 24 partitions, lower batch.size: docs/use/clients.md#producer-throughput")
		}
	} else {
		s.set("group.id", c.ConsumerGroup)
		s.set("auto.offset.reset", "earliest")
		s.set("isolation.level", "read_committed")
	}
	switch {
	case program == Flink:
		text = c.flinkTable(&s)
		return text, s.notes
	case c.Registry == "":
	case program == Librdkafka: // it refuses options that it doesn't use
		s.note("Serializers take schema.registry.url=" + printable.Line(c.Registry) + " in settings of their own, with the same login: docs/use/registry.md")
	default:
		s.set("schema.registry.url", c.Registry)
		c.secureRegistry(&s)
	}
	var lines []string
	for _, p := range s.pairs {
		if program == Java {
			p[1] = strings.ReplaceAll(p[1], `\`, `\\`)
		}
		lines = append(lines, p[0]+"="+p[1])
	}
	return strings.Join(lines, "\n"), s.notes
}

// secureRegistry repeats TLS and the login for Confluent's Java client.
func (c Connection) secureRegistry(s *sheet) {
	for _, p := range s.pairs {
		if strings.HasPrefix(p[0], "ssl.") {
			s.set("schema.registry."+p[0], p[1])
		}
	}
	switch c.Login {
	case "", certificate:
	case bearer:
		s.note("Serializers need the token too: docs/use/registry.md")
	default:
		s.set("basic.auth.credentials.source", "USER_INFO")
		s.set("basic.auth.user.info", c.user()+":"+c.password())
	}
}

func (c Connection) secure(s *sheet, program string) {
	protocol, sasl := "PLAINTEXT", c.Login != "" && c.Login != certificate
	if c.TLS {
		protocol = "SSL"
	}
	if c.TLS && !c.PublicCA {
		s.note("ca.pem has the authority of the agents' certificates. If that is a public one, leave its settings out.")
	}
	if sasl {
		s.set("security.protocol", "SASL_"+protocol)
		s.set("sasl.mechanism", c.Login)
	} else {
		s.set("security.protocol", protocol)
	}
	switch {
	case c.Login == certificate:
		s.note("app.pem has your certificate and its key.")
	case c.Login == bearer && len(c.Tokens) == 0:
		s.note("The group accepts no tokens yet. An admin runs isthmus user issuer create.")
	case c.Login == bearer:
		s.note("You need a token " + strings.Join(c.Tokens, ", or ") + ".")
	case sasl && c.Password == "":
		s.note("Fill in USER and PASSWORD, which an admin gets from isthmus user create.")
	}
	if program == Librdkafka {
		c.secureLibrdkafka(s)
	} else {
		c.secureJava(s)
	}
	if program == Flink && sasl {
		s.note("With the jar flink-sql-connector-kafka, write org.apache.flink.kafka.shaded.org.apache.kafka for org.apache.kafka.")
	}
}

func (c Connection) secureJava(s *sheet) {
	password := ` required username="` + c.user() + `" password="` + c.password() + `";`
	switch c.Login {
	case "":
	case certificate:
		s.set("ssl.keystore.type", "PEM")
		s.set("ssl.keystore.location", "app.pem")
	case bearer:
		s.set("sasl.jaas.config", javaLogins+"oauthbearer.OAuthBearerLoginModule required;")
		s.set("sasl.login.callback.handler.class", javaLogins+"oauthbearer.OAuthBearerLoginCallbackHandler")
		s.set("sasl.oauthbearer.token.endpoint.url", tokenURL)
		s.note("Keep the token's file fresh, and start Java with -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + tokenURL)
	case "PLAIN":
		s.set("sasl.jaas.config", javaLogins+"plain.PlainLoginModule"+password)
	default:
		s.set("sasl.jaas.config", javaLogins+"scram.ScramLoginModule"+password)
	}
	if c.TLS && !c.PublicCA {
		s.set("ssl.truststore.type", "PEM")
		s.set("ssl.truststore.location", "ca.pem")
	}
}

func (c Connection) secureLibrdkafka(s *sheet) {
	switch c.Login {
	case "":
	case certificate:
		s.set("ssl.certificate.location", "app.pem")
		s.set("ssl.key.location", "app.pem")
	case bearer:
		s.note("Your program returns the token from a callback: docs/use/clients.md#librdkafka-and-kcat")
	default:
		s.set("sasl.username", c.user())
		s.set("sasl.password", c.password())
	}
	if c.TLS && !c.PublicCA {
		s.set("ssl.ca.location", "ca.pem")
	}
}
