package produce

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// This file stores and commits the rows of mirrors. A span describes a whole row, so a row must never be divided. The batches of a row
// therefore arrive together, have the same deadline, go into one segment, and share their row with no other batch.

// mirroredRow is one row of a mirror. It receives the answers for all batches of that row.
type mirroredRow struct {
	span        *mirrorpb.Span
	first, last *Batch
	bytes       int
	call        *mirrorCall
	index       int // the row's index among the rows that were passed to Runner.Mirror together
}

// mirrorCall collects the answers for one call of Mirror.
type mirrorCall struct {
	codes   []int16
	waiting int // the batches that have no answer yet
	done    chan struct{}
}

// Mirror stores and commits the rows of a rows.Builder, in the order of the calls. The rows are sealed at once, and never relayed. Mirror
// blocks while memory is full, for at most AnswerTimeout. After an error, no row is placed. The caller must not change the rows afterwards.
//
// wait returns a code for each row: 0 if it is placed, or the control plane's refusal, or KAFKA_STORAGE_ERROR if the bucket or the control
// plane could not be reached, or REQUEST_TIMED_OUT if the outcome is unknown. wait fails only if its context ends.
func (r *Runner) Mirror(ctx context.Context, share string, all []rows.Row) (wait func(context.Context) ([]int16, error), err error) {
	call, batches, err := newMirrorCall(share, all)
	if err != nil {
		return nil, err
	}
	r.deps.count(batches)
	if len(batches) == 0 {
		close(call.done)
	} else if err := r.submit(ctx, 0, batches); err != nil {
		return nil, err
	}
	return call.wait, nil
}

func newMirrorCall(share string, all []rows.Row) (*mirrorCall, []*Batch, error) {
	call := &mirrorCall{codes: make([]int16, len(all)), done: make(chan struct{})}
	var batches []*Batch
	for i, row := range all {
		m := &mirroredRow{span: row.Span, call: call, index: i}
		own, whole := make([]Batch, len(row.Batches)), row.Span != nil
		for k, b := range row.Batches {
			own[k] = Batch{Ref: m, Share: share, Partition: row.Partition, Bytes: b, mirrored: m}
			batches = append(batches, &own[k])
			m.bytes += len(b)
			whole = whole && b.ProducerID() < 0 && b.NumRecords() > 0
		}
		tooLarge := len(own) > 1 && m.bytes > segment.MaxExtent
		if !whole || len(own) == 0 || tooLarge {
			return nil, nil, fmt.Errorf("mirror %s: %d batches of %d bytes don't make one row with a span", row.Partition, len(own), m.bytes)
		}
		m.first, m.last = &own[0], &own[len(own)-1]
		m.first.Tags = row.Tags
	}
	call.waiting = len(batches)
	return call, batches, nil
}

func (c *mirrorCall) wait(ctx context.Context) ([]int16, error) {
	select {
	case <-c.done:
		return c.codes, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (m *mirroredRow) answered(a Answer) {
	m.call.codes[m.index] = a.Code
	if m.call.waiting--; m.call.waiting == 0 {
		close(m.call.done)
	}
}

func (m *mirroredRow) disconnected()     { m.answered(Answer{Code: kafka.RequestTimedOut}) }
func (m *mirroredRow) released()         {}
func (m *mirroredRow) topicName() string { return "" } // only relayed batches need their topic's name

const (
	// maxSpanBytes is the room that a commit has left for spans, even with the largest manifest and the most schema ids.
	maxSpanBytes = 128 << 10
	// spanFrame is an upper bound for the extra bytes of a span in a commit: its row's number, and its Protobuf tag and length.
	spanFrame = 16
)

// needs returns the room that b needs in a segment and in its commit. The first batch of a mirror's row claims room for the whole row.
func (b *Batch) needs() (bytes, spanBytes int) {
	switch m := b.mirrored; {
	case m == nil:
		return len(b.Bytes), 0
	case m.first == b:
		return m.bytes, proto.Size(m.span) + spanFrame
	}
	return 0, 0
}

// spans returns the spans of the mirrors' rows in a segment, each with the number of its row in the commit's manifest.
func (g *sealedSegment) spans() (spans []*mirrorpb.Span) {
	for i, b := range g.batches {
		if m := b.mirrored; m != nil && m.first == b && !b.leftOut {
			span := proto.CloneOf(m.span)
			span.Row = uint32(g.placement[i].Row)
			spans = append(spans, span)
		}
	}
	slices.SortFunc(spans, func(a, b *mirrorpb.Span) int { return cmp.Compare(a.Row, b.Row) })
	return spans
}
