package control

import (
	"maps"
	"slices"
	"sort"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// A compaction that finds damage quarantines the index entry. The entry's records stay in the index until they expire, so that readers get
// an error instead of a gap.
//
// No later compaction reads or replaces a quarantined entry. So when a log compaction ends, the entries that it skipped are still
// quarantined. Its result for the partition says nothing about their keys.

// isQuarantined reports whether compactions must skip an index entry because of damage. Before version 6 of the log's rules, damage
// quarantined all entries of a segment.
func (ix *recordIndex) isQuarantined(p *partition, e *extent) bool {
	if e.segment == cow.None {
		return false
	}
	_, found := slices.BinarySearch(p.quarantined, e.base)
	return found || ix.segments.at(e.segment).damaged
}

// quarantine marks the index entries in which a compaction found damage. It ignores entries that were replaced or removed meanwhile.
func (s *State) quarantine(l *lease, damaged []*controlpb.DamagedExtent) {
	found := map[uint32][]int64{} // the first offsets of the damaged entries, by their partition's position in the index
	for _, d := range damaged {
		_, at, ok := s.leasedPartition(l, d.GetPartition())
		if !ok {
			continue
		}
		p := s.index.partitions.At(at)
		if p.entries == 0 || d.GetBase() < p.first(&s.index.blocks).base || d.GetBase() >= p.end {
			continue
		}
		e := p.entry(&s.index.blocks, p.find(&s.index.blocks, d.GetBase()))
		switch {
		case e.segment == cow.None || string(s.index.segments.at(e.segment).nonce[:]) != string(d.GetNonce()) || s.index.isQuarantined(p, &e):
		case s.index.isMissing(&e): // the object is missing: no quarantine is needed, as compactions skip it until it is back
		case s.rules < base.QuarantineRules:
			g := s.index.segments.slab.Mut(e.segment)
			s.index.segments.count(g, -1)
			g.damaged = true
			s.index.segments.count(g, 1)
		default:
			found[at] = append(found[at], e.base)
		}
	}
	for _, at := range slices.Sorted(maps.Keys(found)) {
		slices.Sort(found[at])
		bases := slices.Compact(found[at]) // remove duplicates: a worker reports each damaged piece of an entry
		p := s.index.partitions.Mut(at)
		for _, base := range bases {
			s.index.segments.countDamage(p.entry(&s.index.blocks, p.find(&s.index.blocks, base)).segment, 1)
		}
		p.quarantined = slices.Concat(p.quarantined, bases)
		slices.Sort(p.quarantined)
	}
}

// unquarantine removes an entry from its partition's quarantine when the entry leaves the index.
func (ix *recordIndex) unquarantine(p *partition, e *extent) {
	i, found := slices.BinarySearch(p.quarantined, e.base)
	switch {
	case !found || e.segment == cow.None:
		return
	case i == 0: // the common case needs no copy: retention removes the oldest index entry
		p.quarantined = p.quarantined[1:]
	default:
		p.quarantined = slices.Concat(p.quarantined[:i], p.quarantined[i+1:])
	}
	ix.segments.countDamage(e.segment, -1)
}

// offsetRange is the range of offsets [base, end).
type offsetRange struct{ base, end int64 }

// quarantinedIn returns the offset ranges of a partition's quarantined entries, in order.
func (ix *recordIndex) quarantinedIn(share uint16, p *partition) (all []offsetRange) {
	if ix.segments.usageOf(share).damaged == 0 {
		return nil
	}
	for _, e := range p.all(&ix.blocks) {
		if ix.isQuarantined(p, &e) {
			all = append(all, offsetRange{e.base, e.end()})
		}
	}
	return all
}

// overlaps reports whether any of the sorted ranges overlaps the offsets [from, to).
func overlaps(ranges []offsetRange, from, to int64) bool {
	i := sort.Search(len(ranges), func(i int) bool { return ranges[i].end > from })
	return i < len(ranges) && ranges[i].base < to
}

func writeQuarantine(e *base.Encoder, quarantined []int64) {
	e.Uint(uint64(len(quarantined)))
	last := int64(0)
	for _, base := range quarantined {
		e.Int(base - last)
		last = base
	}
}

// readQuarantine reads which entries of a partition are quarantined. Snapshots before version 9 have none.
func readQuarantine(d *base.Decoder) (quarantined []int64) {
	if d.Version < 9 {
		return nil
	}
	last := int64(0)
	for range d.Count("damaged entries") {
		if last += d.Int(); d.Err != nil {
			return nil
		}
		quarantined = append(quarantined, last)
	}
	return quarantined
}

// restoreQuarantine quarantines entries of a partition that was just read from a snapshot.
func (ix *recordIndex) restoreQuarantine(d *base.Decoder, p *partition, quarantined []int64) {
	for i, base := range quarantined {
		if d.Err != nil {
			return
		}
		if p.entries == 0 || base < p.first(&ix.blocks).base || base >= p.end || (i > 0 && base <= quarantined[i-1]) {
			d.Fail("a damaged entry at %d", base)
			return
		}
		e := p.entry(&ix.blocks, p.find(&ix.blocks, base))
		if e.base != base || e.segment == cow.None || ix.isQuarantined(p, &e) {
			d.Fail("a damaged entry at %d", base)
			return
		}
		ix.segments.countDamage(e.segment, 1)
	}
	p.quarantined = quarantined
}

// unquarantineAll removes many entries from a partition's quarantine at once.
func (ix *recordIndex) unquarantineAll(p *partition, entries []extent) {
	gone := map[int64]bool{}
	for i := range entries {
		e := &entries[i]
		if _, found := slices.BinarySearch(p.quarantined, e.base); found && !gone[e.base] {
			gone[e.base] = true
			ix.segments.countDamage(e.segment, -1)
		}
	}
	if len(gone) > 0 {
		p.quarantined = slices.DeleteFunc(slices.Clone(p.quarantined), func(base int64) bool { return gone[base] })
	}
}

// liftQuarantine lets compactions read the given quarantined index entries again. The map's keys are partitions' positions in the index.
//
// Earlier log compactions skipped these entries, and so does any that is running. So liftQuarantine cancels the running log compactions,
// and the next one compares all keys. latestKeys.stale covers a log compaction that the leader has chosen but no worker has leased yet.
func (s *State) liftQuarantine(share string, entries map[uint32][]extent) {
	if len(entries) == 0 {
		return
	}
	for _, slot := range slices.Sorted(maps.Keys(entries)) {
		p := s.index.partitions.Mut(slot)
		s.index.unquarantineAll(p, entries[slot])
		p.keys = latestKeys{last: p.keys.last, stale: true}
	}
	s.endLeases(func(l *lease) bool {
		return l.kind == controlpb.TaskKind_TASK_KIND_LOG_COMPACTION && s.names.ByID[l.share] == share
	})
}
