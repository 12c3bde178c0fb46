package sim

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// txnControl is the control plane of the transactions scenario: one log, one state, and a leader most of the time.
type txnControl struct {
	t       *transactions
	w       *World
	state   *state.State
	log     [][]byte
	saved   []byte // the last snapshot
	savedAt int    // number of log entries that it contains
	leads   bool
	term    int
	pending []*proposal
	freeAt  time.Duration
	sched   *scheduler // of the requests that the leader serves
	tunnel  *tunnel.Tunnel
	calls   *dedup.Leader[*execution[kmsg.Response]]
	feeds   []*txnWatchStream
	late    *state.TransactionTimeouts
}

func newTxnControl(t *transactions) *txnControl {
	return &txnControl{t: t, w: t.w, state: state.NewState(t.limits)}
}

// lead starts a term.
func (c *txnControl) lead() {
	c.leads, c.freeAt, c.sched = true, 0, newScheduler(c.w)
	c.t.checks.since = c.w.now
	c.tunnel = tunnel.New(txnBackend{c, c.sched}, tunnel.Default(), quietLog)
	c.term++
	c.calls = dedup.NewLeader[*execution[kmsg.Response]](uint64(c.term), 1<<30)
	c.propose(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{
		Term: uint64(c.term), Limits: c.t.limits.Proto(), Rules: state.Rules, Node: "1",
	}}}, func(state.Result) {})
	c.late = state.NewTransactionTimeouts()
	c.watchTransactions(c.term)
}

// fail ends the term. Some of the proposals in flight are stored, but their callers get no response.
func (c *txnControl) fail() {
	w := c.w
	if !c.leads {
		return
	}
	away := w.between(100*time.Millisecond, 3*time.Second)
	if w.rng.IntN(3) == 0 {
		away = w.between(3*time.Second, 25*time.Second)
	}
	w.logf("fault: there is no leader for %.1f s", away.Seconds())
	w.saw("transactions without a leader")
	c.resign()
	w.after(away, "election", c.electSuccessor)
}

func (c *txnControl) resign() {
	c.leads = false
	c.sched.kill()
	for _, fd := range slices.Clone(c.feeds) {
		fd.breakStream()
	}
	for _, q := range c.pending[:c.w.rng.IntN(len(c.pending)+1)] {
		c.apply(q.encoded)
	}
	c.pending = nil
	c.t.checks.led = c.t.checks.time()
}

// electSuccessor starts the next term, sometimes at a node that has restarted.
func (c *txnControl) electSuccessor() {
	if c.leads {
		return
	}
	if c.w.rng.IntN(2) == 0 {
		c.restart()
	}
	if !c.t.tight && c.w.chance(0.3) {
		c.fillIndex()
	}
	c.lead()
}

// fillIndex makes the next term start with a full index. The term after that has room.
func (c *txnControl) fillIndex() {
	c.w.saw("index full of transactions")
	c.t.limits.MaxIndexEntries = max(1, int(c.state.Stats().IndexEntries))
	c.w.after(c.w.between(time.Second, 6*time.Second), "the index gets room", func() {
		if c.leads {
			c.resign()
		}
		c.t.limits.MaxIndexEntries = base.DefaultLimits().MaxIndexEntries
		c.electSuccessor()
	})
}

// endFaults ends all faults. If the index had little room, the next leader gives it more.
func (c *txnControl) endFaults() {
	if most := base.DefaultLimits().MaxIndexEntries; c.leads && c.t.limits.MaxIndexEntries != most {
		c.t.limits.MaxIndexEntries = most
		c.resign()
	}
	c.electSuccessor()
}

// restart rebuilds the state from the last snapshot and the log after it (I4).
func (c *txnControl) restart() {
	again, at := state.NewState(c.t.limits), 0
	if c.saved != nil && c.w.rng.IntN(3) > 0 {
		c.w.saw("transactions from a snapshot")
		read, err := state.ReadState(bytes.NewReader(c.saved), c.t.limits)
		if err != nil {
			c.w.violated("I4: a snapshot can't be read: %v", err)
			return
		}
		again, at = read, c.savedAt
	}
	for _, e := range c.log[at:] {
		again.Apply(decode(e))
	}
	if !bytes.Equal(snapshot(again), snapshot(c.state)) {
		c.w.violated("I4: the log from entry %d on gives another state", at)
	}
	c.state = again
}

// propose stores a command and applies it. done is not called if the term ends first.
func (c *txnControl) propose(command *controlpb.Command, done func(state.Result)) {
	if !c.leads {
		return
	}
	command.Time = c.w.unix()
	q := &proposal{encoded: encode(command), done: done}
	c.pending = append(c.pending, q)
	c.freeAt = max(c.freeAt, c.w.now) + c.w.between(200*time.Microsecond, 3*time.Millisecond)
	term := c.term
	c.w.after(c.freeAt-c.w.now, "command stored", func() {
		if c.leads && c.term == term {
			c.pending = c.pending[1:]
			q.done(c.apply(q.encoded))
		}
	})
}

func (c *txnControl) apply(encoded []byte) state.Result {
	command := decode(encoded)
	c.log = append(c.log, encoded)
	var r state.Result
	if command.GetSkip() != nil {
		r = c.t.losses.applySkip(c.state, command)
	} else {
		r = c.state.Apply(command)
	}
	c.t.checks.applied(c.state, command, &r)
	for _, fd := range slices.Clone(c.feeds) {
		fd.watches(r.Events)
	}
	return r
}

