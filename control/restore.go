package control

import (
	"math"
	"slices"
	"sort"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A restore starts a new incarnation with a state that may lack the last commands. Agents and clients have seen the
// answers to these commands, so the new incarnation must not issue the same numbers again.

// These constants say how many numbers of each kind a new incarnation skips, because the lost commands may have used those numbers.
const (
	lostSessions  = 1 << 20
	lostProducers = 1 << 30 // producer ids to skip: enough if 1,000 were issued per second, and the backup is 12 days old
	lostTasks     = 1 << 20
	lostNodes     = 10_000
	lostErasures  = 100_000
	lostChanges   = 1 << 20 // version numbers to skip, of the gossip keys and of the access config

	lostTransactions = 1 << 32

	// Archived and exported audit events survive a restore. To keep event numbers unique, each incarnation gets its own range of this size.
	auditRange = 1_000_000_000_000
)

// Origin describes where a restored state comes from. The zero value proves nothing.
type Origin struct {
	// Whole means that it comes from a journal without a gap, whose last leader answered nothing beyond the journal's end.
	Whole bool
	// Copied means that the journal is in another bucket than the one to which it was written. A copy may end anywhere.
	Copied bool
	// Later are the changes in the audit's archive that the state lacks, sorted by number.
	Later []*controlpb.AuditEvent
	// FailoverAt is the time of day of a failover to a standby's copy, in Unix milliseconds. It is 0 for any other restore.
	FailoverAt int64
}

// Complete reports whether a restored state is known to have everything that was acknowledged (I22).
func (s *State) Complete(o Origin) bool {
	return o.Whole && !o.Copied && len(o.Later) == 0 && !s.versions.mixesLeaders(s.rules)
}

// mixesLeaders reports whether nodes from before and after rules 18 could lead. The older ones answer for a second before they store
// anything, so the way in which a newer one has ended the journal proves nothing.
func (v *versions) mixesLeaders(rules uint32) bool {
	return rules < base.SuspensionRules && slices.ContainsFunc(v.nodeRules.Values(), func(r uint32) bool { return r >= base.SuspensionRules })
}

// BeginIncarnation starts a new incarnation from a restored state. It ends all sessions and tasks, and gives all groups new gossip keys from
// newKey. Unless the state is complete, it also aborts all transactions, and suspends all groups and people. A failover suspends
// only partners, and ends each partition with a gap.
func (s *State) BeginIncarnation(incarnation uint32, from Origin, newKey func() []byte) {
	complete, undone := s.Complete(from), s.Undoes(from.Later)
	defer s.noteResumed(s.limits.Meta.Incarnation)
	s.endLeases(func(*lease) bool { return true })
	var live []uint64
	s.sessions.byID.Scan(func(id uint64, x *session) bool {
		if !x.ended {
			live = append(live, id)
		}
		return true
	})
	for _, id := range live {
		s.endSession(id)
	}
	s.limits.Meta.Incarnation = incarnation
	s.sessions.next += lostSessions
	s.sessions.first = s.sessions.next
	s.issuer.next = min(s.issuer.next+lostProducers, maxNumber)
	s.tasks.last += lostTasks
	s.sessions.nextNode = min(s.sessions.nextNode, math.MaxInt32-lostNodes) + lostNodes
	s.versions.nodeRules = cow.Map[string, uint32]{}
	s.access.BeginIncarnation(uint64(incarnation)*auditRange, lostChanges, newKey)
	s.raiseRules(Rules) // the snapshots of earlier rules have no suspension, and no older node may lead the new incarnation
	if complete {
		return
	}
	s.erasures.last += lostErasures
	for _, slot := range s.producers.slots {
		s.producers.list.Mut(slot).lost = true
	}
	s.resetProcesses()
	if from.FailoverAt != 0 {
		s.access.SuspendPartners(undone, s.copyingGroups())
		s.skipLostOffsets(from.FailoverAt)
		return
	}
	s.access.Suspend(undone)
}

// MoveShare points a share to another bucket, to which its objects have been copied.
func (s *State) MoveShare(name, bucket string) bool {
	if was, _ := s.access.Share(name); was.PB.GetBucket() != bucket {
		s.moveTables(func(share string) bool { return share == name })
	}
	return s.access.MoveShare(name, bucket)
}

// moveTables makes maintenance due for the tables of moved shares. It rewrites their metadata, whose paths still point to the old bucket.
func (s *State) moveTables(moved func(share string) bool) {
	for _, t := range s.tables.byNumber.Values() {
		if moved(t.GetShare()) {
			t = proto.CloneOf(t)
			t.Maintained = 0
			s.tables.put(t)
		}
	}
}

// Hole describes the records that a partition has lost because their objects are gone.
type Hole struct {
	Topic     string `json:"topic"`
	Deleted   bool   `json:"deleted"` // the topic is deleted, but can still be restored
	Partition int    `json:"partition"`
	First     int64  `json:"first"` // First and Last are the first and last lost offsets. Records between them may be intact
	Last      int64  `json:"last"`
	Records   int64  `json:"records"`
	// MaySplit means that a transaction was committed after the first lost offset, and may have lost some of its records. The index doesn't
	// say where the transaction began.
	MaySplit bool `json:"may_split_transaction"`
}

// Holes returns the partitions that have records in objects that are gone.
func (s *State) Holes(gone func(segment.Object) bool) (holes []Hole) {
	look := func(t *topicEntry, deleted bool) {
		for i, slot := range t.slots {
			p, h := s.index.partitions.At(slot), Hole{Topic: t.topic.Name, Deleted: deleted, Partition: i, First: math.MaxInt64}
			for _, e := range p.all(&s.index.blocks) {
				if e.segment != cow.None && e.end() > p.logStart && gone(s.index.object(s.index.segments.at(e.segment))) {
					h.First, h.Last, h.Records = min(h.First, e.base), e.end()-1, h.Records+int64(e.records)
				}
				h.MaySplit = h.MaySplit || (h.Records > 0 && e.marker().Kind == segment.Committed)
			}
			if h.Records > 0 {
				holes = append(holes, h)
			}
		}
	}
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool { look(t, false); return true })
	s.deleted.byID.Scan(func(_ string, d *deletedTopic) bool { look(d.entry, true); return true })
	return holes
}

