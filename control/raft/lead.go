package raft

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/statetime"
	"github.com/isthmusdata/isthmus/internal/sched"
)

func (n *Node) run() {
	for _, work := range []func(context.Context){n.proposer.run, n.proposer.answerEntries, n.followLeadership, n.takeSnapshots, n.watchTurns, n.stopRaft} {
		n.workers.Go(func() { work(n.ctx) })
	}
	if n.deps.Layer != nil {
		n.workers.Go(func() { n.replaceDeadLeader(n.ctx) })
		n.workers.Go(func() { n.reportNoLeader(n.ctx) })
		n.workers.Go(func() { n.watchBucket(n.ctx) })
	}
}

// stopRaft stops raft when the node has failed or is closed.
func (n *Node) stopRaft(ctx context.Context) {
	<-ctx.Done()
	// First, so that a leader whose disk hangs stops sending heartbeats.
	if err := n.transport.Close(); err != nil {
		n.log.Warn("cannot close the connections to other nodes", "error", err)
	}
	if err := n.raft.Shutdown().Error(); err != nil {
		n.log.Error("cannot stop raft", "error", err)
	}
	close(n.halted)
}

// await waits for an operation of raft. If raft stops, it may never answer requests that it has passed to the state
// machine, so await also ends then.
func (n *Node) await(f hraft.Future) error {
	answered := make(chan error, 1)
	go func() { answered <- f.Error() }()
	select {
	case err := <-answered:
		return err
	case <-n.halted:
	}
	select {
	case err := <-answered:
		return err
	default:
		return errors.Join(hraft.ErrRaftShutdown, n.Err()) // the reason may be known here before raft reports that it has stopped
	}
}

// followLeadership starts and ends terms as raft reports changes of leadership. Two reports of "leader" in a row mean
// a new term: raft has overwritten the one between.
func (n *Node) followLeadership(ctx context.Context) {
	stop := func() {}
	defer func() { stop() }()
	for {
		select {
		case <-ctx.Done():
			return
		case yes := <-n.raft.LeaderCh():
			stop()
			stop = func() {}
			if yes {
				stop = n.lead(ctx)
			}
		}
	}
}

// lead starts a term in the background. The returned function ends the term and waits for that.
func (n *Node) lead(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var term sync.WaitGroup
	term.Go(func() { n.leadTerm(ctx) })
	if n.deps.LinksOf != nil {
		term.Go(func() { n.makeWay(ctx) })
	}
	return func() {
		cancel()
		term.Wait()
	}
}

// bucketTimeout limits how long a leader waits for a check of the bucket.
const bucketTimeout = 10 * time.Second

// leadTerm leads until ctx ends. It accepts proposals and reads only after takeOver has succeeded.
func (n *Node) leadTerm(ctx context.Context) {
	term := n.raft.CurrentTerm()
	defer n.setWaiting("")
	defer n.endJournal()
	if err := n.takeOver(ctx, term); err != nil {
		if ctx.Err() == nil && !errors.Is(err, ErrNotLeader) {
			n.Fail(fmt.Errorf("lead in term %d: %w", term, err))
		}
		return
	}
	n.proposer.start(term)
	n.ledTerm.Store(term)
	var members sync.WaitGroup
	members.Go(func() { n.manageMembers(ctx) })
	members.Go(func() { n.correctAddresses(ctx) })
	if n.awaitVoters(ctx) {
		n.m.leader.Set(1)
		n.log.Info("leading", "term", term, "cluster", n.identity.Cluster, "id", n.identity.ClusterID)
		n.deps.Elected(ctx)
	}
	<-ctx.Done()
	members.Wait()
	n.m.leader.Set(0)
	n.ledTerm.Store(0)
	n.proposer.stop()
}

func (n *Node) takeOver(ctx context.Context, term uint64) error {
	n.setWaiting("waiting for the log to be applied")
	if err := n.afterTransfer(func() hraft.Future { return n.raft.Barrier(0) }); err != nil {
		return ErrNotLeader
	}
	if !n.entered {
		n.setWaiting("waiting for the bucket to confirm the cluster: " + n.claim.key)
		if err := n.claim.verifyBeforeLeading(ctx); err != nil {
			return err
		}
		if err := n.takeTurn(ctx, term); err != nil {
			return err
		}
	}
	if err := n.beginJournal(ctx); err != nil {
		return err
	}
	n.entered = true
	n.setWaiting("waiting for a second clock")
	frozen := n.startClock(ctx)
	n.setWaiting("waiting for the first entry of the term to reach a majority, and the journal in the bucket")
	return n.elect(term, frozen)
}

