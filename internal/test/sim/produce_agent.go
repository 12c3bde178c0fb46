package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/produce"
)

// agent drives a real Writer, as produce.Runner does in a process, but without goroutines.
type agent struct {
	w                *World
	name             string
	control          *node // the node that it last asked
	life             int   // incremented on every crash
	up               bool
	began            time.Duration
	writer           *produce.Writer
	effects          []produce.Effect
	conns            []*conn
	stream           *stream
	link             *link      // the latest
	view             *groupView // nil unless agents redirect
	session          uint64
	newest           uint64        // newest session since the last start
	logins           int           // number of logins started
	cutUntil         time.Duration // partitioned from the control plane until then
	lives            int
	draining         bool
	heartbeatsSilent bool // heartbeats never report that the session ended; only commit responses do
	earlier          bool // until it stops, it is of a version that doesn't follow the order of a connection

	room       int // bytes of the largest batch that fits into memory, until shortUntil
	shortUntil time.Duration
	frozen     bool
	backlog    []func()      // inputs that arrived while it was frozen
	slept      time.Duration // frozen, in all

	resolved   int                // how many session ends were reported since the last start
	waiting    map[*batchCopy]int // unanswered copies, with the value of resolved when each arrived
	heard      map[string]uint64  // by share: all sequences of the session up to this one are answered
	heardEarly []*segment.Commit  // answered before an earlier commit
	checks     *writerChecks
	arrivals   int
	calls      *dedup.Caller
}

// stream is one commit stream: messages arrive in order, until it breaks.
type stream struct {
	session uint64
	at      *node
	broken  bool
	freeAt  [2]time.Duration // arrival time of the last message in each direction
}

func newAgent(w *World, name string) *agent { return &agent{w: w, name: name} }

// start starts the agent with a fresh Writer.
func (a *agent) start() {
	a.up, a.began, a.session, a.newest, a.stream, a.draining = true, a.w.now, 0, 0, nil, false
	a.resolved, a.waiting, a.heard = 0, map[*batchCopy]int{}, map[string]uint64{}
	a.checks = newWriterChecks(a)
	a.lives++
	a.calls = dedup.NewCaller(uint64(a.lives)<<8 | uint64(a.name[len(a.name)-1]))
	a.heartbeatsSilent = a.w.rng.IntN(4) == 0
	a.earlier, a.frozen, a.backlog = a.w.chance(0.2), false, nil
	a.writer = produce.NewWriter(a.w.writer, a.nonce)
	a.input(func() { a.writer.Start(a.clock()) })
	a.keepAlive(a.life)
	if a.w.redirecting {
		a.joinGroup()
	}
}

func (a *agent) crash() {
	if !a.up {
		return
	}
	a.w.logf("fault: %s crashes", a.name)
	a.end()
}

// drainTimeout is how long a stopping agent tries to answer the requests that it accepted.
const drainTimeout = 30 * time.Second

// accepts reports whether the agent accepts connections and reads requests.
func (a *agent) accepts() bool { return a.up && !a.draining }

// drain stops the agent gracefully: it stops reading requests, answers those it accepted, ends its session, and exits.
func (a *agent) drain() {
	if !a.up || a.draining {
		return
	}
	a.w.logf("%s is stopping", a.name)
	a.draining = true
	a.later(drainTimeout, "end without the rest", func() {
		a.w.saw("drained too slowly")
		a.end()
	})
	a.input(func() { a.writer.Drain(a.clock()) })
}

// drained checks that no request is unanswered, ends the session, and stops the agent.
func (a *agent) drained() {
	if n := a.writer.Unanswered(); n != 0 {
		a.w.violated("%s has drained with %d batches unanswered", a.name, n)
	}
	a.w.saw("drained")
	if session, n := a.session, a.reach(); session != 0 && n != nil {
		n.endSession(session, func() {})
	}
	a.end()
}

func (a *agent) end() {
	a.up = false
	a.life++
	a.writer = nil
	a.breakStream()
	a.disconnectAll()
	if a.link != nil {
		a.link.conn.close()
		a.link = nil
	}
	a.w.after(a.w.between(500*time.Millisecond, 10*time.Second), a.name+" returns", func() {
		a.w.logf("%s returns", a.name)
		a.start()
	})
}

// partition cuts the agent off from the control plane for a while.
func (a *agent) partition(d time.Duration) {
	a.w.logf("fault: %s is cut off from the control plane for %.0f s", a.name, d.Seconds())
	a.cutUntil = a.w.now + d
	a.breakStream()
}

// reach returns the control node that serves the agent, or nil.
func (a *agent) reach() *node {
	if a.w.now < a.cutUntil {
		return nil
	}
	a.control = a.w.control.reached(a.control)
	return a.control
}

