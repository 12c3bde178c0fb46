package source

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const start = "registry:\n  url: https://r.example.com/\n  "

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestErrorsNameTheCauseAndNoSecret(t *testing.T) {
	for text, want := range map[string]string{
		"":                                       "section registry",
		"registry: hunter2":                      "line 1",
		"registry: {url: 'https://a:hunter2@r'}": "user and password",
		"registry: {url: 'https://r?key=hunter2'}":    "one address",
		"registry: {url: 'r:8081'}":                   "one address",
		"registry: {password:hunter2}":                "line 1",
		"registry: {url: 'http://r', token: hunter2}": "insecure",
		"registry: {url: 'http://r', tls-ca: ca}":     "https://",
		start + "secret: hunter2":                     "line 3: unknown key secret",
		start + "password: *hunter2":                  "quotes",
		start + "password: hunter2":                   "both or neither",
		start + "token: hunter2\n  token-file: f":     "only one",
		start + "token-file: absent":                  "absent",
		start + "tls-ca: absent":                      "tls-ca",
		start + "tls-cert: c":                         "both or neither",
		start + "identity-pool: pool-1":               "need token",
		start + "token: t\n  identity-pool: é":        "such as",
		start + "subjects: []":                        "empty",
	} {
		if _, err := Read(write(t, t.TempDir(), "s.yaml", text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	for options, want := range map[string]string{"corp": "NAME=FILE", "https://a:hunter2@r?a=b": "NAME=FILE", "a/b=f": "letters", "a=f, A =g": "twice", strings.Repeat("a=f,", 16): "16"} {
		if _, err := Files(strings.Split(options, ",")); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", options, err, want)
		}
	}
}

func TestASecretIsReadAgain(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "token", "old")
	s, err := Read(write(t, dir, "s.yaml", "\ufeff"+start+"token-file: token"))
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, "token", "\ufeffnew\r\n")
	if got, err := s.Registry.Authorization(); got != "Bearer new" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestWhatMayLeave(t *testing.T) {
	for _, c := range []struct{ key, yes, no string }{
		{"", "a.b-key a.b-value", "axb-key a.b-values a.b-x-value c-value"},
		{`subjects: [$topic-com.*, "x*y*yz"]`, "a.b-com.Order x/y/yz xyyz", "a.b-value c-com.Order xyz xyyz2"},
	} {
		s, err := parse([]byte(start + c.key))
		if err != nil {
			t.Fatal(err)
		}
		for want, subjects := range map[bool]string{true: c.yes, false: c.no} {
			for subject := range strings.FieldsSeq(subjects) {
				if s.Registry.MayLeave(subject, "a.b") != want {
					t.Errorf("%q: %s should leave: %t", c.key, subject, want)
				}
			}
		}
	}
}

func FuzzSource(f *testing.F) {
	f.Add([]byte(start + "subjects: ['a*$topic']"))
	f.Add([]byte(kafkaStart + "mechanism: AWS_MSK_IAM\n  region: eu-west-1"))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := parse(text)
		if err == nil && s.Kafka != nil && !s.Kafka.MayLeave(s.Kafka.Topics[0]) {
			t.Errorf("%q doesn't match itself", s.Kafka.Topics[0])
		}
		if err != nil || s.Registry == nil {
			return
		}
		if patterns, _ := s.Registry.Named("t"); !s.Registry.MayLeave(patterns[0], "t") {
			t.Errorf("%q doesn't match itself", patterns[0])
		}
	})
}
