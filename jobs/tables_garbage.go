package jobs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/table"
)

// The prefix of a table contains its UUID, so no other cluster uses it, and deletions need no owner marker.

// deleteGarbage deletes the files that the task names.
func (j *tableJob) deleteGarbage(ctx context.Context) error {
	left, err := j.deleteFiles(ctx, j.Delete)
	if j.result.Deleted = len(j.Delete); len(left) > 0 {
		j.result.Deleted = int(left[0])
	}
	return err
}

func (j *tableJob) deleteFiles(ctx context.Context, names []string) (left []uint32, err error) {
	t := Task{Share: j.share, Keys: make([]string, len(names))}
	for i, name := range names {
		t.Keys[i] = j.Prefix + name
	}
	return j.deleter.delete(ctx, t)
}

// eachFile lists the table's files, and calls f with each page of names.
func (j *tableJob) eachFile(ctx context.Context, f func(names []string) error) error {
	for after, more := "", true; more; {
		var page []objstore.Info
		err := j.w.attempt(ctx, func(ctx context.Context) (err error) {
			page, more, err = j.in.store.List(ctx, j.Prefix, after, j.w.cfg.PageKeys)
			return err
		})
		if err != nil {
			return fmt.Errorf("list %s: %w", j.Prefix, err)
		}
		var names []string
		for _, info := range page {
			if name := strings.TrimPrefix(info.Key, j.Prefix); table.IsFile(name) {
				names = append(names, name)
			}
			after = info.Key
		}
		if err := f(names); err != nil {
			return err
		}
	}
	return nil
}

// maxSwept is after how many snapshots a task sweeps no further table. A sweep reads two files for each, and all tables wait for it.
const maxSwept = 1000

// toSweep returns the tables that a task sweeps.
func toSweep(jobs []*tableJob) (chosen []*tableJob) {
	left := maxSwept
	for _, j := range jobs {
		if j.Sweep && j.table != nil && left > 0 {
			chosen, left = append(chosen, j), left-j.table.Snapshots()
		}
	}
	return chosen
}

// tryToSweep must list the files before the task stores any.
func (j *tableJob) tryToSweep(ctx context.Context) {
	if err := j.sweep(ctx); err != nil {
		j.faults = append(j.faults, err)
	}
}

// sweep reports the files that no kept snapshot needs, such as those of tasks that failed. None of them can become part of the table:
// a share has one task at a time, and if a later one has begun, this result is refused.
//
// Of too many files, it reports a random sample. Those that already wait for deletion would hide all that sort after them. The task names
// these only for an erasure, which must know that no file is left.
func (j *tableJob) sweep(ctx context.Context) error {
	needed, err := j.table.Referenced(ctx)
	if err != nil {
		return err
	}
	slices.Sort(j.Waiting)
	var found uint64
	err = j.eachFile(ctx, func(names []string) error {
		for _, name := range names {
			if _, waits := slices.BinarySearch(j.Waiting, table.HashOfName(name)); waits || needed[name] {
				continue
			}
			if found++; found <= table.MaxSweptFiles {
				j.result.Garbage = append(j.result.Garbage, name)
			} else if i := j.w.sched.Rand() % found; i < table.MaxSweptFiles {
				j.result.Garbage[i] = name
			}
		}
		return nil
	})
	j.result.Swept = err == nil
	j.result.SweptAll = j.result.Swept && len(j.Erasures) > 0 && found <= table.MaxSweptFiles
	return err
}

// purge deletes all files of a dropped table.
func (j *tableJob) purge(ctx context.Context) error {
	err := j.eachFile(ctx, func(names []string) error {
		_, err := j.deleteFiles(ctx, names)
		return err
	})
	j.result.Purged = err == nil
	return err
}