func (a *agent) nonce() (n segment.Nonce) {
	for i := range n {
		n[i] = byte(a.w.rng.Uint32())
	}
	return n
}

func (a *agent) clock() produce.Now {
	return produce.Now{At: a.w.now - a.began, Unix: a.w.unix()}
}

// input passes an input to the writer and carries out the resulting actions.
func (a *agent) input(do func()) {
	if a.frozen {
		a.backlog = append(a.backlog, func() { a.input(do) })
		return
	}
	do()
	for effects := a.take(); len(effects) > 0; effects = a.take() {
		for _, e := range effects {
			a.carryOut(e)
		}
		if !a.up {
			return
		}
	}
	if a.up {
		a.checks.settled()
		a.arm()
	}
}

func (a *agent) take() []produce.Effect {
	a.effects = a.writer.Effects(a.effects[:0])
	return slices.Clone(a.effects)
}

// arm schedules the writer's next wake-up.
func (a *agent) arm() {
	at, ok := a.writer.Wake()
	if !ok {
		return
	}
	life := a.life
	a.w.after(max(at-(a.w.now-a.began), time.Millisecond), "wake", func() {
		if a.life == life {
			if again, ok := a.writer.Wake(); ok && again <= a.w.now-a.began {
				a.input(func() { a.writer.Tick(a.clock()) })
			}
		}
	})
}

// later schedules do, which is dropped if the agent restarts first.
func (a *agent) later(d time.Duration, what string, do func()) {
	life := a.life
	a.w.after(d, what, func() {
		if a.life == life {
			do()
		}
	})
}

func (a *agent) carryOut(e produce.Effect) {
	switch e.Kind {
	case produce.Upload:
		a.checks.uploads(e.Put)
		a.upload(e.Put)
	case produce.Send:
		a.w.logf("%s sends commit 1-%d-%d of %s after %d, %s", a.name, e.Session, e.Commit.Sequence, e.Commit.Share, e.Commit.After, contents(e.Commit))
		if a.checks.sends(e.Commit); a.earlier {
			e.Commit = withoutOrder(e.Commit)
		}
		a.send(e.Session, e.Commit)
	case produce.Respond:
		c := e.Batch.Ref.(*batchCopy)
		delete(a.waiting, c)
		a.checks.answers(c, e.Answer.Code)
		if e.Answer.Code == 0 && !c.relayed {
			a.checks.placed(e.Batch)
		}
		a.w.checks.answered(c, e.Answer)
		c.conn.answer(c, e.Answer)
	case produce.Disconnect:
		c := e.Batch.Ref.(*batchCopy)
		delete(a.waiting, c)
		a.checks.answers(c, 0)
		c.conn.close()
	case produce.OpenStream:
		a.openStream(e.Session)
	case produce.CloseStream:
		a.closeStream(e.Session)
	case produce.AskEnd:
		a.askEnd(e.Session, new(bool))
	case produce.Login:
		a.login()
	case produce.Tell:
		a.report(e.Report)
	case produce.Drained:
		a.drained()
	case produce.Release:
		a.checks.releases(e.Batch.Ref.(*batchCopy), e.Batch.Bytes)
	case produce.OpenLink:
		a.openLink()
	case produce.Relay:
		a.relay(e.Batch)
	case produce.CloseLink:
		a.closeLink()
	case produce.CancelUpload:
		// A cancelled attempt still reports its result.
	}
}

func (a *agent) report(r *produce.Report) {
	switch r.Kind {
	case produce.ForeignObject:
		if !a.w.bucket.planted[r.Nonce] {
			a.w.violated("I8: %s found a foreign object under its own key of %s", a.name, r.Segment)
		}
		a.w.saw("foreign object")
	case produce.Protocol:
		a.w.violated("%s: impossible response from the control plane: %s", a.name, r.Text)
	case produce.SegmentAbandoned, produce.Ended, produce.HedgeWon, produce.ClientsDisconnected:
		a.w.saw(map[produce.ReportKind]string{
			produce.SegmentAbandoned: "abandoned", produce.Ended: "asked for the end", produce.HedgeWon: "hedge won",
			produce.ClientsDisconnected: "gone",
		}[r.Kind])
		a.w.logf("%s: %s: report %d %s", a.name, r.Segment, r.Kind, r.Text)
	}
}

// contents summarizes a commit for the trace.
func contents(c *segment.Commit) string {
	switch {
	case !c.Empty() && len(c.Abandoned) == 0:
		return fmt.Sprint(len(c.Manifest.Rows), " rows")
	case !c.Empty():
		return fmt.Sprint(len(c.Manifest.Rows), " rows, abandons ", c.Abandoned)
	case c.Sequence == c.After:
		return "acknowledges"
	}
	return fmt.Sprint("abandons ", c.Abandoned, " and itself")
}

