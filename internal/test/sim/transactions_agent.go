package sim

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// txnAgent is an agent that produces and forwards requests. Its commits and requests may be slow, and reach the leader more than once.
type txnAgent struct {
	t       *transactions
	w       *World
	name    string
	up      bool
	life    int // incremented on every crash
	ctx     context.Context
	end     context.CancelFunc // cancels ctx when the agent crashes
	calls   []func()           // notify clients that the agent crashed
	ids     *dedup.Caller
	session uint64
	waiting []*txnSent // batches that are not in a segment yet
	last    uint64     // sequence of the last segment
	commits []*txnCommit
}

// txnSent is a batch in flight, from one attempt of a client.
type txnSent struct {
	batch  *txnBatch
	bytes  record.Batch
	in     uint64 // the transaction in which it may be placed
	order  segment.Order
	answer func(code int16, offset topic.Offset)

	conn        *pipeline.Conn
	transaction *pipeline.Transaction
	reused      bool // its number was not looked up
}

// txnCommit is a segment whose commit is unanswered.
type txnCommit struct {
	segment.Commit
	batches []*txnSent
	rows    []segment.RowRef
	judged  bool // see txnChecks.waited
}

// callTimeout is how long an agent waits for the answer to a client's request.
const callTimeout = 5 * time.Second

func newTxnAgent(t *transactions, name string) *txnAgent {
	a := &txnAgent{t: t, w: t.w, name: name}
	a.start()
	return a
}

func (a *txnAgent) start() {
	a.up, a.session, a.last = true, 0, 0
	a.ctx, a.end = context.WithCancel(context.Background())
	a.ids = dedup.NewCaller(uint64(a.life)<<8 | uint64(a.name[len(a.name)-1]))
	a.login(a.life)
}

// later schedules an event, which is dropped if the agent restarts first.
func (a *txnAgent) later(d time.Duration, what string, do func()) { a.during(a.life, d, what, do) }

func (a *txnAgent) during(life int, d time.Duration, what string, do func()) {
	a.w.after(d, what, func() {
		if a.life == life {
			do()
		}
	})
}

func (a *txnAgent) login(life int) {
	if a.life != life || a.session != 0 {
		return
	}
	a.t.control.login(a.name, state.FeatureLevel, []string{controlpb.RoleProduce, controlpb.RoleFetch}, func(r state.Result) {
		if a.life == life && r.Login != nil {
			a.session, a.last = r.Login.GetSession(), 0
		}
	})
	a.later(500*time.Millisecond, "log in again", func() { a.login(life) })
}

func (a *txnAgent) crash() {
	if !a.up {
		return
	}
	a.w.logf("fault: %s crashes", a.name)
	a.up = false
	a.stop()
	a.later(a.w.between(100*time.Millisecond, 4*time.Second), a.name+" returns", a.start)
}

// stop stops the agent, and notifies the clients that wait for a response.
func (a *txnAgent) stop() {
	a.waiting, a.commits = nil, nil
	a.life++
	a.end()
	for _, lost := range a.calls {
		a.w.after(a.w.between(0, 50*time.Millisecond), "disconnected", lost)
	}
	a.calls = nil
}

// network returns the latency of a message. Some messages were sent on a failed connection and arrive late.
func (a *txnAgent) network() time.Duration {
	if a.w.chance(0.03) {
		return a.w.between(100*time.Millisecond, 10*time.Second)
	}
	return a.w.between(200*time.Microsecond, 4*time.Millisecond)
}

// txnCall is a client's request on its way to the leader.
type txnCall struct {
	request  kmsg.Request
	deadline time.Duration
	ctx      context.Context // ends with the call
	end      context.CancelFunc
	done     func(kmsg.Response)
	copies   int
	over     bool
	answered bool
	marked   bool     // its copies have an ID
	id       dedup.ID // of the latest copy
}

// call forwards a client's request to the leader. Most requests are retried if no response arrives. done gets nil after callTimeout,
// or if the agent crashes, or if its connection breaks. The leader then learns that the caller is no longer waiting.
func (a *txnAgent) call(r kmsg.Request, done func(kmsg.Response)) {
	x := &txnCall{request: r, deadline: a.w.now + callTimeout, done: done, marked: a.t.marked && controlpb.Changes(int32(r.Key()))}
	x.ctx, x.end = context.WithCancel(a.ctx)
	if x.marked {
		x.id = a.ids.Begin(a.w.now, x.deadline)
	}
	lost := func() { a.tell(x, nil) }
	a.attempt(x)
	a.later(callTimeout, "timeout", lost)
	if a.w.chance(0.1) {
		a.later(a.w.between(0, time.Second), "the connection breaks", lost)
	}
	a.calls = append(a.calls, lost)
}

