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
	// tombstones is the offset before which tombstones wait for delete.retention.ms to pass; 0 means that none wait. since is when the wait
	// began: the end of the log compaction after which their keys had no older records.
	tombstones, since int64
	// stale means that an index entry has left quarantine. The next log compaction to finish may have been planned without that entry, so its
	// result doesn't advance the fields clean and tombstones.
	stale bool
}

// log adds a partition to v.logs if a log compaction is due there. It then returns the end of the offsets that can be compacted.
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
	// Count the index entries in uncompacted segments. If there are many, they must be merged before a log compaction reads them: such a
	// segment mixes many partitions, and each partition would need its own requests to the bucket.
	fresh, needed := 0, s.neededByMirrors(at, v.now)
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
			// A log compaction stops before recent index entries, entries that must be merged first, and open transactions, which may still abort.
			break
		}
		if s.tableNeeds(at, e, v.now) || e.end() > needed {
			break
		}
		if s.index.isQuarantined(v.entries.p, e) {
			l.Tombstones = min(l.Tombstones, topic.Offset(e.base)) // keep later tombstones: they may delete keys in this quarantined entry
			continue
		}
		if s.index.isMissing(e) {
			break // stop before a missing object: it may come back, and may hold records of any key
		}
		if l.Entries == 0 {
			l.Base = topic.Offset(e.base)
		}
		if e.end() > keys.clean {
			if l.Dirty == 0 {
				l.Since = e.committed
				if s.index.isMerged(e) {
					l.Since = min(l.Since, keys.last) // a merged entry has only its newest commit time; assume data as old as the last log compaction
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

// changed returns the partitions, by position in the index, in which a compaction's result was refused for a range of offsets. It ignores
// ranges before the log start.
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
func (s *State) logCompacted(l *lease, done *controlpb.CompactedPartition, changed map[uint32]bool, r *Result) {
	t, at, ok := s.leasedPartition(l, done.GetPartition())
	if !ok {
		return
	}
	p := s.index.partitions.Mut(at)
	s.tombstonesRemoved(t, p, done, r)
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
	case k.tombstones <= done.GetRemoved(): // all tombstones that waited are removed, so newer ones start to wait for delete.retention.ms
		k.tombstones, k.since = k.clean, s.clock.StateTime
	}
}
