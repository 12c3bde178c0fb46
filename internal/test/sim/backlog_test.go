package sim

import (
	"math/rand/v2"
	"testing"
	"time"

	state "github.com/isthmusdata/isthmus/control"

	"github.com/isthmusdata/isthmus/control/base"
)

func TestBacklog(t *testing.T) {
	seen := check(t, Series{Seeds: max(*seeds, 10), First: *first, Scenario: runBacklog}).Seen
	for _, event := range []string{"deletion queue full", "more orphans than the queue holds"} {
		if seen[event] == 0 {
			t.Errorf("no seed reaches %q", event)
		}
	}
}

// TestGarbageStopsGrowing runs one group at a steady rate, with the default limits. Rates and limits are divided by the same number.
// Under the old rules the same load must leak, or the test would show nothing.
func TestGarbageStopsGrowing(t *testing.T) {
	const scale = 2000
	for _, load := range []struct {
		perSecond int
		delay     time.Duration
	}{{11, 72 * time.Hour}, {2700, 10 * time.Minute}} {
		for _, rules := range []uint32{rulesWithFixedQueue, state.Rules} {
			w := &World{rng: rand.New(rand.NewPCG(1, 2)), seen: map[string]int{}}
			b := newBacklog(w, rules, func(l *base.Limits) {
				l.MaxSegments, l.MaxDeadObjects, l.DeletionDelay = l.MaxSegments/scale, l.MaxDeadObjects/scale, load.delay
			})
			gap := scale * time.Second / time.Duration(load.perSecond)
			for ; w.now < 3*load.delay && w.violation == ""; w.now += gap {
				b.write("busy")
				b.work(0)
			}
			reached, near := b.state.BudgetWarnings()
			level := len(b.bucket) <= int(load.delay/gap)+2 && len(reached)+len(near) == 0
			if w.violation != "" || level != (rules == state.Rules) {
				t.Errorf("%d a second, rules %d: %d objects after three delays, warnings %q %q. %s", load.perSecond, rules, len(b.bucket), reached, near, w.violation)
			}
		}
	}
}
