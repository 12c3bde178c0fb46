package agent

import (
	"testing"
	"time"
)

// TestHandOverWaitsForALastingOutage: an agent keeps its clients if other agents recover from an outage only a little earlier.
func TestHandOverWaitsForALastingOutage(t *testing.T) {
	start := time.Unix(1_700_000_000, 0)
	var passedOver condition
	for second, s := range []struct{ so, lasts bool }{
		0: {false, false}, 1: {true, false}, 2: {true, false}, 3: {false, false}, // others were back for two seconds only
		4: {true, false}, 5: {true, false}, 6: {true, false}, 7: {true, true}, 8: {true, true}, 9: {false, false}, 10: {true, false},
	} {
		if got := passedOver.holdsFor(3*time.Second, s.so, start.Add(time.Duration(second)*time.Second)); got != s.lasts {
			t.Errorf("after %d s: %v", second, got)
		}
	}
}
