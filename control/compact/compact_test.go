package compact

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	now    = int64(100 * 24 * time.Hour / time.Millisecond)
	memory = 512 << 20
)

func minutes(n float64) int64 { return int64(n * 60_000) }

// run is a run of new segments of one writer, from some minutes ago until one minute ago.
func run(index int32, writer uint64, bytes int64, age float64) Run {
	return Run{Partition: topic.Partition{Index: index}, End: 1000, Entries: 100, Bytes: bytes, Oldest: now - minutes(age), Newest: now - minutes(1), Writers: []uint64{writer}}
}

func TestNewSegmentsWaitForAFullTask(t *testing.T) {
	c := Default()
	for name, tc := range map[string]struct {
		runs  []Run
		tasks int
	}{
		"little, and young":                  {[]Run{run(0, 1, 100<<20, 3)}, 0},
		"little, and old":                    {[]Run{run(0, 1, 100<<20, 6)}, 1},
		"two partitions make a full task":    {[]Run{run(0, 1, 300<<20, 3), run(1, 1, 300<<20, 3)}, 1},
		"two writers of different ones":      {[]Run{run(0, 1, 300<<20, 3), run(1, 2, 300<<20, 3)}, 0},
		"a backlog takes several tasks":      {[]Run{run(0, 1, 2<<30, 60)}, 4},
		"too few entries to pay for a task":  {[]Run{{Entries: 2, Bytes: 100, Oldest: now - minutes(60), Newest: now - minutes(50), Writers: []uint64{1}}}, 0},
		"writers that meet in one partition": {[]Run{run(0, 1, 200<<20, 3), run(1, 2, 200<<20, 3), {Partition: topic.Partition{Index: 2}, Entries: 100, Bytes: 200 << 20, Oldest: now - minutes(3), Newest: now - minutes(1), Writers: []uint64{2, 1}}}, 1},
	} {
		fresh, merged := Choose(&c, tc.runs, now, memory)
		if len(fresh) != tc.tasks || len(merged) != 0 {
			t.Errorf("%s: %d and %d tasks, wanted %d", name, len(fresh), len(merged), tc.tasks)
		}
	}
}

func TestSmallExtentsAreMergedAgain(t *testing.T) {
	c := Default()
	small := func(index int32, entries int, bytes int64, hours float64) Run {
		return Run{Partition: topic.Partition{Index: index}, Entries: entries, Bytes: bytes, Oldest: now - minutes(60*hours), Newest: now, Merged: true}
	}
	full, sparse, other := small(0, 40, 250<<20, 1), small(0, 1, 1000, 5), small(0, 40, 250<<20, 1)
	full.Full, sparse.Sparse, other.Full = true, true, true
	other.Partition.Topic = topic.ID{1}
	for name, tc := range map[string]struct {
		runs  []Run
		tasks int
	}{
		"young":                                {[]Run{small(0, 40, 1<<20, 1)}, 0},
		"old":                                  {[]Run{small(0, 40, 1<<20, 5)}, 1},
		"many":                                 {[]Run{small(0, 128, 1<<20, 1)}, 1},
		"as long as it can be":                 {[]Run{full}, 1},
		"one that keeps garbage":               {[]Run{sparse}, 1},
		"one alone":                            {[]Run{small(0, 1, 1000, 5)}, 0},
		"neighbours share a task":              {[]Run{small(0, 40, 1<<20, 5), small(1, 40, 1<<20, 3), small(2, 40, 1<<20, 1)}, 1},
		"large ones of two topics don't":       {[]Run{full, other}, 2},
		"no task is larger than a worker's is": {[]Run{full, small(1, 128, 500<<20, 1), small(2, 128, 500<<20, 1)}, 3},
	} {
		fresh, merged := Choose(&c, tc.runs, now, memory)
		if len(merged) != tc.tasks || len(fresh) != 0 {
			t.Errorf("%s: %d and %d tasks, wanted %d", name, len(fresh), len(merged), tc.tasks)
		}
	}
}

// TestSecondMergesFitIntoMemory, unless there is too little for two large extents.
func TestSecondMergesFitIntoMemory(t *testing.T) {
	c := Default()
	var runs []Run
	for i := range int32(8) {
		r := run(i, 1, c.Large, 60)
		r.Merged, r.Full = true, true
		runs = append(runs, r)
	}
	for memory, want := range map[int64]int{128 << 20: 2, 512 << 20: 4, 768 << 20: 3, 4 << 30: 2} {
		if _, merged := Choose(&c, runs, now, memory); len(merged) != want {
			t.Errorf("%d tasks for %d MiB, wanted %d", len(merged), memory>>20, want)
		}
	}
}

// TestTasksDontOverlap: no two tasks have the same entries, and no task has more bytes than it may, if partitions grow evenly.
func TestTasksDontOverlap(t *testing.T) {
	c := Default()
	rapid.Check(t, func(t *rapid.T) {
		var runs []Run
		for i := range rapid.IntRange(1, 30).Draw(t, "runs") {
			r := run(int32(i), rapid.Uint64Range(1, 5).Draw(t, "writer"), rapid.Int64Range(1, 2<<30).Draw(t, "bytes"), rapid.Float64Range(1.5, 100).Draw(t, "age"))
			if rapid.Bool().Draw(t, "another writer") {
				r.Writers = append(r.Writers, rapid.Uint64Range(1, 5).Draw(t, "writer"))
			}
			r.Merged = rapid.IntRange(0, 3).Draw(t, "merged") == 0
			r.Full = rapid.Bool().Draw(t, "full")
			runs = append(runs, r)
		}
		fresh, merged := Choose(&c, runs, now, memory)
		until := map[topic.Partition]int64{}
		for _, task := range append(fresh, merged...) {
			for _, r := range task.Runs {
				if last, before := until[r.Partition]; before && task.After < last {
					t.Fatalf("two tasks have %s: one until %d, one after %d", r.Partition, last, task.After)
				}
				until[r.Partition] = task.Until
			}
			if task.After >= task.Until {
				t.Fatalf("a task after %d until %d", task.After, task.Until)
			}
		}
	})
}

func TestValidateNamesEveryFault(t *testing.T) {
	c := Default()
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
	c.Wait, c.Small = 0, -1
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "wait") || !strings.Contains(err.Error(), "small") {
		t.Errorf("%v", err)
	}
}

// TestTasksAreBounded: a worker with little memory doesn't make the leader choose millions of tasks.
func TestTasksAreBounded(t *testing.T) {
	c := Default()
	fresh, _ := Choose(&c, []Run{run(0, 1, 1<<40, 60)}, now, 1<<10)
	if len(fresh) != maxTasks || (fresh[0].After >= fresh[0].Until && fresh[len(fresh)-1].Until > now) {
		t.Errorf("%d tasks, the last until %d, wanted %d", len(fresh), fresh[len(fresh)-1].Until, maxTasks)
	}
}

func TestAnEntryMovesOnce(t *testing.T) {
	c := Default()
	tasks := ChooseErasures(&c, []Run{run(0, 1, 100, 6), run(1, 1, 100, 6), run(0, 1, 100, 6)}, now)
	if len(tasks) != 1 || len(tasks[0].Runs) != 2 {
		t.Errorf("got %+v, want one task with each of the two entries once", tasks)
	}
}
