package records

import (
	"container/heap"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Kafka's protocol reads only forwards, and offsets don't count records: compaction, transaction markers and a filter leave gaps. So
// --last reads a window of offsets at the end of each partition, and then increasingly large ones before it, until no earlier record
// can be among the newest.

const (
	leastWindow  = 16
	windowGrowth = 4
)

// tail is the end of a partition: the records that have been read and are still among the newest.
type tail struct {
	partition partition  // from and until delimit what has not been read yet
	lines     []printout // in the order of the log
	window    []printout // of the window that is being read
	oldest    time.Time  // of the first record in the latest window that had any
	fresh     bool       // that window has had no record yet
	chosen    int        // lines at the end that are among the newest
}

// printout is a record as it is printed. The record itself would keep its whole batch in memory.
type printout struct {
	at     time.Time
	text   []byte
	record *kgo.Record // only for Consume.sample
}

// printLast prints the newest Last records of the part of the log that is read, the oldest first.
func (r *reading) printLast(ctx context.Context) error {
	var tails []*tail
	for _, p := range r.log.sorted() {
		t := &tail{partition: *p}
		t.partition.until = min(p.until, p.end)
		tails = append(tails, t)
	}
	var newest []printout
	size := max(2*(min(r.Last, r.search.total)/int64(len(tails))), leastWindow)
	for ; ; size = min(size*windowGrowth, r.search.total) {
		var open []*tail
		for _, t := range tails {
			outdone := int64(len(newest)) == r.Last && !t.oldest.IsZero() && t.oldest.Before(newest[0].at)
			if t.partition.from < t.partition.until && !outdone {
				open = append(open, t)
			}
		}
		if len(open) == 0 {
			break
		}
		if err := r.readWindows(ctx, open, size); err != nil {
			return err
		}
		newest = keepNewest(tails, r.Last)
	}
	for _, l := range newest {
		if err := r.write(l.text); err != nil {
			return err
		}
	}
	if r.sample != nil {
		return r.sample(r.decoder, newest)
	}
	return r.out.Flush()
}

// readWindows reads up to size more offsets before each tail.
func (r *reading) readWindows(ctx context.Context, tails []*tail, size int64) error {
	windows := &log{joined: true, partitions: map[partitionID]*partition{}}
	of := map[partitionID]*tail{}
	for _, t := range tails {
		p := t.partition
		p.from = max(p.from, p.until-size)
		p.next, t.partition.until, t.fresh = p.from, p.from, true
		windows.partitions[p.partitionID], of[p.partitionID] = &p, t
	}
	err := r.read(ctx, windows, false, func(p *kgo.FetchPartition, record *kgo.Record) error {
		t := of[partitionID{record.Topic, record.Partition}]
		if t.fresh {
			t.oldest, t.fresh = record.Timestamp, false
		}
		if text, found := r.render(ctx, nil, p, record); found {
			line := printout{at: record.Timestamp, text: text}
			if r.sample != nil {
				line.record = record
			}
			t.window = append(t.window, line)
			if int64(len(t.window)+len(t.lines)) > r.Last {
				t.window[0], t.window = printout{}, t.window[1:]
			}
		}
		return nil
	})
	for _, t := range tails {
		t.lines, t.window = append(t.window, t.lines...), nil
	}
	return err
}

// keepNewest returns the newest n lines, the oldest first, and drops the others. It takes them from the ends of the tails, so each
// partition keeps its order even if its timestamps don't.
func keepNewest(tails []*tail, n int64) (newest []printout) {
	var ends byEnd
	for _, t := range tails {
		if t.chosen = 0; len(t.lines) > 0 {
			ends = append(ends, t)
		}
	}
	heap.Init(&ends)
	for int64(len(newest)) < n && len(ends) > 0 {
		t := ends[0]
		newest = append(newest, t.next())
		if t.chosen++; t.chosen == len(t.lines) {
			heap.Pop(&ends)
		} else {
			heap.Fix(&ends, 0)
		}
	}
	for _, t := range tails {
		if dropped := len(t.lines) - t.chosen; dropped > 0 || int64(t.chosen) == n {
			t.lines = slices.Delete(t.lines, 0, dropped)
			t.partition.until = t.partition.from // earlier records are not among the newest either
		}
	}
	slices.Reverse(newest)
	return newest
}

// next is the last line that has not been chosen yet.
func (t *tail) next() printout { return t.lines[len(t.lines)-1-t.chosen] }

// byEnd is a heap of tails, ordered so that the top one has the newest next line.
type byEnd []*tail

func (h byEnd) Len() int      { return len(h) }
func (h byEnd) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *byEnd) Push(t any)   { *h = append(*h, t.(*tail)) }

func (h byEnd) Less(i, j int) bool {
	if order := h[i].next().at.Compare(h[j].next().at); order != 0 {
		return order > 0
	}
	return h[i].partition.compare(h[j].partition.partitionID) > 0
}

func (h *byEnd) Pop() any {
	t := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return t
}
