package soak

import (
	"slices"
	"testing"
	"time"
)

func TestAClosedConnectionNeedsAFaultThatExplainsIt(t *testing.T) {
	begin := time.Unix(1_700_000_000, 0)
	end := begin.Add(longCut)
	for _, c := range []struct {
		kind  string
		at    time.Time
		wrong int
	}{
		{"kill fetch", begin, 0},
		{"fetch from control", end.Add(time.Second), 0},
		{"bucket away", end, 0},
		{"all control nodes", end.Add(failoverTime), 0},
		{"freeze control", end, 0},
		{"clocks ahead", end, 0},
		{"clocks behind", end, 0},
		{"kill fetch", begin.Add(-time.Second), 1},
		{"kill fetch", end.Add(failoverTime + commitTimeout), 1},
		{"freeze produce", end, 1},
		{"kill jobs", end, 1},
		{"kill control", end, 1},
	} {
		g := &consumers{name: "readers", closed: []time.Time{c.at}}
		g.checkClosed([]faultTimes{{fault: faults()[slices.Index(Kinds(), c.kind)], begin: begin, end: end}})
		if len(g.faults) != c.wrong {
			t.Errorf("%s, closed after %v: found %q, want %d findings", c.kind, c.at.Sub(begin), g.faults, c.wrong)
		}
	}
}
