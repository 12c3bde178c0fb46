package control

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mergeLate is how long a merge may be due before it counts as late, in milliseconds. Workers that keep up need seconds, or a few minutes
// after a peak.
const mergeLate = 15 * 60 * 1000

// Backlog describes the merges of a share that are late.
type Backlog struct {
	Share string
	Bytes int64
	Age   time.Duration // of the oldest records
}

// Backlogs returns the shares whose workers don't keep up with merging. It reads the whole index, so call it about once a minute.
//
// A share without workers has no backlog, because nobody has asked for merges there. Workers that are new, or new to this leader, get
// mergeLate to catch up, counted from the first call that sees them.
func (c *Compactions) Backlogs(peek func(func(*State)), now int64) (all []Backlog) {
	var served map[string]bool
	peek(func(s *State) {
		if !s.clock.Frozen && s.readable(compactedLevel) {
			served = s.sharesWithWorkers()
		}
		c.forgetEnded(s)
	})
	maps.DeleteFunc(c.served, func(share string, _ int64) bool { return !served[share] })
	// A log compaction may take hours, and more workers wouldn't merge its partitions sooner.
	busy := map[topic.Partition]bool{}
	for _, t := range c.running {
		for i := range t.Runs {
			busy[t.Runs[i].Partition] = busy[t.Runs[i].Partition] || t.Log
		}
	}
	for _, share := range slices.Sorted(maps.Keys(served)) {
		if _, known := c.served[share]; !known {
			c.served[share] = now
		}
		if now-c.served[share] < mergeLate {
			continue
		}
		v := survey{config: &c.config, share: share, now: now, margin: mergeLate, busy: busy}
		paced.ReadAll(peek, v.look)
		if late := lateRuns(&c.config, v.runs, now-mergeLate); len(late) > 0 {
			b := Backlog{Share: share}
			for i := range late {
				b.Bytes, b.Age = b.Bytes+late[i].Bytes, max(b.Age, time.Duration(now-late[i].Oldest)*time.Millisecond)
			}
			all = append(all, b)
		}
	}
	return all
}

// lateRuns returns the runs whose merge was already due at the time then.
func lateRuns(c *compact.Config, runs []compact.Run, then int64) (late []compact.Run) {
	// No memory is filled by these runs, so each set of writers has one task, and only if its oldest records have waited long enough.
	fresh, _ := compact.Choose(c, runs, then, math.MaxInt64/2)
	for i := range fresh {
		late = append(late, fresh[i].Runs...)
	}
	// New segments go first, so second merges are the first to starve. They are due for many partitions at once, and workers that just
	// keep up need until the next such time. The extents of a slow partition are old as soon as they exist, so a few bytes prove nothing.
	var again []compact.Run
	bytes := int64(0)
	for _, r := range runs {
		if r.Merged && r.Entries > 1 && then-r.Newest >= 2*c.Again.Milliseconds() {
			again, bytes = append(again, r), bytes+r.Bytes
		}
	}
	if bytes < c.TaskBytes {
		return late
	}
	return append(late, again...)
}
