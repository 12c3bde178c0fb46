package standby

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

// A sweep lists the second bucket first, and then takes a state that is newer than the list. Processes copy only what a state has named,
// so a listed object that this state doesn't name is never named again. That holds however far ahead another process is.

// sweeper returns a function that sweeps when that is due, and looks after what earlier incarnations have left.
func (s *session) sweeper() func(context.Context) error {
	due, pause := s.Sched.Now(), step
	var failed error // of the last sweep, which is repeated at due
	return func(ctx context.Context) error {
		if err := s.settle(ctx); err != nil {
			return err
		}
		if failed != nil && s.Sched.Now() < due {
			return failed
		}
		var number uint64
		var needed, may bool
		s.locked(func() {
			number, needed, may = s.sweeps, s.swept == unswept, s.late.known && s.copied.index >= max(s.sweepAfter, 1)
		})
		if !may || (!needed && s.Sched.Now() < due) {
			return nil
		}
		failed = nil
		for _, r := range s.allRoutes() {
			if err := s.sweep(ctx, r); err != nil && !r.removed.Load() {
				failed = fmt.Errorf("sweep the copy of share %s: %w", r.share, err)
			}
			if err := s.sweepLeftovers(ctx, r); err != nil && !r.removed.Load() {
				failed = fmt.Errorf("sweep the active bucket of share %s: %w", r.share, err)
			}
		}
		s.locked(func() { s.searched = cmp.Or(s.searched, s.read.index) })
		if failed != nil {
			pause = min(2*pause, s.Limits.Check) // lists cost money
			due = s.Sched.Now() + pause
			return failed
		}
		s.locked(func() {
			if s.sweeps == number {
				s.swept = s.read.index
				if n := len(s.deletions); n > 0 {
					s.swept = max(s.swept, s.deletions[n-1].index)
				}
			}
		})
		due, pause = s.Sched.Now()+s.Limits.Sweep, step
		return nil
	}
}

// sweep queues the deletion of a share's unknown objects in the second bucket, and copies those that it lacks.
func (s *session) sweep(ctx context.Context, r *route) error {
	if err := s.prepareAndMark(ctx, r); err != nil {
		return err
	}
	listed, err := s.listSegments(ctx, r.to, r.share, s.meta.Incarnation)
	if err != nil {
		return err
	}
	files, err := listKeys(ctx, r.to, table.SharePrefix(s.Cluster, r.share), "")
	if err != nil {
		return err
	}
	var tables []*controlpb.Table
	err = s.ask(ctx, func(st *control.State) {
		s.repairSegments(st, r, listed)
		tables = slices.DeleteFunc(st.TablesWithFiles(), func(t *controlpb.Table) bool { return t.GetShare() != r.share })
	})
	if err != nil {
		return err
	}
	unknown, err := s.sweepTables(ctx, r, tables, files)
	if err != nil {
		return err
	}
	return s.queueUnknown(deletion{route: r}, listed, unknown)
}

// queueUnknown queues a deletion like d for each segment and each further key.
func (s *session) queueUnknown(d deletion, listed map[segment.Object]bool, unknown []string) error {
	for o := range listed {
		unknown = append(unknown, segment.Key(s.Cluster, o))
	}
	if slices.Sort(unknown); len(unknown) > 0 && !d.route.marked.Load() {
		return fmt.Errorf("it has %d unknown objects, and no owner marker yet: they stay until an agent with the role jobs has stored it", len(unknown))
	}
	s.locked(func() {
		index := s.read.index
		if n := len(s.deletions); n > 0 { // the queue is sorted
			index = max(index, s.deletions[n-1].index)
		}
		for _, key := range unknown {
			s.deletions = append(s.deletions, deletion{route: d.route, index: index, key: key, active: d.active})
		}
	})
	return nil
}

// repairSegments removes the segments that a state names from those that were listed, and adds jobs for those that weren't. Most of these
// were copied after the list. The caller holds mu.
func (s *session) repairSegments(st *control.State, r *route, listed map[segment.Object]bool) {
	missing := map[string]bool{}
	for _, t := range st.TablesWithFiles() {
		missing[s.prefixOf(t)] = true // until a job has copied it whole
	}
	st.EachSegment(func(o segment.Object, size uint32) bool {
		if o.Share == r.share && !listed[o] {
			missing[segment.Key(s.Cluster, o)] = true
			s.add(&job{route: r, segment: o, size: size, mayExist: true}, s.read.index)
		}
		delete(listed, o)
		return true
	})
	maps.DeleteFunc(s.lost, func(key string, l loss) bool { return l.share == r.share && !missing[key] })
}

// sweepTables returns the listed files that no table needs, and adds a job for each table that lacks some.
func (s *session) sweepTables(ctx context.Context, r *route, tables []*controlpb.Table, files []string) (unknown []string, err error) {
	needed := map[string]bool{}
	for _, t := range tables {
		prefix, lacks := s.prefixOf(t), false
		names, _, unread := s.filesOf(ctx, r, t, "")
		if unread != nil && !isGone(unread) {
			return nil, unread
		}
		for _, name := range names {
			_, there := slices.BinarySearch(files, prefix+name)
			needed[prefix+name], lacks = true, lacks || !there
		}
		wasLost := false // then only a job can tell whether the newest pointer is whole
		if s.locked(func() { _, wasLost = s.lost[prefix] }); unread == nil && !lacks && !wasLost {
			continue
		}
		moved := false
		err := s.ask(ctx, func(st *control.State) {
			now := tableOf(st, t.GetNumber())
			if moved = pointerOf(now) != pointerOf(t); now != nil {
				s.add(&job{route: r, table: now}, s.read.index)
			}
		})
		if err != nil {
			return nil, err
		}
		if unread != nil && moved {
			return nil, unread
		}
		needed[prefix] = unread != nil // the copy may have the only sound files
	}
	return slices.DeleteFunc(slices.Clone(files), func(key string) bool {
		folder, isFile := s.folderOf(r, key)
		return !isFile || needed[key] || needed[folder]
	}), nil
}
