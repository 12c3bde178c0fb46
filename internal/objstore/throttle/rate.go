package throttle

import "time"

const (
	cut   = 0.85            // the rate after a refusal, relative to what the store accepted
	back  = 2 * time.Second // until the rate is back at what the store accepted
	free  = 5 * back        // without a refusal, until there is no limit
	least = 1.0             // requests a second, even if the store refuses all
)

// Rate decides when the next request to a store may begin.
type Rate struct {
	limited bool
	peak    float64       // requests a second that the store accepted when it last refused one
	since   time.Duration // the time of the last refusal
	next    time.Duration // no request may begin earlier
	passed  window
}

// Limited reports whether there is a limit.
func (r *Rate) Limited() bool { return r.limited }

// At is when the next request may begin. A time in the past means at once.
func (r *Rate) At() time.Duration { return r.next }

// Begin counts a request that begins now, even if it should have waited.
func (r *Rate) Begin(now time.Duration) {
	if !r.limited {
		return
	}
	if now >= r.since+free {
		r.limited, r.next = false, 0
		return
	}
	r.next = max(r.next, now) + time.Duration(float64(time.Second)/r.PerSecond(now))
}

// PerSecond is how many requests per second may begin now; 0 means no limit.
func (r *Rate) PerSecond(now time.Duration) float64 {
	if !r.limited {
		return 0
	}
	x := float64(now-r.since-back) / float64(back)
	return r.peak * (1 + (1-cut)*x*x*x)
}

// Passed counts a request that the store accepted, even if it failed later.
func (r *Rate) Passed(now time.Duration) { r.passed.add(now) }

// Refused reacts to a refusal. Several refusals of concurrent requests have the same effect as one, because the new
// rate depends on what the store accepted, not on what was sent.
func (r *Rate) Refused(now time.Duration) {
	r.limited, r.since = true, now
	r.peak = max(float64(r.passed.sum(now)), least)
	r.next = max(r.next, now+time.Duration(float64(time.Second)/r.PerSecond(now)))
}

const (
	slots = 10
	slot  = time.Second / slots
)

// window counts the events of the last second.
type window struct {
	counts [slots]int
	newest int64 // the last slot with a count, numbered from time 0
}

func (w *window) add(now time.Duration) {
	w.move(now)
	w.counts[w.newest%slots]++
}

func (w *window) sum(now time.Duration) (n int) {
	w.move(now)
	for _, c := range w.counts {
		n += c
	}
	return n
}

// move drops counts that are older than a second.
func (w *window) move(now time.Duration) {
	at := int64(now / slot)
	for i := max(w.newest+1, at-slots+1); i <= at; i++ {
		w.counts[i%slots] = 0
	}
	w.newest = max(w.newest, at)
}
