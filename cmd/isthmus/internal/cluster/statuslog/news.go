package statuslog

import (
	"maps"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
)

const (
	// confirmations is how many checks must find a concern, so that a restart or an election notifies nobody.
	confirmations = 3
	// A concern that has been gone for this long is new when it returns. One that flaps faster counts as standing.
	forgetAfter = 15 * time.Minute
	// pause is the least time between two announcements. The alarm must have left its state by then, or it would not notify again.
	pause = 10 * time.Minute

	repeatProblems = 24 * time.Hour
	repeatExpiring = 5 * 24 * time.Hour // three times in the 14 days before an end
)

// news decides when to announce the concerns of one alarm.
type news struct {
	known     map[string]history // by key
	announced time.Time
}

type history struct {
	checks          int
	seen, announced time.Time
}

// check records the present concerns, and returns those to announce. A standing one is announced again after repeat.
func (n *news) check(present []overview.Concern, now time.Time, repeat time.Duration) (due []overview.Concern) {
	if n.known == nil {
		n.known = map[string]history{}
	}
	maps.DeleteFunc(n.known, func(_ string, h history) bool { return now.Sub(h.seen) > forgetAfter })
	for _, c := range present {
		h := n.known[c.Key]
		h.checks, h.seen = h.checks+1, now
		n.known[c.Key] = h
		if h.checks >= confirmations && now.Sub(h.announced) >= repeat && now.Sub(n.announced) >= pause {
			due = append(due, c)
		}
	}
	return due
}

// delivered records that a line with these concerns was stored. Until then, check returns them again.
func (n *news) delivered(due []overview.Concern, now time.Time) {
	for _, c := range due {
		h := n.known[c.Key]
		h.announced, n.announced = now, now
		n.known[c.Key] = h
	}
}
