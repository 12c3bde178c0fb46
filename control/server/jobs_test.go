package server

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestCutIsLoggedOnlyIfAllNodesKnowIt, whatever a worker sends.
func TestCutIsLoggedOnlyIfAllNodesKnowIt(t *testing.T) {
	for rules, want := range map[uint32]int64{9: 0, 10: 7} {
		c := finishCommand(&controlpb.FinishRequest{Ranges: []*controlpb.CompactedRange{{Cut: 7}}}, rules)
		if got := c.GetRanges()[0].GetCut(); got != want {
			t.Errorf("rules %d: cut %d is logged, want %d", rules, got, want)
		}
	}
}
