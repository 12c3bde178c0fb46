package compact

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Config holds the thresholds for choosing compactions. Sizes are in bytes.
type Config struct {
	// Settle is how old records must be. Younger ones are in the caches of agents, which consumers at the end of the log read.
	Settle time.Duration
	// Wait is how long new segments wait until there are enough for a whole task.
	Wait time.Duration
	// Again is how long small extents of compacted segments wait until they are merged once more.
	Again time.Duration
	// Least is the smallest number of index entries of new segments for which a task is worth its requests.
	Least int
	// Small is the size below which an extent of a compacted segment is merged again. Large is the size that it should reach.
	Small, Large int64
	// Garbage is how many bytes of garbage in a segment justify rewriting the rest of it.
	Garbage int64
	// Many is the number of small extents of a partition that are merged without waiting.
	Many int
	// TaskBytes is the largest size of a task that merges compacted segments once more, and TaskRuns its number of runs.
	TaskBytes int64
	TaskRuns  int
}

// Default is the configuration for production.
func Default() Config {
	return Config{
		Settle: time.Minute, Wait: 5 * time.Minute, Again: 4 * time.Hour, Least: 8,
		Small: 64 << 20, Large: 256 << 20, Garbage: 1 << 20, Many: 128, TaskBytes: 1 << 30, TaskRuns: 8192,
	}
}

// Validate reports every fault at once.
func (c *Config) Validate() error {
	var faults []error
	for _, f := range []struct {
		name  string
		value int64
	}{
		{"settle ns", int64(c.Settle)}, {"wait ns", int64(c.Wait)}, {"again ns", int64(c.Again)}, {"least", int64(c.Least)}, {"small", c.Small},
		{"large", c.Large}, {"garbage", c.Garbage}, {"many", int64(c.Many)}, {"task bytes", c.TaskBytes}, {"task runs", int64(c.TaskRuns)},
	} {
		if f.value < 1 {
			faults = append(faults, fmt.Errorf("compaction: %s %d is not positive", f.name, f.value))
		}
	}
	return errors.Join(faults...)
}

// Run is a range of consecutive index entries of a partition that one extent can replace. Times are Unix milliseconds.
type Run struct {
	Partition topic.Partition
	Base, End topic.Offset
	Entries   int
	Bytes     int64
	// Oldest and Newest are when the first and the last of the entries were committed.
	Oldest, Newest int64
	// Merged means that the entries are in compacted segments.
	Merged bool
	// Full means that the run cannot become longer. It ends at a limit, not at the newest record.
	Full bool
	// Sparse means that one of the entries keeps alive a segment that is mostly garbage.
	Sparse bool
	// Writers are the sessions that wrote the entries, if they are in new segments.
	Writers []uint64
	// For a log compaction: before DirtyFrom, no key has two records. Tombstones before Tombstones can be removed.
	DirtyFrom, Tombstones topic.Offset
}

// Task is what one worker compacts into one segment.
type Task struct {
	Runs []Run
	// Log means a log compaction, which keeps the latest record of each key. A run is then the whole part of a partition that is old enough.
	Log bool
	// Only entries that were committed after After, and not after Until, belong to the task.
	After, Until int64
}

// Choose returns the tasks that are due at now: for new segments, and for compacted ones. memory is how many bytes a worker
// can hold.
func Choose(c *Config, runs []Run, now, memory int64) (fresh, merged []Task) {
	var small, again []Run
	for _, r := range runs {
		if r.Merged {
			again = append(again, r)
		} else {
			small = append(small, r)
		}
	}
	return chooseNew(c, small, now, memory), chooseMerged(c, again, now, memory)
}

// maxTasks bounds the tasks for segments that are compacted together. Later surveys find the rest of a long backlog.
const maxTasks = 1000

