package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// takeovers is the restores scenario without disks: up to three processes share a journal.Log. They are killed, frozen and cut off from
// each other, and their clocks run at different speeds. Nothing may be lost, and no session may end. The Log and the Standby are real.
type takeovers struct {
	*restores
	nodes   []*disklessNode
	started int
	cut     bool              // the nodes can't reach each other
	fences  map[uint64]uint64 // where each leader began, by its turn
	turn    uint64            // the highest one that has led
	index   uint64            // the highest one that was acknowledged
}

// disklessNode is one process. It uses the journal as raft.Diskless does.
type disklessNode struct {
	*leader
	t        *takeovers
	journal  *journal.Log
	claiming bool
	entries  uint64 // how many were applied. Each entry has its number as its term
	diverged bool   // an entry was skipped since the last snapshot was read
}

const (
	takeoverFaults = 80 * time.Second
	takeoverQuiet  = restoreQuiet/2 + 5*time.Second
)

// runTakeovers runs this scenario.
func runTakeovers(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0xd15c1e55)), seen: map[string]int{}}
	r := &restores{w: w, objects: map[string][]byte{}, data: map[segment.Object]int{}, manifests: map[int]segment.Manifest{}, incarnation: 1}
	r.deleted = map[segment.Object]int{}
	t := &takeovers{restores: r, fences: map[uint64]uint64{}}
	for range 1 + w.rng.IntN(3) { // they start at once
		t.nodes = append(t.nodes, t.start())
	}
	r.leader = t.nodes[0].leader
	for i := range 2 {
		c := &restoreClient{restoreAgent: restoreAgent{r: r, name: fmt.Sprintf("client-%c", 'A'+i)}, partition: topic.Partition{Topic: shareTopics[0].id, Index: int32(i)}}
		r.clients = append(r.clients, c)
		c.run()
		r.owners = append(r.owners, newRestoreOwner(r, i))
	}
	t.nextFault()
	w.runUntil(takeoverFaults)
	w.quiet, r.condition, t.cut = true, healthy, false
	w.runUntil(takeoverFaults + takeoverQuiet)
	if w.seen["session over after a restore"] > 0 {
		w.violated("a takeover has ended a session")
	}
	if w.violation == "" {
		r.checkRestored(r.leader.state, true, false)
		r.checkProgress()
	}
	for _, n := range t.nodes {
		n.stop()
	}
	return Outcome{Violation: w.violation, trace: w.trace, Steps: w.steps, Seen: w.seen, Digest: fmt.Sprintf("%d-%d", w.steps, t.index)}
}

func (t *takeovers) nextFault() {
	w := t.w
	w.after(w.between(200*time.Millisecond, 8*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		i := w.rng.IntN(len(t.nodes))
		for j, n := range t.nodes {
			if n.claiming && w.chance(0.6) {
				i = j
			}
		}
		switch n := t.nodes[i]; {
		case n.sched.over || n.sched.frozen:
		case w.chance(0.2):
			t.condition = bucketCondition(w.rng.IntN(int(stalled) + 1))
			w.after(w.between(time.Second, 10*time.Second), "the bucket recovers", func() { t.condition = healthy })
		case w.chance(0.15):
			t.cut = true
			w.after(w.between(time.Second, 20*time.Second), "the network recovers", func() { t.cut = false })
		case w.chance(0.6):
			w.logf("fault: %s freezes", n.name)
			n.sched.frozen = true
			w.after(w.between(time.Second, 25*time.Second), "thaw", func() { n.sched.do(func() { n.sched.frozen = false }) })
		default:
			w.logf("fault: %s is killed", n.name)
			n.stop()
			w.after(w.between(0, 3*time.Second), "replacement", func() { t.nodes[i] = t.start() })
		}
		t.nextFault()
	})
}

// start starts a process without any state.
func (t *takeovers) start() *disklessNode {
	t.started++
	s := newScheduler(t.w)
	n := &disklessNode{t: t, leader: &leader{r: t.restores, name: fmt.Sprintf("node-%d", t.started), sched: s, more: make(chan struct{}, 1), state: state.NewState(t.limits())}}
	place := t.place(1, s)
	place.Sched = skewed{s, []float64{0.25, 1, 1, 4}[t.w.rng.IntN(4)]}
	n.journal = &journal.Log{Place: place, Turns: "1/turns/", Begin: n.begin, Apply: n.replay, Logger: quietLog}
	s.do(func() { s.Go(n.run) })
	return n
}

// skewed is a clock that runs too fast or too slowly.
type skewed struct {
	*scheduler
	speed float64 // a power of two, which keeps conversions exact
}

func (s skewed) real(d time.Duration) time.Duration { return time.Duration(float64(d) / s.speed) }

// Now implements sched.Sched.
func (s skewed) Now() time.Duration { return time.Duration(float64(s.w.now) * s.speed) }

// Wait implements sched.Sched.
func (s skewed) Wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int {
	if until != sched.Never {
		until = s.real(until)
	}
	return s.scheduler.Wait(ctx, until, from...)
}

// Timeout implements sched.Sched.
func (s skewed) Timeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return s.scheduler.Timeout(ctx, s.real(d))
}

func (n *disklessNode) begin(about *journal.About, from io.ReadCloser) error {
	if about == nil {
		return nil
	}
	defer from.Close()
	st, err := state.ReadState(from, n.t.limits())
	if err != nil {
		return err
	}
	if n.entries > 0 {
		n.r.w.saw("standby overtaken by snapshots")
	}
	n.state, n.applied, n.entries, n.diverged = st, about.Index, about.Term, false
	return nil
}