// upload makes one attempt. After the attempt times out its outcome is unknown, and the object may still be stored.
func (a *agent) upload(p *produce.Put) {
	key := segment.Key(clusterName, p.Object)
	secret := p.Secret(func() segment.Secret { return a.w.secretFor(a.w.control.latestState(), p.Object.Share) })
	told := false
	tell := func(r produce.PutResult) {
		if !told {
			told = true
			a.checks.uploaded(p)
			a.input(func() { a.writer.PutDone(a.clock(), p.Object.Nonce, r) })
		}
	}
	life := a.life
	alive := func(r produce.PutResult) {
		if a.life == life {
			tell(r)
		}
	}
	if first := !a.checks.tried[p.Object.Nonce]; first && a.w.chance(0.004) {
		a.w.bucket.plant(key, p.Object.Nonce, alive)
	} else {
		a.w.bucket.put(p.Object.Share, key, a.w.objectOf(p.Sealed, p.Object.Nonce, secret), alive)
	}
	a.checks.tried[p.Object.Nonce] = true
	a.later(produce.Default().AttemptTimeout, "attempt times out", func() { tell(produce.PutUnknown) })
}

// openStream reconnects until it succeeds or the session ends. The session starts with the stream.
func (a *agent) openStream(session uint64) {
	if session <= a.newest {
		a.w.violated("I8: %s begins session %d after session %d", a.name, session, a.newest)
	}
	a.session, a.newest = session, session
	a.begin()
	a.connect(session)
}

func (a *agent) connect(session uint64) {
	a.later(a.w.between(time.Millisecond, 200*time.Millisecond), "connect", func() {
		if a.session != session || (a.stream != nil && !a.stream.broken) {
			return
		}
		n := a.reach()
		if n == nil {
			a.connect(session)
			return
		}
		a.stream = &stream{session: session, at: n}
		a.input(func() { a.writer.StreamUp(a.clock(), session) })
	})
}

// closeStream ends the session's commits and stops reconnecting.
func (a *agent) closeStream(session uint64) {
	if a.session == session {
		a.session = 0
	}
	if a.stream != nil && a.stream.session == session {
		a.stream.broken = true
		a.stream = nil
	}
}

func (a *agent) breakStream() {
	s := a.stream
	if s == nil || s.broken {
		return
	}
	s.broken = true
	a.stream = nil
	if !a.up {
		return
	}
	a.later(a.w.between(0, time.Second), "stream found broken", func() {
		a.input(func() { a.writer.StreamDown(a.clock(), s.session) })
		if a.session == s.session {
			a.connect(s.session)
		}
	})
}

// hear records that a commit was answered, along with all sequences that it abandons. It counts once all earlier commits are answered too.
func (a *agent) hear(c *segment.Commit, r segment.Reply) {
	if (r.Outcome == segment.Answered || r.Outcome == segment.Gone) && c.Session == a.session {
		a.heardEarly = append(a.heardEarly, c)
	}
	follows := func(c *segment.Commit) bool { return c.After <= a.heard[c.Share] }
	for i := slices.IndexFunc(a.heardEarly, follows); i >= 0; i = slices.IndexFunc(a.heardEarly, follows) {
		next := a.heardEarly[i]
		a.heard[next.Share] = max(a.heard[next.Share], next.Sequence)
		a.heardEarly = slices.Delete(a.heardEarly, i, i+1)
	}
}

// begin starts a new session. All requests that arrived before the previous session's end was reported must have been answered.
func (a *agent) begin() {
	clear(a.heard)
	a.heardEarly = nil
	moved := 0
	for _, came := range a.waiting {
		if came < a.resolved {
			moved++
		}
	}
	if moved > 0 {
		a.w.violated("I11: %s moves %d batches to its next session", a.name, moved)
	}
}

// send writes a commit to the stream. A commit in flight when the stream breaks may still arrive.
func (a *agent) send(session uint64, c *segment.Commit) {
	if c.Session == a.session && c.Acked > a.heard[c.Share] {
		a.w.violated("I2: %s acknowledges %d of share %s, but has responses only up to %d", a.name, c.Acked, c.Share, a.heard[c.Share])
	}
	s := a.stream
	if s == nil || s.broken || s.session != session {
		return
	}
	arrive := func(direction int) time.Duration {
		s.freeAt[direction] = max(s.freeAt[direction], a.w.now) + a.w.between(time.Millisecond, 10*time.Millisecond)
		return s.freeAt[direction] - a.w.now
	}
	life := a.life
	a.w.after(arrive(0), "commit arrives", func() {
		if s.broken && a.w.chance(0.5) {
			return
		}
		s.at.order(c, func(r segment.Reply) {
			if s.broken || a.life != life {
				return
			}
			a.w.after(arrive(1), "reply arrives", func() {
				if !s.broken && a.life == life {
					a.hear(c, r)
					a.input(func() { a.checks.hears(&r); a.writer.Reply(a.clock(), &r) })
					if a.w.fragile && r.Outcome == segment.SessionEnded && a.w.chance(0.7) {
						a.breakStream()
					}
				}
			})
		})
	})
	if a.w.chance(0.02) {
		// The network duplicates a message, which the control plane must tolerate.
		a.w.after(arrive(0), "commit arrives again", func() { s.at.order(c, func(segment.Reply) {}) })
	}
}