// chooseNew chooses new segments. A new segment has records of all partitions that its writer serves, and should be read
// once and as a whole. So segments whose writers serve the same partitions are compacted together.
func chooseNew(c *Config, runs []Run, now, memory int64) (tasks []Task) {
	for _, together := range byWriters(runs) {
		var bytes int64
		entries, oldest, newest := 0, together[0].Oldest, together[0].Newest
		for _, r := range together {
			bytes, entries = bytes+r.Bytes, entries+r.Entries
			oldest, newest = min(oldest, r.Oldest), max(newest, r.Newest)
		}
		n := bytes / memory
		if now-oldest >= c.Wait.Milliseconds() && entries >= c.Least {
			n = (bytes + memory - 1) / memory
		}
		n = min(n, maxTasks)
		// A worker holds only part of a long backlog at a time. Each task gets an equal part of the time.
		span := float64(newest-oldest+1) * min(1, float64(n*memory)/float64(bytes)) / float64(max(n, 1))
		for i := range n {
			tasks = append(tasks, Task{Runs: together, After: oldest - 1 + int64(float64(i)*span), Until: oldest - 1 + int64(float64(i+1)*span)})
		}
	}
	return tasks
}

// byWriters divides runs so that no writer has runs in two parts. Nor has a partition, whose runs follow each other: its log compaction
// waits for the merge as soon as all of them together have enough entries for one.
func byWriters(runs []Run) [][]Run {
	parent := map[uint64]uint64{}
	var root func(w uint64) uint64
	root = func(w uint64) uint64 {
		up, known := parent[w]
		if !known || up == w {
			parent[w] = w
			return w
		}
		parent[w] = root(up)
		return parent[w]
	}
	for i, r := range runs {
		for _, w := range r.Writers[1:] {
			parent[root(w)] = root(r.Writers[0])
		}
		if i > 0 && runs[i-1].Partition == r.Partition {
			parent[root(r.Writers[0])] = root(runs[i-1].Writers[0])
		}
	}
	var parts [][]Run
	at := map[uint64]int{}
	for _, r := range runs {
		w := root(r.Writers[0])
		i, known := at[w]
		if !known {
			i = len(parts)
			at[w] = i
			parts = append(parts, nil)
		}
		parts[i] = append(parts[i], r)
	}
	return parts
}

// chooseMerged chooses extents of compacted segments that are still small. Neighbours in the order of partitions lie next to
// each other in these segments, so a task gets neighbours.
func chooseMerged(c *Config, runs []Run, now, memory int64) (tasks []Task) {
	most := c.TaskBytes
	if memory >= 2*c.Large { // a worker stores what it can hold with one request. Tasks that fit into less memory would be too many
		most = min(most, memory)
	}
	again := c.Again.Milliseconds()
	ready := func(r *Run) bool { return r.Entries > 1 && (r.Full || r.Entries >= c.Many) }
	old := func(r *Run, age int64) bool { return (r.Entries > 1 || r.Sparse) && now-r.Oldest >= age }
	late := slices.ContainsFunc(runs, func(r Run) bool { return old(&r, again) })
	sortRuns(runs)
	var t Task
	bytes := int64(0)
	end := func() {
		if len(t.Runs) > 0 {
			t.After, t.Until = -1, now
			tasks = append(tasks, t)
		}
		t, bytes = Task{}, 0
	}
	for i := range runs {
		r := &runs[i]
		// If one run has waited long enough, those that have waited half as long join it.
		if !ready(r) && !(late && old(r, again/2)) {
			continue
		}
		// Large extents of different topics expire at different times, and would keep each other's segments alive.
		other := len(t.Runs) > 0 && t.Runs[0].Partition.Topic != r.Partition.Topic && max(bytes, r.Bytes) >= c.Small
		if other || bytes+r.Bytes > most || len(t.Runs) == c.TaskRuns {
			end()
		}
		t.Runs = append(t.Runs, *r)
		bytes += r.Bytes
	}
	end()
	return tasks
}

func sortRuns(runs []Run) {
	slices.SortFunc(runs, func(a, b Run) int { return cmp.Or(a.Partition.Compare(b.Partition), cmp.Compare(a.Base, b.Base)) })
}
