package scale

import (
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Limit says how many copies of a History fit into one part of a control plane. Each copy has its own agents and partitions.
type Limit struct {
	Part   string
	Copies int
}

const (
	// longestWait is the longest time from proposing a command to applying it, for 99 in 100 commands, with which a log keeps up.
	longestWait = time.Second
	// replayFor is how long the work of all copies is replayed. A log that is overloaded by 2% then misses longestWait.
	replayFor = time.Minute
	// mostCopies bounds the search for the limit of a log.
	mostCopies = 1 << 12
)

// Capacity returns the limits of a control plane with default options and the log of cfg, the lowest first. They follow from the last
// period. Copies don't share writers, so their sizes add up, but they do share the log and the state's time.
func (r *HistoryReport) Capacity(cfg Config) []Limit {
	p, most := &r.Periods[2], base.DefaultLimits()
	within := func(limit int, used int64) int { return int(int64(limit) / max(used, 1)) }
	all := []Limit{
		{"the leader", r.logLimit(cfg)},
		{"index entries", within(most.MaxIndexEntries, p.Entries)},
		{"segments", within(most.MaxSegments, p.Segments)},
		{"the deletion queue", within(most.MaxSegments, p.Garbage)},
		{"partitions", within(most.MaxPartitions, int64(r.Config.Partitions))},
	}
	slices.SortStableFunc(all, func(a, b Limit) int { return a.Copies - b.Copies })
	return all
}

// logLimit returns the most copies with which the log keeps up, to within 1%.
func (r *HistoryReport) logLimit(cfg Config) int {
	fails := 1
	for fails < mostCopies && r.wait(cfg, fails) <= longestWait {
		fails *= 2
	}
	holds := fails / 2
	for fails-holds > max(1, holds/100) {
		if middle := (holds + fails) / 2; r.wait(cfg, middle) <= longestWait {
			holds = middle
		} else {
			fails = middle
		}
	}
	return holds
}

// wait replays the work of the last period through a log, and returns the 99th percentile of the time that a command needs. The copies
// begin at evenly spaced times of that period.
func (r *HistoryReport) wait(cfg Config, copies int) time.Duration {
	w, length := newWorld(cfg), r.Config.For/3
	var waits []time.Duration
	log := &commandLog{w: w, applied: func(entry []command) {
		for _, c := range entry {
			waits = append(waits, w.now-c.arrived)
		}
	}}
	for n := range copies {
		// Without the random part, all copies might commit at the same moments.
		from := (length/time.Duration(copies)*time.Duration(n) + time.Duration(w.rng.Int64N(int64(time.Second)))) % length
		i := sort.Search(len(r.trace), func(i int) bool { return r.trace[i].at >= from })
		var next func()
		plan := func() {
			if i == len(r.trace) {
				i, from = 0, from-length
			}
			w.queue.Add(r.trace[i].at-from, next)
		}
		next = func() {
			if x := r.trace[i]; x.bytes == 0 {
				log.hold(x.cost)
			} else {
				log.add(command{bytes: x.bytes, cost: x.cost})
			}
			i++
			plan()
		}
		plan()
	}
	for at, do, _ := w.queue.Next(); at < replayFor; at, do, _ = w.queue.Next() {
		w.now = at
		do()
	}
	log.applied(log.waiting) // these have waited at least so long
	return percentile(waits, 0.99)
}

// PrintHistories writes runs side by side, one column each. The limits are missing for writers that overlap, because copies of them
// would overlap too.
func PrintHistories(out io.Writer, runs ...*HistoryReport) error {
	t := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	line := func(name string, cell func(r *HistoryReport, last *Period) string) {
		fmt.Fprintf(t, "| %s\t", name)
		for _, r := range runs {
			fmt.Fprintf(t, "| %s\t", cell(r, &r.Periods[2]))
		}
		fmt.Fprintln(t, "|")
	}
	both := func(name string, cell func(p *Period) string) {
		line(name, func(r *HistoryReport, last *Period) string { return cell(&r.Periods[1]) + ", " + cell(last) })
	}
	seconds := func(r *HistoryReport) float64 { return (r.Config.For / 3).Seconds() }
	shares := func(r *HistoryReport, of [workKinds]time.Duration) string {
		return fmt.Sprintf("%.2f, %.2f, %.2f", of[placing].Seconds()*1000/seconds(r), of[choosing].Seconds()*1000/seconds(r), of[removing].Seconds()*1000/seconds(r))
	}
	line("MiB/s, partitions, writers", func(r *HistoryReport, _ *Period) string {
		return fmt.Sprintf("%.0f, %d, %d", float64(r.Config.Rate)/float64(units.MiB), r.Config.Partitions, r.Config.Writers)
	})
	line("---", func(*HistoryReport, *Period) string { return "---" })
	line("writers share partitions", func(r *HistoryReport, _ *Period) string {
		return map[bool]string{true: "yes", false: "no"}[r.Config.Overlap]
	})
	line("batch, KiB", func(_ *HistoryReport, p *Period) string {
		return fmt.Sprintf("%.0f", float64(p.Written)/float64(p.Rows)/1024)
	})
	line("virtual minutes", func(r *HistoryReport, _ *Period) string { return fmt.Sprintf("%.0f", r.Config.For.Minutes()) })
	both("most index entries, in the second and the last third", func(p *Period) string { return fmt.Sprint(p.Entries) })
	both("most segments, the same", func(p *Period) string { return fmt.Sprint(p.Segments) })
	both("most objects that wait for deletion, the same", func(p *Period) string { return fmt.Sprint(p.Garbage) })
	both("bytes merged for each byte written, the same", func(p *Period) string { return fmt.Sprintf("%.2f", float64(p.Merged)/float64(p.Written)) })
	line("objects stored, and deleted", func(_ *HistoryReport, p *Period) string { return fmt.Sprintf("%d, %d", p.Stored, p.Deleted) })
	line("workers that merge, on average", func(r *HistoryReport, p *Period) string {
		return fmt.Sprintf("%.2f of %d", p.Merging.Seconds()/seconds(r), r.Config.Workers)
	})
	line("refused ranges, warnings of `status`", func(r *HistoryReport, _ *Period) string { return fmt.Sprintf("%d, %d", r.Refused, len(r.Warnings)) })
	line("log, kB/s", func(r *HistoryReport, p *Period) string {
		return fmt.Sprintf("%.0f", float64(p.LogBytes)/1000/seconds(r))
	})
	line("the state is held, ms/s: placing, choosing, removing", func(r *HistoryReport, p *Period) string { return shares(r, p.Charged) })
	line("the same, measured", func(r *HistoryReport, p *Period) string { return shares(r, p.Measured) })
	line("memory of the state and snapshot, MB", func(r *HistoryReport, _ *Period) string {
		return fmt.Sprintf("%.0f, %.0f", float64(r.StateBytes)/1e6, float64(r.SnapshotBytes)/1e6)
	})
	for _, diskless := range []bool{false, true} {
		cfg := Default()
		cfg.Diskless = diskless
		line(map[bool]string{false: "**first limits with disks**", true: "**first limits, diskless**"}[diskless], func(r *HistoryReport, _ *Period) string {
			if r.Config.Overlap {
				return ""
			}
			var first []string
			for _, l := range r.Capacity(cfg)[:2] {
				first = append(first, fmt.Sprintf("%s at %.1f GiB/s", l.Part, float64(l.Copies)*float64(r.Config.Rate)/float64(units.GiB)))
			}
			return strings.Join(first, ", then ")
		})
	}
	return t.Flush()
}
