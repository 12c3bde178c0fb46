package base

import (
	"math"
	"time"
)

// Clock is the time of the state, and the term of the leader that sets it.
type Clock struct {
	StateTime int64 // the greatest time that a command carried
	FrozenAt  int64 // the clock while frozen
	Frozen    bool
	ElectedAt int64
	Term      uint64
}

// Now returns the time by which things expire.
func (c *Clock) Now() int64 {
	if c.Frozen {
		return c.FrozenAt
	}
	return c.StateTime
}

// Minute is a minute in milliseconds.
const Minute = 60_000

// Never is later than any time.
const Never = math.MaxInt64

// Passed reports whether at least d has passed from since to now.
func Passed(now, since int64, d time.Duration) bool { return now-since >= d.Milliseconds() }

// FormatTime formats a time for messages. The audit stores such texts, so the format must not change.
func FormatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// At returns the time by which grants end, given the leader's.
func (c *Clock) At(now int64) int64 {
	if c.Frozen {
		return c.FrozenAt
	}
	return max(now, c.StateTime)
}
