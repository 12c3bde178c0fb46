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
	err := s.knownRefusal(j)
	if err == nil {
		err = s.copier.run(ctx, j, s.persistence(ctx, j))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch j.err = err; {
	case err == nil:
		if j.before == "" {
			delete(s.lost, s.keyOf(j))
		}
		s.finish(j)
	case ctx.Err() == nil: // with a dropped job or a removed share, the state doesn't need it either
		j.failing = s.Sched.Now()
		s.gone = append(s.gone, j)
	}
}

func (s *session) keyOf(j *job) string {
	if j.table != nil {
		return s.prefixOf(j.table)
	}
	return segment.Key(s.Cluster, j.segment)
}

// loss is a segment or a table that the copy lacks something of, because the active bucket does, or a bucket refuses it.
type loss struct {
	share string
	// replaces says that a worker has written it in place of other objects. The copy may have the only records then, so it keeps them.
	replaces bool
	refused  bool // the active bucket may have it
}

// lose notes that the copy does without a job. The caller holds mu.
func (s *session) lose(j *job) {
	if _, known := s.lost[s.keyOf(j)]; !isGone(j.err) {
		j.route.uncopied = j
	} else if !known {
		s.Logger.Warn(lacksToo, "error", j.err)
	}
	s.lost[s.keyOf(j)] = loss{share: j.route.share, replaces: j.table != nil || j.segment.ID.Sequence > segment.FirstTask, refused: !isGone(j.err)}
}

// holding returns the shares in whose second bucket nothing may be deleted. The caller holds mu.
func (s *session) holding() map[string]bool {
	shares := map[string]bool{}
	for _, l := range s.lost {
		if l.replaces && s.routes[l.share] != nil {
			shares[l.share] = true
		}
	}
	return shares
}
