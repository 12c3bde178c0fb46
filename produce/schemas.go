package produce

import (
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file finds the schemas that records use, and adds them to the commit that places the records (I19).

// walk checks the records of a batch, and returns the schema ids that they carry. The callback value may be nil; see record.Visitor.
func (h *Handler) walk(b record.Batch, t *topic.Topic, now int64, value func(int32, []byte, []byte)) (tagset.Tags, *refusal) {
	c := h.collectors.Get().(*tagset.Collector)
	defer h.collectors.Put(c)
	v := c.Begin(t)
	v.Value = value
	if bad := checkEach(h.checker, b, t, now, v); bad != nil {
		return tagset.Tags{}, bad
	}
	tags, dropped := c.End()
	if dropped > 0 {
		h.runner.m.droppedTags.Add(float64(dropped))
	}
	return tags, nil
}

// addNoted adds a batch to a segment, and notes the batch's schema ids for its row. It begins a new row if the ids don't fit there.
func addNoted(to *segment.Builder, rows *tagset.Rows, b *Batch) {
	if b.row = to.RowFor(b.Partition, b.Bytes); !rows.Add(b.row, b.Tags) {
		to.EndRow(b.Partition)
		b.row = to.RowFor(b.Partition, b.Bytes)
		rows.Add(b.row, b.Tags)
	}
	to.AddIn(b.Transaction, b.Partition, b.Bytes)
}

// schemas returns the lists of the schemas that the rows of a segment's commit use. If a hole divides a row, each part keeps the row's
// whole list, because a separate list for each part might not fit into the commit.
func (g *sealedSegment) schemas(rows int) []*schemapb.Noted {
	numbers := make([]int, rows)
	for i, b := range g.batches {
		if !b.leftOut {
			numbers[g.placement[i].Row] = b.row
		}
	}
	return g.tags.Lists(numbers)
}
