package control

import (
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A log compaction keeps the latest record of each key of a partition. Its result is applied like that of any compaction, range
// by range. So some superseded records may remain.
//
// A tombstone must stay for as long as there is an older record of its key, and then for delete.retention.ms, so that consumers
// that have read the older one learn of the deletion. So it is removed by a later log compaction than the older records, and only
// if the result of that one was applied as a whole.

// latestKeys is the progress of log compaction in a partition. Times are state times.
type latestKeys struct {
	clean int64 // before this offset, no key has two records
	last  int64 // when the last log compaction ended
	// tombstones is an offset before which tombstones wait to be removed, and since is when they became the only records of their
	// keys. 0: there are none.
	tombstones, since int64
	// stale means that the next result may come from a log compaction that skipped an entry which is no longer quarantined.
	stale bool
}

// log records that a partition needs a log compaction, and returns the end of the compactable range.
func (v *survey) log(s *State, at topic.Partition, t *topicEntry, visited func(int)) (end topic.Offset, due bool) {
	c := &t.topic.Config
	p, _ := s.partition(at)
	if p == nil || !c.Cleanup.Keyed() || p.entries == 0 {
		return 0, false
	}
	keys, stable := p.keys, p.stable()
	settled := v.now - max(min(v.config.Settle, v.config.Wait).Milliseconds(), c.MinCompactionLagMs)
	l := compact.Log{Last: keys.last, DirtyRatio: c.MinCleanableDirtyRatio, MaxLag: c.MaxCompactionLagMs, Retention: c.DeleteRetentionMs}
	l.Partition, l.DirtyFrom = at, topic.Offset(keys.clean)
	if keys.tombstones > 0 && v.now-keys.since >= c.DeleteRetentionMs {
		l.Tombstones = topic.Offset(keys.tombstones)
	}
	fresh := 0 // new segments are merged first: those have records of many partitions, which would each need requests of their own
	for e := range v.entries.from(s, at, 0, visited) {
		if e.committed > settled {
			break
		}
		if e.segment != cow.None && !s.index.isMerged(e) && !s.index.isQuarantined(v.entries.p, e) && !s.index.isMissing(e) {
			fresh++
		}
	}
	for e := range v.entries.from(s, at, 0, visited) {
		if e.committed > settled || (fresh >= v.config.Least && e.segment != cow.None && !s.index.isMerged(e)) || e.end() > stable {
			break // the outcome of an open transaction is not known yet
		}
		if s.tableNeeds(at, e, v.now) {
			break
		}
		if s.index.isQuarantined(v.entries.p, e) {
			l.Tombstones = min(l.Tombstones, topic.Offset(e.base)) // it may have older records
			continue
		}
		if s.index.isMissing(e) {
			break // the object may come back, with any keys
		}
		if l.Entries == 0 {
			l.Base = topic.Offset(e.base)
		}
		if e.end() > keys.clean {
			if l.Dirty == 0 {
				l.Since = e.committed
				if s.index.isMerged(e) {
					l.Since = min(l.Since, keys.last) // its first records may be as old
				}
			}
			l.Dirty += int64(e.length)
		}
		l.End, l.Newest = topic.Offset(e.end()), e.committed
		l.Bytes += int64(e.length)
		l.Entries++
	}
	if l.Entries == 0 || !l.Due(v.config, v.now) {
		return 0, false
	}
	v.logs = append(v.logs, l)
	return l.End, true
}

// isMerged reports whether an entry may have records of several commits.
func (ix *recordIndex) isMerged(e *extent) bool {
	return e.segment != cow.None && ix.segments.at(e.segment).compacted()
}

// changed returns the partitions in which a range was refused, by slot. Records before the log start don't count.
func (s *State) changed(l *lease, ranges []*controlpb.CompactedRange, codes []int16) map[uint32]bool {
	slots := map[uint32]bool{}
	for i, x := range ranges {
		if codes[i] == 0 {
			continue
		}
		if _, at, ok := s.leasedPartition(l, x.GetPartition()); ok && x.GetBase()+int64(x.GetOffsets()) > s.index.partitions.At(at).logStart {
			slots[at] = true
		}
	}
	return slots
}

// logCompacted records the result of a log compaction in a partition. If a range was refused, records with the same key may be
// left, and the next log compaction compares all keys again.
func (s *State) logCompacted(l *lease, done *controlpb.CompactedPartition, changed map[uint32]bool) {
	t, at, ok := s.leasedPartition(l, done.GetPartition())
	if !ok {
		return
	}
	p := s.index.partitions.Mut(at)
	s.tombstonesRemoved(t, p, done)
	p.keys.last = s.clock.StateTime
	if p.keys.stale {
		p.keys.stale = false
		return
	}
	if changed[at] || done.GetEnd() == 0 || done.GetEnd() > p.end {
		return
	}
	s.abortedRemoved(l, p, done.GetEnd())
	p.keys.clean = max(p.keys.clean, done.GetEnd())
	switch k := &p.keys; {
	case !done.GetTombstones():
		k.tombstones, k.since = 0, 0
	case k.tombstones <= done.GetRemoved(): // the waiting tombstones are gone, and the next ones start to wait
		k.tombstones, k.since = k.clean, s.clock.StateTime
	}
}
