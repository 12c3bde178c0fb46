package control

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// MaxChecks is the maximum number of objects that a worker looks for in one check.
const MaxChecks = 20_000

const (
	// recheckEvery is the number of rounds between two checks of an object with a fault. Each round looks for objects that need a check.
	recheckEvery = 2
	// minRound is the shortest time between two rounds of checks, in milliseconds.
	minRound = 1000
)

// Checks chooses the objects that workers look for in the bucket. The leader keeps it outside the replicated state, so checks write nothing
// to the log while all objects exist. After an election, all objects are checked again.
//
// At intervals, a round finds the objects that no worker has seen yet, and queues them by share and group. The queues are served in
// rotation, so a group that commits very many objects delays each other group by at most one check. If a worker doesn't report on an
// object, the next round queues it again.
type Checks struct {
	// Most is the maximum number of objects in a check.
	Most int

	every int64 // milliseconds between two rounds; a round queues the objects that need a check
	seed  maphash.Seed

	reporting sync.Map // the groups whose report about stuck consumers is being written to the log

	mu      sync.Mutex // guards the fields below
	round   uint32
	next    int64         // earliest time of the next search for objects to check
	slots   []checkedSlot // when each object was last checked, by its position in the segment table
	waiting []*checkQueue // the queues of objects that wait for a check, in the order in which they are served
}

// checkedSlot records when a worker last looked for an object in the bucket.
type checkedSlot struct {
	object uint32 // a hash that identifies the object, because its place in the segment table may be reused
	round  uint32 // the number of the round of checks in which a worker last looked for the object; 0: never
}

// checkQueue holds the objects of one group in one share that wait for a check.
type checkQueue struct {
	share, group string
	slots        []uint32
}

// NewChecks returns an empty Checks for a new leader. every is the time between two rounds of checks.
func NewChecks(every time.Duration) *Checks {
	return &Checks{Most: MaxChecks, every: max(every.Milliseconds(), minRound), seed: maphash.MakeSeed()}
}

// hash identifies an object. Its seed is secret, so an agent can't craft a new object that collides with an object that was checked.
func (c *Checks) hash(g *segmentEntry) uint32 {
	type identity struct {
		nonce             segment.Nonce
		share             uint16
		session, sequence uint64
	}
	return uint32(maphash.Comparable(c.seed, identity{g.nonce, g.share, g.session, g.sequence}))
}

// Next returns the objects that a worker should check next, all of one share and group. It ignores the shares in skip. peek runs a function
// while the state is locked.
func (c *Checks) Next(peek func(func(*State)), session uint64, skip []string, now int64) (objects []segment.Check) {
	shares := map[string]bool{}
	peek(func(s *State) {
		if s.KnowsFaults() {
			s.eachShareOf(session, skip, func(name string, _ access.Share) { shares[name] = true })
		}
	})
	if len(shares) == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if now >= c.next {
		c.beginRound(peek)
		c.next = now + c.every
	}
	for len(objects) == 0 {
		i := slices.IndexFunc(c.waiting, func(q *checkQueue) bool { return shares[q.share] && len(q.slots) > 0 })
		if i < 0 {
			return nil
		}
		q := c.waiting[i]
		c.waiting = append(slices.Delete(c.waiting, i, i+1), q)
		paced.ReadAll(peek, func(s *State, visited func(int)) { objects = c.take(s, q, visited) })
	}
	return objects
}

// take removes from a queue as many objects as fit into one check, and returns them.
func (c *Checks) take(s *State, q *checkQueue, visited func(int)) (objects []segment.Check) {
	for ; len(q.slots) > 0 && len(objects) < c.Most; q.slots = q.slots[1:] {
		if g := s.index.segments.at(q.slots[0]); g.used && s.names.ByID[g.share] == q.share && s.names.ByID[g.group] == q.group {
			objects = append(objects, segment.Check{Object: s.index.object(g), Size: g.size, Slot: q.slots[0]})
		}
		visited(1)
	}
	return objects
}

// slotsAtOnce is how many elements of the segment table count as one unit of work. A long scan unlocks the state after a number of units.
const slotsAtOnce = 16

