package quorum

import (
	"strings"
	"testing"
)

// TestSettled reads members such as "1 3 +2": nodes 1 and 3 vote, and node 2 gets the log.
func TestSettled(t *testing.T) {
	for _, c := range []struct {
		members, node string
		settled       bool
		why           string
	}{
		{"1", "1", true, "it votes alone"},
		{"1 2 3", "2", true, "it votes"},
		{"1 3 +2", "2", false, "it replaces a lost node, and neither of the others may fail"},
		{"1 3 +2", "3", true, "it votes"},
		{"1 +2", "2", true, "after a lost quorum, it waits for a third node"},
		{"1 +2 +3", "2", false, "both will vote"},
		{"1 +2 +3", "3", false, "both will vote"},
		{"1 2 +3", "3", false, "the other one votes already"},
		{"1 2 3 +4", "4", true, "three voters need no fourth"},
		{"1 2 3 +4 +5", "5", false, "both will vote"},
		{"1 3", "2", false, "its log doesn't say yet that it has joined"},
		{"", "2", false, "its log is empty"},
	} {
		var all []Member
		for _, m := range strings.Fields(c.members) {
			id, joins := strings.CutPrefix(m, "+")
			all = append(all, Member{ID: id, Voter: !joins})
		}
		if got := Settled(all, c.node); got != c.settled {
			t.Errorf("members %q: node %s is settled: %v, want %v, because %s", c.members, c.node, got, c.settled, c.why)
		}
		for _, m := range all {
			if m.CaughtUp {
				t.Errorf("members %q: Settled has changed them", c.members)
			}
		}
	}
}
