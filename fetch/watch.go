package fetch

import (
	"math"
	"sort"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// placed is a location, and when this agent learned of it.
type placed struct {
	segment.Location
	at time.Duration
}

// tail is what the watch has reported about one partition: its ends, and where its latest records are.
//
// The ends come from the watch and from plans. They only move up, in whatever order these arrive, and are
// unknown before the first confirmed read (I9). recent is contiguous: a location that does not continue it replaces
// it.
type tail struct {
	confirmed bool
	live      bool // the current stream has sent an event of the partition
	logStart  topic.Offset
	high      topic.Offset
	stable    topic.Offset // the last stable offset
	recent    []placed     // oldest first

	// decided is the last stable offset according to the watch, and aborted lists the aborted transactions in recent
	// before it. A plan may know of a later one, but then transactions may have been aborted that the watch has not
	// reported yet.
	decided topic.Offset
	aborted []segment.AbortedTransaction
}

// raise applies ends from a confirmed read or from the watch.
func (t *tail) raise(logStart, high, stable topic.Offset) {
	if !t.confirmed {
		t.confirmed, t.logStart, t.high, t.stable = true, logStart, high, stable
		return
	}
	t.logStart, t.high, t.stable = max(t.logStart, logStart), max(t.high, high), max(t.stable, stable)
}

// forgetRecent forgets the locations of the latest records.
func (t *tail) forgetRecent() { t.recent, t.aborted = nil, nil }

// event applies an event of the partition. It returns how many bytes of answers are new beyond the previous high watermark,
// and by how many locations recent has grown (below 0: shrunk).
func (t *tail) event(now time.Duration, ev *segment.Event, keep int) (bytes int64, grown int) {
	before, high := len(t.recent), t.high
	first := !t.confirmed
	t.raise(ev.LogStart, ev.HighWatermark, ev.LastStable())
	if n := len(t.recent); ev.Reset || (!t.live && n > 0 && t.recent[n-1].End() != ev.HighWatermark) {
		t.forgetRecent() // transactions may have been aborted between this event and the one before
	}
	t.live, t.decided = true, ev.LastStable()
	t.aborted = append(t.aborted, ev.Aborted...)
	for i := range ev.Locations {
		l := &ev.Locations[i]
		if l.Offsets() == 0 || l.Base < 0 {
			continue
		}
		if n := len(t.recent); n > 0 {
			switch end := t.recent[n-1].End(); {
			case l.End() <= end:
				continue // already known
			case l.Base != end:
				t.forgetRecent()
				t.aborted = append(t.aborted, ev.Aborted...)
			}
		}
		t.recent = appendPlaced(t.recent, l, now-ev.Age)
		t.high = max(t.high, l.End())
		if first || l.Base >= high {
			bytes += answerBytes(l)
		}
	}
	if over := len(t.recent) - keep; over > 0 {
		t.recent = t.recent[over:]
	}
	t.forgetAborted()
	return bytes, len(t.recent) - before
}

// forgetAborted forgets the aborted transactions that ended before the recent locations.
func (t *tail) forgetAborted() {
	n := 0
	for n < len(t.aborted) && (len(t.recent) == 0 || t.aborted[n].Last < t.recent[0].Base) {
		n++
	}
	t.aborted = t.aborted[n:]
}

// maxMerged bounds a location that is merged from several, in bytes.
const maxMerged = 4 << 20

// appendPlaced appends a location that continues run. If its bytes follow those of the last one too, or neither has any,
// it merges both, except the pieces of compacted history, which readers share. The control plane places the batches of an
// idempotent producer one by one, and each would cost a read otherwise.
func appendPlaced(run []placed, l *segment.Location, now time.Duration) []placed {
	if n := len(run); n > 0 {
		last := &run[n-1]
		markers := last.Marker.Kind != segment.NoMarker || l.Marker.Kind != segment.NoMarker
		if last.Object == l.Object && last.Size == l.Size && !l.Stamped && !markers && last.Epoch == l.Epoch && last.at == now &&
			uint64(last.Position)+uint64(last.Length) == uint64(l.Position) &&
			uint64(last.Length)+uint64(l.Length) <= maxMerged && uint64(last.Records)+uint64(l.Records) <= math.MaxInt32 &&
			uint64(last.Empty)+uint64(l.Empty) <= math.MaxUint32 {
			last.Length += l.Length
			last.Records += l.Records
			last.Empty += l.Empty
			last.MaxTimestamp = max(last.MaxTimestamp, l.MaxTimestamp)
			return run
		}
	}
	return append(run, placed{Location: *l, at: now})
}

// expire drops locations older than life and returns how many.
func (t *tail) expire(now, life time.Duration) int {
	n := 0
	for n < len(t.recent) && now-t.recent[n].at >= life {
		n++
	}
	t.recent = t.recent[n:]
	if len(t.recent) == 0 {
		t.recent = nil
	}
	t.forgetAborted()
	return n
}

// find returns the recent location that contains an offset, or nil.
func (t *tail) find(offset topic.Offset) *segment.Location {
	return findPlaced(t.recent, offset)
}

// findPlaced returns the location in a contiguous run that contains an offset, or nil.
func findPlaced(run []placed, offset topic.Offset) *segment.Location {
	i := indexPlaced(run, offset)
	if i == len(run) || run[i].Base > offset {
		return nil
	}
	return &run[i].Location
}

// indexPlaced returns the index of the first location that ends after an offset.
func indexPlaced(run []placed, offset topic.Offset) int {
	return sort.Search(len(run), func(i int) bool { return run[i].End() > offset })
}
