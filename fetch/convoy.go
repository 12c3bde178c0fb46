package fetch

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// The members of a consumer group read different partitions from the same segments. One GET of a whole segment serves them all, but only
// if they all come by while it is cached. A member's large response can span more segments than the cache holds. So consumers that are
// near each other, and together want most of each segment, form a convoy: their responses span few segments, and the first waits for the last.

// The distances of a convoy count the bytes of whole segments, in sixteenths of the memory for history.
const (
	convoyUnits  = 16
	convoySpan   = 1  // of a response
	convoyWindow = 2  // how far a consumer may be ahead of another
	convoyAhead  = 4  // what is read ahead
	convoyReach  = 64 // how far apart consumers may be, and still come together
)

// These are fractions of each segment.
const (
	minConvoyWants = 0.5                       // with less, parts are cheaper than whole segments
	minMemberWants = minConvoyWants / maxScans // a consumer of a small topic is much faster alone
	maxMemberWants = 0.75                      // a consumer that wants more needs no others
)

const (
	sampledLocations = 8   // of each partition, to estimate what a request wants of each segment
	maxWriters       = 256 // whose scans are remembered
)

// writer is the source of segments that are numbered in sequence, and have about the same partitions.
type writer struct {
	session uint64
	share   string
}

// readers are the consumers of one writer's segments.
type readers struct {
	scans
	starvedUntil time.Duration // until then, all their convoys count as waiting for the bucket
}

// sample is what a request wants of the next segments of one writer.
type sample struct {
	first          int64 // the lowest sequence
	wanted, stored int64 // bytes
	segments       int64
}

// samples returns a sample for each writer of the request's history, and the size of all sampled segments. It leaves out compacted
// segments, which are read in pieces of one partition.
func (f *fetch) samples() (all map[writer]*sample, stored int64) {
	all = map[writer]*sample{}
	seen := map[segment.Object]bool{}
	for i := range f.parts {
		p := &f.parts[i]
		if p.code != 0 || p.view.verdict != ready {
			continue
		}
		for k := range min(len(p.view.locations), sampledLocations) {
			object, _ := p.segmentAt(k)
			if object == (segment.Object{}) {
				continue
			}
			l, w := &p.view.locations[k], writer{object.ID.Session, object.Share}
			s := all[w]
			if s == nil {
				s = &sample{first: int64(object.ID.Sequence)}
				all[w] = s
			}
			s.first, s.wanted = min(s.first, int64(object.ID.Sequence)), s.wanted+int64(l.Length)
			if !seen[object] {
				seen[object] = true
				s.stored, s.segments, stored = s.stored+int64(l.Size), s.segments+1, stored+int64(l.Size)
			}
		}
	}
	return all, stored
}

// joinConvoy notes where the consumer is in the segments of each writer, and returns these scans. If it is in a convoy, joinConvoy sets
// f.convoy, f.company and f.narrowed, and returns how long the request should wait for the others. The caller holds mu.
func (f *fetch) joinConvoy(now time.Duration, memory int64) (mine []*scan, wait time.Duration) {
	unit, writers, starved := memory/convoyUnits, f.h.planner.writers, false
	samples, stored := f.samples()
	for w, s := range samples {
		all, wants := writers[w], float64(s.wanted)/float64(max(s.stored, 1))
		if wants < minMemberWants || wants > maxMemberWants {
			continue
		}
		if all == nil {
			if len(writers) >= maxWriters {
				clear(writers)
			}
			all = new(readers)
			writers[w] = all
		}
		me := all.note(now, f.reader, s.first)
		if me == nil {
			continue
		}
		me.wants, mine = wants, append(mine, me)
		perUnit := float64(unit) * float64(s.segments) / float64(max(stored, 1)) // this writer's segments
		if reach := int64(convoyReach * perUnit); all.inConvoy(me, reach) {
			f.company, wait = append(f.company, all), max(wait, all.lead(me, max(1, int64(convoyWindow*perUnit)), reach))
			starved = starved || (now < all.starvedUntil && me.position > me.first)
		}
	}
	if len(f.company) > 0 {
		// While a convoy waits for the bucket, a full response only takes speed from the other members, and scatters them.
		f.convoy, f.narrowed = max(unit, 1), starved || keepsHalfItsSpeed(mine)
	}
	if !f.narrowed {
		return mine, 0
	}
	return mine, wait
}

// keepsHalfItsSpeed reports whether a consumer is known to be at least half as fast as with full responses and no waits. The limit on
// reading ahead applies either way. Some consumers take long for a response however small it is.
// A response is narrowed for all writers or for none, so their scans count together.
func keepsHalfItsSpeed(mine []*scan) bool {
	var read, possible float64 // segments
	for _, s := range mine {
		if s.fullSpeed > 0 {
			read, possible = read+float64(s.position-s.first), possible+s.fullSpeed*(s.at-s.since).Seconds()
		}
	}
	return possible > 0 && 2*read >= possible
}

// inConvoy reports whether a consumer has others within reach, with whom it wants most of each segment.
func (all *scans) inConvoy(me *scan, reach int64) bool {
	var others float64
	for _, s := range *all {
		if s.reader != me.reader && max(s.position-me.position, me.position-s.position) < reach {
			others += s.wants
		}
	}
	return others > 0 && others+me.wants > minConvoyWants
}

// narrow lowers the max_bytes of each partition to what it has in the span of a response.
func (f *fetch) narrow() {
	for i := range f.parts {
		p := &f.parts[i]
		within := spanning(p.view.locations, convoySpan*f.convoy)
		if p.view.tail || len(within) == len(p.view.locations) {
			continue
		}
		var bytes int64
		for k := range within {
			bytes += answerBytes(&within[k])
		}
		p.maxBytes = int32(min(int64(p.maxBytes), bytes))
	}
}

// spanning returns the first of a partition's locations whose segments have a size together, and at least one.
func spanning(locations []segment.Location, size int64) []segment.Location {
	for i := range locations {
		if l := &locations[i]; !l.Object.ID.Compacted() && (i == 0 || locations[i-1].Object != l.Object) {
			if size <= 0 && i > 0 {
				return locations[:i]
			}
			size -= int64(l.Size)
		}
	}
	return locations
}
