package sharing

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAGuestsFilesReplaceOnlyItsOwn(t *testing.T) {
	out := filepath.Join(t.TempDir(), "acme.properties")
	files := filesOf("acme", "acme.example:9093", out)
	for _, password := range []string{"FIRST", "SECOND"} {
		if err := files.write(password); err != nil {
			t.Fatal(err)
		}
	}
	for _, other := range []guestFiles{filesOf("lab", "acme.example:9093", out), filesOf("acme", "test.example:9093", out)} {
		if err := other.write("THIRD"); err == nil || !strings.Contains(err.Error(), "name a new file") {
			t.Errorf("%+v: %v", other, err)
		}
	}
	for path, login := range map[string]string{files.java: `username="acme" password="SECOND";`, files.librdkafka: "sasl.password=SECOND\n"} {
		text, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(text), login) || !strings.Contains(string(text), "=SASL_SSL\n") || strings.Contains(string(text), "ca.pem") {
			t.Errorf("%v\n%s", err, text)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
}

func TestEitherFileOfAGuestNamesBoth(t *testing.T) {
	for _, out := range []string{"a.b.properties", "a.b.librdkafka.conf"} {
		if f := filesOf("acme", "acme.example:9093", out); f.java != "a.b.properties" || f.librdkafka != "a.b.librdkafka.conf" {
			t.Errorf("--out %s gives %+v", out, f)
		}
	}
}

func TestAGuestOfTwoClustersHasTwoFilesForItsAgents(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("acme-agent.yaml", []byte("group: acme\ncontrol-pin: eu\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ pin, out, want string }{
		{"eu", "acme.properties", "acme-agent.yaml"},
		{"eu", "again.properties", "acme-agent.yaml"},
		{"eu", "", "acme-agent.yaml"},
		{"us", "acme-us.properties", "acme-us-agent.yaml"},
		{"us", "acme.properties", ""},
		{"us", "", ""},
	} {
		var files guestFiles
		if c.out != "" {
			files = filesOf("acme", "acme.example:9093", c.out)
		}
		if got, err := files.forAgents("acme", c.pin); got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}
