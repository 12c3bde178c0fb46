package standby

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const (
	// step is the pause between two reads of the journal, parts or rounds of deletions. Each costs requests, day and night.
	step = time.Second
	// glance is the pause of loops that send no request unless they have work.
	glance = 100 * time.Millisecond
	// lastEntries is how long copying goes on after a later incarnation was claimed. A switch closes the journal within that time, and its
	// clients then wait for what is left.
	lastEntries = 30 * time.Second
	// unswept is session.swept while a sweep is due.
	unswept = math.MaxUint64
)

// errSuperseded ends a session, because the next one may have to copy the other way.
var errSuperseded = errors.New("a switch, a failover or a restore has ended the incarnation that was copied")

// position is a place in the log.
type position struct {
	index uint64
	time  int64  // the state time
	audit uint64 // the number of the last event
	// fresh is a time at which the active bucket's journal had no later entry.
	fresh time.Duration
}

// session copies one incarnation in one direction. Its goroutines are the loops that run starts, and the workers.
type session struct {
	*copier
	claimed raft.Claimed // by the second bucket, before the session
	named   string       // its URL in the pair
	found   position     // at which its copy had ended
	group   *group
	end     context.CancelCauseFunc
	wake    chan struct{} // makes the follower read at once

	leftovers leftovers

	// Only the loop that follows the journal uses these.
	follower *raft.Follower
	state    *control.State
	have     *inventory // not nil: the state was replaced, and has yet to be compared with this
	known    uint64     // the state must reach this index before that

	// Only the loop that writes the copy's journal uses these.
	copy    journal.Copy
	damaged bool // the copy's journal needs a snapshot, wherever it ends
	// firstCopy is the marker that must come before any snapshot; empty: commands already know that there may be a copy.
	firstCopy report.Marker

	// The rest is guarded by mu.
	read     position  // the newest state, once it has all its jobs
	copied   position  // the copy's journal has reached it, and this process has finished all its jobs up to it
	start    *snapshot // not nil: the copy continues with it, and then with entries
	entries  []waitingEntry
	bytes    int  // of entries
	skipping bool // entries are not kept, so the copy needs a start

	periodic    *snapshot // one that replaces old parts
	periodicDue bool
	stateSize   int64

	jobs      []*job // from the oldest that isn't done, by since
	started   int    // how many of them
	workers   int
	bySegment map[segment.Object]*job
	gone      []*job // that have found something missing, until the journal tells why
	questions []*question

	deletions    []deletion // by index
	deletedUntil int64
	sweeps       uint64 // how often a sweep became due
	sweepAfter   uint64 // the index that copied must reach before
	swept        uint64 // the index at which the last sweep has ended
	spared       bool   // deletions were left out, so a sweep is due once no share holds them back
	searched     uint64 // the index at which the first sweep has ended, even with an error
	trimTo       uint64 // not 0: the index of a snapshot that has replaced parts
	late         late

	nodeWaited time.Time // as in a report

	jobsFail bool             // as last logged
	faults   map[string]fault // by loop
	lost     map[string]loss  // by the key of a segment, or the prefix of a table
}

func newSession(c *copier, claimed raft.Claimed) *session {
	s := &session{
		copier: c, claimed: claimed, group: newGroup(c.Sched), wake: make(chan struct{}, 1), copy: journal.Copy{Place: c.to.Journal(c.meta.Incarnation)},
		bySegment: map[segment.Object]*job{}, swept: unswept, faults: map[string]fault{}, lost: map[string]loss{},
	}
	s.follower = &raft.Follower{Bucket: c.from.Bucket, ClusterID: c.meta.ClusterID, Incarnation: c.meta.Incarnation, Began: s.began, Entry: s.applied}
	return s
}

