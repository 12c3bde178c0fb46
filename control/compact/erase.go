package compact

import (
	"slices"
	"time"
)

// longestEraseWait is the most that EraseWait returns, in units of Config.Wait.
const longestEraseWait = 12

// EraseWait returns how long deleted records stay in an object whose other records have the given bytes. It is the budget for clients
// that delete all the time: they can't have an object rewritten more often, and most of their records are merged by then anyway.
func (c *Config) EraseWait(live int64) time.Duration {
	return c.Wait * time.Duration(min(max(live/c.Small, 1), longestEraseWait))
}

// ChooseErasures divides runs into tasks that move them out of objects with deleted records.
func ChooseErasures(c *Config, runs []Run, now int64) (tasks []Task) {
	sortRuns(runs)
	// An entry may have two reasons to move, such as an object that is both plain and mostly garbage.
	runs = slices.CompactFunc(runs, func(a, b Run) bool { return a.Partition == b.Partition && a.Base == b.Base })
	bytes := int64(0)
	for _, r := range runs {
		if n := len(tasks); n == 0 || bytes+r.Bytes > c.TaskBytes || len(tasks[n-1].Runs) == c.TaskRuns {
			tasks, bytes = append(tasks, Task{After: -1, Until: now}), 0
		}
		t := &tasks[len(tasks)-1]
		t.Runs, bytes = append(t.Runs, r), bytes+r.Bytes
	}
	return tasks
}
