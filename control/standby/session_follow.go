package standby

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// waitingEntry is an entry that the copy may lack.
type waitingEntry struct {
	journal.Entry
	after position
}

// question needs a state that is at least as new as the active bucket's journal was when it was asked.
type question struct {
	answer func(*control.State) // runs under the session's lock
	done   chan struct{}
}

// ask returns when the follower has called answer.
func (s *session) ask(ctx context.Context, answer func(*control.State)) error {
	q := &question{answer, make(chan struct{})}
	s.locked(func() { s.questions = append(s.questions, q) })
	sched.Signal(s.wake)
	if s.Sched.Wait(ctx, sched.Never, q.done) != 0 {
		return context.Canceled
	}
	return nil
}

// follow reads the journal to its end, and does what needs the newest state.
func (s *session) follow(ctx context.Context) error {
	var gone []*job
	var questions []*question
	s.locked(func() { gone, questions = slices.Clone(s.gone), slices.Clone(s.questions) })
	began := s.Sched.Now()
	if err := s.follower.Read(ctx); err != nil {
		return err
	}
	if index := s.follower.Index(); index < s.known {
		return fmt.Errorf("the journal in %s ends with entry %d, and the standby has entry %d: if that bucket has lost objects, run isthmus standby failover",
			s.from.Name, index, s.known)
	}
	added, err := s.currentRoutes()
	if s.follower.Closed() {
		err = errSuperseded
	}
	if err != nil {
		s.end(err)
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.compare(added)
	for _, j := range gone {
		s.explain(j)
	}
	s.gone, s.questions = s.gone[len(gone):], s.questions[len(questions):]
	s.read = s.here()
	s.read.fresh = began
	s.takeSnapshots()
	s.noteFresh()
	for _, q := range questions {
		q.answer(s.state)
		close(q.done)
	}
	s.late.compare(s.state, s.read.index, began)
	s.startWorkers(ctx)
	return nil
}

// currentRoutes checks the pair, and returns the shares that are new.
func (s *session) currentRoutes() (added map[string]bool, err error) {
	if s.have == nil && s.follower.Index() == s.read.index {
		return nil, nil
	}
	if err := s.checkPair(s.state); err != nil {
		return nil, err
	}
	return s.updateRoutes(s.state)
}

func (s *session) here() position {
	return position{index: s.follower.Index(), time: s.state.Time(), audit: s.state.LastAuditEvent(), fresh: s.read.fresh}
}

// noteFresh gives the time of the last read to the position that it has ended at.
func (s *session) noteFresh() {
	switch {
	case s.copied.index == s.read.index:
		s.copied = s.read
	case len(s.entries) > 0:
		s.entries[len(s.entries)-1].after = s.read
	case s.start != nil:
		s.start.at = s.read
	}
}

// began is called when the follower has a new state, because the entries before it are gone.
func (s *session) began() error {
	if s.have == nil {
		s.have = inventoryOf(s.state)
		s.have.places = map[string]place.Place{} // a share without a route has got no jobs
		for _, r := range s.allRoutes() {
			s.have.places[r.share] = place.Of(r.standby.GetBucket())
		}
	}
	s.state = s.follower.State()
	return nil
}

// applied is called after each entry.
func (s *session) applied(e *journal.Entry) error {
	s.known = max(s.known, e.Index)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.skipping = s.skipping || s.have != nil || s.bytes > s.Limits.Entries; !s.skipping {
		s.entries, s.bytes = append(s.entries, waitingEntry{*e, s.here()}), s.bytes+len(e.Data)
	}
	return nil
}

// compare adds the jobs that no entry has caused: those of a replaced state, and of new shares.
func (s *session) compare(added map[string]bool) {
	have, replaced := s.have, s.have != nil
	if !replaced && len(added) == 0 {
		return
	}
	if replaced {
		s.skipping, s.have = true, nil
		s.needSweep() // the deletions in between are unknown
		s.markDead()
		s.state.WatchObjects(s)
	} else {
		have = &inventory{}
	}
	for _, j := range s.lacking(s.state, have, func(share string) bool { return replaced || added[share] }) {
		s.add(j, s.follower.Index())
	}
}

// markDead marks the jobs whose segments a replaced state no longer names.
func (s *session) markDead() {
	if len(s.bySegment) == 0 {
		return
	}
	for _, j := range s.bySegment {
		j.dead = true
	}
	s.state.EachSegment(func(o segment.Object, _ uint32) bool {
		if j := s.bySegment[o]; j != nil {
			j.dead = false
		}
		return true
	})
}

// routeOf returns the route of a share for a change in the middle of an entry. A share that is newer than the last read has none yet.
func (s *session) routeOf(share string) *route {
	r := s.routes[share]
	if r == nil {
		s.skipping = true
		s.needSweep()
	}
	return r
}

// SegmentChanged implements control.ObjectWatcher.
func (s *session) SegmentChanged(o segment.Object, size uint32, used bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch r, index := s.routeOf(o.Share), s.follower.Index()+1; {
	case r == nil:
	case used:
		s.add(&job{route: r, segment: o, size: size}, index)
	default:
		if j := s.bySegment[o]; j != nil {
			j.dead = true
		}
		s.queue(deletion{route: r, index: index, key: segment.Key(s.Cluster, o)})
	}
}

// TableChanged implements control.ObjectWatcher.
func (s *session) TableChanged(before, after *controlpb.Table) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, index := s.routeOf(after.GetShare()), s.follower.Index()+1
	switch {
	case r == nil:
		return
	case after.GetDropped() != 0 && before.GetDropped() == 0:
		s.queue(deletion{route: r, index: index, key: s.prefixOf(after), folder: true})
	case pointerOf(after) != pointerOf(before):
		s.add(&job{route: r, table: after, before: pointerOf(before)}, index)
	}
	for _, name := range newGarbage(before, after) {
		s.queue(deletion{route: r, index: index, key: s.prefixOf(after) + name})
	}
}

// explain ends a job that has found something missing before the journal was last read. Workers delete only what the journal no longer
// names. So if the state still needs the job, the active bucket has lost that object or never had it, and the copy does without it.
// Otherwise the copy can't end at the states that needed it.
func (s *session) explain(j *job) {
	defer s.finish(j)
	if j.table == nil {
		if s.skipping = s.skipping || (j.dead && !j.dropped); !j.dead {
			s.lose(j)
		}
		return
	}
	now := tableOf(s.state, j.table.GetNumber())
	if pointerOf(now) == pointerOf(j.table) {
		s.lose(j)
		return
	}
	s.skipping = true
	isWhole := func(o *job) bool { return !o.done && o.before == "" && pointerOf(o.table) == pointerOf(now) }
	if now != nil && !slices.ContainsFunc(s.jobs, isWhole) {
		s.add(&job{route: j.route, table: now}, s.follower.Index())
	}
}

// tableOf returns a table that has files, or nil.
func tableOf(st *control.State, number uint64) *controlpb.Table {
	for _, t := range st.TablesWithFiles() {
		if t.GetNumber() == number {
			return t
		}
	}
	return nil
}

// takeSnapshots copies the state if the copy's journal needs that.
func (s *session) takeSnapshots() {
	if s.skipping {
		s.start.release()
		s.start, s.entries, s.bytes, s.skipping = s.takeSnapshot(), nil, 0, false
		for _, j := range s.jobs {
			j.dropped = j.dead
		}
	} else if s.periodicDue && s.periodic == nil {
		s.periodic = s.takeSnapshot()
	}
}
