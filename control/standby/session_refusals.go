package standby

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A partner chooses the KMS key of what it stores, and may own its share's buckets. So the copy does without what a bucket keeps refusing,
// unless the cluster's own account is the cause: then an older copy that is whole is worth more.

// persistence returns a function that says whether a job gets another attempt.
func (s *session) persistence(ctx context.Context, j *job) func(error) bool {
	alone := false // the last attempt was refused, and others were not
	return func(err error) bool {
		var needed, due bool
		s.locked(func() {
			if j.err == nil {
				j.failing = s.Sched.Now()
			}
			j.err, needed = err, !j.dropped && !j.route.removed.Load()
			due = s.Sched.Now()-j.failing >= lasting || j.route.uncopied != nil // or each object of the share would hold the copy up
		})
		before := alone // the first may have come just before the end of a general fault
		alone = needed && s.refusedAlone(ctx, j.route, err)
		return needed && (!due || !before || !alone)
	}
}

// refusedAlone reports whether an error needs somebody's help, and concerns only one object, or one share besides the default one.
func (s *session) refusedAlone(ctx context.Context, r *route, failed error) bool {
	if mayPass(failed) {
		return false
	}
	if r.share != topic.DefaultShare {
		claim := segment.MetaKey(s.Cluster, "cluster")
		_, from := s.from.store.GetRange(ctx, claim, 0, 1)
		_, to := s.to.store.GetRange(ctx, claim, 0, 1)
		return from == nil && to == nil
	}
	if !errors.As(failed, new(deniedRead)) || !r.prepared.Load() {
		return false
	}
	known := segment.MarkerKey(s.Cluster, r.share)
	if key := r.active.GetKmsKey(); key != "" {
		known = canary.WorkerKey(s.Cluster, r.share, key)
	}
	_, err := r.from.GetRange(ctx, known, 0, 1)
	return err == nil
}

// knownRefusal returns an error if a job need not be tried, because its share was given up before it was ever reached. Such attempts take
// turns, so they would occupy all workers.
func (s *session) knownRefusal(j *job) (err error) {
	s.locked(func() {
		if r := j.route; r.uncopied != nil && !r.prepared.Load() {
			err = r.uncopied.err
		}
	})
	return err
}

// refusalPause is the time between two attempts at what was given up.
const refusalPause = 15 * time.Second

// retryRefused tries the last job and the last deletion that each share has given up. Once one works, a sweep finds the others.
func (s *session) retryRefused(ctx context.Context) (failed error) {
	for _, r := range s.allRoutes() {
		var j *job
		var d *deletion
		s.locked(func() { j, d = r.uncopied, r.undeleted })
		if j != nil {
			if err := s.copier.run(ctx, j, func(error) bool { return false }); err != nil && !isGone(err) {
				failed = errors.Join(failed, err)
			} else {
				s.locked(func() { r.uncopied, s.sweeps, s.swept = nil, s.sweeps+1, unswept })
			}
		}
		if d != nil {
			if err := s.delete(ctx, []deletion{*d}, deletion.failed); err != nil {
				failed = errors.Join(failed, err)
			} else {
				s.locked(func() { r.undeleted, s.sweeps, s.swept = nil, s.sweeps+1, unswept })
			}
		}
	}
	return failed
}

// spareRefused is deletion.failed, but lets the deletions of other shares go on if the error needs somebody's help.
func (s *session) spareRefused(d deletion, err error) error {
	if err = d.failed(err); err == nil || mayPass(err) {
		return err
	}
	s.locked(func() { d.route.undeleted, s.spared = &d, true })
	return nil
}
