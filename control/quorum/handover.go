package quorum

import (
	"maps"
	"slices"
	"time"
)

const (
	// BucketPatience is how long a leader waits for the bucket before it compares its links with those of the other voters.
	BucketPatience = 2 * time.Second
	// CompareInterval is how often it compares them, and how long a node has for the test of its own.
	CompareInterval = 2 * time.Second
	// comparisons is how often in a row another voter must be better. Otherwise a bucket that fails at random would move leadership around.
	comparisons = 3
)

// Links says which of the links that a leader needs work at a node. The zero value stands for a node that doesn't say.
type Links struct {
	Bucket  bool // it can write, read and list there
	Reaches bool // it can connect to a majority
	Reached bool // a majority can connect to it, so an agent that reaches any majority has a way to it
}

// WithMajority reports whether a voter and some other voters are a majority.
func WithMajority(others, voters int) bool { return others+1 >= Majority(voters) }

// rank is higher for a better leader.
func (l Links) rank() int {
	switch {
	case !l.Bucket, !l.Reaches:
		return 0
	case !l.Reached:
		return 1
	}
	return 2
}

// Handover decides when a leader makes way for a voter with better links. Raft notices only that a leader can't reach a majority.
//
// All nodes take the same test, and leadership moves only to a better result. So it can't go round in circles, even if the bucket passes
// the test and refuses the journal. Agents have no say, because one account could then cause elections. The zero value begins a term.
type Handover struct {
	better map[string]int // by voter: in how many comparisons in a row
}

// Due reports whether the leader must compare links. waited is how long it has waited for the bucket, and reached is as in Links.
func (h *Handover) Due(waited time.Duration, reached bool) bool {
	due := waited >= BucketPatience || !reached
	if !due {
		h.better = nil
	}
	return due
}

// Compare records the results of one test. It returns the voter that should lead, or "".
func (h *Handover) Compare(own Links, others map[string]Links) (next string) {
	better := map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(others)) {
		if others[id].rank() <= own.rank() {
			continue
		}
		better[id] = h.better[id] + 1
		if better[id] >= comparisons && others[id].rank() > others[next].rank() {
			next = id
		}
	}
	delete(better, next) // if it fails to take over, another one is next
	h.better = better
	return next
}
