package sim

import (
	"maps"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// garbage checks the life cycle of objects (I7, I8). Only unreferenced objects are deleted, none too early, and all of them
// eventually.
type garbage struct {
	w        *World
	erasure  *erasure
	named    map[string]bool          // objects that a commit named, as its segment or as a losing hedge
	storedAt map[string]time.Duration // when each existing object was stored
	queued   map[string]bool          // objects that were in the deletion queue when a worker leased its task

	lastPlaced map[topic.Partition]int64          // state time of the latest records
	lives      map[topic.Partition]int64          // retention.ms, where it is set
	changes    map[topic.Partition]int            // how often something was removed from the index, or replaced
	chosen     map[uint64]map[topic.Partition]int // by task: the value of changes when the compaction was chosen
}

func newGarbage(w *World) *garbage {
	return &garbage{w: w, erasure: newErasure(w), named: map[string]bool{}, storedAt: map[string]time.Duration{}, queued: map[string]bool{},
		lastPlaced: map[topic.Partition]int64{}, lives: map[topic.Partition]int64{}, changes: map[topic.Partition]int{}, chosen: map[uint64]map[topic.Partition]int{}}
}

// limit sets the delays after which garbage is deleted. In runs without a grace period for readers, it is deleted at once and readers
// retry.
func (g *garbage) limit(l *base.Limits) {
	l.DeletionDelay = max(g.w.readPath.deletionDelay, time.Millisecond)
	l.SweepInterval = g.w.between(5*time.Second, 25*time.Second)
	l.UndeleteWindow = g.w.between(time.Second, 40*time.Second)
}

// settling is how long it takes until all garbage is gone, once nothing new is stored.
func (g *garbage) settling() time.Duration {
	l := &g.w.control.limits
	return l.UndeleteWindow + 2*l.SweepInterval + 2*l.DeletionDelay + time.Minute
}

// stored is called for every object that arrives in the bucket.
func (g *garbage) stored(key string) { g.storedAt[key] = g.w.now }

// applied checks one command that the control plane applied.
func (g *garbage) applied(s *state.State, c *controlpb.Command, r state.Result) {
	for _, e := range r.Events {
		if len(e.Locations) > 0 {
			g.lastPlaced[e.Partition] = c.GetTime()
		} else {
			g.changes[e.Partition]++
		}
	}
	switch {
	case c.GetTick() != nil:
		g.expired(s, c.GetTime())
	case c.GetCommit() != nil:
		g.commit(s, c.GetCommit(), r.Reply)
	case c.GetLeaseTask() != nil:
		for i := range r.Task.Objects {
			g.queued[segment.Key(clusterName, r.Task.Objects[i].Object)] = true
		}
	case c.GetQueueOrphans() != nil:
		g.orphans(c.GetQueueOrphans(), r)
	case c.GetFinishTask() != nil:
		g.finished(s, c.GetFinishTask(), r)
	}
	g.erasure.applied(s, c, r)
}

func (g *garbage) commit(s *state.State, q *controlpb.CommitRequest, r segment.Reply) {
	x, known := s.Session(q.GetSession())
	if !known || r.Outcome != segment.Answered {
		return
	}
	o := segment.Object{Share: q.GetShare(), Group: x.Group, ID: segment.ID{Incarnation: incarnation, Session: q.GetSession(), Sequence: q.GetSequence()}}
	for _, nonce := range append([][]byte{q.GetNonce()}, q.GetLosers()...) {
		copy(o.Nonce[:], nonce)
		g.named[segment.Key(clusterName, o)] = true
	}
}

// orphans checks the result of a sweep. An honest agent's commit names every object that it may have stored, so a sweep finds only
// objects that were never committed or that arrived after their deletion.
func (g *garbage) orphans(c *controlpb.QueueOrphansCommand, r state.Result) {
	if r.LeaseOver {
		g.w.saw("late sweep refused")
		return
	}
	for _, found := range c.GetObjects() {
		g.w.saw("orphan found")
		for share := range g.shares() {
			o := segment.Object{Share: share, Group: found.GetGroup(), ID: segment.ID{Incarnation: found.GetIncarnation(), Session: found.GetSession(), Sequence: found.GetSequence()}}
			copy(o.Nonce[:], found.GetNonce())
			key := segment.Key(clusterName, o)
			if g.named[key] && !g.queued[key] && !dishonest(o.Group) {
				g.w.violated("I8: a sweep finds %s, which a commit has named", key)
			}
			if _, there := g.storedAt[key]; !there || dishonest(o.Group) || g.named[key] {
				continue
			}
			if first := g.w.checks.replies[sequence{o.ID.Session, share, o.ID.Sequence}]; len(first.Answers) > 0 {
				g.w.violated("I8: %s belongs to a committed segment, but its commit did not name it", key)
			}
		}
	}
}

func (g *garbage) shares() map[string]bool {
	return map[string]bool{shareTopics[0].share: true, shareTopics[1].share: true, tenantTopics[0].share: true}
}

// finished checks that a result counts only during the task's lease, and that the objects it refers to are stored.
func (g *garbage) finished(s *state.State, c *controlpb.FinishTaskCommand, r state.Result) {
	if r.LeaseOver {
		g.w.saw("late result refused")
		return
	}
	if g.w.checks.ended[c.GetSession()] {
		g.w.violated("I8: task %d of session %d is accepted, but the session has ended", c.GetTask(), c.GetSession())
	}
	for _, done := range c.GetPartitions() {
		g.w.saw("log compacted")
		if done.GetRemoved() > 0 {
			g.w.saw("tombstones removed")
		}
	}
	for _, d := range c.GetDamaged() { // other compactions can't replace what is set aside
		p := topic.Partition{Topic: topic.ID(d.GetPartition().GetTopicId()), Index: d.GetPartition().GetIndex()}
		g.changes[p]++
		if seen, known := g.chosen[c.GetTask()]; known {
			seen[p]++ // changed by this result itself
		}
	}
	for i, code := range r.Codes {
		x := c.GetRanges()[i]
		p := topic.Partition{Topic: topic.ID(x.GetPartition().GetTopicId()), Index: x.GetPartition().GetIndex()}
		before, known := g.chosen[c.GetTask()][p]
		if code != 0 {
			g.w.saw("compaction refused")
			if _, _, there := s.Ends(p); known && before == g.changes[p] && there {
				g.w.violated("I8: a compaction of %s is refused with code %d, but nothing has changed there", p, code)
			}
			continue
		}
		g.changes[p]++
		if known {
			g.chosen[c.GetTask()][p]++ // changed by this result itself
		}
		g.w.saw("compacted")
		g.compacted(s, c.GetRanges()[i])
	}
}

// seen returns how often each partition of a compaction has changed.
func (g *garbage) seen(runs []state.CompactionRun) map[topic.Partition]int {
	seen := map[topic.Partition]int{}
	for _, run := range runs {
		seen[run.Partition] = g.changes[run.Partition]
	}
	return seen
}

// expired checks that records are gone within the retention time after the latest ones were placed, however often they are compacted.
func (g *garbage) expired(s *state.State, now int64) {
	if due, ok := s.NextDue(); (ok && due <= now) || s.Frozen() {
		return // there is more to do
	}
	for p, life := range g.lives {
		if start, end, there := s.Ends(p); there && start < end && now-g.lastPlaced[p] > life {
			g.w.violated("I8: records of %s from %d on are there %d ms after the latest was placed, and live for %d", p, start, now-g.lastPlaced[p], life)
		}
	}
}

// deleted is called for every object that leaves the bucket.
func (g *garbage) deleted(key string) {
	g.w.saw("swept")
	delete(g.storedAt, key)
	if !g.w.control.current() {
		return // no node has the complete state
	}
	gone, err := segment.ParseKey(clusterName, key)
	if err != nil {
		return // the index refers only to segments
	}
	g.w.control.latestState().EachSegment(func(o segment.Object, _ uint32) bool {
		if o == gone {
			g.w.violated("I8: %s is deleted, but the index refers to it", key)
		}
		return true
	})
}

// end checks that the bucket holds exactly the objects that the index refers to, those awaiting deletion, and the markers. Objects
// stored after settled are allowed, because a compaction may still be running.
func (g *garbage) end(settled time.Duration) {
	g.erasure.end()
	need := map[string]bool{}
	for share := range g.shares() {
		need[segment.MarkerKey(clusterName, share)] = true
	}
	front := g.w.control.latestState()
	front.EachSegment(func(o segment.Object, _ uint32) bool {
		key := segment.Key(clusterName, o)
		if need[key] = true; g.w.bucket.objects[key] == nil {
			g.w.violated("I8: the index refers to %s, which is not there", key)
		}
		return true
	})
	front.EachDeadObject(func(d state.DeadObject) bool { need[segment.Key(clusterName, d.Object)] = true; return true })
	for _, key := range slices.Sorted(maps.Keys(g.w.bucket.objects)) {
		if !need[key] && g.storedAt[key] <= settled {
			g.w.violated("I8: %s is garbage, stored at %s, but is never deleted", key, g.storedAt[key])
			return
		}
	}
}

// compacted records what a compaction removed from a range. It checks that the range's object is stored, that nothing else is lost,
// and that nothing reappears.
func (g *garbage) compacted(s *state.State, x *controlpb.CompactedRange) {
	p := topic.Partition{Topic: topic.ID(x.GetPartition().GetTopicId()), Index: x.GetPartition().GetIndex()}
	there := map[topic.Offset]bool{}
	if x.GetRecords() == 0 {
		g.w.saw("range without records")
	} else {
		l := s.Plan(p, max(topic.Offset(x.GetBase()), startOf(s, p)), 1).Locations
		if len(l) == 0 || int64(l[0].Base) != x.GetBase() {
			return // its records are deleted, and the entry will be soon
		}
		key := segment.Key(clusterName, l[0].Object)
		object := g.w.bucket.objects[key]
		if object == nil {
			g.w.violated("I3: %s is in the index after a compaction, and is not stored", key)
			return
		}
		for rest := g.w.bytesAt(object, &l[0]); len(rest) > 0; {
			b, more, err := record.Split(rest)
			if err != nil {
				g.w.violated("I3: bytes of %s: %v", key, err)
				return
			}
			there[topic.Offset(b.BaseOffset())] = true
			rest = more
		}
	}
	log := g.w.checks.log[p]
	for i := range log {
		at := log[i].base
		switch {
		case at < topic.Offset(x.GetBase()) || at >= topic.Offset(x.GetBase()+int64(x.GetOffsets())):
		case log[i].erased && there[at]:
			g.w.violated("I8: a compaction of %s brings back the records at %d", p, at)
		case !log[i].erased && !there[at] && x.GetRecords() > 0 && at+topic.Offset(log[i].records) > startOf(s, p):
			g.w.violated("I8: a compaction of %s loses the records at %d", p, at)
		case !there[at]:
			log[i].erased = true
		}
	}
}

func startOf(s *state.State, p topic.Partition) topic.Offset {
	start, _, _ := s.Ends(p)
	return start
}