// Undoes lists the changes that would be lost by restoring this state, if they may have ended access, hidden data by a mirror's filter, or
// deleted records. It finds them in the given audit events, which are sorted by number. Of identical changes, and of changes to one
// mirror's settings, it lists only the last.
func (s *State) Undoes(events []*controlpb.AuditEvent) (undone []*controlpb.UndoneChange) {
	topics, seen := map[string]topic.ID{}, map[string]bool{}
	s.deleted.byID.Scan(func(_ string, d *deletedTopic) bool { topics[d.entry.topic.Name] = d.entry.topic.ID; return true })
	s.EachTopic(func(t topic.Topic) bool { topics[t.Name] = t.ID; return true })
	for _, e := range slices.Backward(events) {
		key := e.GetDetail()
		u := &controlpb.UndoneChange{Kind: "removal", Time: e.GetTime(), Change: strings.ToValidUTF8(key, ""), Share: e.GetShare()}
		id, known := topics[e.GetTopic()]
		switch {
		case e.GetNumber() <= s.LastAuditEvent() || !MayTakeAway(e):
			continue
		case e.GetKind() != access.AuditTopic && e.GetTopic() == "":
			u.Kind, u.Group = "access", e.GetGroup()
		case !known:
			continue
		case strings.HasPrefix(key, "stop mirror "):
			u.Kind = "access"
		case strings.HasPrefix(key, "alter mirror "):
			u.Kind, key = "filter", "alter mirror "+e.GetTopic()
			restored := describeSettings(s.mirrors.of(id).GetSettings())
			seen[key] = seen[key] || strings.HasSuffix(u.Change, ": "+restored)
			u.Change += "; the restored mirror has: " + strings.ToValidUTF8(restored, "")
		}
		if !seen[key] {
			undone, seen[key] = append(undone, u), true
		}
	}
	slices.Reverse(undone)
	// Sort the undone changes by kind, so that changes of access come first and aren't overlooked among many deletions of records.
	slices.SortStableFunc(undone, func(a, b *controlpb.UndoneChange) int { return strings.Compare(a.GetKind(), b.GetKind()) })
	return undone
}

// DropObjects removes the records of objects that are gone. Their offsets stay, without records. It returns how many records each topic
// lost.
func (s *State) DropObjects(gone func(segment.Object) bool) map[string]int64 {
	slots := map[uint32]bool{}
	for i := range s.index.segments.slab.Len() {
		if g := s.index.segments.at(uint32(i)); g.used && gone(s.index.object(g)) {
			slots[uint32(i)] = true
		}
	}
	if len(slots) == 0 {
		return nil
	}
	records := map[string]int64{}
	s.topics.byName.Scan(func(name string, t *topicEntry) bool {
		for _, slot := range t.slots {
			if n := s.dropRecords(s.index.partitions.Mut(slot), slots); n > 0 {
				records[name] += n
			}
		}
		return true
	})
	s.deleted.byID.Scan(func(_ string, d *deletedTopic) bool {
		for _, slot := range d.entry.slots {
			s.dropRecords(s.index.partitions.Mut(slot), slots)
		}
		return true
	})
	for _, slot := range s.index.purged {
		s.dropRecords(s.index.partitions.Mut(slot), slots)
	}
	s.versions.level = max(s.versions.level, compactedLevel)
	s.noteRemnants()
	return records
}

func (s *State) dropRecords(p *partition, slots map[uint32]bool) (records int64) {
	var lost []int64
	for _, e := range p.all(&s.index.blocks) {
		if e.segment != cow.None && slots[e.segment] {
			lost = append(lost, e.base)
		}
	}
	for _, base := range slices.Backward(lost) {
		c := p.find(&s.index.blocks, base)
		e := p.entry(&s.index.blocks, c)
		records += int64(e.records)
		s.replace(p, c, 1, p.withoutRecords(&e)...)
	}
	s.recordsLost(p, records)
	return records
}

// withoutRecords returns the index entries that replace an entry whose records are lost. The new entries cover the same offsets without
// records. If compaction had merged markers of aborted transactions into the old entry, they get entries too: consumers still need them.
func (p *partition) withoutRecords(e *extent) (left []extent) {
	at := e.base
	gap := func(end int64) {
		if end > at {
			left = append(left, extent{base: at, maxTime: noTime, committed: e.committed, segment: cow.None, empty: uint32(end - at), epoch: e.epoch})
		}
	}
	if p.transactions != nil {
		aborted := p.transactions.aborted
		for _, a := range aborted[sort.Search(len(aborted), func(i int) bool { return aborted[i].last >= e.base }):] {
			if a.last >= e.end() {
				break
			}
			gap(a.last)
			m := markerOf(segment.Marker{Kind: segment.Aborted, Producer: a.producer})
			m.base, m.committed, m.epoch = a.last, e.committed, e.epoch
			left, at = append(left, m), a.last+1
		}
	}
	gap(e.end())
	return left
}
