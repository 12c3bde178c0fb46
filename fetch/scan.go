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

// scan is the progress of one consumer through the history of a partition.
type scan struct {
	reader        uint64 // its connection
	first, offset topic.Offset
	since, at     time.Duration // of the first and the latest request
}

const (
	scanIdle  = 2 * time.Second        // without a request for so long, a scan has ended
	scanReach = 4                      // how many windows behind another consumer still counts
	maxLead   = 500 * time.Millisecond // longest wait of one request
	maxScans  = 64                     // of a partition
)

// speed returns offsets per second. It is 0 for the first request.
func (s *scan) speed() float64 {
	return float64(s.offset-s.first) / max(s.at-s.since, time.Millisecond).Seconds()
}

// lead notes that a consumer reads history from an offset on, and returns how long it should wait for others. window is how many
// offsets it may be ahead.
func (t *track) lead(now time.Duration, reader uint64, offset, window topic.Offset) (wait time.Duration) {
	t.scans = slices.DeleteFunc(t.scans, func(s scan) bool { return now-s.at > scanIdle || (s.reader == reader && s.offset > offset) })
	i := slices.IndexFunc(t.scans, func(s scan) bool { return s.reader == reader })
	if i < 0 {
		if len(t.scans) < maxScans {
			t.scans = append(t.scans, scan{reader: reader, first: offset, offset: offset, since: now, at: now})
		}
		return 0
	}
	me := &t.scans[i]
	last := me.at
	me.offset, me.at = offset, now
	for k := range t.scans {
		other := &t.scans[k]
		if gap := offset - other.offset; gap > window && gap < scanReach*window && 2*other.speed() >= me.speed() {
			return min(now-last, maxLead)
		}
	}
	return 0
}

// window estimates how many offsets at the start of a view fit in the given bytes.
func window(v *view, offset topic.Offset, bytes int64) topic.Offset {
	last := &v.locations[len(v.locations)-1]
	return topic.Offset(float64(last.End()-offset) / float64(max(v.bytes, 1)) * float64(bytes))
}
