package soak

import (
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
)

const (
	shortGap = 250 * time.Millisecond // shorter waits are normal, and are not recorded
	noticed  = time.Second            // a wait of this length counts as an outage
)

// gap is a period in which a client was waiting and nothing arrived.
type gap struct {
	from, to time.Time
	reading  bool // a reader waited for records; otherwise a producer waited for acknowledgements
	whole    bool // nothing arrived at any client
}

func (g gap) length() time.Duration { return g.to.Sub(g.from) }

// watcher follows every record from the producers to the concurrent readers, and records the outages. It also fills the ledger for the
// final read. Its methods may be called concurrently.
type watcher struct {
	now func() time.Time

	mu      sync.Mutex
	sent    int64
	refused int64
	first   string // the first error that a producer got
	ledger  *bench.Ledger
	streams map[uint32]*stream
	whole   stream
	gaps    []gap
}

// stream is one producer's records in one partition, or all records.
type stream struct{ produce, read backlog }

// backlog counts what was requested and what arrived. since is when the oldest outstanding item was requested or the last one arrived,
// whichever is later. It is meaningless while nothing is outstanding.
type backlog struct {
	asked, came int64
	since       time.Time
}

func newWatcher(now func() time.Time) *watcher {
	return &watcher{now: now, ledger: bench.NewLedger(), streams: map[uint32]*stream{}}
}

// Sent implements bench.Watcher.
func (w *watcher) Sent(s bench.Stamp) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent++
	at := w.now()
	w.stream(s.Stream).produce.ask(at)
	w.whole.produce.ask(at)
}

// Acked implements bench.Watcher.
func (w *watcher) Acked(s bench.Stamp) {
	w.ledger.Acked(s.Stream, s.Sequence)
	w.mu.Lock()
	defer w.mu.Unlock()
	at, one := w.now(), w.stream(s.Stream)
	w.came(&one.produce, gap{to: at})
	w.came(&w.whole.produce, gap{to: at, whole: true})
	one.read.ask(at)
	w.whole.read.ask(at)
}

// Refused implements bench.Watcher.
func (w *watcher) Refused(s bench.Stamp, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refused++; w.first == "" {
		w.first = fmt.Sprintf("stream %d, record %d: %v", s.Stream, s.Sequence, err)
	}
	at := w.now()
	w.came(&w.stream(s.Stream).produce, gap{to: at})
	w.came(&w.whole.produce, gap{to: at, whole: true})
}

// Consumed implements bench.Watcher.
func (w *watcher) Consumed(s bench.Stamp) {
	w.mu.Lock()
	defer w.mu.Unlock()
	at := w.now()
	w.came(&w.stream(s.Stream).read, gap{to: at, reading: true})
	w.came(&w.whole.read, gap{to: at, reading: true, whole: true})
}

func (w *watcher) stream(id uint32) *stream {
	s := w.streams[id]
	if s == nil {
		s = &stream{}
		w.streams[id] = s
	}
	return s
}

// ask records one more outstanding item. A record may be read before its producer gets the acknowledgement, in which case it was never
// outstanding.
func (o *backlog) ask(at time.Time) {
	o.asked++
	if o.asked == o.came+1 {
		o.since = at
	}
}

func (o *backlog) owed(at time.Time) time.Duration {
	if o.asked <= o.came {
		return 0
	}
	return at.Sub(o.since)
}

// came records that one item arrived, and how long the wait was.
func (w *watcher) came(o *backlog, g gap) {
	if wait := o.owed(g.to); wait >= shortGap {
		g.from = o.since
		w.gaps = append(w.gaps, g)
	}
	o.came++
	o.since = g.to
}

// waiting returns the longest current wait of producers and of readers.
func (w *watcher) waiting() (produce, read time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	at := w.now()
	for _, s := range w.streams {
		produce, read = max(produce, s.produce.owed(at)), max(read, s.read.owed(at))
	}
	return produce, read
}

// between returns the gaps that end in a period, clipped to its start. A gap that continues past it belongs to another fault, because
// a fault waits until there is none.
func (w *watcher) between(from, to time.Time) []gap {
	w.mu.Lock()
	defer w.mu.Unlock()
	var found []gap
	for _, g := range w.gaps {
		if !g.to.After(from) || g.to.After(to) {
			continue
		}
		if g.from.Before(from) {
			g.from = from
		}
		found = append(found, g)
	}
	return found
}
