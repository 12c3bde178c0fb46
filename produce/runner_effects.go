package produce

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// recipient gets a batch's answer, and is its Ref. It is a partition of a client's request, a relayed batch, or a row of a mirror.
type recipient interface {
	topicName() string
	answered(Answer)
	disconnected()
	released()
}

// carryOut starts the writer's effects in order, without waiting.
func (r *Runner) carryOut(effects []Effect) {
	for i := range effects {
		r.do(&effects[i])
	}
	r.freeReleased()
}

func (r *Runner) do(e *Effect) {
	switch e.Kind {
	case Respond:
		if s, ok := e.Batch.Ref.(*slot); ok {
			r.m.answered(e.Answer.Code)
			r.trace(s, int64(e.Answer.Offset), errorName(e.Answer.Code))
		}
		e.Batch.Ref.(recipient).answered(e.Answer)
	case Disconnect:
		if s, ok := e.Batch.Ref.(*slot); ok {
			r.trace(s, int64(topic.NoOffset), "OUTCOME_UNKNOWN")
		}
		e.Batch.Ref.(recipient).disconnected()
	case Release:
		r.released = addClaim(r.released, e.Batch)
		e.Batch.Ref.(recipient).released()
	case Relay:
		r.relay(e.Batch)
	case CloseLink:
		r.closeLink()
	case CancelUpload:
		if cancel := r.uploads[e.Put.Object.Nonce]; cancel != nil {
			cancel()
		}
	case Send:
		if s := r.streams[e.Session]; s != nil {
			s.push(e.Commit)
		}
	case CloseStream:
		if s := r.streams[e.Session]; s != nil {
			s.cancel()
			delete(r.streams, e.Session)
		}
	case Tell:
		r.report(e.Report)
	case Drained:
		for _, ready := range r.draining {
			close(ready)
		}
		r.draining = nil
	default:
		r.begin(e)
	}
}

// begin starts effects that need their own goroutine. It does nothing while the runner is stopping.
func (r *Runner) begin(e *Effect) {
	if r.ctx.Err() != nil {
		return
	}
	switch e.Kind {
	case Upload:
		r.upload(e.Put)
	case OpenStream:
		s := newStream(r, e.Session)
		r.streams[e.Session] = s
		r.tasks.Go(s.run)
	case OpenLink:
		r.tasks.Go(r.runLink)
	case AskEnd:
		session := e.Session
		r.tasks.Go(func() { r.askEnd(session) })
	case Login:
		last := e.Session
		r.tasks.Go(func() { r.login(last) })
	}
}

func (r *Runner) askEnd(session uint64) {
	for try := 1; ; try++ {
		err := r.deps.Sequencer.EndSession(r.ctx, session)
		if err == nil {
			r.post(func(w *Writer, now Now) { w.SessionResolved(now, session) })
			return
		}
		if r.ctx.Err() != nil {
			return
		}
		if errors.Is(err, topic.ErrDenied) {
			r.denied(err)
			return // the writer gives up the session, and logs in again
		}
		r.rateLog.Warn("end", "cannot end the session, retrying", "session", session, "error", err)
		sched.Pause(r.ctx, r.backoff(try))
	}
}

func (r *Runner) login(last uint64) {
	for try := 1; ; try++ {
		s, err := r.deps.Sequencer.Login(r.ctx)
		switch {
		case r.ctx.Err() != nil:
			return
		case errors.Is(err, topic.ErrDenied):
			r.denied(err)
		case err != nil:
			r.rateLog.Warn("login", "cannot log in to the control plane, retrying", "error", err)
		case s.ID == last:
			r.rateLog.Warn("login", "the control plane returned an ended session, retrying", "session", s.ID)
		default:
			r.log.Info("session started", "session", s.ID, "incarnation", s.Incarnation, "cluster", s.Cluster, "group", s.Group)
			r.m.sessions.Inc()
			r.post(func(w *Writer, now Now) { w.SessionStarted(now, s) })
			return
		}
		sched.Pause(r.ctx, r.backoff(try))
	}
}

// denied tells the writer that the control plane refuses the agent.
func (r *Runner) denied(err error) {
	r.rateLog.Warn("denied", "the control plane refuses the agent, which now refuses batches", "error", err)
	why := err.Error()
	r.post(func(w *Writer, now Now) { w.Denied(now, why) })
}

// backoff returns a wait that doubles from RetryMin to RetryMax. Half of it is random, so that agents do not all return to
// a control plane at once.
func (r *Runner) backoff(try int) time.Duration {
	d := min(r.cfg.RetryMin<<min(try-1, 20), r.cfg.RetryMax)
	return d/2 + time.Duration(rand.Int64N(int64(d/2)+1))
}

// report logs and counts an event of the writer.
func (r *Runner) report(p *Report) {
	log := func() *slog.Logger { return r.log.With("share", p.Share, "segment", p.Segment.String()) } // most reports aren't logged
	switch p.Kind {
	case SegmentStored:
		r.m.segments.WithLabelValues("stored").Inc()
		r.m.segmentBytes.Observe(float64(p.Bytes))
	case SegmentAbandoned:
		r.m.segments.WithLabelValues("abandoned").Inc()
		log().Warn("segment abandoned, its batches get a retriable error", "batches", p.Batches, "bytes", p.Bytes, "reason", p.Text)
	case SegmentAnswered:
		r.m.commitTime.Observe(p.Took.Seconds())
	case HedgeStarted:
		r.m.hedges.WithLabelValues("started").Inc()
	case HedgeWon:
		r.m.hedges.WithLabelValues("won").Inc()
	case HedgeRefused:
		r.m.hedges.WithLabelValues("refused").Inc()
	case ForeignObject:
		r.m.alarms.Inc()
		log().Error("found an object under a key that only this agent knew, using a new key: find out who else writes to the bucket",
			"nonce", p.Nonce)
	case ClientsDisconnected:
		log().Error("clients disconnected, because their batches may or may not be stored", "batches", p.Batches, "reason", p.Text)
	case Protocol:
		log().Error("inconsistent answer from the control plane", "batches", p.Batches, "found", p.Text)
	case Ended:
		r.log.Warn("session is over: asking for the outcome of its commits", "session", p.Segment.Session, "reason", p.Text)
	}
}
