package produce

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// This file keeps a batch from being placed after the agent has dropped an earlier batch of the same run, for whatever reason. Package
// pipeline knows which batches depend on each other.

// pipelineKey is the key under which a wire.Conn stores its pipeline.Conn.
type pipelineKey struct{}

// pipelineOf returns the pipeline.Conn that tracks the order of a connection's batches. Only the goroutine that reads the connection may
// call it.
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

// takeTurns records the position of each batch of the request on its connection. It reads headers that nothing has checked yet, because a
// batch that a check refuses must hold back the batches behind it.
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
			case p.req.Acks != 0: // only batches with acks are tied to their connection: with acks=0, a client may close it at once
				p.slots[i].batch.Turn = c.ArrivePlain()
			}
			i++
		}
	}
}

// dropRefused marks the batches that were refused before they reached the writer as dropped, which holds back the batches behind them.
func (p *pending) dropRefused() {
	for i := range p.slots {
		if s := &p.slots[i]; s.answer.Code != 0 {
			s.batch.drop()
		}
	}
}

// drop notes that the control plane may never see the batch. Later batches of its run are then held back.
func (b *Batch) drop() {
	b.Turn.Drop()
	b.Turn.Answer(false)
}

// succeeded reports whether a code tells the client that its batch is stored.
func succeeded(code int16) bool { return code == 0 || code == kafka.DuplicateSequenceNumber }

// tooEarly reports whether a final refusal must wait until all earlier batches of the run are stored. If librdkafka gives up a batch before
// then, it keeps the gap in sequence numbers in its next epoch. The control plane then waits 45 s for the missing batch.
func (b *Batch) tooEarly(producer int64) bool { return producer >= 0 && !b.Turn.Lowest }

// order tells the control plane whether b is its client's lowest outstanding batch, or is behind earlier batches.
func (b *Batch) order() segment.Order {
	if b.Turn.Lowest {
		return segment.Lowest
	}
	return segment.Behind
}

// holdBack refuses the batches of the open segment that follow a dropped batch of their run. It runs before batches are sealed or relayed.
// Afterwards abandon refuses such batches if they are sealed, and the target does if they are relayed.
func (w *Writer) holdBack(s *share) {
	heldBack := func(b *Batch) bool { return b.Turn.HeldBack() }
	if slices.ContainsFunc(s.open.batches, heldBack) {
		w.dropOpen(s, refused(kafka.NotEnoughReplicas, "not stored, because an earlier batch was not: retry"), heldBack)
		w.settle()
	}
}

// leaveOutOrphans runs just before a stored segment is committed. It leaves out orphans: batches without a producer id whose connection has
// closed. Their clients send them again, so these copies could be placed behind newer records.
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

// leaveOutRows refuses all batches of the rows from which a batch was left out, because the holes would divide them into too many rows. The
// other rows stay, so a client can't spoil a whole segment by disconnecting.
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
