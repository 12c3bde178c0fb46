package produce

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// commit sends the commits of a share's stored segments, in order, as far as it can. Each commit names the previous commit and the
// abandoned segments in between. If no stored segment follows the abandoned segments, an empty commit names them at once, and the control
// plane can delete their objects.
func (w *Writer) commit(s *share) {
	for w.phase == live && w.streamUp {
		run := s.unsent()
		n := 0
		for n < len(run) && run[n].state == abandoned {
			n++
		}
		switch {
		case n < len(run) && run[n].state == stored:
			if w.leaveOutOrphans(run[n]); run[n].state == stored {
				w.send(s, run[:n], run[n])
			}
		case n > 0:
			w.send(s, run[:n-1], run[n-1])
		default:
			return
		}
	}
}

// send sends a segment's commit. The commit also reports the given earlier segments as abandoned.
func (w *Writer) send(s *share, before []*sealedSegment, g *sealedSegment) {
	c := &segment.Commit{Session: g.id.Session, Share: s.name, Sequence: g.id.Sequence, After: s.lastSent}
	for _, b := range before {
		c.Abandoned = append(c.Abandoned, b.id.Sequence)
		w.setState(b, named)
	}
	if g.state == stored {
		c.Nonce, c.Losers, c.Secret = g.winner, g.losers(), g.secrecy.secret
		c.Manifest, g.placement, _ = g.manifest() // leaveOutOrphans has checked that the manifest is within its limits
		c.Schemas, c.Spans = g.schemas(len(c.Manifest.Rows)), g.spans()
	}
	w.setState(g, sent)
	g.commit, g.firstSent = c, w.now.At
	s.lastSent = g.id.Sequence
	if !w.awaitsReply() {
		w.lastReply = w.now.At
	}
	w.awaiting++
	w.sendAgain(g)
}

// sendAgain sends a segment's commit unchanged, except for the field Acked, which says up to which sequence the agent has all answers.
func (w *Writer) sendAgain(g *sealedSegment) {
	c := *g.commit
	c.Acked = g.share.ackable
	if c.Acked < c.After {
		g.early++
	}
	w.emitCommit(g.share, &c)
}

func (w *Writer) emitCommit(s *share, c *segment.Commit) {
	s.ackSent = max(s.ackSent, c.Acked)
	w.emit(Effect{Kind: Send, Session: c.Session, Commit: c})
}

// awaitsReply reports whether any commit waits for its answer.
func (w *Writer) awaitsReply() bool { return w.awaiting > 0 }

func (w *Writer) takesReplies() bool { return w.phase == live || w.phase == resolving }

// resend sends all unanswered commits of s again, in order.
func (w *Writer) resend(s *share) {
	s.resendAt = 0
	for _, g := range s.segs {
		if g.state == sent {
			w.sendAgain(g)
		}
	}
}

// acknowledge tells the control plane that the answers to the last commits of an idle share have arrived. In a busy share, the next commit
// carries this acknowledgement.
func (w *Writer) acknowledge(s *share) {
	if !w.mayAcknowledge(s) || w.now.At < s.idleSince+w.cfg.AckIdle {
		return
	}
	w.emitCommit(s, &segment.Commit{Session: w.session.ID, Share: s.name, Sequence: s.lastSent, After: s.lastSent, Acked: s.ackable})
}

func (w *Writer) mayAcknowledge(s *share) bool {
	return w.phase == live && w.streamUp && len(s.segs) == 0 && s.ackable > s.ackSent
}

// Reply handles the control plane's answer to a commit. While the writer waits for the session to end, it ignores answers. It sends the
// unanswered commits again after the end, and gets their answers then.
func (w *Writer) Reply(now Now, r *segment.Reply) {
	w.now = now
	s := w.shares[r.Share]
	if s == nil || r.Session != w.session.ID || !w.takesReplies() {
		return
	}
	w.lastReply, w.resends = now.At, 0
	g := s.find(r.Sequence)
	if g != nil && g.state != sent {
		g = nil // the segment's commit is answered already, or not sent yet
	}
	w.handleReply(s, g, r)
	w.settle()
}

// handleReply acts on the answer to a segment's commit. The segment is nil if the answer is to a commit that was sent twice, or to one that
// only acknowledges earlier answers.
func (w *Writer) handleReply(s *share, g *sealedSegment, r *segment.Reply) {
	switch {
	case r.Outcome == segment.SessionEnded && w.phase == live:
		w.ask(fmt.Sprintf("the answer to commit %s/%d says so", s.name, r.Sequence))
	case r.SessionForgotten() && w.phase == live:
		w.ask("the control plane has forgotten the session")
	case g == nil:
	case r.Outcome == segment.Answered:
		w.answered(g, r.Answers)
	case r.Outcome == segment.Gone:
		w.disconnectClients(g, "its answers are no longer kept")
	case r.Outcome == segment.SessionEnded:
		w.notPlaced(g)
	case r.Outcome == segment.OutOfOrder && w.phase == live:
		w.repeatCommits(g, r)
	case r.Outcome == segment.Unauthorized && w.phase == live:
		g.refused = true
		s.deniedUntil = w.now.At + w.cfg.UploadDeadline
		w.ask(fmt.Sprintf("it may not write to share %s", s.name))
	case r.Outcome == segment.Unauthorized:
		// An error code would say "not placed", but the segment may have been placed before the control plane withdrew the grant.
		w.disconnectClients(g, "the grant for its share was withdrawn")
	}
}

