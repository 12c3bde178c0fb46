package source

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

const hashSecret = "hunter2-hunter2-hunter2-hunter2-"

func filtersOf(t *testing.T, text string) (*Filters, error) {
	dir := t.TempDir()
	for name, content := range map[string]string{"f.yaml": text, "secret": "\ufeff" + hashSecret + " \r\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Read(filepath.Join(dir, "f.yaml"))
	return s.Filters, err
}

func TestTheSecretForHashes(t *testing.T) {
	for _, text := range []string{"filters: {secret-file: secret}", "\ufefffilters:\r\n  secret: " + hashSecret + "\r\n"} {
		if f, err := filtersOf(t, text); err != nil || string(f.Secret()) != hashSecret || f.Check("any", "any", nil) != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestFaultsInTheSectionFilters(t *testing.T) {
	for text, want := range map[string]string{
		"filters: {secret: hunter2}":                      "at least 32",
		"filters: {secret: hunter2, secret-file: secret}": "not both",
		"filters: {}":                   "add secret",
		"filters: {allow: [{from: a}]}": "needs from and share",
		"filters: {allow: [{from: a, share: b, kep: [id]}]}":       "unknown key kep",
		"filters: {allow: [{from: a, share: b, keep: [id]}]}":      "entry 1 of allow: format",
		"filters: {allow: [{from: a, share: b, hash: [@key]}]}":    "quotes",
		"filters: {allow: [{from: a, share: b, keep: []}]}":        "no value",
		"filters: {allow: [{from: a, share: b, format: json}]}":    "only a format",
		"filters:\n  secret-file: secret\n  allow:\n  # - from: a": "no value",
		"registry: {url: 'http://127.0.0.1:1'}\nfilters:\n":        "no value",
	} {
		if _, err := filtersOf(t, text); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := FiltersOf(map[string]Source{"a": {Filters: &Filters{}}, "b": {}, "c": {Filters: &Filters{}}}); !strings.Contains(fmt.Sprint(err), "a and c") {
		t.Error(err)
	}
}

func TestOnlyAllowedMirrorsAreCopied(t *testing.T) {
	f, err := filtersOf(t, `filters:
  allow:
    - {from: orders, share: for-acme, format: json, where: [tenant=acme], keep: [id, total]}
    - {from: prod/*, share: inside}`)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, share, keep, want string }{
		{"orders", "for-acme", "id", ""}, {"prod/carts", "inside", "", ""},
		{"orders", "for-acme", "mail", "more of mail"}, {"orders", "for-acme", "", "no filter"}, {"orders", "inside", "id", "no entry"}, {"carts", "for-acme", "id", "no entry"},
	} {
		var rules *filter.Rules
		if c.keep != "" {
			rules, _ = filter.Parse(&mirrorpb.Filter{Format: "json", Where: []string{"tenant=acme"}, Keep: []string{c.keep}})
		}
		if err := f.Check(c.from, c.share, rules); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestOnlyTheAgentsFileAllowsUnprovenDeletes(t *testing.T) {
	for _, allowed := range []string{filter.Debezium, "Debezium-Full"} {
		f, err := filtersOf(t, "filters: {allow: [{from: a, share: b, format: json, where: [tenant=acme], envelope: "+allowed+"}]}")
		if err != nil {
			t.Fatal(err)
		}
		for _, asked := range []string{filter.Debezium, filter.DebeziumFull} {
			rules, err := filter.Parse(&mirrorpb.Filter{Format: "json", Envelope: asked, Where: []string{"tenant=acme"}, Keep: []string{"id"}})
			if err != nil {
				t.Fatal(err)
			}
			if err := f.Check("a", "b", rules); (err != nil) != (allowed == filter.Debezium && asked == filter.DebeziumFull) {
				t.Errorf("%s allowed, %s asked: %v", allowed, asked, err)
			}
		}
	}
}