// watchTransactions ends the transactions that have been open for too long, as a leader does.
func (c *txnControl) watchTransactions(term int) {
	c.w.after(c.w.between(300*time.Millisecond, time.Second), "transactions", func() {
		if !c.leads || c.term != term {
			return
		}
		if at, due := c.state.NextDue(); due && at <= c.w.unix() {
			c.propose(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}}, func(state.Result) {})
		}
		for _, end := range c.late.Late(c.state, c.w.now.Milliseconds(), func(int) {}) {
			c.propose(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: end}}, func(state.Result) {})
		}
		if c.w.chance(0.1) {
			c.saved, c.savedAt = snapshot(c.state), len(c.log)
		}
		c.watchTransactions(term)
	})
}

// confirm runs read after the leader has confirmed its leadership.
func (c *txnControl) confirm(read func()) {
	term := c.term
	c.w.after(c.w.between(200*time.Microsecond, 4*time.Millisecond), "leadership check", func() {
		if c.leads && c.term == term {
			read()
		}
	})
}

// serve passes a request to the tunnel. It ends with the agent's context and deadline, as with gRPC. done gets nil if there is no answer.
func (c *txnControl) serve(ctx context.Context, deadline time.Duration, session uint64, r kmsg.Request, done func(kmsg.Response)) {
	if r, ok := r.(*kmsg.TxnOffsetCommitRequest); ok {
		c.holdOffset(ctx, deadline, r, done)
		return
	}
	s := c.sched
	s.do(func() {
		s.Go(func() {
			ctx, cancel := s.Timeout(ctx, deadline-c.w.now)
			defer cancel()
			var who access.Caller
			if x, known := c.state.Session(session); known {
				who = x.Caller()
			}
			answer, err := c.tunnel.Call(ctx, who, &controlpb.CallRequest{
				Session: session, Key: int32(r.Key()), Version: int32(r.GetVersion()), Body: r.AppendTo(nil),
			})
			if err != nil {
				done(nil)
				return
			}
			response := r.ResponseKind()
			response.SetVersion(r.GetVersion())
			if err := response.ReadFrom(answer.GetBody()); err != nil {
				c.w.violated("an answer of %s can't be read: %v", kmsg.NameForKey(r.Key()), err)
			}
			done(response)
		})
	})
}

// holdOffset does what the tunnel does to commit one offset. The tunnel itself can't be used, because it waits for the coordinator's
// real goroutines.
func (c *txnControl) holdOffset(ctx context.Context, deadline time.Duration, r *kmsg.TxnOffsetCommitRequest, done func(kmsg.Response)) {
	if ctx.Err() != nil || c.w.now >= deadline {
		return
	}
	join := &controlpb.JoinTransactionCommand{
		Id: r.TransactionalID, ProducerId: r.ProducerID, Epoch: int32(r.ProducerEpoch), Begun: r.Version < 5,
		Offsets: []*controlpb.GroupOffset{{Group: r.Group, TopicId: source.id[:], Offset: r.Topics[0].Partitions[0].Offset}},
	}
	c.propose(&controlpb.Command{Op: &controlpb.Command_JoinTransaction{JoinTransaction: join}}, func(result state.Result) {
		t, p := kmsg.NewTxnOffsetCommitResponseTopic(), kmsg.NewTxnOffsetCommitResponseTopicPartition()
		if p.ErrorCode = result.Code; result.Code == 0 {
			p.ErrorCode = result.Codes[0]
		}
		t.Partitions = append(t.Partitions, p)
		answer := kmsg.NewPtrTxnOffsetCommitResponse()
		answer.Topics = append(answer.Topics, t)
		done(answer)
	})
}

// txnBackend is the leader for its tunnel, in one term.
type txnBackend struct {
	c *txnControl
	s *scheduler
}

var _ tunnel.Backend = txnBackend{}

// Propose implements tunnel.Backend. The request may have been interrupted before.
func (b txnBackend) Propose(_ context.Context, commands ...*controlpb.Command) ([]state.Result, error) {
	if b.c.w.chance(0.1) && b.s.Wait(b.s.ctx, b.c.w.now+b.c.w.between(0, 2*time.Second)) != -1 {
		return nil, errNoResponse
	}
	var results []state.Result
	came := make(chan struct{}, 1)
	for _, command := range commands {
		b.c.propose(command, func(r state.Result) {
			b.s.do(func() {
				if results = append(results, r); len(results) == len(commands) {
					came <- struct{}{}
				}
			})
		})
	}
	if b.s.Wait(b.s.ctx, never, came) != 0 {
		return nil, errNoResponse
	}
	return results, nil
}

// View implements tunnel.Backend. It is sometimes slow, and its caller may have given up in the meantime.
func (b txnBackend) View(_ context.Context, read func(*state.State)) error {
	took := b.c.w.between(200*time.Microsecond, 4*time.Millisecond)
	if b.c.w.chance(0.02) {
		took = b.c.w.between(0, 3*time.Second)
	}
	if b.s.Wait(b.s.ctx, b.c.w.now+took) != -1 {
		return errNoResponse
	}
	read(b.c.state)
	return nil
}

// Peek implements tunnel.Backend.
func (b txnBackend) Peek(read func(*state.State)) { read(b.c.state) }

// commit commits a segment.
func (c *txnControl) commit(x *segment.Commit, done func(segment.Reply)) {
	c.propose(commitCommand(x), func(r state.Result) { done(r.Reply) })
}