// answered gives every batch of a segment its answer, from the control plane's answers to the segment's commit.
func (w *Writer) answered(g *sealedSegment, answers []segment.Answer) {
	if len(answers) != len(g.commit.Manifest.Rows) {
		w.report(Report{Kind: Protocol, Share: g.share.name, Segment: g.id,
			Text: fmt.Sprintf("%d answers for %d rows", len(answers), len(g.commit.Manifest.Rows))})
		w.disconnectClients(g, "the number of answers is wrong")
		return
	}
	w.report(Report{Kind: SegmentAnswered, Share: g.share.name, Segment: g.id, Batches: g.left, Took: w.now.At - g.firstSent})
	g.share.outOfOrder = 0
	for i, b := range g.batches {
		if !b.leftOut {
			w.passOn(b, w.withNext(g.share, g.answer(i, answers[g.placement[i].Row])))
		}
	}
	w.finish(g)
}

// disconnectClients disconnects the clients of a segment's batches, because nobody can find out whether these were placed. An error code
// would tell the clients that the batches were not placed.
func (w *Writer) disconnectClients(g *sealedSegment, why string) {
	if g.left > 0 {
		w.report(Report{Kind: ClientsDisconnected, Share: g.share.name, Segment: g.id, Batches: g.left, Text: why})
	}
	for _, b := range g.batches {
		if !b.leftOut {
			w.disconnect(b)
		}
	}
	w.finish(g)
}

// notPlaced gives an error to the batches of a commit that arrived after the end of its session. This outcome is final only once the
// control plane has confirmed that the session has ended.
func (w *Writer) notPlaced(g *sealedSegment) {
	a := refused(kafka.NotEnoughReplicas, "not stored: the agent's session had ended")
	if g.refused {
		a = refused(kafka.TopicAuthorizationFailed, "the agent's group may not produce to share "+g.share.name)
	}
	for _, b := range g.batches {
		if !b.leftOut {
			w.respond(b, a)
		}
	}
	w.finish(g)
}

// finish marks a sent segment as done, together with the abandoned segments that its commit names.
func (w *Writer) finish(g *sealedSegment) {
	s := g.share
	g.left = 0
	w.awaiting--
	w.setState(g, done)
	w.release(g)
	for seq := g.commit.After + 1; seq < g.id.Sequence; seq++ {
		if b := s.find(seq); b != nil {
			w.setState(b, done)
		}
	}
	n := 0
	for n < len(s.segs) && s.segs[n].state == done {
		n++
	}
	if n > 0 {
		s.acked += uint64(n)
		clear(s.segs[:n])
		s.segs = s.segs[n:]
		s.idleSince = w.now.At
		if w.phase == live {
			s.ackable = s.acked
		}
	}
	w.flush(s)
}

// maxOutOfOrder is how often the first unanswered commit may be rejected as out of order before the agent ends its session. The limit
// rises by sealedSegment.early, because a slow control plane may still have those copies queued, and rejects each one while it stores too
// many answers.
const maxOutOfOrder = 5

// repeatCommits handles a commit that the control plane has rejected because an earlier commit is missing, or because it stores too many
// answers. If it is the share's first unanswered commit, all unanswered commits are sent again. Rejections of later commits only follow from
// the first, and are ignored.
func (w *Writer) repeatCommits(g *sealedSegment, r *segment.Reply) {
	s := g.share
	if g != s.firstSent() || s.resendAt != 0 {
		return
	}
	s.outOfOrder++
	if s.outOfOrder > maxOutOfOrder+g.early {
		w.report(Report{Kind: Protocol, Share: s.name, Segment: g.id,
			Text: fmt.Sprintf("a commit after %d was rejected as out of order, with %d as the last one", g.commit.After, r.Last)})
		w.ask("the control plane rejects its commits as out of order")
		return
	}
	if s.outOfOrder == 1 {
		w.resend(s)
		return
	}
	s.resendAt = w.now.At + w.backoff(s.outOfOrder)
}

// release frees the bytes of a segment when all its batches are answered and no upload reads them.
func (w *Writer) release(g *sealedSegment) {
	if g.left > 0 || g.running > 0 || g.released {
		return
	}
	g.released = true
	for _, b := range g.batches {
		w.emit(Effect{Kind: Release, Batch: b})
	}
	g.batches, g.sealed = nil, nil
}