func (n *disklessNode) replay(e *journal.Entry) error {
	n.entries++
	n.diverged = n.diverged || e.Term != n.entries
	n.apply(*e)
	return nil
}

func (n *disklessNode) run() {
	ctx := n.sched.ctx
	standby := &journal.Standby{Log: n.journal, Ask: n.ask, Saw: func(journal.Turn, journal.Health) {}}
	for ctx.Err() == nil {
		turn, err := standby.Await(ctx)
		if err == nil {
			err = n.lead(turn)
		}
		if ctx.Err() == nil && errors.Is(err, journal.ErrDamaged) {
			n.r.w.violated("I3: %s can't read the log: %v", n.name, err)
			return
		}
	}
}

// ask asks the process with a turn for its health.
func (n *disklessNode) ask(ctx context.Context, turn journal.Turn) (journal.Health, uint64) {
	health := journal.Refused
	for _, there := range n.t.nodes {
		switch {
		case there.name != turn.Nonce || there.sched.over:
		case there.claiming && !there.sched.frozen && !n.t.cut:
			return journal.Well, there.journal.Last()
		default:
			health = journal.Silent
		}
	}
	if health == journal.Silent {
		sched.Sleep(ctx, n.sched, 500*time.Millisecond)
	}
	return health, 0
}

// lead takes over and serves until another process does.
func (n *disklessNode) lead(turn uint64) error {
	t, w := n.t, n.r.w
	ctx, end := context.WithCancel(n.sched.ctx)
	defer end()
	n.claiming = true
	defer func() { n.claiming, n.up = false, false }()
	writer, err := n.journal.Lead(ctx, journal.Turn{Number: turn, Nonce: n.name})
	if err != nil {
		if errors.Is(err, journal.ErrReplaced) {
			w.saw("race for a turn lost")
		}
		return err
	}
	n.began(turn)
	n.queue, n.up = nil, true
	n.propose(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: turn, Limits: n.limits(), Rules: state.Rules, Node: "1"}}}, nil)
	n.createTopics() // refused if they exist
	fence := n.journal.Last()
	n.sched.Go(func() { n.confirm(ctx, end, writer, turn) })
	n.sched.Go(func() { n.snapshots(ctx, writer, fence) })
	for len(n.queue) > 0 || n.sched.Wait(ctx, sched.Never, n.more) == 0 {
		if len(n.queue) == 0 {
			continue
		}
		p := n.queue[0]
		n.queue = n.queue[1:]
		index, err := writer.Append(ctx, n.entries+1, p.encoded)
		if errors.Is(err, journal.ErrReplaced) {
			w.saw("leader stopped by a fence")
		}
		if err != nil {
			return err
		}
		for later := turn + 1; later <= t.turn; later++ {
			if at, led := t.fences[later]; led && at <= index {
				w.violated("I12: %s acknowledges entry %d in turn %d, and turn %d began at %d", n.name, index, turn, later, at)
			}
		}
		t.index = max(t.index, index)
		n.entries++
		if result := n.apply(journal.Entry{Index: index, Data: p.encoded}); p.done != nil {
			p.done(result)
		}
	}
	return nil
}

// began checks a process that has just taken over. It may have been frozen since, and be out of date.
func (n *disklessNode) began(turn uint64) {
	t, w, fence := n.t, n.r.w, n.journal.Last()
	w.logf("%s leads in turn %d, after the fence %d", n.name, turn, fence)
	if _, twice := t.fences[turn]; twice {
		w.violated("I12: two processes lead in turn %d", turn)
	}
	if n.diverged {
		w.violated("I4: %s leads without an entry of the log", n.name)
	}
	t.fences[turn] = fence
	if turn < t.turn {
		return
	}
	if fence <= t.index {
		w.violated("I12: turn %d begins at %d, and entry %d was acknowledged", turn, fence, t.index)
	}
	if t.turn > 0 {
		w.saw("takeover")
	}
	t.turn, t.leader = turn, n.leader
	t.checkRestored(n.state, true, false)
}

// confirm makes confirmed reads, and ends the term if one fails.
func (n *disklessNode) confirm(ctx context.Context, end func(), writer *journal.Leader, turn uint64) {
	defer end()
	for sched.Sleep(ctx, n.sched, n.r.w.between(time.Second, 4*time.Second)) {
		newest := n.t.turn
		if writer.Confirm(ctx) != nil {
			return
		}
		if newest > turn {
			n.r.w.violated("I9: %s confirms a read in turn %d, and turn %d has begun", n.name, turn, newest)
		}
	}
}

// snapshots writes snapshots far more often than a real leader, so that parts are deleted while other processes are frozen.
func (n *disklessNode) snapshots(ctx context.Context, writer *journal.Leader, fence uint64) {
	every := 2 + n.r.w.rng.IntN(60)
	for sched.Sleep(ctx, n.sched, time.Second) {
		if parts, _ := n.journal.Written(); parts < every || n.applied < fence {
			continue
		}
		copied := n.state.Snapshot()
		err := writer.WriteState(ctx, journal.About{Index: n.applied, Term: n.entries}, func(to io.Writer) error {
			_, err := copied.WriteTo(to)
			return err
		})
		copied.Release()
		if err == nil {
			n.r.w.saw("snapshot without a disk")
		}
	}
}
