package clusterfile

import (
	"strings"
	"testing"
)

func TestParseAccess(t *testing.T) {
	const issued, grant = "issued: 2020-01-01T01:00:00+01:00\n", "- {name: a, group: g, share: s, access: read}\n"
	for _, text := range []string{issued + "grants:\n" + grant, "\ufeff\"issued\": \"2020-01-01t00:00:00z\"\r\ngrants:\r\n" + grant} {
		if f, err := ParseAccess([]byte(text), "main"); err != nil || f.GetIssued() != 1577836800000 || f.GetGrants()[0].GetAccess() != "fetch" {
			t.Errorf("%q: %v, %v", text, f, err)
		}
	}
	for want, text := range map[string]string{
		"issued is":           "grants:\n" + grant,
		"the grant a twice":   issued + "grants:\n" + grant + grant,
		"write a date":        issued + "grants: [{name: a, group: g, access: read, until: 30d}]",
		"isthmus group alter": issued + "groups: [{name: g, quota: {bytes_out: 1MiB}}]",
		"it is empty":         issued + "grants: [{name: a, group: g, access: read, topic: }]",
		"also has topics":     issued + "topics: [{name: t}]",
		"for cluster":         issued + "bindings: [{name: b, match: {uri: 'spiffe://x/y'}, grant: {cluster: other, admin: true}}]",
	} {
		if _, err := ParseAccess([]byte(text), "main"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
