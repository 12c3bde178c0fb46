package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// later yields the index entries, starting at the log start. It skips blocks whose greatest timestamp is below *least, which the caller may
// raise between two entries. Timestamps may be out of order, so it checks the blocks one by one. Each block has up to 64 entries.
func (p *partition) later(r blockReader, least *int64) iter.Seq[extent] {
	return func(yield func(extent) bool) {
		if p.entries == 0 || p.logStart >= p.end {
			return
		}
		first := p.find(r, max(p.logStart, p.first(r).base))
		for i := first.block; i < p.blocks(); i++ {
			b := p.block(i)
			if b.maxTime < *least {
				continue
			}
			at := 0
			if i == first.block {
				at = first.at // in the first block, skip the index entries before the log start, even if one has the block's greatest timestamp
			}
			var e extent
			for entries := b.open(r); at < int(b.n); at++ {
				if entries.read(at, &e); !yield(e) {
					return
				}
			}
		}
	}
}

// byTime returns the first index entry whose greatest timestamp is at least ts. It ignores entries before the log start.
func (p *partition) byTime(r blockReader, ts int64) (extent, bool) {
	for e := range p.later(r, &ts) {
		if e.latest() >= ts {
			return e, true
		}
	}
	return extent{}, false
}

// latest returns the index entry with the partition's greatest timestamp. If several entries have it, latest returns the first.
func (p *partition) latest(r blockReader) (found extent, some bool) {
	// Most logs are sorted by time. So find the greatest timestamp of the blocks first, and then read the entries of only a few blocks.
	least := int64(noTime + 1)
	if p.entries > 0 && p.logStart < p.end {
		for i := p.find(r, max(p.logStart, p.first(r).base)).block + 1; i < p.blocks(); i++ {
			least = max(least, p.block(i).maxTime)
		}
	}
	for e := range p.later(r, &least) {
		if e.latest() >= least {
			found, some, least = e, true, e.latest()+1
		}
	}
	return found, some
}

// location converts an index entry to the form that agents read, but with its object's secret; see Reach.
func (ix *recordIndex) location(p *partition, e *extent) segment.Location {
	l := segment.Location{
		Partition:    topic.Partition{Topic: p.topic, Index: p.index},
		Base:         topic.Offset(e.base),
		Records:      e.records,
		Empty:        e.empty,
		Epoch:        e.epoch,
		Position:     e.position,
		Length:       e.length,
		MaxTimestamp: e.maxTime,
	}
	if e.segment != cow.None {
		g := ix.segments.at(e.segment)
		l.Object, l.Size, l.Stamped, l.Encryption = ix.object(g), g.size, g.compacted(), g.secret.Encryption()
	} else if l.Marker = e.marker(); l.Marker.Kind != segment.NoMarker {
		l.Position, l.MaxTimestamp = 0, e.committed
	} else {
		l.Position = 0 // a mirror's gap has no bytes, and its position names the group whose budget it uses (gapPayer); agents don't need that
	}
	return l
}