// takeTurn takes the next turn. If the data directory last led from another place, a process may still lead there.
// Then takeTurn waits until that process has noticed.
func (n *Node) takeTurn(ctx context.Context, term uint64) error {
	n.setWaiting("waiting for the bucket to store this leader's turn: " + n.turns.next())
	if err := n.turns.take(ctx, term, n.deps.Wall(), parallelPuts); err != nil {
		return err
	}
	n.m.unfit.Set(0)
	n.turnChecker.checked()
	if n.turns.moved() {
		pause := 2 * n.config.TurnLook
		what := fmt.Sprintf("waiting %s, because data directory %s has moved or the machine was restarted: a process that still leads from the old place must notice first", pause, n.dir.path)
		n.log.Warn(what)
		n.setWaiting(what)
		if n.pause(ctx, pause); ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return n.turns.recordPlace()
}

// watchTurns looks for copies of this data directory while the cluster has several nodes, so that a new leader can write without
// waiting for the bucket. A single leader looks only before it writes.
func (n *Node) watchTurns(ctx context.Context) {
	for n.pause(ctx, n.config.TurnLook); ctx.Err() == nil; n.pause(ctx, n.config.TurnLook) {
		if at := n.mono(); n.several.Load() && n.checkTurn(ctx) {
			n.turnChecker.checkedAt(at)
		}
	}
}

// replaceable reports whether this node leads and another one can take over.
func (n *Node) replaceable() bool { return n.ledTerm.Load() != 0 && n.several.Load() }

// checkTurn checks in the bucket whether a copy of this data directory has taken the next turn. answered is false if
// the bucket gave no answer.
func (n *Node) checkTurn(ctx context.Context) (answered bool) {
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	n.turnAsked.CompareAndSwap(0, int64(n.mono()))
	err := n.turns.check(ctx)
	if err == nil && n.identity.RaftID != "" { // a restore takes only the founder's turn
		err = n.claim.checkNewer(ctx)
	}
	if n.mayStillLead(err); err == nil {
		n.turnAsked.Store(0)
	}
	return err == nil
}

// mayStillLead handles the result of a check of the bucket and reports whether the node may continue. If another node
// leads, this one ends.
//
// A leader continues if its store has become unfit, for instance because somebody turned on versioning. No other node
// can begin to lead there either, so stopping would protect nothing.
func (n *Node) mayStillLead(err error) bool {
	switch {
	case err == nil:
	case n.ctx.Err() != nil:
		return false
	case errors.Is(err, ErrStoreUnfit):
		n.m.unfit.Set(1)
		n.log.Error("no node can become leader with this bucket: repair the bucket before this leader stops", "error", err)
	case retryable(err):
		n.log.Warn("cannot check in the bucket whether another node leads; commands wait if that lasts for more than 20 seconds", "error", err)
	default:
		n.Fail(err)
		return false
	}
	return true
}

// setWaiting records what the node is waiting for. An empty string means that it takes part in elections or leads.
func (n *Node) setWaiting(what string) {
	if what == "" {
		n.waiting.Store(nil)
		return
	}
	n.waiting.Store(&what)
	if n.deps.Waiting != nil {
		n.deps.Waiting(what)
	}
}

// startClock sets the state time with which the term begins.
func (n *Node) startClock(ctx context.Context) (frozen bool) {
	var last int64
	n.machine.read(func(s *control.State) { last = s.Time() })
	wall := n.deps.Wall().UnixMilli()
	start, frozen, why := statetime.Judge(last, wall, n.config.ClockJump, func() (time.Time, error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		return n.deps.SecondClock(ctx)
	})
	n.clock.Set(start)
	if frozen {
		n.log.Error("the clock may be wrong: nothing expires until you confirm it (isthmus control confirm-clock)",
			"clock", time.UnixMilli(wall).UTC().Format(time.RFC3339),
			"state_time", time.UnixMilli(last).UTC().Format(time.RFC3339), "why", why)
	}
	return frozen
}

// electEntry returns the first entry of a term.
func (n *Node) electEntry(term uint64, frozen bool, node string, rules uint32) ([]byte, error) {
	entry, err := proto.Marshal(&controlpb.Entry{Term: term, Commands: []*controlpb.Command{{
		Time: n.clock.Now(),
		Op:   &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: term, Frozen: frozen, Limits: n.config.Limits.Proto(), Rules: rules, Node: node}},
	}}})
	if err != nil {
		return nil, fmt.Errorf("encode first entry of term %d: %w", term, err)
	}
	return entry, nil
}

