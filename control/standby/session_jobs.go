package standby

import (
	"context"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// add adds a job that the states from an index on need, unless its segment has one. The caller holds mu.
func (s *session) add(j *job, since uint64) {
	if j.table == nil {
		if s.bySegment[j.segment] != nil {
			return
		}
		s.bySegment[j.segment] = j
	}
	j.since, s.jobs = since, append(s.jobs, j)
}

// finish removes a job. The caller holds mu.
func (s *session) finish(j *job) {
	if j.done = true; j.table == nil {
		delete(s.bySegment, j.segment)
	}
	for len(s.jobs) > 0 && s.jobs[0].done {
		s.jobs[0], s.jobs, s.started = nil, s.jobs[1:], s.started-1
	}
}

// whole returns an index up to which no state waits for a job. The caller holds mu.
func (s *session) whole() uint64 {
	if len(s.jobs) > 0 {
		return min(s.jobs[0].since-1, s.read.index)
	}
	return s.read.index
}

// startWorkers starts as many as the jobs need. The caller holds mu.
func (s *session) startWorkers(ctx context.Context) {
	for range min(len(s.jobs)-s.started, maxWorkers-s.workers) {
		s.workers++
		s.group.start(func() {
			for j := s.nextJob(ctx); j != nil; j = s.nextJob(ctx) {
				s.work(ctx, j)
			}
		})
	}
}

// nextJob returns the oldest job that has no worker. If it returns nil, the worker must end.
func (s *session) nextJob(ctx context.Context) *job {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.started < len(s.jobs) && ctx.Err() == nil {
		j := s.jobs[s.started]
		if s.started++; !j.dropped {
			return j
		}
		s.finish(j)
	}
	s.workers--
	return nil
}

func (s *session) work(ctx context.Context, j *job) {
	err := s.copier.run(ctx, j, func(err error) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		if j.err == nil && ctx.Err() == nil {
			j.failing = s.Sched.Now()
			s.Logger.Debug("a copy has failed, trying again", "error", err)
		}
		j.err = err
		return !j.dropped && !j.route.removed.Load()
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	switch j.err = err; {
	case err == nil && j.table == nil:
		delete(s.lost, segment.Key(s.Cluster, j.segment))
		s.finish(j)
	case err == nil:
		s.finish(j)
	case ctx.Err() == nil: // with a dropped job or a removed share, the state doesn't need it either
		j.failing = s.Sched.Now()
		s.gone = append(s.gone, j)
	}
}

// lose notes that the active bucket lacks a segment, or files of a table. The caller holds mu.
func (s *session) lose(r *route, key string, why error) {
	if s.lost[key] == "" {
		s.Logger.Warn("the active bucket lacks something that the cluster needs, so the standby does too", "error", why)
	}
	s.lost[key] = r.share
}
