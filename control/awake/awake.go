package awake

import (
	"sync"
	"time"
)

// Most is the furthest that the clock advances between two readings. Owners must read it at
// least twice as often.
const Most = 2 * time.Second

// Clock is safe for concurrent use.
type Clock struct {
	mono func() time.Duration

	mu   sync.Mutex
	seen time.Duration // mono at the last reading
	now  time.Duration
	lost time.Duration
}

// New returns a clock that starts at 0.
func New(mono func() time.Duration) *Clock { return &Clock{mono: mono, seen: mono()} }

// Machine returns a clock that follows the machine's monotonic clock.
func Machine() *Clock {
	start := time.Now()
	return New(func() time.Duration { return time.Since(start) })
}

// Now returns how long this process has been awake.
func (c *Clock) Now() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	mono := c.mono()
	c.now += min(max(0, mono-c.seen), Most)
	c.lost += max(0, mono-c.seen-Most)
	c.seen = max(c.seen, mono)
	return c.now
}

// Lost returns how much time the clock had left out at its last reading.
func (c *Clock) Lost() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}
