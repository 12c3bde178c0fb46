package produce

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// This file keeps a batch from passing an earlier one that the agent has dropped, whatever the reason was. Package pipeline knows which
// batches depend on each other.

// pipelineKey is the key of a connection's pipeline.Conn.
type pipelineKey struct{}

// pipelineOf returns the pipeline of a connection. Only the goroutine that reads the connection may call it.
func (h *Handler) pipelineOf(conn *wire.Conn) *pipeline.Conn {
	if conn == nil {
		return pipeline.NewConn(new(pipeline.Budget))
	}
	c, known := conn.Value(pipelineKey{}).(*pipeline.Conn)
	if !known {
		c = pipeline.NewConn(&h.lanes)
		conn.SetValue(pipelineKey{}, c)
		conn.AtEnd(c.Close)
	}
	return c
}

// takeTurns gives each batch of the request its turn. It reads headers that nothing has checked yet, because the batches that a check
// refuses count most.
func (p *pending) takeTurns(c *pipeline.Conn) {
	i := 0
	for ti := range p.req.Topics {
		t := &p.req.Topics[ti]
		for pi := range t.Partitions {
			switch b := record.Batch(t.Partitions[pi].Records); {
			case len(b) < record.HeaderSize:
			case b.ProducerID() >= 0:
				lane := pipeline.LaneOf(b.ProducerID(), t.Topic, t.TopicID, t.Partitions[pi].Partition)
				p.slots[i].batch.Turn = c.Arrive(lane, b.ProducerEpoch(), b.FirstSequence())
			case p.req.Acks != 0: // with acks=0, a client may close its connection at once
				p.slots[i].batch.Turn = c.ArrivePlain()
			}
			i++
		}
	}
}

// dropRefused drops the batches that were refused before they reached the writer.
func (p *pending) dropRefused() {
	for i := range p.slots {
		if s := &p.slots[i]; s.answer.Code != 0 {
			s.batch.drop()
		}
	}
}

// drop notes that the control plane may never see the batch.
func (b *Batch) drop() {
	b.Turn.Drop()
	b.Turn.Answer(false)
}

// succeeded reports whether a code tells the client that its batch is stored.
func succeeded(code int16) bool { return code == 0 || code == kafka.DuplicateSequenceNumber }

// tooEarly reports whether a final refusal must wait until the batch is its client's lowest. If librdkafka gives up a later one, it keeps
// that gap in its next epoch, and the control plane then waits 45 s for the missing batch.
func (b *Batch) tooEarly(producer int64) bool { return producer >= 0 && !b.Turn.Lowest }

// order is what the control plane is told about the batches before b.
func (b *Batch) order() segment.Order {
	if b.Turn.Lowest {
		return segment.Lowest
	}
	return segment.Behind
}

// holdBack refuses the open batches that would pass a dropped one. It runs before batches are sealed or relayed. From then on, abandon
// or the target does the same.
func (w *Writer) holdBack(s *share) {
	heldBack := func(b *Batch) bool { return b.Turn.HeldBack() }
	if slices.ContainsFunc(s.open.batches, heldBack) {
		w.dropOpen(s, refused(kafka.NotEnoughReplicas, "not stored, because an earlier batch was not: retry"), heldBack)
		w.settle()
	}
}

// leaveOutOrphans keeps the orphans of a stored segment out of its commit, which is due.
func (w *Writer) leaveOutOrphans(g *sealedSegment) {
	before := g.left
	for _, b := range g.batches {
		if !b.leftOut && b.Turn.Orphan() {
			b.leftOut = true
			g.left--
			w.disconnect(b)
		}
	}
	if g.left == before {
		return
	}
	if _, _, fits := g.manifest(); !fits {
		w.leaveOutRows(g)
	}
	if g.left == 0 {
		w.abandonEmpty(g)
	}
}

// leaveOutRows refuses the batches that share a row with an orphan, because the holes would make too many rows. Other rows stay, so a
// client can't spoil a whole segment by leaving.
func (w *Writer) leaveOutRows(g *sealedSegment) {
	divided := map[int]bool{}
	for i, b := range g.batches {
		if b.leftOut {
			divided[g.sealed.Placement[i].Row] = true
		}
	}
	for i, b := range g.batches {
		if !b.leftOut && divided[g.sealed.Placement[i].Row] {
			b.leftOut = true
			g.left--
			w.respond(b, refused(kafka.NotEnoughReplicas, "not stored, because too many clients of its partition have left: retry"))
		}
	}
}
