package tunnel

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/control/grouplog"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// term is the coordinator during one leadership of this node: the group log, and the goroutines that run its timers and write its queue to
// the log.
type term struct {
	t      *Tunnel
	ctx    context.Context
	cancel context.CancelFunc
	ended  sync.WaitGroup

	shareMembers shareMembers
	acquiring    acquiring

	mu     sync.Mutex
	closed bool
	groups *grouplog.Log
	lost   time.Duration  // what the coordinator knows of the time that its clock has left out
	parked map[string]int // requests that wait, by agent group
	wake   chan struct{}  // holds a token when the queue is not empty
	rearm  chan struct{}  // holds a token when the next deadline may have changed
}

// Elected starts the coordinator on this node. It restores the stored groups with new
// session timers. Call it after the term barrier is applied.
func (t *Tunnel) Elected(ctx context.Context) error {
	t.Resigned()
	tm := &term{t: t, parked: map[string]int{}, wake: make(chan struct{}, 1), rearm: make(chan struct{}, 1)}
	tm.groups = grouplog.New(t.cfg.Coordinator, func(group string, code int16, err error) {
		t.log.Warn("consumer group not stored", "group", group, "code", code, "error", err)
	})
	now := t.now()
	tm.lost = t.awake.Lost()
	err := t.backend.View(ctx, func(s *control.State) {
		tm.groups.Restore(now, s)
		tm.shareMembers.restore(now, s)
	})
	if err != nil {
		return err
	}
	tm.ctx, tm.cancel = context.WithCancel(context.Background())
	t.mu.Lock()
	defer t.mu.Unlock()
	tm.ended.Go(tm.propose)
	tm.ended.Go(tm.runTimers)
	tm.ended.Go(tm.expireShareMembers)
	t.term = tm
	return nil
}

// Resigned stops the coordinator on this node. Waiting requests fail with ErrAway. When
// Resigned returns, the coordinator proposes nothing more.
func (t *Tunnel) Resigned() {
	t.mu.Lock()
	tm := t.term
	t.term = nil
	t.mu.Unlock()
	if tm == nil {
		return
	}
	tm.cancel()
	tm.ended.Wait()
	tm.end()
}

// serving returns the current term, or ErrAway.
func (t *Tunnel) serving() (*term, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.term == nil {
		return nil, ErrAway
	}
	return t.term, nil
}

// now returns the time of the coordinator's clock in milliseconds. It stops while this
// process does not run, because it cannot receive heartbeats then.
func (t *Tunnel) now() int64 { return t.awake.Now().Milliseconds() }

// end closes the group log. The term's goroutines must already have ended.
func (tm *term) end() {
	tm.mu.Lock()
	defer tm.mu.Unlock()
	tm.closed = true
	tm.groups.End(ErrAway)
}

// withLog calls f with the group log, and wakes the goroutines that handle its output.
func (tm *term) withLog(f func(l *grouplog.Log, now int64)) error {
	tm.mu.Lock()
	defer tm.mu.Unlock()
	if tm.closed {
		return ErrAway
	}
	now := tm.t.now()
	if lost := tm.t.awake.Lost(); lost > tm.lost {
		tm.groups.With(now, func(m *coordinator.Machine) { m.Paused((lost - tm.lost).Milliseconds()) })
		tm.lost = lost
	}
	f(tm.groups, now)
	if tm.groups.Queued() {
		sched.Signal(tm.wake)
	}
	sched.Signal(tm.rearm)
	return nil
}

// change is withLog for a call that changes offsets. The call may have waited so long that its client was told of a failure and has
// committed again. The check and f share the lock, so whatever the client sends after giving up is queued later.
func (tm *term) change(ctx context.Context, f func(l *grouplog.Log, now int64)) error {
	var late error
	err := tm.withLog(func(l *grouplog.Log, now int64) {
		if late = dedup.Check(ctx); late == nil {
			f(l, now)
		}
	})
	return cmp.Or(err, late)
}

