package produce

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// abandon gives up a segment whose commit has not been sent. Only this agent could commit the segment, so its batches get an error at once,
// and the next commit names it as abandoned. Later batches of the same producers and partitions get the same error and aren't committed.
// The control plane would otherwise refuse them for skipping sequence numbers, or wait for a client that resends in another order.
func (w *Writer) abandon(g *sealedSegment, why string) {
	w.report(Report{Kind: SegmentAbandoned, Share: g.share.name, Segment: g.id, Bytes: g.size, Batches: g.left, Text: why})
	w.setState(g, abandoned)
	w.cancel(g)
	a := refused(kafka.NotEnoughReplicas, "not stored: "+why)
	lanes := make(map[lane]bool)
	for _, b := range g.batches {
		if b.leftOut {
			continue
		}
		if b.idempotent() {
			lanes[b.lane()] = true
		}
		b.leftOut = true
		w.respond(b, a)
	}
	g.left = 0
	w.release(g)
	w.leaveOut(g.share, lanes, g.id.Sequence, a)
}

// leaveOut refuses the batches of the given producers and partitions, so that no commit has them. It looks in the open segment, and in the
// segments after the given sequence whose commits aren't sent yet.
func (w *Writer) leaveOut(s *share, lanes map[lane]bool, after uint64, a Answer) {
	if len(lanes) == 0 {
		return
	}
	for _, g := range s.unsent() {
		if g.id.Sequence <= after || !g.unsent() {
			continue
		}
		for _, b := range g.batches {
			if b.idempotent() && !b.leftOut && lanes[b.lane()] {
				b.leftOut = true
				g.left--
				w.respond(b, a)
			}
		}
		if g.left == 0 {
			w.abandonEmpty(g)
		}
	}
	w.dropOpen(s, a, func(b *Batch) bool { return b.idempotent() && lanes[b.lane()] })
}

// abandonEmpty gives up a segment whose batches have all been left out of its commit.
func (w *Writer) abandonEmpty(g *sealedSegment) {
	w.report(Report{Kind: SegmentAbandoned, Share: g.share.name, Segment: g.id, Bytes: g.size, Text: "all its batches are left out"})
	w.setState(g, abandoned)
	w.cancel(g)
	w.release(g)
}

// dropOpen removes the batches that match a predicate from the open segment, and gives them the given answer.
func (w *Writer) dropOpen(s *share, a Answer, f func(*Batch) bool) {
	var gone []*Batch
	rest := s.open.batches[:0:0]
	for _, b := range s.open.batches {
		if f(b) {
			gone = append(gone, b)
		} else {
			rest = append(rest, b)
		}
	}
	if len(gone) > 0 {
		s.open.replace(rest)
		w.refuse(gone, a)
	}
}

// expire answers batches whose commit was not sent in time.
func (w *Writer) expire(s *share) {
	if s.open.giveUp != 0 && w.now.At >= s.open.giveUp {
		w.expireOpen(s)
	}
	for _, g := range s.unsent() {
		switch {
		case w.now.At < g.giveUp:
		case g.state == stored:
			w.abandon(g, "the control plane could not be reached")
		case g.state == uploading:
			w.abandon(g, fmt.Sprintf("it waited longer than %v", w.cfg.AnswerTimeout))
		}
	}
}

func (w *Writer) expireOpen(s *share) {
	lanes := make(map[lane]bool)
	a := refused(kafka.NotEnoughReplicas, "not stored: the control plane or the bucket could not be reached in time")
	w.dropOpen(s, a, func(b *Batch) bool {
		if w.now.At < b.giveUp {
			return b.idempotent() && lanes[b.lane()]
		}
		if b.idempotent() {
			lanes[b.lane()] = true
		}
		return true
	})
}
