package access

import (
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestAccessConfigIsReadAsTyped(t *testing.T) {
	file, err := readAccessFile("-", strings.NewReader(`
shares: [{name: 1.10, account: 012345670123, roles: [{external_id: 0912345678}]}]
groups: [{name: 0123, zones: [01, 4e2], quota: {requests: 020000, bytes_in: 0100, connections: 5000M}}]
bindings: [{name: b, match: {sub: 109876543210987654321}, grant: {max_agents: 010}}, {name: c, grant: {max_agents: 2k}}]
`))
	if err != nil {
		t.Fatal(err)
	}
	s, g, b := file.Shares[0], file.Groups[0], file.Bindings
	got := []string{s.Name, s.Account, s.Roles[0].ExternalID, g.Name, g.Zones[0], g.Zones[1], b[0].Match.Subject}
	for _, n := range []int64{int64(g.Quota.Requests), int64(g.Quota.BytesIn), int64(g.Quota.Connections), int64(b[0].Grant.MaxAgents), int64(b[1].Grant.MaxAgents)} {
		got = append(got, strconv.FormatInt(n, 10))
	}
	if want := "1.10 012345670123 0912345678 0123 01 4e2 109876543210987654321 20000 100 5000000000 10 2000"; strings.Join(got, " ") != want {
		t.Errorf("read %q, want %q", got, want)
	}
	for _, written := range []string{"groups: [{quota: {requests: 100.000}}]", "groups: [{quota: {bytes_in: 100.000}}]", "bindings: [{grant: {max_agents: 100.000}}]"} {
		if _, err := readAccessFile("-", strings.NewReader(written)); err == nil || !strings.Contains(err.Error(), `line 1: "100.000" is ambiguous`) {
			t.Errorf("%s: %v", written, err)
		}
	}
}

// TestAccessFileTakesWhatFlagsTake: a file accepts sizes, counts, times and lists as flags do, and as YAML does.
func TestAccessFileTakesWhatFlagsTake(t *testing.T) {
	t.Parallel()
	file, err := readAccessFile("-", strings.NewReader("\ufeff"+strings.ReplaceAll(`
groups:
- {name: a, roles: "produce, fetch", quota: {bytes_in: 10MB, bytes_out: 1_000, requests: 20k, partitions: 5000000000}}
- {name: b, roles: [fetch]}
- {name: c, quota: {transaction_time: 1h30m}}
- {name: d, quota: {transaction_ms: 900000}}
- {name: e, quota: {transaction_time: 0}}
grants:
- {name: date, until: 2031-12-31}
- {name: time, until: 2031-12-31T18:00:00+02:00}
- {name: space, until: 2031-12-31 18:00:00}
- {name: none, until: never}
- {name: absent}
- {name: span, until: 30d}
`, "\n", "\r\n")))
	if err != nil {
		t.Fatal(err)
	}
	w, err := file.accessConfig("main")
	if err != nil {
		t.Fatal(err)
	}
	groups := []client.AgentGroup{
		{Name: "a", Roles: []string{"produce", "fetch"}, Quota: client.Quota{BytesIn: 10_000_000, BytesOut: 1000, Requests: 20_000, Partitions: 5_000_000_000}},
		{Name: "b", Roles: []string{"fetch"}},
		{Name: "c", Quota: client.Quota{TransactionMs: 5_400_000}},
		{Name: "d", Quota: client.Quota{TransactionMs: 900_000}},
		{Name: "e"},
	}
	if !reflect.DeepEqual(w.Groups, groups) {
		t.Errorf("groups: %+v", w.Groups)
	}
	day := time.Date(2031, 12, 31, 0, 0, 0, 0, time.UTC)
	for i, want := range []time.Time{day.AddDate(0, 0, 1), day.Add(16 * time.Hour), day.Add(18 * time.Hour), {}, {}} {
		if g := w.Grants[i]; !g.Until.Equal(want) {
			t.Errorf("grant %s: until %v, want %v", g.Name, g.Until, want)
		}
	}
	if left := time.Until(w.Grants[5].Until); left < 29*24*time.Hour || left > 30*24*time.Hour {
		t.Errorf("30d end in %v", left)
	}
	for text, want := range map[string]string{
		"groups: [{name: a, quota: {bytes_in: 10 potatoes}}]": "line 1: \"10 potatoes\" is not a size",
		"groups: [{name: a, quota: {requests: '1,5'}}]":       "write a decimal point",
		"groups: [{name: a, quota: {transaction_time: 15}}]":  "line 1: \"15\" is not a duration",
		"grants: [{name: a, until: soon}]":                    "2026-12-31",
		"```yaml\ngroups: []\n```":                            "Markdown",
	} {
		if _, err := readAccessFile("-", strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestAFileHasOneTransactionTime(t *testing.T) {
	t.Parallel()
	_, err := accessFile{Groups: []fileGroup{{Name: "etl", Quota: fileQuota{TransactionTime: 1, TransactionMs: 1}}}}.accessConfig("main")
	if err == nil || !strings.Contains(err.Error(), "not both") {
		t.Errorf("a file with two transaction times: %v", err)
	}
}
