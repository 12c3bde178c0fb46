package fetch

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestReadersOfTheSameHistoryStayTogether: a reader that is too far ahead waits, for at most as long as its last request took.
func TestReadersOfTheSameHistoryStayTogether(t *testing.T) {
	const window = 1000
	for name, c := range map[string]struct {
		mine, other topic.Offset // the offsets that two readers reach, each with a request every 100 ms for 10 times
		idle        time.Duration
		wait        time.Duration
	}{
		"together":                  {5000, 4500, 0, 0},
		"ahead":                     {5000, 3500, 0, 100 * time.Millisecond},
		"behind":                    {3500, 5000, 0, 0},
		"ahead of a slow one":       {5000, 2000, 0, 0},
		"out of reach":              {20_000, 12_000, 0, 0},
		"the other one has stopped": {5000, 3500, scanIdle, 0},
	} {
		var p track
		now := time.Duration(0)
		for i := range topic.Offset(11) {
			now += 100 * time.Millisecond
			p.lead(now, 1, c.other*i/10, 1<<40)
			if i < 10 {
				p.lead(now, 2, c.mine*i/10, 1<<40)
			}
		}
		now += c.idle
		if c.idle > 0 {
			p.lead(now, 2, c.mine*9/10, 1<<40)
			now += 100 * time.Millisecond
		}
		if wait := p.lead(now, 2, c.mine, window); wait != c.wait {
			t.Errorf("%s: it waits %v, not %v", name, wait, c.wait)
		}
	}
	var p track
	for reader := range uint64(1000) {
		p.lead(time.Second, reader, 0, window)
	}
	if len(p.scans) > maxScans {
		t.Errorf("%d scans are remembered", len(p.scans))
	}
	p.lead(time.Second+scanIdle+1, 7, 0, window)
	if len(p.scans) != 1 {
		t.Errorf("%d scans are remembered after a while", len(p.scans))
	}
}
