package overview

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
)

func TestStatusHasALineForEachFollowedSource(t *testing.T) {
	known := new(int64(1000))
	r := &Report{Standbys: []mirrortext.Standby{
		{Source: "a", Follows: true, LagMs: known, OffsetsMsAgo: known},
		{Source: "b", Follows: true, OffsetsMsAgo: known},
		{Source: "c", Follows: true, LagMs: known, OffsetsMsAgo: known, Problem: "too late"},
		{Source: "d", LagMs: known},
	}}
	for i, mark := range []string{MarkYes, MarkCaution, MarkNo, MarkNote} {
		line := " A failover from " + r.Standbys[i].Source
		if !strings.Contains(r.Short(), mark+line) || !strings.Contains(r.Screen(), "standby "+line) {
			t.Errorf("want %q in:\n%s\n%s", mark+line, r.Short(), r.Screen())
		}
	}
}
