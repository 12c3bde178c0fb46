package main

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// TestSlipsArePointedOut: commands accept names that do not exist yet, and print a note if a name looks like a typo.
func TestSlipsArePointedOut(t *testing.T) {
	t.Parallel()
	p := play(t)
	at := []string{"--control", p.control}
	file := filepath.Join(t.TempDir(), "walls.yaml")
	walls := "groups: [{name: audit}]\ngrants:\n- {name: g, group: audti, share: default, access: fetch}\nbindings:\n- match: {uri: 'spiffe://other/me'}\n  name: me\n  grant: {admin: true}\n"
	if err := os.WriteFile(file, []byte(walls), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line string
		code int
		want string // on standard error; empty: no note
	}{
		{"topic create orders", 0, ""},
		{"grant create --group playground --access fetch --topic orders", 0, ""},
		{"grant create --group playgruond --access fetch", 0, "no group playgruond; did you mean playground?"},
		{"grant alter playground-fetch-default --topic ordres", 0, "no topic ordres; did you mean orders?"},
		{"grant alter playground-fetch-default --prefix ord", 0, ""},
		{"grant alter playground-fetch-default --prefix paid-", 0, "no topic begins with paid-"},
		{"grant create --group playground --access offsets --consumer-group dash", 0, "no consumer group dash"},
		{"grant alter playground-offsets-default --consumer-group dash*", 0, "no consumer group begins with dash yet"},
		{"grant alter playground-offsets-default --consumer-group *", 0, ""},
		{"share alter default --role playgrnd/fetch=arn:aws:iam::111111111111:role/x", 0, "did you mean playground?"},
		{"topic describe ordres", 1, "no topic ordres; did you mean orders?"},
		{"topic alter ordres --partitions 3", 1, "did you mean orders?"},
		{"topic delete ordres", 1, "did you mean orders?"},
		{"consumer-group describe none", 1, "no consumer group none"},
		{"session list --group playground", 0, ""},
		{"session list --group playgroun", 0, "did you mean playground?"},
		{"audit --topic ordres", 0, "did you mean orders?"},
		{"iam revoke --group playgroudn --apply", 1, "nothing was revoked: no group playgroudn; did you mean playground?"},
		{"binding apply --dry-run -f " + file, 0, "no group audti; did you mean audit?"},
		{"binding apply --dry-run -f " + file, 0, "nobody can log in through binding me: the control plane accepts only certificates of"},
		{"binding create me --arn arn:aws:iam::111111111111:user/me --admin", 0, "isthmus control admin-cert"},
	} {
		code, _, stderr := command(t, append(strings.Fields(c.line), at...)...)
		if code != c.code || !strings.Contains(stderr, c.want) || c.want == "" && strings.Contains(stderr, "note: ") {
			t.Errorf("isthmus %s: code %d, want %d and %q:\n%s", c.line, code, c.code, c.want, stderr)
		}
	}
}

// TestNoWayIn: a note says if nobody can log in through a binding, before somebody loses access.
func TestNoWayIn(t *testing.T) {
	w := client.AccessConfig{Logins: []client.Login{{Method: methodMTLS, Of: []string{"main", "lab"}}, {Method: methodOIDC, Of: []string{"https://a"}}}}
	for _, c := range []struct {
		match client.Match
		want  string
	}{
		{client.Match{Method: methodSigV4, ARN: "arn:aws:iam::111111111111:user/me"}, "--sts-regions"},
		{client.Match{Method: methodOIDC, Issuer: "https://a", Subject: "s"}, ""},
		{client.Match{Method: methodOIDC, Issuer: "https://b", Subject: "s"}, "--oidc-issuer"},
		{client.Match{Method: methodMTLS, URI: "spiffe://lab/agent"}, ""},
		{client.Match{Method: methodMTLS, URI: "spiffe://la*"}, ""},
		{client.Match{Method: methodMTLS, URI: "spiffe://labs/agent"}, "--client-ca"},
	} {
		if got := whyNoLogin(w, c.match); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q, want %q", c.match, got, c.want)
		}
	}
	if got := whyNoLogin(client.AccessConfig{}, client.Match{Method: methodSigV4}); got != "" {
		t.Errorf("an older control plane tells no logins: %q", got)
	}
}

