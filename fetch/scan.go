package fetch

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Consumers that read the same history at about the same position share what the agent reads from the bucket. If one of them gets
// further ahead than the cache reaches, the others need their own GETs. So a request waits if its consumer is that far ahead
// of another one, which is about as fast. It waits as long as the consumer took since its last request, so a consumer loses at
// most half of its speed, and only until the others have caught up or are out of reach.

// scan is the progress of one consumer through history. A position is an offset of a partition, or the sequence of a writer's segment.
type scan struct {
	reader          uint64 // its connection
	first, position int64
	since           time.Duration // of the first request
	at              time.Duration // when the latest request arrived, plus its wait
	waited          time.Duration // all its waits for others
	took            time.Duration // from the request before it, without that one's wait

	// In the scans of a writer:
	wants     float64       // the fraction of each segment that the consumer reads
	narrowed  bool          // its latest response spans few segments
	fullSpeed float64       // positions per second with the latest response that wasn't narrowed; 0: unknown
	measured  time.Duration // the scan's age at that response
}

// scans are those of one partition, or of one writer.
type scans []scan

const (
	scanIdle   = 2 * time.Second        // without a request for so long, a scan has ended
	scanReach  = 4                      // how many windows behind another consumer still counts
	maxLead    = 500 * time.Millisecond // longest wait of one request
	firstCheck = 5 * time.Second        // unless its convoy waits for the bucket, a scan's full speed is measured again at this age, and at each doubling
	maxScans   = 64                     // of a partition or a writer
)

// speed returns the positions per second that the consumer would reach without waits. It is 0 for the first request.
func (s *scan) speed() float64 {
	return float64(s.position-s.first) / max(s.at-s.since-s.waited, time.Millisecond).Seconds()
}

// note notes that a consumer reads history from a position on. It returns the consumer's scan, or nil if there are too many.
func (all *scans) note(now time.Duration, reader uint64, position int64) *scan {
	*all = slices.DeleteFunc(*all, func(s scan) bool { return now-s.at > scanIdle || (s.reader == reader && s.position > position) })
	i := slices.IndexFunc(*all, func(s scan) bool { return s.reader == reader })
	if i < 0 {
		if i = len(*all); i == maxScans {
			return nil
		}
		*all = append(*all, scan{reader: reader, first: position, position: position, since: now, at: now})
	}
	me := &(*all)[i]
	me.took = max(0, now-me.at)
	if age := now - me.since; !me.narrowed {
		me.fullSpeed, me.measured = float64(position-me.position)/max(me.took, time.Millisecond).Seconds(), age
	} else if age > max(2*me.measured, firstCheck) { // that response may have been unusually slow, as the first often is
		me.fullSpeed = 0
	}
	me.position, me.at = position, now
	return me
}

// lead returns how long a consumer should wait for others. window is how many positions it may be ahead, and reach is how far behind
// another consumer still counts.
func (all *scans) lead(me *scan, window, reach int64) time.Duration {
	if me != nil && slices.ContainsFunc(*all, func(other scan) bool {
		gap := me.position - other.position
		return gap > window && gap < reach && 2*other.speed() >= me.speed()
	}) {
		return min(me.took, maxLead)
	}
	return 0
}

// served notes how the latest request is served. All scans of the request must know, or they would blame the consumer for what one of
// them has caused.
func (s *scan) served(wait time.Duration, narrowed bool) {
	if s != nil {
		s.waited, s.at, s.narrowed = s.waited+wait, s.at+wait, narrowed
	}
}

// window estimates how many offsets at the start of a view fit in the given bytes.
func window(v *view, offset topic.Offset, bytes int64) int64 {
	last := &v.locations[len(v.locations)-1]
	return int64(float64(last.End()-offset) / float64(max(v.bytes, 1)) * float64(bytes))
}
