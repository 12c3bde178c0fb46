// Package hedge decides when a request to the bucket is slow and may be sent a second time.
//
// A request is slow when it takes longer than nine in ten recent ones of a similar size. Only a small fraction of the
// requests may be hedged, so that hedges do not make a slow store slower.
//
// The package has no clock and no lock. Callers measure the times and hold a lock around a Hedger.
package hedge

import (
	"slices"
	"time"
)

const (
	// minSamples is how many requests of a class must have finished before one can count as slow.
	minSamples = 16
	// maxSaved bounds the hedges that can be saved while the store is fast, and sent at once when a part of it turns slow.
	maxSaved = 10
	// unit is one hedge in the budget's units. Integers add up exactly.
	unit = 1_000_000
)

// Config says how a Hedger compares requests, and how many may be hedged.
type Config struct {
	// Sizes are the bounds between classes of requests of similar duration, in bytes, ascending. Each belongs to the
	// class below it.
	Sizes []int64
	// Window is how many of the latest requests of a class count.
	Window int
	// Refresh is the number of requests of a class after which the threshold is recalculated, which sorts the window.
	Refresh int
	// Budget is the fraction of requests that may be hedged: 0.1 is one in ten.
	Budget float64
}

// Hedger remembers how long requests took, and how many hedges may be sent.
type Hedger struct {
	cfg     Config
	classes []class
	earned  int // by each request, in millionths of a hedge
	credit  int // in millionths of a hedge
}

// class tracks requests of similar size.
type class struct {
	took []time.Duration // a ring of the latest
	n    int             // requests that have ended
	slow time.Duration   // the threshold
}

// New returns a Hedger.
func New(cfg Config) *Hedger {
	h := &Hedger{cfg: cfg, classes: make([]class, len(cfg.Sizes)+1), earned: int(cfg.Budget*unit + 0.5)}
	for i := range h.classes {
		h.classes[i].took = make([]time.Duration, cfg.Window)
	}
	return h
}

func (h *Hedger) class(size int64) *class {
	i, _ := slices.BinarySearch(h.cfg.Sizes, size)
	return &h.classes[i]
}

// Began counts a request, which adds to the budget.
func (h *Hedger) Began() { h.credit = min(h.credit+h.earned, maxSaved*unit) }

// Took records the duration of a request that succeeded.
func (h *Hedger) Took(size int64, d time.Duration) {
	c := h.class(size)
	c.took[c.n%len(c.took)] = d
	c.n++
	if c.n >= minSamples && c.n%h.cfg.Refresh == 0 {
		sorted := slices.Clone(c.took[:min(c.n, len(c.took))])
		slices.Sort(sorted)
		c.slow = sorted[len(sorted)*9/10]
	}
}

// Slow returns the time after which a request of this size is slow. known is false while too few have ended.
func (h *Hedger) Slow(size int64) (after time.Duration, known bool) {
	c := h.class(size)
	return c.slow, c.n >= minSamples
}

// Spend takes one hedge from the budget, and reports whether there was one.
func (h *Hedger) Spend() bool {
	if h.credit < unit {
		return false
	}
	h.credit -= unit
	return true
}