// TestWallsFileTakesWhatFlagsTake: a file accepts sizes, counts, times and lists as flags do, and as YAML does.
func TestWallsFileTakesWhatFlagsTake(t *testing.T) {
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
	w, err := file.walls("main")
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

// TestTransactionTimeOfAGroup: the quota is a duration in flags and for people, and milliseconds in JSON.
func TestTransactionTimeOfAGroup(t *testing.T) {
	t.Parallel()
	p := play(t)
	for _, c := range []struct {
		line, want string
	}{
		{"group create etl --transaction-time 15m -o json", `"quota":{"transaction_ms":900000}`},
		{"group describe etl", "transaction-time    15m0s"},
		{"group alter etl --note x -o json", `"quota":{"transaction_ms":900000}`},
		{"group alter etl --transaction-time 0", "altered group etl"},
		{"group describe etl", "transaction-time    -"},
	} {
		code, stdout, stderr := command(t, append(strings.Fields(c.line), "--control", p.control)...)
		if code != 0 || !strings.Contains(stdout, c.want) {
			t.Errorf("isthmus %s: code %d, want %q:\n%s%s", c.line, code, c.want, stdout, stderr)
		}
	}
	_, err := accessFile{Groups: []fileGroup{{Name: "etl", Quota: fileQuota{TransactionTime: 1, TransactionMs: 1}}}}.walls("main")
	if err == nil || !strings.Contains(err.Error(), "not both") {
		t.Errorf("a file with two transaction times: %v", err)
	}
}

// TestBenchEndsAndTidiesUp: a benchmark stops at an error that cannot go away, says which option helps, and deletes its topics.
func TestBenchEndsAndTidiesUp(t *testing.T) {
	t.Parallel()
	p := play(t)
	bench := func(line string) (int, string) {
		code, stdout, stderr := command(t, append(strings.Fields("bench "+line), "--brokers", p.kafka)...)
		return code, stdout + stderr
	}
	if code, told := bench("produce --for 1h --record-size 2MiB --batch-size 4MiB"); code != 1 || !strings.Contains(told, "--record-size") {
		t.Errorf("records that are too large: code %d\n%s", code, told)
	}
	if code, told := bench("fetch --for 2s"); code != 0 || !strings.Contains(told, "writing records first") {
		t.Errorf("nothing to read: code %d\n%s", code, told)
	}
	if code, told := bench("e2e --for 2s --warmup 0s --rate 100 --topic mine"); code != 0 {
		t.Errorf("end to end: code %d\n%s", code, told)
	}
	if _, stdout, _ := command(t, "topic", "list", "--output", "json", "--control", p.control); strings.TrimSpace(stdout) != "[]" {
		t.Errorf("topics are left: %s", stdout)
	}
	for _, line := range []string{"produce --topic read-later", "e2e --topic kept --keep-topic"} {
		if code, told := bench(line + " --for 2s --warmup 0s --rate 100"); code != 0 {
			t.Errorf("bench %s: code %d\n%s", line, code, told)
		}
	}
	if _, stdout, _ := command(t, "topic", "list", "--control", p.control); !strings.Contains(stdout, "read-later") || !strings.Contains(stdout, "kept") {
		t.Errorf("topics that were to stay are gone:\n%s", stdout)
	}
}

// TestNotesOfLargeFiles: a file with thousands of unknown names gets a few notes, and the number of the others.
func TestNotesOfLargeFiles(t *testing.T) {
	t.Parallel()
	var grants []client.AccessGrant
	var topics []string
	for _, n := range numbered("n", 20_000) {
		grants = append(grants, client.AccessGrant{Name: n, Group: "prod", Topic: "new-" + n})
		topics = append(topics, "old-"+n)
	}
	grants[7].Topic, grants[8].Topic, grants[8].Prefix = topics[7], "old-", true
	notes := grantNotes(grants, []string{"prod"}, topics, nil)
	if len(notes) != len(grants)-2 {
		t.Errorf("%d notes, want %d", len(notes), len(grants)-2)
	}
	var told bytes.Buffer
	(&operator{err: &told}).noteAll(notes)
	if lines := strings.Split(strings.TrimSpace(told.String()), "\n"); len(lines) != mostNotes+1 || !strings.Contains(lines[mostNotes], "19978 more") {
		t.Errorf("%d lines, the last is %q", len(lines), lines[len(lines)-1])
	}
}
