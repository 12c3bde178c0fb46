package fetch

import (
	"context"
	"math"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// divide replaces the long locations of a plan by their pieces, from the offset of the question on and up to its number of
// bytes. Later questions get the rest.
func (h *Handler) divide(ctx context.Context, q *segment.PlanQuery, plan *segment.PartitionPlan) error {
	out, left := plan.Locations[:0:0], q.MaxBytes
	for i := range plan.Locations {
		l := &plan.Locations[i]
		if !h.reader.Long(l) {
			out = append(out, *l)
			left -= int64(l.Length)
			continue
		}
		if left <= 0 && len(out) > 0 {
			break
		}
		pieces, err := h.reader.Pieces(ctx, l, q.Offset, left)
		if err != nil && len(out) > 0 && faultOf(err) != segment.NoFault {
			break // consumers get the records before it
		}
		if err != nil {
			return &readError{*l, err}
		}
		out = append(out, pieces...)
		for k := range pieces {
			left -= int64(pieces[k].Length)
		}
		if pieces[len(pieces)-1].End() < l.End() {
			break
		}
	}
	plan.Locations = out
	return nil
}

// findInPieces is FindRecord for a long location. The marks say which pieces to read.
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
	// Some records of the first piece may be before from, so its maximum timestamp says too much.
	offset, at, err := h.findIn(ctx, pieces[0], from, ts)
	if err != nil {
		return topic.NoOffset, 0, err
	}
	var latest *segment.Location
	for i := range pieces[1:] {
		if p := &pieces[1+i]; offset == topic.NoOffset && latest == nil || p.MaxTimestamp > at {
			latest, at = p, p.MaxTimestamp
		}
	}
	if latest != nil {
		return h.findIn(ctx, *latest, from, ts)
	}
	return offset, at, nil
}
