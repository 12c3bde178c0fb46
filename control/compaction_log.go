package control

import (
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A log compaction keeps the latest record of each key of a partition. The state applies its result range by range, as for any compaction,
// and may refuse a range. So some superseded records may remain.
//
// A tombstone must stay while there is an older record of its key. It must then stay for delete.retention.ms, so that consumers that have
// read the older record learn of the deletion. So one log compaction removes the older records, and a later one removes the tombstone, but
// only if the whole result of the first one was applied.

// latestKeys is the progress of log compaction in a partition. Times are state times.
type latestKeys struct {
	clean int64 // before this offset, no key has two records
	last  int64 // when the last log compaction ended
	// tombstones is an offset: the tombstones before it wait to be removed. It is 0 if none wait. since is the time at which they became the
	// only records of their keys.
	tombstones, since int64
	// stale means that a quarantine was lifted. The next result can't be trusted: its log compaction may have skipped the released entry.
	stale bool
}

// log adds a partition to the survey if it needs a log compaction. It then returns the end of the offsets that can be compacted.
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
	// Count the entries in uncompacted segments. A plain compaction must merge them first: such a segment mixes many partitions, and each
	// partition would need requests of its own.
	fresh := 0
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
			// Stop at recent entries, at entries that must be merged first, and at an open transaction, whose outcome is not known yet.
			break
		}
		if s.tableNeeds(at, e, v.now) {
			break
		}
		if s.index.isQuarantined(v.entries.p, e) {
			l.Tombstones = min(l.Tombstones, topic.Offset(e.base)) // the skipped entry may have older records of a tombstone's key
			continue
		}
		if s.index.isMissing(e) {
			break // the missing object may come back, and may have any key
		}
		if l.Entries == 0 {
			l.Base = topic.Offset(e.base)
		}
		if e.end() > keys.clean {
			if l.Dirty == 0 {
				l.Since = e.committed
				if s.index.isMerged(e) {
					l.Since = min(l.Since, keys.last) // the entry's first records may be as old as the last log compaction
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

// isMerged reports whether an index entry is in a compacted segment, and so may have records of several commits.
func (ix *recordIndex) isMerged(e *extent) bool {
	return e.segment != cow.None && ix.segments.at(e.segment).compacted()
}

// changed returns the slots of the partitions in which the state refused a compacted range. It ignores ranges before the log start.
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
