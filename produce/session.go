package produce

import (
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// phase is the state of the writer's session:
//
//	loggingIn → live → asking → resolving → loggingIn …
//	                         → loggingIn, if the control plane refuses the agent
//
// To leave a session, the writer asks the control plane to end it. "Not placed" is final only once the control plane has confirmed the
// end. Until then the writer answers no batch whose commit was sent. The commit may still reach a leader that does not know of the end.
type phase uint8

const (
	loggingIn phase = iota + 1
	live
	asking
	resolving
)

// Session is the agent's fenced lease with the control plane.
type Session struct {
	ID          uint64
	Incarnation uint32
	Cluster     string // the cluster's name, which is the first part of every object's key
	Group       string
}

// Start asks for the first session.
func (w *Writer) Start(now Now) {
	w.now = now
	w.login()
}

func (w *Writer) login() {
	w.phase = loggingIn
	w.emit(Effect{Kind: Login, Session: w.session.ID})
}

// SessionStarted accepts a new session. If the session is not newer than the last one, it has ended already, and the writer logs in again.
func (w *Writer) SessionStarted(now Now, s Session) {
	w.now = now
	if w.phase != loggingIn {
		return
	}
	if s.Incarnation == w.session.Incarnation && s.ID <= w.session.ID {
		w.login()
		return
	}
	w.session, w.phase = s, live
	w.denied, w.deniedUntil = "", 0
	w.streamUp, w.streamDown, w.resends = false, now.At, 0
	w.emit(Effect{Kind: OpenStream, Session: s.ID})
	for _, one := range w.order {
		one.reset()
		w.flush(one)
	}
}

// SessionEnded handles a heartbeat that reports the session as ended. That is no proof, so the writer asks the control plane to end it.
func (w *Writer) SessionEnded(now Now, session uint64) {
	w.now = now
	if session == w.session.ID && w.phase == live {
		w.ask("a heartbeat says so")
	}
}

// SessionDenied notes that the control plane refuses commits of the session.
func (w *Writer) SessionDenied(now Now, session uint64) {
	w.now = now
	if session == w.session.ID && w.phase == live {
		w.ask("the control plane refuses its commits")
	}
}

// ask asks the control plane to end the session. The writer then seals, sends and uploads nothing.
func (w *Writer) ask(why string) {
	w.report(Report{Kind: Ended, Segment: segment.ID{Incarnation: w.session.Incarnation, Session: w.session.ID}, Text: why})
	w.phase = asking
	w.emit(Effect{Kind: AskEnd, Session: w.session.ID})
	for _, s := range w.order {
		for _, g := range s.segs {
			if g.state == uploading {
				w.cancel(g)
			}
		}
	}
}

// SessionResolved notes that the control plane has confirmed the end of the session. The writer sends the unanswered commits
// again to get their answers. All other batches get an error, and none moves to the next session.
func (w *Writer) SessionResolved(now Now, session uint64) {
	w.now = now
	if session != w.session.ID || w.phase != asking {
		return
	}
	w.phase, w.resolveBy = resolving, now.At+w.cfg.ResolveTimeout
	w.lastReply, w.resends = now.At, 0
	a := refused(kafka.NotEnoughReplicas, "not stored: the agent's session had ended")
	for _, s := range w.order {
		for _, g := range s.segs {
			if g.unsent() {
				w.failUnsent(g, a)
			}
		}
		w.dropOpen(s, a, func(*Batch) bool { return true })
		if w.streamUp {
			w.resend(s)
		}
	}
	w.settle()
}

// failUnsent answers the batches of a segment that will never be committed.
func (w *Writer) failUnsent(g *sealedSegment, a Answer) {
	for _, b := range g.batches {
		if !b.leftOut {
			b.leftOut = true
			w.respond(b, a)
		}
	}
	g.left = 0
	w.setState(g, done)
	w.release(g)
}

// Denied notes that the control plane refuses the agent: it neither grants a session nor confirms the end of the last one.
// Waiting batches get an error, and so do new ones for UploadDeadline. Commits that were sent will get no answer, so the
// writer disconnects their clients.
func (w *Writer) Denied(now Now, why string) {
	w.now = now
	if w.phase != asking && w.phase != loggingIn {
		return
	}
	w.denied, w.deniedUntil = why, now.At+w.cfg.UploadDeadline
	a := w.denial()
	for _, s := range w.order {
		for _, g := range append([]*sealedSegment(nil), s.segs...) {
			switch {
			case g.unsent():
				w.failUnsent(g, a)
			case g.state == sent:
				w.disconnectClients(g, "the control plane refuses this agent")
			}
		}
		w.dropOpen(s, a, everyBatch)
	}
	if w.phase == asking {
		w.emit(Effect{Kind: CloseStream, Session: w.session.ID})
		w.streamUp = false
		w.login()
	}
	w.settle()
}

func everyBatch(*Batch) bool { return true }

// denial returns the answer that batches get while the control plane refuses the agent.
func (w *Writer) denial() Answer {
	return refused(kafka.TopicAuthorizationFailed, "the control plane does not admit this agent: "+w.denied)
}

// resolve disconnects the clients that still wait ResolveTimeout after the agent's session has ended. By then the control plane has deleted
// the answers to that session's commits.
func (w *Writer) resolve() {
	if w.phase != resolving || w.now.At < w.resolveBy {
		return
	}
	for _, s := range w.order {
		for _, g := range append([]*sealedSegment(nil), s.segs...) {
			if g.state == sent {
				w.disconnectClients(g, "the control plane could not be asked in time")
			}
		}
	}
}

// StreamUp notes that commits of the session can be sent. The writer first repeats the commits that have no answer.
func (w *Writer) StreamUp(now Now, session uint64) {
	w.now = now
	if session != w.session.ID || w.phase == loggingIn {
		return
	}
	w.streamUp, w.lastReply, w.resends = true, now.At, 0
	if w.phase == asking {
		return
	}
	for _, s := range w.order {
		s.ackSent = 0
		w.resend(s)
		w.commit(s)
		w.flush(s)
	}
}

// StreamDown notes that the stream is broken. The last commits on it may have arrived.
func (w *Writer) StreamDown(now Now, session uint64) {
	w.now = now
	if session == w.session.ID && w.streamUp {
		w.streamUp, w.streamDown = false, now.At
	}
}

// settle logs in again once all commits of an ended session are answered. After Drain, it also reports when all batches are answered.
func (w *Writer) settle() {
	if w.phase == resolving && !w.awaitsReply() {
		w.emit(Effect{Kind: CloseStream, Session: w.session.ID})
		w.streamUp = false
		w.login()
	}
	if w.draining && !w.drained && w.unanswered == 0 {
		w.drained = true
		w.emit(Effect{Kind: Drained})
	}
}