// tell gives the client a response, or nil.
func (a *txnAgent) tell(x *txnCall, answer kmsg.Response) {
	if x.over {
		return
	}
	x.over, x.answered = true, answer != nil
	x.end()
	if x.marked {
		a.ids.End(x.id.Slot)
	}
	x.done(answer)
}

func (a *txnAgent) attempt(x *txnCall) {
	if x.ctx.Err() != nil {
		return
	}
	c, once := a.t.control, controlpb.OnceIn(int32(x.request.Key()), int32(x.request.GetVersion()))
	again := func() { a.attempt(x) }
	if x.marked && x.id.Term != a.ids.Term() {
		x.id = a.ids.Renew(x.id.Slot, a.w.now, x.deadline)
	}
	x.copies++
	id, number := x.id, x.copies
	a.later(a.network(), "request arrives", func() {
		if !c.leads {
			if once { // nothing was done, so any request may be retried
				a.later(200*time.Millisecond, "nobody leads", again)
			}
			return
		}
		ctx := x.ctx
		if number < x.copies { // the agent has given up this copy's connection, so the leader doesn't learn when the call ends
			ctx = a.ctx
		}
		a.arrive(ctx, x, id)
	})
	if !once {
		a.later(a.w.between(300*time.Millisecond, time.Second), "no answer yet", again)
	}
}

// arrive delivers a copy of a request to the leader.
func (a *txnAgent) arrive(ctx context.Context, x *txnCall, id dedup.ID) {
	c, life := a.t.control, a.life
	answer := func(answer kmsg.Response) {
		if answer != nil && !a.w.chance(0.05) {
			a.during(life, a.network(), "answer arrives", func() { a.tell(x, answer) })
		}
	}
	if !x.marked {
		c.serve(ctx, x.deadline, a.session, x.request, answer)
		return
	}
	late := once(c.calls, a.w.now, id, answer, func(end func(kmsg.Response, bool)) {
		if x.answered {
			a.w.violated("%s of %s is executed, and its client has had an answer to another copy", kmsg.NameForKey(x.request.Key()), a.name)
		}
		c.serve(ctx, x.deadline, a.session, x.request, func(r kmsg.Response) { end(r, r != nil) })
	})
	if late {
		a.w.saw("late copy of a request")
		moment, asked := c.calls.Moment(a.w.now), a.w.now
		a.during(life, a.network(), "another term", func() {
			a.ids.Hear(asked, a.w.now, moment)
			if !x.over && x.id == id {
				x.id = a.ids.Renew(id.Slot, a.w.now, x.deadline)
				a.attempt(x)
			}
		})
	}
}

// produce accepts a batch. For an older client, the agent first asks in which transaction the batch may be placed.
func (a *txnAgent) produce(x *txnSent) {
	if x.in == segment.EpochTransaction {
		a.accept(x)
		return
	}
	if x.transaction = x.conn.Reuse(segment.ProducerOf(x.bytes)); x.transaction != nil {
		a.w.saw("transaction number reused")
		x.in, x.reused = x.transaction.Number, true
		a.accept(x)
		return
	}
	life := a.life
	a.later(a.w.between(200*time.Microsecond, 2*time.Millisecond), "which transaction", func() {
		a.t.control.confirm(func() {
			in, code := a.t.control.state.OpenTransaction(x.bytes.ProducerID(), x.bytes.ProducerEpoch())
			a.during(life, a.w.between(200*time.Microsecond, 2*time.Millisecond), "this one", func() {
				if code != 0 {
					x.answer(code, topic.NoOffset)
					return
				}
				x.in, x.transaction = in, x.conn.Remember(segment.ProducerOf(x.bytes), in)
				a.accept(x)
			})
		})
	})
}

func (a *txnAgent) accept(x *txnSent) {
	if a.waiting = append(a.waiting, x); len(a.waiting) > 1 {
		return
	}
	upload := a.w.between(5*time.Millisecond, 60*time.Millisecond)
	if a.w.chance(0.05) {
		upload = a.w.between(time.Second, 12*time.Second)
	}
	a.later(upload, "segment stored", a.seal)
}