// askEnd retries until it gets a response. The first response counts.
func (a *agent) askEnd(session uint64, answered *bool) {
	a.later(a.w.between(time.Millisecond, 20*time.Millisecond), "ask end", func() {
		if n := a.reach(); n != nil {
			life := a.life
			lost := a.w.chance(0.2)
			n.endSession(session, func() {
				if a.life == life && !lost && !*answered {
					*answered = true
					a.resolved++
					a.input(func() { a.writer.SessionResolved(a.clock(), session) })
				}
			})
		}
		a.later(500*time.Millisecond, "ask end again", func() {
			if !*answered {
				a.askEnd(session, answered)
			}
		})
	})
}

// login retries until there is a session, or until the writer asks for a new one. Like a real agent, it has one request in flight at a
// time.
func (a *agent) login() {
	a.logins++
	this := a.logins
	a.later(a.w.between(time.Millisecond, 20*time.Millisecond), "log in", func() {
		granted := false
		if n := a.reach(); n != nil {
			life := a.life
			lost := a.w.chance(0.1)
			if a.newest != 0 && a.w.chance(0.1) {
				a.starts(a.newest) // the response to an earlier request arrives again
			}
			n.login(a.identity(), groupName, []string{controlpb.RoleProduce}, func(session uint64) {
				if a.life == life && !lost && !granted {
					granted = true
					a.starts(session)
				}
				if a.life == life && a.w.chance(0.1) {
					// It arrives again later, when its session may have ended long ago.
					a.later(a.w.between(time.Second, 40*time.Second), "login answered again", func() { a.starts(session) })
				}
			})
		}
		a.later(500*time.Millisecond, "log in again", func() {
			if !granted && a.logins == this {
				granted = true // any response from now on is too late
				a.login()
			}
		})
	})
}

// starts gives the writer a session that it asked for, possibly long ago.
func (a *agent) starts(session uint64) {
	waits := a.session == 0
	a.input(func() {
		a.writer.SessionStarted(a.clock(), produce.Session{ID: session, Incarnation: 1, Cluster: clusterName, Group: groupName})
	})
	if waits && a.up && a.session == session {
		a.w.logf("%s has session %d", a.name, session)
	}
}

// identity is chosen at random on every start of the process.
func (a *agent) identity() string { return a.name + "-" + string(rune('a'+a.lives%26)) }

// keepAlive sends heartbeats to keep the session alive.
func (a *agent) keepAlive(life int) {
	a.w.after(time.Second, "heartbeat", func() {
		if a.life != life {
			return
		}
		if session, n := a.session, a.reach(); session != 0 && n != nil && !a.frozen {
			ended := func() {
				if a.life == life && !a.heartbeatsSilent {
					a.input(func() { a.writer.SessionEnded(a.clock(), session) })
				}
			}
			n.heartbeat(session, ended)
			if a.w.chance(0.01) {
				ended() // no real node reports this for a live session, but the agent must not rely on that
			}
		}
		a.keepAlive(life)
	})
}

// receive accepts a batch from a client.
func (a *agent) receive(c *batchCopy, b record.Batch) {
	if a.frozen {
		a.backlog = append(a.backlog, func() { a.receive(c, b) })
		return
	}
	if c.conn.retired {
		return
	}
	c.read = true
	share, place := placeOf(c.partition)
	if c.partition == recreatedPartition {
		share, place = a.w.recreated.place(a)
	}
	c.place, c.turn = place, a.turn(c)
	if a.redirected(c) || a.refusesAtOnce(c, len(b)) {
		return
	}
	a.waiting[c] = a.resolved
	a.arrivals++
	c.arrival = a.arrivals
	a.checks.took(c)
	batch := &produce.Batch{Ref: c, Share: share, Partition: place, Bytes: b, Waited: c.waited, Turn: c.turn, AppendTime: a.w.stamped && share == shareTopics[1].share}
	if a.w.chance(0.05) {
		batch.Patience = a.w.between(time.Second, 30*time.Second)
	}
	a.input(func() { a.writer.Append(a.clock(), batch) })
}

func (a *agent) disconnectAll() {
	for _, c := range slices.Clone(a.conns) {
		c.close()
	}
}
