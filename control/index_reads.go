package control

import (
	"iter"
	"sort"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Ends returns the log start offset and the high watermark.
func (s *State) Ends(p topic.Partition) (logStart, highWatermark topic.Offset, ok bool) {
	x, ok := s.partition(p)
	switch {
	case !ok:
		return 0, 0, false
	case x == nil:
		return 0, topic.Offset(s.groups.nextRecord), true
	}
	return topic.Offset(x.logStart), topic.Offset(x.shownEnd()), true
}

// Changed returns an event with a partition's current log start offset and end offsets.
func (s *State) Changed(p topic.Partition) (e segment.Event, ok bool) {
	x, ok := s.partition(p)
	switch {
	case !ok:
		return segment.Event{Partition: p, Removed: true}, false
	case x == nil:
		return segment.Event{Partition: p, HighWatermark: topic.Offset(s.groups.nextRecord)}, true
	}
	return x.event(), true
}

// StoredBytes returns the size of a partition's records as they are stored.
func (s *State) StoredBytes(p topic.Partition) (bytes int64, ok bool) {
	x, ok := s.partition(p)
	if x == nil {
		return 0, ok
	}
	return x.bytes, true
}

// MaxPlanLocations is the maximum number of locations in a plan. The caller asks again for more.
const MaxPlanLocations = 4096

// Plan returns the locations of a partition's records, starting at offset. It stops as soon as the locations add up to maxBytes.
func (s *State) Plan(p topic.Partition, offset topic.Offset, maxBytes int64) segment.PartitionPlan {
	return s.PlanSome(p, offset, maxBytes, MaxPlanLocations)
}

// PlanSome is like Plan, but also limits the number of locations. It returns at least one location if there is any.
func (s *State) PlanSome(p topic.Partition, offset topic.Offset, maxBytes int64, most int) segment.PartitionPlan {
	x, ok := s.partition(p)
	if !ok {
		return segment.PartitionPlan{Code: s.missing(p), LogStart: topic.NoOffset, HighWatermark: topic.NoOffset, LastStable: topic.NoOffset}
	}
	if x == nil {
		return segment.PartitionPlan{}
	}
	plan := segment.PartitionPlan{
		LogStart: topic.Offset(x.logStart), HighWatermark: topic.Offset(x.shownEnd()), LastStable: topic.Offset(x.shownStable()),
	}
	if int64(offset) < x.logStart || int64(offset) >= x.shownEnd() {
		return plan
	}
	if int64(offset) >= x.end || s.seeksStart(p) {
		plan.Code = notCopiedYet
		return plan
	}
	// Count the index entries first, to allocate the slice of locations once. Reading them twice is faster than growing the slice.
	from, n, bytes := x.find(&s.index.blocks, int64(offset)), 0, int64(0)
	for _, e := range x.from(&s.index.blocks, from) {
		if n, bytes = n+1, bytes+int64(e.length); bytes >= maxBytes || n >= min(most, MaxPlanLocations) {
			break
		}
	}
	plan.Locations = make([]segment.Location, 0, n)
	for _, e := range x.from(&s.index.blocks, from) {
		if plan.Locations = append(plan.Locations, s.index.location(x, &e)); len(plan.Locations) == n {
			break
		}
	}
	// Include aborted transactions before the requested offset too, because agents keep the plan for other consumers.
	plan.Aborted = x.abortedIn(int64(plan.Locations[0].Base), min(int64(plan.Locations[len(plan.Locations)-1].End()), x.stable()), s.clock.StateTime, s.limits.DeletionDelay)
	return plan
}

// FindOffset finds an offset by time or by special timestamp. For a time, it finds the first index entry with a record at or after that
// time. It returns that entry's first offset, or the log start if that is later. So the offset is never too high, and the caller finds the
// exact record in the location OffsetFound.In. If all matching records of the entry have been deleted, the caller asks again, starting at
// the end of the entry.
func (s *State) FindOffset(q segment.OffsetQuery) segment.OffsetFound {
	x, ok := s.partition(q.Partition)
	found := segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
	if !ok {
		found.Code = s.missing(q.Partition)
		return found
	}
	if x == nil {
		return s.groups.findRecord(q.Timestamp)
	}
	if int64(q.From) > x.logStart && (q.Timestamp >= 0 || q.Timestamp == segment.TimestampMax) {
		later := *x
		later.logStart = int64(q.From)
		x = &later
	}
	var e extent
	some := false
	switch {
	case q.Timestamp >= 0:
		if e, some = x.byTime(&s.index.blocks, q.Timestamp); !some && x.copiesAgain() {
			found.Code = notCopiedYet
		}
	case q.Timestamp == segment.TimestampMax && x.copiesAgain():
		found.Code = notCopiedYet
	case q.Timestamp == segment.TimestampMax:
		e, some = x.latest(&s.index.blocks)
	case q.Timestamp == segment.TimestampLatest && q.ReadCommitted:
		found.Offset = topic.Offset(x.shownStable())
	case q.Timestamp == segment.TimestampLatest:
		found.Offset = topic.Offset(x.shownEnd())
	case q.Timestamp == segment.TimestampEarliest, q.Timestamp == segment.TimestampEarliestLocal:
		found.Offset = topic.Offset(x.logStart)
	case q.Timestamp == segment.TimestampLatestTiered: // there is no tiered storage
	default:
		found.Code = kafka.InvalidRequest
	}
	if some && (!q.ReadCommitted || e.base < x.stable()) {
		l := s.index.location(x, &e)
		found.Offset, found.Timestamp, found.In = topic.Offset(max(e.base, x.logStart)), l.MaxTimestamp, &l
		if q.ReadCommitted {
			found.Until = topic.Offset(x.stable())
		}
	}
	return found
}

// EndOfEpoch returns where a leader epoch ended in a partition: the first offset of a later epoch, or the end of the log. found is the
// greatest epoch that has offsets and is not above the given epoch. If there is none, found is the given epoch.
func (s *State) EndOfEpoch(at topic.Partition, epoch uint32) (found uint32, end topic.Offset, ok bool) {
	p, ok := s.partition(at)
	switch {
	case !ok:
		return 0, 0, false
	case p == nil: // __consumer_offsets has no index entries: its records are generated for each reader
		return epoch, topic.Offset(s.groups.nextRecord), true
	}
	found, last, some := p.endOfEpoch(&s.index.blocks, epoch)
	former := s.mirrors.position(at.Topic, at.Index).GetFormerEpochs()
	if n := len(former); n > 0 && former[n-1].GetEpoch() > epoch { // a mirror has erased the entry at which the epoch ended
		last = 0
	}
	for _, x := range former {
		if x.GetEpoch() > epoch {
			break
		}
		if last = max(last, x.GetEnd()); !some || found < x.GetEpoch() {
			found, some = x.GetEpoch(), true
		}
	}
	return found, topic.Offset(max(last, p.logStart)), true
}

// endOfEpoch is EndOfEpoch by the index entries alone. some is false if no entry has the epoch or an earlier one.
func (p *partition) endOfEpoch(r blockReader, epoch uint32) (found uint32, end int64, some bool) {
	if found = epoch; p.entries == 0 {
		return found, p.shownEnd(), false
	}
	block := sort.Search(p.blocks(), func(i int) bool { return p.entry(r, p.start(i)).epoch > epoch })
	for _, e := range p.from(r, p.start(max(block-1, 0))) {
		if e.epoch > epoch {
			return found, e.base, some
		}
		found, some = e.epoch, true
	}
	return found, p.shownEnd(), some
}

// EachSegment calls f for every object that the index refers to, with its size, until f returns false.
func (s *State) EachSegment(f func(o segment.Object, size uint32) bool) {
	for i := range s.index.segments.slab.Len() {
		if g := s.index.segments.at(uint32(i)); g.used && !f(s.index.object(g), g.size) {
			return
		}
	}
}

// entryReader reads the index entries of a partition, a few at a time. It lets the state be unlocked only between two such reads. So an
// entry and its segment still exist while the caller uses the entry.
type entryReader struct {
	part [base.EachPart]extent
	p    *partition // the partition of the current entry
}

// from yields a partition's index entries, starting at the offset next, or at the log start if that is later.
func (r *entryReader) from(s *State, at topic.Partition, next int64, visited func(int)) iter.Seq[*extent] {
	return func(yield func(*extent) bool) {
		for {
			p, _ := s.partition(at)
			if p == nil || p.entries == 0 {
				return
			}
			if next = max(next, p.logStart, p.first(&s.index.blocks).base); next >= p.end {
				return
			}
			n := 0
			r.p = p
			for _, e := range p.from(&s.index.blocks, p.find(&s.index.blocks, next)) {
				r.part[n] = e
				if n++; n == len(r.part) {
					break
				}
			}
			next = r.part[n-1].end()
			for i := range r.part[:n] {
				if !yield(&r.part[i]) {
					return
				}
			}
			visited(n)
		}
	}
}