// begin checks that the cluster names the second bucket, and claims that. This stops a leader that a failover has left behind there.
func (s *session) begin(ctx context.Context) (err error) {
	s.have = &inventory{}
	if err := s.follower.Read(ctx); err != nil {
		return err
	}
	if err := s.checkPair(s.state); err != nil {
		return err
	}
	if err := s.checkOldBucket(ctx); err != nil {
		return err
	}
	if err := s.to.MakeCopy(ctx, s.claimed, s.meta.ClusterID, s.meta.Incarnation); err != nil {
		return err
	}
	s.named = s.state.Pair().GetStandby().GetBucket()
	if pair := s.state.Pair(); !pair.GetCopied() {
		s.firstCopy = report.FirstCopy(s.Cluster, pair.GetSince())
	}
	s.late.note(s.state)
	s.have, s.found, err = s.readCopy(ctx)
	s.known = max(s.known, s.found.index)
	if s.damaged = errors.Is(err, journal.ErrDamaged); s.damaged {
		s.Logger.Warn("the copy's journal can't be read, so it gets a new snapshot", "error", err)
		return nil
	}
	return err
}

// run copies until ctx ends, or the session can't go on.
func (s *session) run(ctx context.Context) error {
	ctx, s.end = context.WithCancelCause(ctx)
	defer s.end(nil)
	s.loop(ctx, "follow", step, s.wake, s.follow)
	s.loop(ctx, "journal", glance, nil, s.extend)
	s.loop(ctx, "snapshots", step, nil, s.snapshots())
	s.loop(ctx, "deletions", step, nil, s.deleteDue)
	s.loop(ctx, "sweeps", step, nil, s.sweeper())
	s.loop(ctx, "refusals", refusalPause, nil, s.retryRefused)
	s.loop(ctx, "markers", report.Interval, nil, s.every(time.Minute, s.copyMarkers))
	s.loop(ctx, "secrets", report.Interval, nil, s.every(time.Minute, s.compareSecrets))
	s.loop(ctx, "archive", report.Interval, nil, s.copyArchive)
	s.loop(ctx, "claims", report.Interval, nil, s.watchClaims())
	s.loop(ctx, "nodes", report.Interval, nil, s.nodeWatcher())
	s.loop(ctx, "reports", glance, nil, s.reporter())
	s.group.wait()
	s.start.release()
	s.periodic.release()
	return context.Cause(ctx)
}

// loop repeats some work in a goroutine until ctx ends.
func (s *session) loop(ctx context.Context, name string, pause time.Duration, wake <-chan struct{}, work func(context.Context) error) {
	s.group.start(func() {
		for ctx.Err() == nil {
			err := work(ctx)
			if ctx.Err() != nil {
				return
			}
			if s.noteFault(name, err); err == nil {
				s.Sched.Wait(ctx, s.Sched.Now()+pause, wake)
			} else {
				sched.Sleep(ctx, s.Sched, max(pause, step))
			}
		}
	})
}

// every returns a function that does some work unless that has succeeded within an interval.
func (s *session) every(interval time.Duration, work func(context.Context) error) func(context.Context) error {
	due := s.Sched.Now()
	return func(ctx context.Context) error {
		if s.Sched.Now() < due {
			return nil
		}
		err := work(ctx)
		if err == nil {
			due = s.Sched.Now() + interval
		}
		return err
	}
}

// watchClaims returns a function that ends the session some time after either bucket has got a later incarnation.
func (s *session) watchClaims() func(context.Context) error {
	until := sched.Never
	return func(ctx context.Context) (failed error) {
		if s.Sched.Now() >= until {
			s.end(errSuperseded)
		}
		for _, b := range []side{s.to, s.from} {
			if superseded, err := b.Superseded(ctx, s.meta.Incarnation); superseded {
				until = min(until, s.Sched.Now()+lastEntries)
			} else if err != nil {
				failed = fmt.Errorf("read the claims in %s: %w", b.Name, err)
			}
		}
		return failed
	}
}

// stillCopy returns an error unless the second bucket is still claimed as this incarnation's copy. It comes before all deletions. A
// process may freeze in between, so it deletes only what it has chosen before the call: no later incarnation uses that.
func (s *session) stillCopy(ctx context.Context) error {
	superseded, err := s.to.Superseded(ctx, s.meta.Incarnation)
	if err != nil {
		return fmt.Errorf("read the claims in %s: %w", s.to.Name, err)
	}
	if superseded {
		return errSuperseded
	}
	return nil
}

// locked calls f under the lock.
func (s *session) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}
