package control

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxForks is how many failovers of a pair the state remembers.
const maxForks = 4

// noteFork runs before a failover changes the state of the copy. Later, retention and compaction would hide where it has ended.
func (s *State) noteFork() {
	f := &controlpb.Fork{Incarnation: s.limits.Meta.Incarnation, Time: s.clock.StateTime, LastAudit: s.LastAuditEvent(), Bucket: s.Pair().GetActive()}
	add := func(t *topicEntry, deleted bool) bool {
		x := &controlpb.ForkTopic{Id: t.topic.ID[:], Deleted: deleted}
		for _, slot := range t.slots {
			p := s.index.partitions.At(slot)
			at := &controlpb.ForkPartition{End: p.end}
			for _, o := range cmp.Or(p.transactions, &partitionTransactions{}).open {
				at.Open = append(at.Open, &controlpb.ForkTransaction{Producer: o.producer, First: o.first})
			}
			x.Partitions = append(x.Partitions, at)
		}
		f.Topics = append(f.Topics, x)
		return true
	}
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool { return add(t, false) })
	s.deleted.byID.Scan(func(_ string, d *deletedTopic) bool { return add(d.entry, true) })
	slices.SortFunc(f.Topics, func(a, b *controlpb.ForkTopic) int { return bytes.Compare(a.GetId(), b.GetId()) })
	s.late.forks.Set(forkKey(f.GetIncarnation()), f)
	if keys := s.late.forks.Keys(); len(keys) > maxForks {
		s.late.forks.Delete(keys[0])
		s.late.forget(keys[0])
	}
}

// noteResumed runs when a restore has left an incarnation. If that was a failover, it has placed its gaps, and no snapshot has its fork yet.
func (s *State) noteResumed(left uint32) {
	for _, x := range s.late.fork(left).GetTopics() {
		if t, _ := s.topics.lookup(x.GetId()); t != nil {
			for i, at := range x.GetPartitions() {
				at.Resumed = s.index.partitions.At(t.slots[i]).end
			}
		}
	}
}

func (lt *lateTable) fork(incarnation uint32) *controlpb.Fork {
	f, _ := lt.forks.Get(forkKey(incarnation))
	return f
}

func topicAt(f *controlpb.Fork, id topic.ID) *controlpb.ForkTopic {
	at, found := slices.BinarySearchFunc(f.GetTopics(), id[:], func(x *controlpb.ForkTopic, id []byte) int { return bytes.Compare(x.GetId(), id) })
	if !found {
		return nil
	}
	return f.GetTopics()[at]
}

// partitionAt returns nil for a partition that is younger than the fork.
func partitionAt(t *controlpb.ForkTopic, index int32) *controlpb.ForkPartition {
	if int(index) >= len(t.GetPartitions()) {
		return nil
	}
	return t.GetPartitions()[index]
}

// LateDiscarded reports whether a person has given up all that only an old incarnation has.
func (s *State) LateDiscarded(incarnation uint32) bool {
	return s.late.fork(incarnation).GetDiscarded()
}

// Forks returns the failovers whose late records are not all discarded, with what has become of those since. The oldest is first.
func (s *State) Forks() (all []*controlpb.Fork) {
	for _, stored := range s.late.forks.Values() {
		if stored.GetDiscarded() {
			continue
		}
		f := &controlpb.Fork{
			Incarnation: stored.GetIncarnation(), Time: stored.GetTime(), LastAudit: stored.GetLastAudit(), Topics: slices.Clone(stored.GetTopics()),
			Bucket: stored.GetBucket(), Recoveries: s.late.below(forkKey(stored.GetIncarnation())),
		}
		for i, t := range f.GetTopics() {
			if !t.GetDeleted() && s.topicWithID(t.GetId()) == nil {
				f.Topics[i] = &controlpb.ForkTopic{Id: t.GetId(), Purged: true}
			}
		}
		all = append(all, f)
	}
	return all
}

// Late is what only an old incarnation has, as far as it is neither recovered nor discarded.
type Late struct {
	Topics  []*controlpb.LateTopic
	Changes []*controlpb.UndoneChange // that may have taken access or records away
	// Repeated has the audit numbers of further changes, which today's state has too.
	Repeated []uint64
	unknown  bool
}

// Settled reports whether the old incarnation's journal and objects are no longer needed.
func (l Late) Settled() bool { return !l.unknown && len(l.Topics)+len(l.Changes) == 0 }

// CompareLate compares the last state of an incarnation, whose journal must be closed, with a state after the failover from it. If today's
// state knows of no such failover, nothing is settled. archived are the events that the old state may have forgotten.
func CompareLate(old, today *State, archived ...*controlpb.AuditEvent) Late {
	incarnation := old.limits.Meta.Incarnation
	for _, f := range today.Forks() {
		if f.GetIncarnation() == incarnation {
			return old.LateSince(f, archived, (&repeats{old: old, today: today, fork: f}).has)
		}
	}
	return Late{unknown: !today.LateDiscarded(incarnation)}
}