// elect proposes the first command of the term. It bypasses the proposer, which does not accept proposals yet.
func (n *Node) elect(term uint64, frozen bool) error {
	entry, err := n.electEntry(term, frozen, n.identity.Node, control.Rules)
	if err != nil {
		return err
	}
	var applied hraft.ApplyFuture
	failed := n.afterTransfer(func() hraft.Future { applied = n.raft.Apply(entry, 0); return applied })
	if _, err := outcome(applied, func(hraft.Future) error { return failed }); errors.Is(err, ErrUnknownOutcome) {
		return ErrNotLeader // a new term has begun, or the log has failed and ended the node
	} else if err != nil {
		return err
	}
	return nil
}

// takeSnapshots takes a snapshot when one is due.
func (n *Node) takeSnapshots(ctx context.Context) {
	tick := time.NewTicker(n.config.SnapshotAge / 600)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !n.snapshotDue(n.mono()) {
			continue
		}
		if err := n.Snapshot(ctx); err != nil && ctx.Err() == nil {
			n.log.Error("snapshot failed; the log grows until one succeeds", "dir", n.dir.path, "error", err)
			n.pause(ctx, n.config.SnapshotAge/60)
		}
	}
}

// snapshotDue reports whether a snapshot is due at now, a time of the node's monotonic clock. A snapshot contains the
// whole state, so a large state must not be written for every 64 MiB of log. The next snapshot waits for as much log
// as the last snapshot was large; replaying that much takes about as long as reading the snapshot.
func (n *Node) snapshotDue(now time.Duration) bool {
	oldest := n.machine.pending.Load()
	return n.machine.bytes.Load() >= max(n.config.SnapshotBytes, n.machine.size.Load()) ||
		(oldest != 0 && now-time.Duration(oldest) >= n.config.SnapshotAge)
}

func (n *Node) pause(ctx context.Context, d time.Duration) { sched.Pause(ctx, d) }

// Snapshot writes the state to disk and shortens the log. A leader first checks its claim and takes another turn
// (I12). Any earlier copy of its data directory then lacks a turn that the bucket has.
func (n *Node) Snapshot(ctx context.Context) error {
	if !n.confirmTurn(ctx) {
		return n.Err()
	}
	if w := n.journal.Load(); w != nil {
		// A snapshot shortens the log, from which the next leader completes the journal.
		flush, cancel := context.WithTimeout(ctx, bucketTimeout)
		if err := w.Flush(flush); err != nil && ctx.Err() == nil {
			n.log.Warn("the journal is behind; if this node stops now, the next start begins a new journal", "error", err)
		}
		cancel()
	}
	start := time.Now()
	err := n.await(n.raft.Snapshot())
	if errors.Is(err, hraft.ErrNothingNewToSnapshot) {
		return nil
	}
	if err != nil {
		n.m.snapshots.WithLabelValues("failed").Inc()
		return fmt.Errorf("take snapshot in %s: %w", n.dir.path, err)
	}
	n.m.snapshots.WithLabelValues("ok").Inc()
	n.m.snapshot.Observe(time.Since(start).Seconds())
	return nil
}

// confirmTurn checks the claim, takes another turn if this node leads, and reports whether the node may continue.
func (n *Node) confirmTurn(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	err := n.claim.check(ctx)
	if term := n.ledTerm.Load(); err == nil && (term != 0 || n.several.Load()) {
		if err = n.turns.take(ctx, term, n.deps.Wall(), 1); err == nil {
			n.m.unfit.Set(0)
		}
	}
	return n.mayStillLead(err)
}
