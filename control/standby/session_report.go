package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// lasting is after how long an error that may pass counts as a fault.
	lasting = 15 * time.Second
	// nodeAsk is how often the control nodes at the standby's bucket must show that they still wait.
	nodeAsk = 30 * time.Second
	// maxText limits a line of a report, in bytes.
	maxText = 600
)

// fault is why a loop's work has last failed.
type fault struct {
	err    error
	since  time.Duration
	logged bool
}

func (f fault) counts(now time.Duration) bool {
	passes := mayPass(f.err) || errors.Is(f.err, objstore.ErrNotFound) || errors.Is(f.err, errSuperseded)
	return f.err != nil && (!passes || now-f.since >= lasting)
}

func (s *session) noteFault(loop string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, failing := s.faults[loop]
	if err == nil {
		if f.logged {
			s.Logger.Info("a fault has passed", "fault", f.err)
		}
		delete(s.faults, loop)
		return
	}
	if f.err = err; !failing {
		f.since = s.Sched.Now()
	}
	if !f.logged && f.counts(s.Sched.Now()) {
		f.logged = true
		s.Logger.Warn("the copy has a fault, trying again", "error", err)
	}
	s.faults[loop] = f
}

// describe returns the present report.
func (s *session) describe() *report.Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := cmp.Or(s.copied, s.found)
	r := &report.Report{
		ClusterID: s.meta.ClusterID, Incarnation: s.meta.Incarnation, Standby: s.named, Index: at.index, Time: at.time, Audit: at.audit,
		Rules: control.Rules, NodeWaited: s.nodeWaited, LateKept: s.late.keeps(), LateTopics: s.late.topics, LateChanges: s.late.changes,
		LateRepeated: s.late.repeated, LateSettled: s.late.settled != 0,
	}
	if !r.LateKept {
		r.DeletedUntil = s.deletedUntil
	}
	now := s.Sched.Now()
	for _, loop := range slices.Sorted(maps.Keys(s.faults)) {
		if f := s.faults[loop]; f.counts(now) && !slices.Contains(r.Faults, shorten(f.err.Error())) {
			r.Faults, r.KeyFails = append(r.Faults, shorten(f.err.Error())), r.KeyFails || errors.Is(f.err, errKey)
		}
	}
	if err := s.jobFault(now); err != nil && !slices.Contains(r.Faults, shorten(err.Error())) {
		r.Faults = append(r.Faults, shorten(err.Error()))
	}
	for _, l := range s.lost {
		r.Refused = r.Refused || l.refused
	}
	if len(s.lost) > 0 {
		r.Faults = append(r.Faults, shorten(fmt.Sprintf("the active bucket lacks or denies objects that the cluster needs, so the standby lacks them: %d, such as %s",
			len(s.lost), slices.Min(slices.Collect(maps.Keys(s.lost))))))
	}
	return r
}

// jobFault returns the error of the oldest job that keeps failing. The caller holds mu.
func (s *session) jobFault(now time.Duration) error {
	for _, j := range s.jobs[:s.started] {
		if !j.done && (fault{err: j.err, since: j.failing}).counts(now) && !isGone(j.err) {
			return j.err
		}
	}
	return nil
}

func shorten(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text[:min(len(text), maxText)], "\n", "; "), "")
}

func (s *session) freshAt() time.Duration { return s.position().fresh }

// reporter returns a function that reports when that is due. Commands that take access away wait for a report, so a new audit event
// makes the next one due sooner.
func (s *session) reporter() func(context.Context) error {
	var reported position
	last := s.Sched.Now() - report.Interval + 3*step // by then it usually knows about deletions and late records
	return func(ctx context.Context) error {
		copied, pause := s.position(), report.Interval
		if copied.audit != reported.audit {
			pause = step
		}
		if s.Sched.Now() < last+pause && (reported.index != 0 || copied.index == 0) {
			return nil
		}
		s.locked(s.logJobFault)
		began := s.Sched.Now()
		if err := report.Write(ctx, s.from.store, s.Cluster, s.describe()); err != nil {
			return err
		}
		reported, last = copied, began
		return nil
	}
}

// logJobFault logs once that jobs keep failing, however many do. The caller holds mu.
func (s *session) logJobFault() {
	err := s.jobFault(s.Sched.Now())
	if err != nil && !s.jobsFail {
		s.Logger.Warn("the copy has a fault, trying again", "error", err)
	}
	s.jobsFail = err != nil
}

// nodeWatcher returns a function that notes when a control node has last waited at the standby's bucket.
func (s *session) nodeWatcher() func(context.Context) error {
	marker, deleteAt, keep := report.NodeWaits(s.Cluster), sched.Never, time.Duration(0) // the first may be from long before this process
	return func(ctx context.Context) error {
		if deleteAt == sched.Never {
			since, found, err := marker.Find(ctx, s.to.store)
			if !found {
				return err
			}
			s.locked(func() { s.nodeWaited = since })
			deleteAt, keep = s.Sched.Now()+keep, nodeAsk
		}
		if s.Sched.Now() < deleteAt {
			return nil
		}
		deleteAt = sched.Never
		return s.to.store.Delete(ctx, string(marker))
	}
}