// LateSince is CompareLate for the old state. The fork comes from today's Forks.
func (s *State) LateSince(f *controlpb.Fork, archived []*controlpb.AuditEvent, repeated func(*controlpb.AuditEvent) bool) Late {
	l, done := Late{}, map[string]*controlpb.Recovery{}
	for _, e := range s.changesAfter(f.GetLastAudit(), archived) {
		if repeated(e) {
			l.Repeated = append(l.Repeated, e.GetNumber())
		} else {
			l.Changes = append(l.Changes, undoneBy(e))
		}
	}
	for _, r := range f.GetRecoveries() {
		done[string(r.GetOrigin().GetTopicId())] = r
	}
	s.topics.byName.Scan(func(name string, t *topicEntry) bool {
		id, forked := t.topic.ID, topicAt(f, t.topic.ID)
		if forked.GetPurged() || s.mirrors.readOnly(id) != nil { // a mirror gets its records from its source again
			return true
		}
		late := &controlpb.LateTopic{
			Origin: &controlpb.LateOrigin{Incarnation: f.GetIncarnation(), TopicId: id[:]}, Name: name, Share: t.topic.Share,
			Config: t.topic.Overrides, PartitionCount: t.topic.Partitions,
			Registry: s.schemas.Of(id).GetRegistry(), RegistryGroup: s.schemas.Of(id).GetRegistryGroup(),
		}
		for i := range t.topic.Partitions {
			s.addLate(late, s.index.partitions.At(t.slots[i]), forked, stepOf(done[string(id[:])], i))
		}
		if len(late.GetPartitions()) > 0 {
			l.Topics = append(l.Topics, late)
		}
		return true
	})
	return l
}

// addLate adds a partition of the old state to its topic, if it may have late records.
func (s *State) addLate(late *controlpb.LateTopic, p *partition, forked *controlpb.ForkTopic, done *controlpb.RecoveryStep) {
	at := partitionAt(forked, p.index)
	from := at.GetEnd()
	if committed := p.committedOf(at); len(committed) > 0 {
		from = committed[0].GetFirst()
	} else if m := s.mirrors.of(p.topic); forked != nil && m != nil { // today's mirror copies what the old one had before its promotion
		from = max(from, s.mirrors.position(p.topic, p.index).GetNext())
	}
	if from = max(from, p.logStart, done.GetNext()); from >= p.end {
		return
	}
	var records int64
	for _, e := range p.from(&s.index.blocks, p.find(&s.index.blocks, from)) {
		if e.committed <= done.GetTrimmed() && records == 0 {
			from = e.end()
		} else {
			records += min(int64(e.records), e.end()-from)
		}
	}
	if records > 0 {
		late.Partitions = append(late.Partitions, &controlpb.LatePartition{Index: p.index, From: from, End: p.end})
		late.Records += records
	}
}

// uncommitted returns the offsets of the transactions that were aborted or are open, by producer.
func (p *partition) uncommitted() map[int64]offsets.Set {
	all, known := map[int64]offsets.Set{}, cmp.Or(p.transactions, &partitionTransactions{})
	add := func(producer, first, end int64) {
		set := all[producer]
		set.Add(first, end)
		all[producer] = set
	}
	for _, a := range known.aborted {
		add(a.producer, a.first, a.last+1)
	}
	for _, o := range known.open {
		add(o.producer, o.first, p.end)
	}
	return all
}

// committedOf returns the transactions that a failover has aborted, and that this partition of the old state has committed.
func (p *partition) committedOf(at *controlpb.ForkPartition) []*controlpb.ForkTransaction {
	if len(at.GetOpen()) == 0 {
		return nil
	}
	uncommitted := p.uncommitted()
	return base.Those(at.GetOpen(), func(t *controlpb.ForkTransaction) bool { return !uncommitted[t.GetProducer()].Has(t.GetFirst()) })
}

// IsLate returns a function that says whether a record in a partition of the old state is late. producer is that of the record's
// transaction, or segment.NoProducer.
func (s *State) IsLate(f *controlpb.Fork, at topic.Partition) func(offset, producer int64) bool {
	p, _ := s.partition(at)
	forked, uncommitted := partitionAt(topicAt(f, at.Topic), at.Index), p.uncommitted()
	var erased offsets.Set
	for c, e := range s.erasuresOf(at.Topic) {
		if named := erasedPartitions(e, c); int(at.Index) < len(named) {
			erased = erased.Union(named[at.Index].GetOffsets()).Union(named[at.Index].GetTombstones()) // those have the person's key
		}
	}
	return func(offset, producer int64) bool {
		wasOpen := func(t *controlpb.ForkTransaction) bool { return t.GetProducer() == producer && t.GetFirst() <= offset }
		return !erased.Has(offset) && !uncommitted[producer].Has(offset) && (offset >= forked.GetEnd() || slices.ContainsFunc(forked.GetOpen(), wasOpen))
	}
}

func (s *State) trimLateOfForks(t *topicEntry, starts []*controlpb.LogStart) {
	for _, f := range s.late.forks.Values() {
		forked := topicAt(f, t.topic.ID)
		if forked == nil || f.GetDiscarded() {
			continue
		}
		r, changed := s.late.edit(&controlpb.LateOrigin{Incarnation: f.GetIncarnation(), TopicId: forked.GetId()}), false
		for _, x := range starts {
			at, next := partitionAt(forked, x.GetIndex()), stepOf(r, x.GetIndex()).GetNext()
			switch start := x.GetOffset(); {
			case at == nil:
			case start > at.GetEnd() && start >= at.GetResumed():
				setStep(r, x.GetIndex(), next, nil).Trimmed, changed = s.clock.StateTime, true
			case len(at.GetOpen()) > 0 && start > next:
				setStep(r, x.GetIndex(), min(start, max(at.GetEnd(), next)), nil)
				changed = true
			}
		}
		if changed {
			s.late.put(r)
		}
	}
}
