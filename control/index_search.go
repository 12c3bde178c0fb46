package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// later yields the entries from the log start on, and leaves out blocks whose greatest timestamp is below least, which may rise
// meanwhile. Timestamps may be out of order, so it checks the blocks one by one; there are 64 entries in each.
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
				at = first.at // the greatest timestamp may be that of an entry before it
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

// byTime returns the first entry from the log start on whose greatest timestamp is at least ts.
func (p *partition) byTime(r blockReader, ts int64) (extent, bool) {
	for e := range p.later(r, &ts) {
		if e.latest() >= ts {
			return e, true
		}
	}
	return extent{}, false
}

// latest returns the first entry with the greatest timestamp.
func (p *partition) latest(r blockReader) (found extent, some bool) {
	// Most logs are sorted by time. So it finds the block first, and reads the entries of only a few blocks.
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

// location converts an entry to the form that agents read.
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
		l.Object, l.Size, l.Stamped = ix.object(g), g.size, g.compacted()
	} else if l.Marker = e.marker(); l.Marker.Kind != segment.NoMarker {
		l.Position, l.MaxTimestamp = 0, e.committed
	} else {
		l.Position = 0 // see gapPayer
	}
	return l
}