// beginRound refills the queues of objects to check, and keeps the order of the queues. Unchecked objects come first in a queue. Objects
// with a fault follow, longest waiting first, but only as many as fit into one check.
func (c *Checks) beginRound(peek func(func(*State))) {
	c.round++
	again := map[*checkQueue][]uint32{}
	paced.ReadAll(peek, func(s *State, visited func(int)) { c.findDue(s, again, visited) })
	for _, q := range c.waiting {
		slots := again[q]
		slices.SortStableFunc(slots, func(a, b uint32) int { return cmp.Compare(c.slots[a].round, c.slots[b].round) })
		q.slots = append(q.slots, slots[:min(len(slots), c.Most)]...)
	}
	c.waiting = slices.DeleteFunc(c.waiting, func(q *checkQueue) bool { return len(q.slots) == 0 })
}

// findDue queues the objects that no worker has checked yet. It collects the objects that need a repeated check in its parameter "again".
func (c *Checks) findDue(s *State, again map[*checkQueue][]uint32, visited func(int)) {
	type key struct{ share, group uint16 }
	queues := map[key]*checkQueue{}
	for _, q := range c.waiting {
		q.slots, queues[key{s.names.IDs[q.share], s.names.IDs[q.group]}] = nil, q
	}
	reported := map[uint32]bool{}
	s.eachReport(func(_ *report, n namedEntry) { reported[n.segment] = true })
	for slot := uint32(0); int(slot) < s.index.segments.slab.Len(); slot++ {
		if slot%slotsAtOnce == 0 {
			visited(1)
		}
		g := s.index.segments.at(slot)
		if !g.used {
			continue
		}
		last := c.lastRound(slot, g)
		if last > 0 && (c.round-last < recheckEvery || (!reported[slot] && s.index.segments.faultOf(slot) == segment.NoFault)) {
			continue
		}
		q := queues[key{g.share, g.group}]
		if q == nil {
			q = &checkQueue{share: s.names.ByID[g.share], group: s.names.ByID[g.group]}
			queues[key{g.share, g.group}], c.waiting = q, append(c.waiting, q)
		}
		if last == 0 {
			q.slots = append(q.slots, slot)
		} else {
			again[q] = append(again[q], slot)
		}
	}
}

// lastRound returns the number of the round of checks in which a worker last looked for an object, or 0 if none has.
func (c *Checks) lastRound(slot uint32, g *segmentEntry) uint32 {
	if int(slot) < len(c.slots) && c.slots[slot].object == c.hash(g) {
		return c.slots[slot].round
	}
	return 0
}

// News returns the part of a worker's report that the state does not know. Only this part is written to the log.
func (s *State) News(r *controlpb.CheckedRequest, visited func(int)) (news []*controlpb.CheckedObject) {
	for _, o := range r.GetObjects() {
		if s.index.isNewFinding(r.GetShare(), o) {
			news = append(news, o)
		}
		visited(1)
	}
	for _, e := range r.GetMissing() {
		if n, ok := s.named(e); ok {
			if o := (&controlpb.CheckedObject{Slot: n.segment, Nonce: e.GetNonce(), Fault: controlpb.Fault_FAULT_MISSING}); s.index.isNewFinding(r.GetShare(), o) {
				news = append(news, o)
			}
		}
		visited(1)
	}
	return news
}

// Done records that a worker has looked for objects. Call it after the result of News is in the log.
func (c *Checks) Done(peek func(func(*State)), r *controlpb.CheckedRequest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	paced.ReadAll(peek, func(s *State, visited func(int)) {
		for _, o := range r.GetObjects() {
			if g := s.index.checkedSegment(r.GetShare(), o); g != nil {
				c.slots = append(c.slots, make([]checkedSlot, max(0, int(o.GetSlot())+1-len(c.slots)))...)
				c.slots[o.GetSlot()] = checkedSlot{c.hash(g), c.round}
			}
			visited(1)
		}
	})
}

// BeginReport lets each group write only one report about stuck consumers to the log at a time. Otherwise any number of copies of a report
// could be on their way before the first is applied. If ok is true, call end afterwards.
func (c *Checks) BeginReport(group string) (end func(), ok bool) {
	_, busy := c.reporting.LoadOrStore(group, true)
	return func() { c.reporting.Delete(group) }, !busy
}
