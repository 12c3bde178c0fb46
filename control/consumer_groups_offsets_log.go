package control

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// In Kafka, committed offsets and consumer groups are records of the compacted topic __consumer_offsets, which monitoring tools read. Here
// they are part of the state. The functions below present them as records of that topic: each key has one record, at the offset of its
// latest change.
//
// A deleted key disappears without a tombstone. A reader has to notice by itself that a consumer group is gone, as monitoring tools do.

// noRecord replaces an offset in __consumer_offsets if a consumer group or a committed offset has no record there.
const noRecord = -1

// recordKey is the key of a record in __consumer_offsets. It names a committed offset, or a consumer group itself.
type recordKey struct {
	group     string
	partition string // a partitionKey; empty: the record describes the consumer group itself
}

// logRecord moves the record of a key to the next offset of __consumer_offsets.
func (gt *groupTable) logRecord(before int64, key recordKey) int64 {
	gt.unlogRecord(before)
	at := gt.nextRecord
	gt.nextRecord++
	gt.records.Set(at, key)
	return at
}

func (gt *groupTable) unlogRecord(at int64) {
	if at != noRecord {
		gt.records.Delete(at)
	}
}

// GroupRecord is a record of __consumer_offsets.
type GroupRecord struct {
	Offset    topic.Offset
	At        int64 // state time of the change
	Group     Group
	Partition topic.Partition  // valid only if Committed is set
	Committed *CommittedOffset // nil: the record describes the consumer group and its members
}

func (gt *groupTable) groupRecord(at int64, key recordKey) GroupRecord {
	g, _ := gt.byName.Get(key.group)
	r := GroupRecord{Offset: topic.Offset(at), At: g.synced, Group: g.export()}
	if key.partition != "" {
		o, _ := g.offsets.Get(key.partition)
		r.At, r.Partition, r.Committed = o.At, partitionOfKey(key.partition), &o
	}
	return r
}

// findRecord finds an offset of __consumer_offsets by time or by special timestamp, as FindOffset does for other topics.
func (gt *groupTable) findRecord(timestamp int64) segment.OffsetFound {
	found := segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
	switch timestamp {
	case segment.TimestampLatest:
		found.Offset = topic.Offset(gt.nextRecord)
	case segment.TimestampEarliest, segment.TimestampEarliestLocal:
		found.Offset = 0
	case segment.TimestampLatestTiered:
	case segment.TimestampMax:
		if at, key, some := gt.records.Max(); some {
			found.Offset, found.Timestamp = topic.Offset(at), gt.groupRecord(at, key).At
		}
	default:
		if timestamp < 0 {
			found.Code = kafka.InvalidRequest
			return found
		}
		if r, some := gt.recordSince(timestamp); some {
			found.Offset, found.Timestamp = r.Offset, r.At
		}
	}
	return found
}

// recordSince finds the first record at or after a time. State time never goes back, so the times of the
// records ascend.
func (gt *groupTable) recordSince(ts int64) (r GroupRecord, found bool) {
	first := func(from int) (r GroupRecord, found bool) {
		gt.records.Ascend(int64(from), func(at int64, key recordKey) bool {
			r, found = gt.groupRecord(at, key), true
			return false
		})
		return r, found
	}
	return first(sort.Search(int(gt.nextRecord), func(from int) bool {
		r, found := first(from)
		return !found || r.At >= ts
	}))
}

// readRecords rebuilds the records of __consumer_offsets from a snapshot's consumer groups. It fails if two records have the same offset.
func (gt *groupTable) readRecords(d *base.Decoder) {
	put := func(at int64, key recordKey) {
		if at < 0 || at >= gt.nextRecord {
			d.Fail("record %d of %d in %s", at, gt.nextRecord, OffsetsTopic)
			return
		}
		gt.records.Set(at, key)
	}
	grouped := 0
	gt.byName.Scan(func(name string, g *group) bool {
		if g.record != noRecord {
			grouped++
			put(g.record, recordKey{group: name})
		}
		g.offsets.Scan(func(key string, o CommittedOffset) bool {
			put(o.record, recordKey{group: name, partition: key})
			return d.Err == nil
		})
		return d.Err == nil
	})
	if d.Err == nil && gt.records.Len() != gt.offsets+grouped {
		d.Fail("%d records of %s for %d keys", gt.records.Len(), OffsetsTopic, gt.offsets+grouped)
	}
}

// makeRecords creates the records of __consumer_offsets for an old snapshot that has none. It orders them by the time of their last change.
func (gt *groupTable) makeRecords() {
	type change struct {
		at  int64
		key recordKey
	}
	var all []change
	gt.byName.Scan(func(name string, g *group) bool {
		if g.protocolType != "" {
			all = append(all, change{g.synced, recordKey{group: name}})
		}
		g.offsets.Scan(func(key string, o CommittedOffset) bool {
			all = append(all, change{o.At, recordKey{group: name, partition: key}})
			return true
		})
		return true
	})
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	for _, c := range all {
		at := gt.logRecord(noRecord, c.key)
		g, _ := gt.byName.Get(c.key.group)
		if c.key.partition == "" {
			g.record = at
			continue
		}
		o, _ := g.offsets.Get(c.key.partition)
		o.record = at
		g.offsets.Set(c.key.partition, o)
	}
}

// GroupRecords yields the records of __consumer_offsets, starting at the offset from.
func (s *State) GroupRecords(from topic.Offset) iter.Seq[GroupRecord] {
	return func(yield func(GroupRecord) bool) {
		for at, key := range base.Each(&s.groups.records, int64(from)) {
			if _, there := s.groups.records.Get(at); there && !yield(s.groups.groupRecord(at, key)) {
				return
			}
		}
	}
}
