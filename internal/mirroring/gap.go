package mirroring

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// A failover skips offsets. Flink and Spark keep their own, which may lie in the records that the mirror never got. If new records took
// those offsets, such readers would miss them.
const (
	// MinSkip is the fewest offsets that an estimate skips.
	MinSkip = 10_000
	// MaxSkip bounds all offsets that a failover leaves without records in a partition, and so the index entries for them.
	MaxSkip = 1 << 35
	// Silence is how long a source must not have answered before a failover.
	Silence = 30 * time.Second
)

// RateWindow is the time over which a partition's rate is measured, in milliseconds.
const RateWindow = 10 * 60_000

// In milliseconds: the usual and the least time between two noted ends.
const endEvery, firstEndAfter = 60_000, 2000

// LastEnd returns the latest noted end of a partition's source, and when it was read. That time is 0 if there is none.
func LastEnd(p *mirrorpb.Position) (end, at int64) {
	if n := len(p.GetSourceEnds()); n > 0 {
		return p.GetSourceEnds()[n-1], p.GetSourceTimes()[n-1]
	}
	return 0, 0
}

// EndIsDue reports whether the state should note an end that was read at the time seen. So a new leader knows a lost source's rate and its
// last answer, but a source that stays idle causes no writes.
func EndIsDue(p *mirrorpb.Position, end, seen, now int64) bool {
	last, at := LastEnd(p)
	switch since := seen - at; {
	case at == 0:
		return true
	case now-seen >= 2*SeenLife.Milliseconds(): // the source has stopped answering. Its agent says this only until ReportLife is over
		return since >= firstEndAfter/2
	case end != last: // sooner at first, or a young mirror would have no rate
		return since >= min(max(at-p.GetSourceTimes()[0], firstEndAfter), endEvery)
	default: // the rate has fallen to zero
		return since >= RateWindow && end != p.GetSourceEnds()[0]
	}
}

// NoteEnd adds an end of the source to a position, unless it has a later one. It keeps the last end from before the window of the rate,
// and about one for each minute since.
func NoteEnd(p *mirrorpb.Position, end, seen int64) {
	if _, at := LastEnd(p); seen <= at {
		return
	}
	ends, times := slices.Clone(p.GetSourceEnds()), slices.Clone(p.GetSourceTimes())
	if n := len(times) - 1; n > 0 && times[n]-times[n-1] < endEvery {
		ends, times = ends[:n], times[:n]
	}
	ends, times = append(ends, end), append(times, seen)
	for len(times) > 2 && seen-times[1] >= RateWindow {
		ends, times = ends[1:], times[1:]
	}
	p.SourceEnds, p.SourceTimes = ends, times
}

// KnownEnd returns the offset that a partition's source is known to have reached.
func KnownEnd(p *mirrorpb.Position) int64 {
	end, _ := LastEnd(p)
	return max(end, p.GetNext())
}

// ResumeAt returns the first offset for new records after a failover. It skips twice the offsets that the source would have used since
// its last answer, at its rate before that.
func ResumeAt(p *mirrorpb.Position, now int64) int64 {
	var estimate float64
	if end, at := LastEnd(p); len(p.GetSourceEnds()) > 1 {
		rate := float64(end-p.GetSourceEnds()[0]) / float64(min(at-p.GetSourceTimes()[0], RateWindow))
		estimate = min(2*rate*float64(max(now-at, 0)), MaxSkip/2)
	}
	return KnownEnd(p) + int64(max(estimate, MinSkip))
}
