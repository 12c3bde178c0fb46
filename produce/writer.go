package produce

import (
	"math"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore/hedge"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Now is the current time by the monotonic clock and by the wall clock.
type Now struct {
	At   time.Duration // the time since the agent started, by the monotonic clock
	Unix int64         // milliseconds, by the wall clock; only for timestamps of records
}

// Writer decides everything between accepting a batch and answering it: when a segment is
// sealed, how it is uploaded, in what order it is committed, and which answers clients get. It is
// a state machine. Its methods are the inputs, and its outputs are effects. It has no clock, random numbers or goroutines,
// so a simulation can replay it from a seed. It is not safe for concurrent use.
//
// Between inputs, this always holds:
//
//   - Each batch is answered, or its client disconnected, exactly once.
//   - Once the commit of a segment has been sent, only the control plane's answer decides the outcome of its batches.
//   - Commits of a share are first sent in the order of their sequences. Exactly one of them names each sequence.
//   - A share never has relayed batches and sealed segments without an answer at the same time.
//   - No two segments have the same nonce, and uploads only start in a live session.
type Writer struct {
	cfg   Config
	nonce func() segment.Nonce
	now   Now
	out   []Effect

	phase       phase
	session     Session       // the live session, or else the last session
	streamUp    bool          // commits can be sent
	streamDown  time.Duration // when the stream broke
	lastReply   time.Duration // when the last reply came, or when the writer began to wait for one
	resends     int           // how often the unanswered commits were sent again since the last reply
	resolveBy   time.Duration // when the writer stops waiting for the answers to an ended session's commits
	denied      string        // why the control plane refuses the agent
	deniedUntil time.Duration // until this time, new batches are refused with the reason in denied

	shares   map[string]*share
	order    []*share // the shares in the order of their first batches, because the order of a map is random
	uploads  map[segment.Nonce]*attempt
	awaiting int // commits without a reply

	link    link
	linkAt  time.Duration // the earliest time for the next connection to a target
	relayed int           // batches of all shares that were relayed and have no answer

	hedges     *hedge.Hedger
	unanswered int // the number of batches without an answer
	draining   bool
	drained    bool
}

// hedgeSizes are sizes in bytes that divide uploads into classes. The uploads of one class take a similar time.
var hedgeSizes = [...]int64{64 << 10, 512 << 10, 2 << 20, 8 << 20}

// NewWriter returns a Writer. It calls nonce for each upload attempt. The writer overwrites a nonce's first two bytes (see
// segment.Manifest.WithAffinity), so the remaining bytes must be unique.
func NewWriter(cfg Config, nonce func() segment.Nonce) *Writer {
	return &Writer{
		cfg: cfg, nonce: nonce,
		shares:  make(map[string]*share),
		uploads: make(map[segment.Nonce]*attempt),
		hedges:  hedge.New(hedge.Config{Sizes: hedgeSizes[:], Window: 128, Refresh: 8, Budget: cfg.HedgeBudget}),
	}
}

// Append adds batches in the order in which they must be placed.
func (w *Writer) Append(now Now, batches ...*Batch) {
	w.now = now
	for _, b := range batches {
		b.receive(now.At, &w.cfg)
		w.unanswered++
		w.drained = false
		s := w.share(b.Share)
		if now.At < w.deniedUntil {
			w.refuse([]*Batch{b}, w.denial())
			continue
		}
		if s.deniedUntil != 0 && now.At < s.deniedUntil {
			w.refuse([]*Batch{b}, refused(kafka.TopicAuthorizationFailed, "the agent's group may not produce to share "+s.name))
			continue
		}
		s.load.add(now.At, b, &w.cfg)
		s.notePace(b, &w.cfg)
		s.open.add(b)
		if b.mirrored == nil && s.open.full(&w.cfg) { // a mirror's batch doesn't cause sealing here, because its row must stay whole
			w.flush(s)
		}
	}
	for _, s := range w.order {
		if len(s.open.batches) > 0 {
			w.openLink(s)
		}
		w.flush(s)
	}
}

func (w *Writer) share(name string) *share {
	s := w.shares[name]
	if s == nil {
		s = &share{name: name}
		s.reset()
		w.shares[name] = s
		w.order = append(w.order, s)
	}
	return s
}

// Tick does what is due. Call it at the time that Wake returns, or earlier.
func (w *Writer) Tick(now Now) {
	w.now = now
	for _, s := range w.order {
		w.tickShare(s)
	}
	w.resolve()
	if at, ok := w.resendAllAt(); ok && now.At >= at {
		w.lastReply = now.At
		w.resends++
		for _, s := range w.order {
			w.resend(s)
		}
	}
	w.settle()
}

func (w *Writer) tickShare(s *share) {
	if w.phase == live {
		for _, g := range s.unsent() {
			if g.state == uploading {
				w.tickUpload(g)
			}
		}
	}
	w.expire(s)
	if s.resendAt != 0 && w.now.At >= s.resendAt && w.streamUp && w.phase == live {
		w.resend(s)
	}
	w.commit(s)
	w.flush(s)
	w.acknowledge(s)
}

// resendAllAt returns when to send all unanswered commits again, because no reply has come.
func (w *Writer) resendAllAt() (time.Duration, bool) {
	if !w.streamUp || !w.awaitsReply() || !w.takesReplies() {
		return 0, false
	}
	return w.lastReply + w.cfg.ResendAfter<<min(w.resends, 3), true
}

// Wake returns when Tick next has work to do. ok is false if nothing is due before another input.
func (w *Writer) Wake() (at time.Duration, ok bool) {
	at = math.MaxInt64
	for _, s := range w.order {
		at = min(at, w.wakeShare(s))
	}
	if h, ok := w.resendAllAt(); ok {
		at = min(at, h)
	}
	if w.phase == resolving {
		at = min(at, w.resolveBy)
	}
	return at, at != math.MaxInt64
}

func (w *Writer) wakeShare(s *share) time.Duration {
	at := time.Duration(math.MaxInt64)
	if len(s.open.batches) > 0 {
		at = min(at, s.open.giveUp)
		if w.maySealThen(s) {
			at = min(at, max(s.flushAt(&w.cfg), s.rate.At()))
		}
	}
	for _, g := range s.unsent() {
		if g.state == uploading && w.phase == live {
			at = min(at, w.uploadWakeAt(g), g.giveUp)
		} else if g.unsent() {
			at = min(at, g.giveUp)
		}
	}
	if s.resendAt != 0 && w.streamUp && w.phase == live {
		at = min(at, s.resendAt)
	}
	if w.mayAcknowledge(s) {
		at = min(at, s.idleSince+w.cfg.AckIdle)
	}
	return at
}

// Drain makes the writer seal all batches without waiting, from now on. The effect Drained follows when all are answered.
func (w *Writer) Drain(now Now) {
	w.now = now
	w.draining, w.drained = true, false // each call of Drain causes its own Drained effect
	for _, s := range w.order {
		w.flush(s)
	}
	w.settle()
}

// Abort disconnects every waiting client, because the process is exiting. The caller must still call Relayed for each relayed batch.
func (w *Writer) Abort(now Now) {
	w.now = now
	for _, s := range w.order {
		for _, g := range s.segs {
			for _, b := range g.batches {
				if g.left > 0 && !b.leftOut {
					w.disconnect(b)
				}
			}
			g.left = 0
			w.cancel(g)
			w.release(g)
		}
		for _, b := range s.open.batches {
			w.disconnect(b)
			w.emit(Effect{Kind: Release, Batch: b})
		}
		s.open.replace(nil)
		s.reset()
	}
	w.awaiting = 0
	w.phase = loggingIn
}

// Unanswered returns the number of batches without an answer.
func (w *Writer) Unanswered() int { return w.unanswered }

// Effects appends the effects since the last call to dst, in order.
func (w *Writer) Effects(dst []Effect) []Effect {
	dst = append(dst, w.out...)
	clear(w.out)
	w.out = w.out[:0]
	return dst
}

// refuse answers batches that are not in a segment.
func (w *Writer) refuse(batches []*Batch, a Answer) {
	for _, b := range batches {
		w.respond(b, a)
		w.emit(Effect{Kind: Release, Batch: b})
	}
}

// respond answers a batch whose outcome this agent or the target has decided. After an error, later batches of its run are held back.
func (w *Writer) respond(b *Batch, a Answer) {
	if !succeeded(a.Code) {
		b.Turn.Drop()
	}
	if b.mirrored != nil && a.Code == kafka.NotEnoughReplicas {
		a.Code = kafka.KafkaStorageError // to a mirror, NOT_ENOUGH_REPLICAS would mean that the control plane has no room for its share
	}
	w.passOn(b, a)
}

// passOn gives a batch its answer, and doesn't refuse later batches of its run. That is safe after a refusal by the control plane: commits
// mark the later batches as segment.Behind, so they aren't placed while the refused batch's sequence numbers are missing.
func (w *Writer) passOn(b *Batch, a Answer) {
	b.Turn.Answer(succeeded(a.Code))
	w.unanswered--
	w.emit(Effect{Kind: Respond, Batch: b, Answer: a})
}

func (w *Writer) disconnect(b *Batch) {
	b.drop()
	w.unanswered--
	w.emit(Effect{Kind: Disconnect, Batch: b, Answer: refused(kafka.UnknownServerError, "")})
}

func (w *Writer) emit(e Effect) { w.out = append(w.out, e) }

func (w *Writer) report(r Report) { w.emit(Effect{Kind: Tell, Report: &r}) }

// setState changes a segment's state. If the segment was uploading, it lowers the share's count of uploads.
func (w *Writer) setState(g *sealedSegment, to segState) {
	if g.state == uploading {
		g.share.uploading--
	}
	g.state = to
}