// withMachine calls f with the coordinator and handles its output.
func (tm *term) withMachine(f func(m *coordinator.Machine, now int64)) error {
	return tm.withLog(func(l *grouplog.Log, now int64) { l.With(now, func(m *coordinator.Machine) { f(m, now) }) })
}

// wait parks a request and waits for its answer. If the caller disconnects, the request
// is dropped. A caller with a budget must leave room for the requests of other agent groups.
func (tm *term) wait(ctx context.Context, budgeted bool, ask func(m *coordinator.Machine, now int64, id coordinator.RequestID)) (coordinator.Reply, error) {
	ch := make(chan coordinator.Reply, 1)
	var id coordinator.RequestID
	full, group := false, fair.Group(ctx)
	err := tm.withLog(func(l *grouplog.Log, now int64) {
		most := tm.t.cfg.MaxParked
		if full = l.Waiting() >= most || (budgeted && !fair.Admits(tm.parked[group], 1, max(l.Waiting(), tm.parked[group]), most)); full {
			return
		}
		tm.parked[group]++
		answer := func(r coordinator.Reply, ok bool) {
			if ok {
				ch <- r // does not block: the channel has room for one
			}
			close(ch) // without a reply: ErrAway
		}
		id = l.Park(now, answer, func(m *coordinator.Machine, id coordinator.RequestID) { ask(m, now, id) })
	})
	if err != nil {
		return coordinator.Reply{}, err
	}
	if full {
		return coordinator.Reply{}, ErrAway
	}
	defer tm.unpark(group)
	select {
	case r, ok := <-ch:
		if !ok {
			return r, ErrAway
		}
		return r, nil
	case <-ctx.Done():
	}
	err = tm.withLog(func(l *grouplog.Log, now int64) { l.Forget(now, id) })
	return coordinator.Reply{}, errors.Join(context.Cause(ctx), err)
}

func (tm *term) unpark(group string) {
	tm.mu.Lock()
	defer tm.mu.Unlock()
	if tm.parked[group]--; tm.parked[group] == 0 {
		delete(tm.parked, group)
	}
}

// runTimers runs the coordinator's timers, and drops groups that are empty and no longer in the state.
func (tm *term) runTimers() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	sweep := time.NewTicker(sweepInterval)
	defer sweep.Stop()
	for {
		select {
		case <-tm.ctx.Done():
			return
		case <-sweep.C:
			tm.sweep()
		case <-tm.rearm:
		case <-timer.C:
			if err := tm.withMachine(func(m *coordinator.Machine, now int64) { m.Tick(now) }); err != nil {
				return
			}
		}
		timer.Reset(tm.untilNext())
	}
}

// untilNext returns how long to wait for the next deadline, but at most clockInterval.
func (tm *term) untilNext() time.Duration {
	tm.mu.Lock()
	defer tm.mu.Unlock()
	at, ok := tm.groups.Next()
	if !ok {
		return clockInterval
	}
	return min(max(time.Duration(at-tm.t.now())*time.Millisecond, time.Millisecond), clockInterval)
}

// clockInterval is how often the coordinator's clock must be read.
const clockInterval = awake.Most / 2

// sweepInterval is the interval of sweep.
const sweepInterval = time.Minute

// sweep drops groups that have been empty for a while and are not in the state: their
// offsets have expired, or no member has finished joining.
func (tm *term) sweep() {
	var idle []string
	if tm.withMachine(func(m *coordinator.Machine, now int64) { idle = m.Idle(now - sweepInterval.Milliseconds()) }) != nil || len(idle) == 0 {
		return
	}
	known := map[string]bool{}
	err := tm.t.backend.View(tm.ctx, func(s *control.State) {
		for _, name := range idle {
			known[name] = hasGroup(s, name)
		}
	})
	if err != nil {
		tm.t.log.Debug("sweep consumer groups", "error", err)
		return
	}
	err = tm.withMachine(func(m *coordinator.Machine, now int64) {
		still := m.Idle(now - sweepInterval.Milliseconds())
		for _, name := range still {
			if stored, asked := known[name]; asked && !stored {
				m.Drop(name)
			}
		}
	})
	if err != nil {
		tm.t.log.Debug("sweep consumer groups", "error", err)
	}
}
