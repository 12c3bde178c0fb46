package fetch

import (
	"context"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The records of the internal topic __consumer_offsets are not in the bucket. The control plane derives them from its
// state. Few clients read them, usually monitors, so the agent does not cache them and asks the control plane on every request.

// OffsetsTopic reads __consumer_offsets.
type OffsetsTopic interface {
	// ReadOffsetsTopic returns about maxBytes of records from an offset on, from a confirmed leader read. After an error
	// it may be called again.
	ReadOffsetsTopic(ctx context.Context, partition int32, offset topic.Offset, maxBytes int32) (OffsetsRead, error)
}

// OffsetsRead is the result of ReadOffsetsTopic.
type OffsetsRead struct {
	Code          int16 // Kafka's error code; the other fields are set if it is 0
	LogStart      topic.Offset
	HighWatermark topic.Offset
	Batches       []byte // empty if the offset is the high watermark
}

// offsetsTopicInterval is how often a waiting request asks for new records.
const offsetsTopicInterval = time.Second

// internalRead is what a request knows about a partition of the internal topic.
type internalRead struct {
	view    view
	batches []byte
	next    time.Duration // when to ask again
}

// readInternal reads the partitions of the internal topic, and returns when to do so again. Without such partitions that is
// never. An earlier time would make the request look again and again, because it may end after its deadline.
func (f *fetch) readInternal(ctx context.Context) time.Duration {
	next := time.Duration(math.MaxInt64)
	for i := range f.parts {
		p := &f.parts[i]
		if !p.internal || p.code != 0 || len(p.fromState.batches) > 0 || p.fromState.view.verdict == refused {
			continue
		}
		if p.fromState.next <= f.h.now() {
			p.fromState = f.askInternal(ctx, p)
		}
		next = min(next, p.fromState.next)
	}
	return next
}

func (f *fetch) askInternal(ctx context.Context, p *part) internalRead {
	if f.h.deps.OffsetsTopic == nil {
		return internalRead{view: emptyLog(p.offset), next: f.h.now() + time.Hour}
	}
	ctx, cancel := f.h.sched.Timeout(ctx, f.h.cfg.PlanTimeout)
	defer cancel()
	got, err := f.h.deps.OffsetsTopic.ReadOffsetsTopic(ctx, p.index, p.offset, int32(min(int64(max(p.maxBytes, 1)), max(f.maxBytes(), 1))))
	r := internalRead{next: f.h.now() + offsetsTopicInterval, batches: got.Batches}
	switch {
	case err != nil:
		f.h.rate.Warn("offsets topic", "cannot read the topic of committed offsets from the control plane", "error", err)
		return internalRead{view: view{verdict: unavailable}, next: f.h.now() + f.h.cfg.AskBackoff}
	case got.Code != 0:
		r.view = view{verdict: refused, code: got.Code}
	case len(got.Batches) > 0:
		r.view = view{verdict: ready, known: true, bytes: int64(len(got.Batches))}
	default:
		r.view = view{verdict: atEnd, known: true}
	}
	r.view.logStart, r.view.high, r.view.stable = got.LogStart, got.HighWatermark, got.HighWatermark
	return r
}

// emptyLog is the view of the internal topic if nothing provides its records.
func emptyLog(offset topic.Offset) view {
	if offset != 0 {
		return view{verdict: refused, code: kafka.OffsetOutOfRange, known: true}
	}
	return view{verdict: atEnd, known: true}
}
