package quorum

import "time"

const (
	// relayAfter is how long a client looks for the leader before it asks another node for a relay. Most elections are shorter.
	relayAfter = 2 * time.Second
	// searchGap is the longest time between two searches of a client that keeps failing.
	searchGap = 10 * time.Second
)

// Relays reports whether a node that doesn't lead offers to pass connections on to the leader, which answered it the given time ago.
// To hear from the leader is not enough, because the link may work in one direction only.
func Relays(answered time.Duration) bool { return answered < Silence }

// Search decides when a client that finds no leader tries a relay. Each attempt costs the leader two handshakes, and it may only be busy.
// The zero value has not failed.
type Search struct {
	failing     bool
	since, last time.Duration
}

// Failed records a search without a result, and reports whether to try a relay now.
func (s *Search) Failed(now time.Duration) (relay bool) {
	if !s.failing || now-s.last > searchGap {
		s.failing, s.since = true, now
	}
	s.last = now
	if now-s.since < relayAfter {
		return false
	}
	s.since = now
	return true
}

// Found records a search that has found the leader.
func (s *Search) Found() { s.failing = false }
