package produce

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

const ms = time.Millisecond

func unpaced(c *Config) { c.Pace = false }

// everyTransaction finds an open transaction for every producer.
type everyTransaction struct{}

func (everyTransaction) OpenTransactions(_ context.Context, all []segment.Producer) ([]uint64, []int16, error) {
	return slices.Repeat([]uint64{1}, len(all)), make([]int16, len(all)), nil
}

// Pauses lower the latency of a producer without linger, and cost no upload.
func TestPace(t *testing.T) {
	for _, c := range []struct {
		name       string
		put, gain  time.Duration
		change     func(*model)
		neighbours func() []*model
	}{
		{name: "a folder", put: 5 * ms, gain: 150 * ms},
		{name: "a bucket", put: 70 * ms, gain: 90 * ms},
		{name: "no linger", put: 70 * ms, gain: 80 * ms, change: func(m *model) { m.linger = 0 }},
		{name: "few records", put: 70 * ms, gain: 50 * ms, change: func(m *model) { m.rate = 100 }},
		{name: "a far client", put: 70 * ms, gain: 30 * ms, change: func(m *model) { m.distance = 40 * ms }},
		{name: "a very far client", put: 70 * ms, change: func(m *model) { m.distance = 160 * ms }},
		{name: "a slow bucket", put: 300 * ms},
		{name: "beside a tuned producer", put: 70 * ms, gain: 80 * ms, neighbours: func() []*model { return []*model{java(advised)} }},
		{name: "beside full segments", put: 70 * ms, neighbours: func() []*model {
			return []*model{java(func(m *model) { advised(m); m.rate, m.size, m.limit = 120, 200_000, 50 })}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := func(change func(*Config)) ([]*model, outcome) {
				all := []*model{java(c.change)}
				if c.neighbours != nil {
					all = append(all, c.neighbours()...)
				}
				return all, runModels(t, shortRun, c.put, change, all...)
			}
			before, was := run(unpaced)
			after, is := run(nil)
			t.Logf("median %v with %d uploads, paced %v with %d", before[0].median(), was.puts, after[0].median(), is.puts)
			if after[0].median() > before[0].median()-c.gain || is.puts > was.puts+1 || before[0].pauses > 0 {
				t.Errorf("want a gain of %v, no more uploads, and no pause without the option", c.gain)
			}
			for i, m := range after[1:] {
				if m.pauses > 0 || m.median() > before[i+1].median()+10*ms {
					t.Errorf("the neighbour has %d pauses, and a median of %v instead of %v", m.pauses, m.median(), before[i+1].median())
				}
			}
		})
	}
}

func TestWhoIsNeverPaced(t *testing.T) {
	for name, change := range map[string]func(*model){
		"tuned":           advised,
		"slow":            func(m *model) { m.rate = 10 },
		"with a backlog":  func(m *model) { m.partitions = 1 },
		"transactional":   func(m *model) { m.transactional = true },
		"another library": func(m *model) { m.software = "kgo" },
		"without a limit": func(m *model) { m.limit = 50 },
	} {
		m := java(change)
		if runModels(t, shortRun, 70*ms, nil, m); m.pauses > 0 || len(m.took) == 0 {
			t.Errorf("%s: %d pauses for %d records", name, m.pauses, len(m.took))
		}
	}
}
