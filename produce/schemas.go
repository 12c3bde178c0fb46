package produce

import (
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file takes the schemas that records name to the commit that places them (I19).

// walk checks the records of a batch, and returns their tags. value may be nil; see record.Visitor.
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

// addNoted adds a batch to a segment, in a row that has room for its tags.
func addNoted(to *segment.Builder, rows *tagset.Rows, b *Batch) {
	if b.row = to.RowFor(b.Partition, b.Bytes); !rows.Add(b.row, b.Tags) {
		to.EndRow(b.Partition)
		b.row = to.RowFor(b.Partition, b.Bytes)
		rows.Add(b.row, b.Tags)
	}
	to.AddIn(b.Transaction, b.Partition, b.Bytes)
}

// schemas returns the lists for a manifest with the placement of g. If a hole divides a row, each part keeps the whole list. Lists of their
// own might not fit into the commit.
func (g *sealedSegment) schemas(rows int) []*schemapb.Noted {
	numbers := make([]int, rows)
	for i, b := range g.batches {
		if !b.leftOut {
			numbers[g.placement[i].Row] = b.row
		}
	}
	return g.tags.Lists(numbers)
}
