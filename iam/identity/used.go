package identity

import (
	"sync"
	"time"
)

// How many proofs are remembered for each owner: for STS, more than the rates allow while they are valid; for
// issuers, as many as fit into a limited memory.
const (
	seenCalls  = 64 << 10
	seenTokens = 64 << 10
)

// usedProofs remembers used proofs until they expire. If it is full for an owner, it refuses new ones of that owner, because a
// forgotten proof could be used twice.
type usedProofs struct {
	limit int // for each owner

	mu        sync.Mutex
	proofs    map[string]usedProof
	count     map[string]int // by owner
	lastSweep time.Time
}

type usedProof struct {
	owner string
	until time.Time
}

func newUsedProofs(most int) *usedProofs {
	return &usedProofs{limit: most, proofs: map[string]usedProof{}, count: map[string]int{}}
}

// add records a proof as used. It returns an error if the proof was used before.
func (s *usedProofs) add(now time.Time, owner, name string, until time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p, ok := s.proofs[name]; ok && p.until.After(now) {
		return failf(ErrRefused, "log in with a new proof", "this proof was used already")
	} else if ok {
		s.forget(name)
	}
	if since := now.Sub(s.lastSweep).Abs(); since >= time.Minute || (since >= time.Second && s.count[owner] >= s.limit) {
		s.lastSweep = now
		for n, p := range s.proofs {
			if !p.until.After(now) {
				s.forget(n)
			}
		}
	}
	if s.count[owner] >= s.limit {
		return failf(ErrLimited, "log in again in a few minutes", "the control plane already remembers %d logins, its limit", s.count[owner])
	}
	s.proofs[name] = usedProof{owner, until}
	s.count[owner]++
	return nil
}

func (s *usedProofs) forget(name string) {
	owner := s.proofs[name].owner
	delete(s.proofs, name)
	if s.count[owner]--; s.count[owner] == 0 {
		delete(s.count, owner)
	}
}
