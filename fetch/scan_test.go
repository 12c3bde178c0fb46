package fetch

import (
	"testing"
	"time"
)

// TestReadersOfTheSameHistoryStayTogether: a reader that is too far ahead waits, for at most as long as its last request took.
func TestReadersOfTheSameHistoryStayTogether(t *testing.T) {
	const window = 1000
	for name, c := range map[string]struct {
		mine, other int64 // the offsets that two readers reach, each with a request every 100 ms for 10 times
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
		var p scans
		now := time.Duration(0)
		for i := range int64(11) {
			now += 100 * time.Millisecond
			p.lead(p.note(now, 1, c.other*i/10), 1<<40, scanReach*window)
			if i < 10 {
				p.lead(p.note(now, 2, c.mine*i/10), 1<<40, scanReach*window)
			}
		}
		now += c.idle
		if c.idle > 0 {
			p.lead(p.note(now, 2, c.mine*9/10), 1<<40, scanReach*window)
			now += 100 * time.Millisecond
		}
		if wait := p.lead(p.note(now, 2, c.mine), window, scanReach*window); wait != c.wait {
			t.Errorf("%s: it waits %v, not %v", name, wait, c.wait)
		}
	}
	var p scans
	for reader := range uint64(1000) {
		p.lead(p.note(time.Second, reader, 0), window, scanReach*window)
	}
	if len(p) > maxScans {
		t.Errorf("%d scans are remembered", len(p))
	}
	p.lead(p.note(time.Second+scanIdle+1, 7, 0), window, scanReach*window)
	if len(p) != 1 {
		t.Errorf("%d scans are remembered after a while", len(p))
	}
}

// A consumer that waits seems slower. If its waits counted, they would grow, and it would never find that the other one is too slow for it.
func TestWaitsAtMostHalveTheSpeed(t *testing.T) {
	const step, window = 10 * time.Millisecond, 50
	var all scans
	var now, waited time.Duration
	for position := int64(0); position < 10_000; position += 10 {
		all.note(now, 1, int64(now/step)*6)
		me := all.note(now, 2, position)
		wait := all.lead(me, window, 1<<40)
		me.served(wait, false)
		if wait > step {
			t.Fatalf("at position %d, a wait of %v after a request of %v", position, wait, step)
		}
		now, waited = now+wait+step, waited+wait
	}
	if waited == 0 {
		t.Error("the faster consumer has never waited")
	}
}
