package control

import (
	"math"
	"time"
)

// stateClock is the time of the state, and the term of the leader that sets it.
type stateClock struct {
	stateTime int64 // the greatest time that a command carried
	frozenAt  int64 // the clock while frozen
	frozen    bool
	electedAt int64
	term      uint64
}

// now returns the time by which things expire.
func (c *stateClock) now() int64 {
	if c.frozen {
		return c.frozenAt
	}
	return c.stateTime
}

// Time returns the state time in Unix milliseconds.
func (s *State) Time() int64 { return s.clock.stateTime }

// Frozen reports whether the clock is frozen. It stays so until a person confirms the leader's clock.
func (s *State) Frozen() bool { return s.clock.frozen }

// Term returns the term of the last leader.
func (s *State) Term() uint64 { return s.clock.term }

// ElectedAt returns the state time at which the leader's term began.
func (s *State) ElectedAt() int64 { return s.clock.electedAt }

const minute = 60_000

// never is later than any time.
const never = math.MaxInt64

// passed reports whether at least d has passed from since to now.
func passed(now, since int64, d time.Duration) bool { return now-since >= d.Milliseconds() }

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
