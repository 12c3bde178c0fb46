package server

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// reportFresh is how long a reading of the standby's report serves callers, and reportPatience how long they wait for the next.
	reportFresh, reportPatience = 500 * time.Millisecond, time.Second
	// standbyRulesWait is how long a silent copying process keeps the log at the rules that it knows.
	standbyRulesWait = 10 * time.Minute
	// standbyNode is the name under which the leader logs the rules of the copying process. No control node has a space in its name.
	standbyNode = "standby run"
)

// standbyWatch is what a leader knows about the standby's copy. Its times are those of service.now.
type standbyWatch struct {
	reading *semaphore.Weighted // held while the report is read
	last    atomic.Pointer[standbyReading]
}

// standbyReading is the result of a reading of the standby's report.
type standbyReading struct {
	report   *report.Report // the last one that could be read; nil: none
	err      error
	at       time.Duration
	heard    time.Duration // when the report was new; without one, when the leader began to look
	caughtUp time.Duration // when the copy last had the whole log; 0: unknown
	since    int64         // of the pair that it was read for
	done     bool          // false: there has been no reading
}

// of returns the last reading, if it was for this pair.
func (w *standbyWatch) of(p *controlpb.Pair) standbyReading {
	if last := w.last.Load(); last != nil && last.since == p.GetSince() {
		return *last
	}
	return standbyReading{}
}

// copied returns the last entry that a failover would have, or 0 if no whole copy is known. A report from before the pair is of an earlier
// one, whose bucket may have been emptied since.
func (x standbyReading) copied(p *controlpb.Pair) uint64 {
	if r := x.report; r != nil && r.Time >= p.GetSince() && place.Of(r.Standby) == place.Of(p.GetStandby().GetBucket()) {
		return r.Index
	}
	return 0
}

// mayKeepLate reports whether the leader has looked, and no process has said that the old bucket is rid of a failover's late records.
func (x standbyReading) mayKeepLate() bool { return x.done && (x.report == nil || x.report.LateKept) }

// watchStandby reads the standby's report during a term, and logs what the state must know of it.
func (s *service) watchStandby(t *term) {
	for ok := true; ok; ok = sched.Pause(t.ctx, time.Second) {
		s.readStandby(t.ctx, t, report.Interval)
		var commands []*controlpb.Command
		s.node.Peek(func(st *control.State) { commands = standbyCommands(st, t.standby.of(st.Pair()), s.now()) })
		if len(commands) == 0 {
			continue
		}
		if _, err := s.node.Propose(t.ctx, commands...); err != nil && t.ctx.Err() == nil {
			s.log.Warn("cannot log the progress of the standby, trying again", "error", err)
		}
	}
}

// refreshStandby reads the report for a caller, unless that has just been done or takes long.
func (s *service) refreshStandby(ctx context.Context) {
	if t := s.term.Load(); t != nil {
		ctx, cancel := context.WithTimeout(ctx, reportPatience)
		defer cancel()
		s.readStandby(ctx, t, reportFresh)
	}
}

// readStandby reads the report if the last reading has a certain age. If ctx ends first, it changes nothing.
func (s *service) readStandby(ctx context.Context, t *term, age time.Duration) {
	if !s.paired.Load() || t.standby.reading.Acquire(ctx, 1) != nil {
		return
	}
	defer t.standby.reading.Release(1)
	var p *controlpb.Pair
	s.node.Peek(func(st *control.State) { p = st.Pair() })
	x, id := t.standby.of(p), s.node.Identity()
	if p == nil || (x.done && s.now()-x.at < age) {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, failing.Timeout)
	defer cancel()
	r, err := report.Read(bounded, s.store, id.Cluster, id.Incarnation)
	if ctx.Err() != nil {
		return
	}
	if r != nil && r.ClusterID != id.ClusterID {
		r = nil
	}
	now := s.now()
	if x = x.next(r, err, now, s.clock()); x.copied(p) >= s.node.Applied() {
		x.caughtUp = now
	}
	x.since = p.GetSince()
	t.standby.last.Store(&x)
}

// next returns the reading that follows. Only the age of a term's first report depends on two clocks.
func (x standbyReading) next(r *report.Report, err error, now time.Duration, wall time.Time) standbyReading {
	switch {
	case r != nil && x.report == nil:
		x.heard = now - max(wall.Sub(r.Written), 0)
	case !x.done, r != nil && r.Number != x.report.Number:
		x.heard = now
	}
	if err == nil {
		x.report = r
	}
	x.err, x.at, x.done = err, now, true
	return x
}

// standbyCommands returns what the state lacks of a reading. An idle cluster gets no command.
func standbyCommands(st *control.State, x standbyReading, now time.Duration) (all []*controlpb.Command) {
	announce := func(a *controlpb.AnnounceNodeCommand) {
		all = append(all, &controlpb.Command{Op: &controlpb.Command_AnnounceNode{AnnounceNode: a}})
	}
	p := st.Pair()
	logged, holds := st.NodeRules(standbyNode)
	switch gone := p == nil || (x.done && now-x.heard >= standbyRulesWait); {
	case gone && holds: // leaving raises no rules by itself
		announce(&controlpb.AnnounceNodeCommand{Node: standbyNode, Rules: control.Rules})
		announce(&controlpb.AnnounceNodeCommand{Node: standbyNode, Gone: true})
	case !gone && x.report != nil && (!holds || logged != min(x.report.Rules, control.Rules)):
		announce(&controlpb.AnnounceNodeCommand{Node: standbyNode, Rules: min(x.report.Rules, control.Rules)})
	}
	if p == nil || x.copied(p) == 0 {
		return all
	}
	progress := &controlpb.CopyProgress{Since: p.GetSince()}
	if !x.report.LateKept {
		progress.DeletedUntil = x.report.DeletedUntil
	}
	if !p.GetCopied() || st.EndsErasures(progress.GetDeletedUntil()) {
		all = append(all, &controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Progress{Progress: progress}}}})
	}
	return all
}
