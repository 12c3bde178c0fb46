//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestOperatorsSetBudgetsAndTopicPrefixes uses a group that only a grant names, as the advice in messages about budgets does.
func TestOperatorsSetBudgetsAndTopicPrefixes(t *testing.T) {
	t.Parallel()
	l := startControlOn(t, t.TempDir(), "file://"+t.TempDir())
	for _, group := range []string{"prod", "rival"} {
		l.operate("grant", "create", group, "--group", group, "--access", "produce")
	}
	shows := func(args string, lines ...string) {
		t.Helper()
		out := strings.Join(strings.Fields(l.operate(strings.Fields(args)...)), " ")
		for _, line := range lines {
			if !strings.Contains(out, line) {
				t.Errorf("isthmus %s lacks %q: %s", args, line, out)
			}
		}
	}
	shows("group budgets", "prod index-entries 0 25000000 default", "rival agents 0 2500 default")
	l.operate("group", "alter", "prod", "--index-entries", "50M", "--agents", "0", "--rows", "20k", "--topic-prefix", "prod.")
	shows("group budgets prod", "prod index-entries 0 50000000 operator", "prod agents 0 - operator")

	file := filepath.Join(t.TempDir(), "groups.yaml")
	if err := os.WriteFile(file, []byte("groups:\n- {name: prod, note: kept}\n- {name: rival, budgets: {offsets: 10k}, topic_prefixes: [rival.]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.operate("apply", "-f", file)
	shows("group describe prod", "note kept", "index-entries 50000000", "rows 20000", "segments default", "topic-prefix prod.")
	shows("group list -o json", `"budgets":{"offsets":10000},"topic_prefixes":["rival."]`)

	l.operate("group", "alter", "prod", "--index-entries", "Default")
	shows("group budgets prod", "prod index-entries 0 25000000 default")
	refusal(t, 2, []string{"group", "alter", "prod", "--offsets", "-1"}, "--offsets", "0 is no limit")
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
}
