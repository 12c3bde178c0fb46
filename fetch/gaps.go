package fetch

import (
	"context"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A gap is a run of offsets without records. A fetch crosses it and answers with the next batch, as Kafka does after log compaction. Only a
// fetch that finds no batch gets a marker for the gap, because some clients wait until their position has reached the end.

// maxCovered is the maximum number of offsets that a marker covers. A client can add one to its last offset delta without an
// overflow.
const maxCovered = math.MaxInt32

const markerSize = record.MarkerSize

// crossing is how far a request has got in a partition without finding a record.
type crossing struct {
	from  topic.Offset // where the request continues: its own offset, or the end of a gap
	epoch int32        // the leader epoch of the gap's last offset
	life  uint64       // of the track that showed the gap. A restore, or a mirror that copies again, may put records there
}

// showsMarkers reports whether the client may hand a marker to its application as a record. kafka-go's Reader does, and it sends version
// 10, one partition and no session. Other clients that do so lose only the marker of a final gap.
func (f *fetch) showsMarkers() bool {
	return f.version == 10 && len(f.parts) == 1 && f.req.SessionEpoch == epochFinal
}

// cross advances c over the known locations without records, for a request at an offset. It reports whether they reach from there to the
// end of what the consumer may read.
func (p *planner) cross(now time.Duration, part topic.Partition, offset topic.Offset, c *crossing, committed bool) (final bool) {
	t := p.track(now, part)
	if c.life != t.life {
		*c = crossing{from: offset, life: t.life}
	}
	p.expire(now, t)
	end := t.high
	if committed {
		end = t.stable
	}
	for c.from >= t.logStart && c.from < end {
		l, _ := t.locate(c.from, false, nil)
		if l == nil || !l.IsGap() {
			break
		}
		c.from, c.epoch = min(l.End(), end), l.LeaderEpoch()
	}
	return c.from > offset && c.from == end
}

// readsOn reports whether the request must look again, because all that it has read was the end of locations without records there.
func (f *fetch) readsOn() bool {
	further := false
	for i := range f.parts {
		p := &f.parts[i]
		if p.out.records.size > 0 || p.out.code != 0 {
			return false
		}
		further = further || p.passed > p.crossed.from
	}
	if !further {
		return false
	}
	f.h.reader.Release(f.reads...)
	f.reads = nil
	for i := range f.parts {
		p := &f.parts[i]
		p.crossed.from = max(p.crossed.from, p.passed)
		p.reads, p.chosen, p.left, p.reached, p.passed = nil, 0, false, 0, 0
	}
	return true
}

// coverGaps gives markers to the partitions in which the request has crossed a gap and found no batch. Either the gap is final, or the
// response can't wait for what follows. Without a marker, the client would ask for the same offset for as long as that lasts.
func (f *fetch) coverGaps() {
	if f.showsMarkers() {
		return
	}
	left, some := min(f.maxBytes(), f.allowed), false
	for i := range f.parts {
		size := f.parts[i].out.records.size
		left, some = left-int64(size), some || size > 0
	}
	for i := range f.parts {
		p := &f.parts[i]
		if f.allowed == 0 || p.out.code != 0 || p.out.records.size > 0 {
			continue
		}
		c := cutter{records: &p.out.records, scratch: &f.scratch, next: p.offset, budget: min(int64(p.maxBytes), left), due: !some, epoch: p.crossed.epoch}
		c.cover(max(p.crossed.from, p.passed))
		left, some = left-int64(p.out.records.size), some || p.out.records.size > 0
	}
}

// endsBefore reports whether all records of a batch are before an offset delta. If the batch covers a gap, kafka-go's Reader may not get
// past that, and ask for the batch again at once.
func (h *Handler) endsBefore(ctx context.Context, b record.Batch, delta int32) bool {
	return b.NumRecords() <= b.LastOffsetDelta() && b.LastOffsetDelta()-h.gapAtEnd(ctx, b) < delta
}

// cover appends markers for the offsets from next to end, as far as the budget allows.
//
// Each has one control record: the end of a transaction in which no producer takes part. A batch without any record would be shorter. But
// librdkafka gives up after ten answers with nothing else, KafkaJS asks for the same offset again, and kafka-go returns to offset 1.
func (c *cutter) cover(end topic.Offset) {
	var buffer [markerSize + 4]byte
	for c.next < end {
		next := min(end, c.next+maxCovered)
		b := record.AppendMarker(buffer[:0], record.Marker{Committed: true, Producer: -1, Epoch: -1, Time: -1, First: c.next, Last: next - 1, LeaderEpoch: c.epoch})
		if !c.fits(c.records.size, len(b)) {
			return
		}
		copy(c.copied(len(b)), b)
		c.next = next
	}
}