// seal stores the waiting batches as one segment.
func (a *txnAgent) seal() {
	batches := a.waiting
	a.waiting = nil
	if a.session == 0 {
		for _, x := range batches {
			x.answer(kafka.NotEnoughReplicas, topic.NoOffset)
		}
		return
	}
	b := segment.NewBuilder(clusterName, shareTopics[0].share)
	for _, x := range batches {
		b.AddIn(x.in, x.batch.partition, x.bytes)
	}
	a.last++
	id := segment.ID{Incarnation: incarnation, Session: a.session, Sequence: a.last}
	sealed, err := b.Finish(id)
	if err != nil {
		a.w.violated("seal a segment: %v", err)
		return
	}
	for i, x := range batches {
		sealed.Manifest.Rows[sealed.Placement[i].Row].Producer.Order = x.order
	}
	c := &txnCommit{batches: batches, rows: sealed.Placement}
	c.Commit = segment.Commit{Session: a.session, Share: shareTopics[0].share, Sequence: a.last, After: a.last - 1, Acked: a.last - 1, Manifest: sealed.Manifest}
	for i := range c.Nonce {
		c.Nonce[i] = byte(a.w.rng.Uint32())
	}
	c.Secret = a.w.secretFor(a.t.control.state, c.Share)
	a.t.checks.commits[c.Nonce] = c
	key := segment.Key(clusterName, segment.Object{Share: c.Share, Group: groupName, ID: id, Nonce: c.Nonce})
	if a.t.objects[key] = a.w.objectOf(&sealed, c.Nonce, c.Secret); a.t.losses != nil {
		a.t.losses.forge(key)
	}
	if a.commits = append(a.commits, c); len(a.commits) == 1 {
		a.commit(c)
	}
}

// commit sends a commit until it is answered, and then the next one.
func (a *txnAgent) commit(c *txnCommit) {
	if len(a.commits) == 0 || a.commits[0] != c {
		return
	}
	life := a.life
	a.w.after(a.network(), "commit arrives", func() { // even if the agent has crashed
		a.t.control.commit(&c.Commit, func(r segment.Reply) {
			a.during(life, a.network(), "commit answered", func() { a.committed(c, r) })
		})
	})
	a.later(a.w.between(300*time.Millisecond, time.Second), "commit again", func() { a.commit(c) })
}

func (a *txnAgent) committed(c *txnCommit, r segment.Reply) {
	if len(a.commits) == 0 || a.commits[0] != c {
		a.w.saw("transactional commit answered twice")
		return
	}
	switch r.Outcome {
	case segment.Answered:
		a.commits = a.commits[1:]
		for i, x := range c.batches {
			answer := r.Answers[c.rows[i].Row]
			x.answer(answer.Code, answer.Offset)
		}
		if len(a.commits) > 0 {
			a.commit(a.commits[0])
		}
	case segment.SessionEnded:
		a.stop()
		a.start()
	default:
		a.w.violated("a commit of %s is answered with outcome %d", a.name, r.Outcome)
	}
}

// login gives an agent a session, which ends its last one.
func (c *txnControl) login(name string, level uint32, roles []string, done func(state.Result)) {
	l := &controlpb.LoginCommand{
		Request:   &controlpb.LoginRequest{Agent: name, Group: groupName, Roles: roles, FeatureLevel: level},
		GossipKey: make([]byte, 32),
	}
	if c.t.closed {
		l.Identity, l.Binding = "spiffe://sim/"+groupName, groupName
	}
	c.propose(&controlpb.Command{Op: &controlpb.Command_Login{Login: l}}, done)
}

// oldAgent simulates a fetching agent that doesn't support transactions. The first transaction waits until it is gone, and after that
// it can't come back.
const oldAgent = "old"

func (t *transactions) visit() {
	w := t.w
	t.control.login(oldAgent, transactionLevel-1, []string{[]string{controlpb.RoleFetch, controlpb.RoleJobs}[w.rng.IntN(2)]}, func(state.Result) {})
	w.after(w.between(500*time.Millisecond, 5*time.Second), "the older agent ends", t.leave)
}

func (t *transactions) leave() {
	w := t.w
	if t.checks.old != 0 {
		t.control.propose(&controlpb.Command{Op: &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{Session: t.checks.old}}}, func(state.Result) {})
		w.after(500*time.Millisecond, "end the session again", t.leave)
		return
	}
	w.after(w.between(time.Second, 10*time.Second), "the older agent returns", func() {
		if !w.quiet {
			t.visit()
		}
	})
}

// transactionLevel is the feature level of agents that support transactions.
const transactionLevel = 2
