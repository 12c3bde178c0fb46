package settings

import (
	"os"
	"strings"
	"testing"
)

func TestLoginsAreThoseOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../../../docs/use/clients.md")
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
		if strings.Contains(text, "\nc=d") || program == Flink && !strings.Contains(text, "'a'', ''b") {
			t.Error(text)
		}
	}
}
