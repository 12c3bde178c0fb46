package statetime

import (
	"fmt"
	"sync"
	"time"
)

// Clock is the state time of the leader. It starts at an election and follows the monotonic clock.
type Clock struct {
	mono func() time.Duration
	wall func() time.Time

	mu    sync.Mutex
	base  int64 // state time at since, Unix milliseconds
	since time.Duration
	last  int64 // the latest time returned; it never goes back
}

// New returns a clock that stays at 0 until Set is called. Only Confirm reads wall.
func New(mono func() time.Duration, wall func() time.Time) *Clock {
	return &Clock{mono: mono, wall: wall}
}

// Set moves the state time forward to at, and lets it run.
func (c *Clock) Set(at int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.base, c.since = max(at, c.last), c.mono()
	c.last = c.base
}

// Now returns the current state time.
func (c *Clock) Now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, c.base+(c.mono()-c.since).Milliseconds())
	return c.last
}

// Confirm sets the clock to the wall clock, which an operator has confirmed, and returns the new time.
func (c *Clock) Confirm() int64 {
	c.Set(c.wall().UnixMilli())
	return c.Now()
}

// Judge decides at an election where state time starts. last is the last state time and wall the wall
// clock, both in Unix milliseconds.
//
// If the wall clock is behind, time continues from last. If it is ahead by more than jump, for instance
// after the cluster was down, a second clock must agree within jump. Otherwise time also continues from
// last, and expiry is frozen until an operator confirms the clock. why then describes what the second clock
// returned.
func Judge(last, wall int64, jump time.Duration, second func() (time.Time, error)) (start int64, frozen bool, why error) {
	if last == 0 || wall <= last+jump.Milliseconds() {
		return max(last, wall), false, nil
	}
	seen, err := second()
	if err != nil {
		return last, true, fmt.Errorf("no second clock answers: %w", err)
	}
	if apart := time.Duration(wall-seen.UnixMilli()) * time.Millisecond; apart.Abs() > jump {
		return last, true, fmt.Errorf("a second clock says %s", seen.UTC().Format(time.RFC3339))
	}
	return wall, false, nil
}
