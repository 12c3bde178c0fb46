package settings

import (
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func TestLoginsAreThoseOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../../../docs/reference/client-logins.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{Java, Librdkafka} {
		for _, login := range []string{"", "SCRAM-SHA-512", "PLAIN", bearer, certificate} {
			var s sheet
			Connection{TLS: true, Login: login}.secure(&s, program)
			for _, p := range s.pairs {
				if line := p[0] + "=" + strings.ReplaceAll(p[1], "USER", "alice") + "\n"; !strings.Contains(string(manual), line) {
					t.Errorf("%s with %q: the manual lacks %s", program, login, line)
				}
			}
		}
	}
}

func TestTheProtocolFollowsTheListener(t *testing.T) {
	for want, c := range map[string]Connection{
		"PLAINTEXT": {}, "SSL": {TLS: true, Login: certificate}, "SASL_PLAINTEXT": {Login: "PLAIN"}, "SASL_SSL": {TLS: true, Login: bearer},
	} {
		if text, _ := c.For(Java); !strings.Contains(text, "security.protocol="+want+"\n") || strings.Contains(text, "ca.pem") != c.TLS {
			t.Errorf("want %s:\n%s", want, text)
		}
	}
}

func TestAnAddressAddsNoSetting(t *testing.T) {
	for _, program := range []string{Java, Librdkafka, Flink} {
		text, _ := Connection{Addresses: []string{"a', 'b\nc=d"}}.For(program)
		if strings.Contains(text, "\nc=d") || (program == Flink && !strings.Contains(text, "'a'', ''b")) {
			t.Error(text)
		}
	}
}

func TestFlinkGetsTheColumnsAndTheRegistryOfAvro(t *testing.T) {
	c := Connection{TLS: true, Login: "PLAIN", Registry: "https://a", Format: schema.Avro, Fields: []*schemapb.Field{
		{Path: "id", Type: "long"}, {Path: "a`b", Type: "null or string"}, {Path: "total", Type: "Money"}, {Path: "total.cents", Type: "int"},
	}}
	has := func(texts ...string) {
		t.Helper()
		text, notes := c.For(Flink)
		for _, want := range texts {
			if !strings.Contains(text+strings.Join(notes, " "), want) {
				t.Errorf("want %s:\n%s\n%s", want, text, notes)
			}
		}
	}
	has("(`id` BIGINT, `a``b` STRING)", "'avro-confluent.url' = 'https://a',", "Not every field",
		"'avro-confluent.properties.schema.registry.ssl.truststore.type' = 'PEM',", "'avro-confluent.properties.basic.auth.user.info'")
	c.Writes = true
	has("(`id` BIGINT NOT NULL, `a``b` STRING)", "'avro-confluent.schema'")
	c.Format = schema.Protobuf
	has("'1000000',\n  'properties.buffer.memory' = '134217728',\n  'properties.max.request.size' = '8388608',\n  'format' = 'raw'", "lower batch.size")
}
