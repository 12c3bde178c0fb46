package fetch

import (
	"context"
	"fmt"
	"math"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// inflateAtOnce bounds the batches that ListOffsets by time decompresses at once.
const inflateAtOnce = 2

// maxInflated bounds the decompressed records of a batch that is searched for a timestamp, in bytes.
const maxInflated = 64 << 20

// keptSearches bounds the results of searches that an agent remembers, at about 400 bytes each. Some clients repeat a whole request if one
// of its partitions runs out of time, and would otherwise never get further.
const keptSearches = 1 << 15

// searched is a search whose result can't change, because objects don't.
type searched struct {
	in   segment.Location
	from topic.Offset
	ts   int64
}

type foundRecord struct {
	offset topic.Offset
	at     int64
}

// FindRecord finds the first record of a location at or after ts, in Unix milliseconds. For segment.TimestampMax it finds
// the first record with the greatest timestamp. Records before the offset from are ignored, because they may be deleted.
// The offset is topic.NoOffset if there is no such record. ListOffsets by time needs this, because the control plane
// knows only the location.
func (h *Handler) FindRecord(ctx context.Context, in segment.Location, from topic.Offset, ts int64) (topic.Offset, int64, error) {
	if in.Length == 0 {
		return topic.NoOffset, 0, nil
	}
	key := searched{in, from, ts}
	if known, ok := h.searches.Get(key); ok {
		return known.offset, known.at, nil
	}
	find := h.findIn
	if h.reader.Long(&in, chunk.PieceBytes) {
		find = h.findInPieces
	}
	offset, at, err := find(ctx, in, from, ts)
	if err == nil {
		h.searches.Add(key, foundRecord{offset, at})
	}
	return offset, at, err
}

// findInPieces is FindRecord for a long location. The marks show which pieces to read.
func (h *Handler) findInPieces(ctx context.Context, in segment.Location, from topic.Offset, ts int64) (topic.Offset, int64, error) {
	marks, err := h.reader.Marks(ctx, &in)
	if err != nil {
		return topic.NoOffset, 0, err
	}
	pieces := in.Pieces(marks, 1, max(from, in.Base), math.MaxInt64) // as small as possible
	if ts != segment.TimestampMax {
		for _, p := range pieces {
			if p.MaxTimestamp < ts {
				continue
			}
			if offset, at, err := h.findIn(ctx, p, from, ts); err != nil || offset != topic.NoOffset {
				return offset, at, err
			}
		}
		return topic.NoOffset, 0, nil
	}
	// Some records of the first piece may be before from, so its maximum timestamp may be too high.
	offset, at, err := h.findIn(ctx, pieces[0], from, ts)
	if err != nil {
		return topic.NoOffset, 0, err
	}
	var latest *segment.Location
	for i := range pieces[1:] {
		if p := &pieces[1+i]; (offset == topic.NoOffset && latest == nil) || p.MaxTimestamp > at {
			latest, at = p, p.MaxTimestamp
		}
	}
	if latest != nil {
		return h.findIn(ctx, *latest, from, ts)
	}
	return offset, at, nil
}

// findIn is FindRecord for a location that is read as a whole.
func (h *Handler) findIn(ctx context.Context, in segment.Location, from topic.Offset, ts int64) (topic.Offset, int64, error) {
	ctx, cancel := h.sched.Timeout(ctx, h.cfg.ReadTimeout)
	defer cancel()
	read := &chunk.Read{Location: in, Class: chunk.Cold}
	h.reader.Acquire(ctx, []*chunk.Read{read})
	defer h.reader.Release(read)
	data, err := h.reader.Await(ctx, read)
	if err != nil {
		return topic.NoOffset, 0, fmt.Errorf("find time %d in %s at %d: %w", ts, in.Partition, in.Base, err)
	}
	s := search{h: h, from: from, ts: ts, found: topic.NoOffset}
	base := in.Base
	for len(data) > 0 && !s.done {
		b, rest, err := record.Split(data)
		if err == nil {
			if in.Stamped {
				base = topic.Offset(b.BaseOffset())
			}
			err = s.batch(ctx, b, base)
		}
		if err != nil {
			return topic.NoOffset, 0, fmt.Errorf("find time %d in %s at %d: %w", ts, in.Partition, base, err)
		}
		base += topic.Offset(b.LastOffsetDelta()) + 1
		data = rest
	}
	if s.latest != nil {
		if err := s.first(ctx, s.latest, s.latestBase, s.at); err != nil {
			return topic.NoOffset, 0, fmt.Errorf("find the latest record in %s at %d: %w", in.Partition, s.latestBase, err)
		}
	}
	if s.found == topic.NoOffset {
		return topic.NoOffset, 0, nil
	}
	return s.found, s.at, nil
}

// search looks for one record in consecutive batches.
type search struct {
	h    *Handler
	from topic.Offset
	ts   int64

	found topic.Offset
	at    int64 // timestamp of found, or the greatest one of latest
	done  bool

	latest     record.Batch // has the record with the greatest timestamp; nil: found is that record
	latestBase topic.Offset
}

// batch searches one batch. For the greatest timestamp, it reads the records only if some are before from. For other
// batches it compares only the headers, and the record is looked up at the end.
func (s *search) batch(ctx context.Context, b record.Batch, base topic.Offset) error {
	switch end := base + topic.Offset(b.LastOffsetDelta()) + 1; {
	case end <= s.from:
		return nil
	case s.ts != segment.TimestampMax && b.MaxTimestamp() >= s.ts:
		return s.first(ctx, b, base, s.ts)
	case s.ts != segment.TimestampMax:
		return nil
	case base < s.from:
		return s.greatest(ctx, b, base)
	case (s.found == topic.NoOffset && s.latest == nil) || b.MaxTimestamp() > s.at:
		s.latest, s.latestBase, s.at = b, base, b.MaxTimestamp()
	}
	return nil
}

// first finds the first record at or after ts.
func (s *search) first(ctx context.Context, b record.Batch, base topic.Offset, ts int64) error {
	s.found = topic.NoOffset
	return s.records(ctx, b, base, func(offset topic.Offset, at int64) bool {
		if at >= ts {
			s.found, s.at, s.done = offset, at, true
		}
		return !s.done
	})
}

// noTimestamp is the greatest timestamp in the header of a batch whose records are all from before 1970.
const noTimestamp = -1

// greatest finds the first record with the greatest timestamp. As in Apache Kafka, records from before 1970 don't count.
func (s *search) greatest(ctx context.Context, b record.Batch, base topic.Offset) error {
	return s.records(ctx, b, base, func(offset topic.Offset, at int64) bool {
		if at >= noTimestamp && (s.found == topic.NoOffset || at > s.at) {
			s.found, s.at = offset, at
		}
		return true
	})
}

// records calls f for the records of a batch that are not before from, until f returns false. It decompresses at most
// inflateAtOnce batches at a time.
func (s *search) records(ctx context.Context, b record.Batch, base topic.Offset, f func(offset topic.Offset, at int64) bool) error {
	if b.LogAppendTime() && int64(b.NumRecords()) == int64(b.LastOffsetDelta())+1 { // compaction may have removed any record
		f(max(base, s.from), b.MaxTimestamp())
		return nil
	}
	if s.h.sched.Wait(ctx, sched.Never, s.h.inflating) != 0 {
		return ctx.Err()
	}
	defer func() { s.h.inflating <- struct{}{} }()
	for r, err := range record.Records(b, maxInflated) {
		if err != nil {
			return err
		}
		if offset := base + topic.Offset(r.OffsetDelta); offset >= s.from && !f(offset, r.Timestamp) {
			return nil
		}
	}
	return nil
}
