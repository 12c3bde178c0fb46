package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// maxLate is how many late topics, and how many late changes, a report names.
const maxLate = 1000

// late is what failovers have left behind in the second bucket. The session's lock guards it.
type late struct {
	unread []uint32        // the incarnations that failovers have ended, until their journals are read
	old    []oldState      // the last states of those that this bucket has
	known  bool            // nothing is unread, so all objects but the kept ones may be deleted
	kept   map[string]bool // the keys of the old states' segments; replaced, never changed

	compared time.Duration // when the next comparison is due
	audit    uint64        // today's last event at the last one
	topics   []report.LateTopic
	changes  []report.LateChange
	repeated []uint64
	settled  uint64 // not 0: the old states are no longer needed from this index on
	cleared  bool   // the journals of earlier incarnations are deleted
}

// oldState is the last state of an incarnation, and the changes after its fork that it has archived.
type oldState struct {
	*control.State
	archived []*controlpb.AuditEvent
}

// checkOldBucket refuses a second bucket that lacks what the last failover has left there, until a person gives that up.
func (s *session) checkOldBucket(ctx context.Context) error {
	for _, f := range s.state.Forks() {
		if f.GetIncarnation() == s.state.Pair().GetFailover().GetIncarnation() && place.Of(f.GetBucket().GetBucket()) == place.Of(s.to.url) {
			_, err := s.to.CheckOld(ctx, s.claimed, f.GetIncarnation())
			return err
		}
	}
	return nil
}

// note finds the incarnations that may have late records.
func (l *late) note(st *control.State) {
	for _, f := range st.Forks() {
		l.unread = append(l.unread, f.GetIncarnation())
	}
	if last := st.Pair().GetFailover().GetIncarnation(); last != 0 && !slices.Contains(l.unread, last) {
		l.unread = append(l.unread, last)
	}
}

// keeps reports whether the second bucket has, or may have, what only an old incarnation knows.
func (l *late) keeps() bool { return len(l.unread) > 0 || len(l.old) > 0 }

// compare finds what is still late in today's state. A new audit event may be of a repeated change, whose author looks at status next.
func (l *late) compare(today *control.State, index uint64, now time.Duration) {
	if !l.known || len(l.old) == 0 || l.settled != 0 || (now < l.compared && l.audit == today.LastAuditEvent()) {
		return
	}
	l.compared, l.audit, l.topics, l.changes, l.repeated = now+report.Interval/2, today.LastAuditEvent(), nil, nil, nil
	settled := true
	for _, old := range l.old {
		found := control.CompareLate(old.State, today, old.archived...)
		settled = settled && found.Settled()
		for _, t := range found.Topics[:min(len(found.Topics), maxLate)] {
			l.topics = append(l.topics, report.LateTopic{Name: t.GetName(), Records: t.GetRecords()})
		}
		for _, c := range found.Changes[:min(len(found.Changes), maxLate)] {
			l.changes = append(l.changes, report.LateChange{Time: c.GetTime(), Change: shorten(c.GetChange()), Group: c.GetGroup()})
		}
		l.repeated = append(l.repeated, found.Repeated[:min(len(found.Repeated), 10*maxLate)]...)
	}
	if settled {
		l.settled = index
	}
}

// settle reads the journals that failovers have left behind. Once their late records are settled, and the copy has that, it deletes the
// journals of all earlier incarnations, and lets a sweep delete their objects.
func (s *session) settle(ctx context.Context) error {
	var l late
	var copied uint64
	s.locked(func() { l, copied = s.late, s.copied.index })
	switch {
	case !l.known:
		return s.readOld(ctx, l.unread)
	case l.cleared || copied == 0 || (len(l.old) > 0 && (l.settled == 0 || copied < l.settled)):
		return nil
	}
	if s.meta.Incarnation > 1 {
		if err := s.stillCopy(ctx); err != nil {
			return err
		}
	}
	for _, old := range l.old {
		if err := report.Settled(s.Cluster, old.Meta().Incarnation).Put(ctx, s.to.store); err != nil {
			return fmt.Errorf("note in %s that the late records are settled: %w", s.to.Name, err)
		}
	}
	s.locked(func() {
		if len(l.old) > 0 {
			s.late, s.deletedUntil = late{known: true}, 0
			s.sweeps, s.swept = s.sweeps+1, unswept
		}
	})
	for incarnation := uint32(1); incarnation < s.meta.Incarnation; incarnation++ {
		if err := s.to.Journal(incarnation).Discard(ctx); err != nil {
			return fmt.Errorf("delete the journal of incarnation %d in %s: %w", incarnation, s.to.Name, err)
		}
	}
	s.locked(func() { s.late.cleared = true })
	return nil
}

func (s *session) readOld(ctx context.Context, incarnations []uint32) error {
	l := late{known: true, kept: map[string]bool{}}
	for _, incarnation := range incarnations {
		old, err := s.readLast(ctx, incarnation)
		if err != nil {
			return err
		}
		if old != nil {
			l.old = append(l.old, *old)
			old.EachSegment(func(o segment.Object, _ uint32) bool { l.kept[segment.Key(s.Cluster, o)] = true; return true })
		}
	}
	s.locked(func() { s.late = l })
	return nil
}

// readLast returns the last state of an earlier incarnation, or nil if the second bucket has no late records of it.
func (s *session) readLast(ctx context.Context, incarnation uint32) (*oldState, error) {
	if _, settled, err := report.Settled(s.Cluster, incarnation).Find(ctx, s.to.store); settled || err != nil {
		return nil, err
	}
	discarded, lastAudit := false, uint64(0)
	if err := s.ask(ctx, func(st *control.State) {
		discarded = st.LateDiscarded(incarnation)
		for _, f := range st.Forks() {
			if f.GetIncarnation() == incarnation {
				lastAudit = f.GetLastAudit()
			}
		}
	}); err != nil || discarded {
		return nil, err
	}
	f := &raft.Follower{Bucket: s.to.Bucket, ClusterID: s.meta.ClusterID, Incarnation: incarnation}
	err := f.Read(ctx)
	switch absent := errors.Is(err, raft.ErrNotBegun) || (err == nil && f.Index() == 0); {
	case err == nil && f.Closed() && !absent:
		old := &oldState{State: f.State()}
		if old.archived, err = f.ArchivedChanges(ctx, lastAudit); err == nil {
			return old, nil
		}
	case incarnation != s.claimed.Begun && (absent || err == nil): // it has run at the other bucket
		return nil, nil
	case absent || err == nil:
		err = errors.New("it is gone, or not closed")
	case !errors.As(err, new(*journal.Gap)) && !errors.Is(err, objstore.ErrNotFound):
		return nil, err
	}
	return nil, fmt.Errorf("nothing is deleted in %s, because the journal of incarnation %d may have late records and can't be read: "+
		"bring it back, or run isthmus recover --discard: %w", s.to.Name, incarnation, err)
}
