package control

import (
	"math"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Kinds of slots in the segment table.
const (
	slotFree = iota
	slotUsed
	slotDamaged // a quarantined segment
)

func (sn *Snapshot) writeSegments(e *base.Encoder) {
	e.Uint(uint64(sn.segments.Len()))
	e.Uint(uint64(sn.freeSlot))
	for i := range sn.segments.Len() {
		g := sn.segments.At(uint32(i))
		if !g.used {
			e.Uint(slotFree)
			e.Uint(uint64(g.next))
			continue
		}
		if g.damaged {
			e.Uint(slotDamaged)
		} else {
			e.Uint(slotUsed)
		}
		e.Raw(g.nonce[:])
		e.Uint(uint64(g.share))
		e.Uint(uint64(g.group))
		e.Uint(uint64(g.incarnation))
		e.Uint(uint64(g.size))
		e.Uint(g.session)
		e.Uint(g.sequence)
		if e.Version >= 20 {
			if e.Bool(!g.secret.IsZero()); !g.secret.IsZero() {
				e.Raw(g.secret[:])
			}
		}
	}
	e.Uint(uint64(sn.dead.count))
	for o := range sn.dead.all() {
		share := shareOfGarbage(o.key)
		e.Uint(o.key - garbageKey(share, 0))
		e.String(sn.names[share])
		e.String(sn.deadGroups[o.group])
		e.Uint(uint64(o.incarnation))
		e.Uint(o.session)
		e.Uint(o.sequence)
		e.Raw(o.nonce[:])
		e.Uint(uint64(o.size))
		e.Int(o.since)
	}
}

// readSegments reads the segment table and the deletion queue. For a snapshot before version 5, it returns when each segment was committed.
// Later snapshots have that time in the index entries.
func (s *State) readSegments(d *base.Decoder) (committed []int64) {
	n := d.Count("segments")
	s.index.segments.free = readSlot(d, n)
	for range n {
		var g segmentEntry
		kind := d.UpTo(slotDamaged, "segment")
		if g.used, g.damaged = kind != slotFree, kind == slotDamaged; !g.used {
			g.next = readSlot(d, n)
		} else {
			s.index.segments.used++
			d.Raw(g.nonce[:])
			g.share, g.group = s.names.ReadID(d), s.names.ReadID(d)
			g.incarnation, g.size = d.Uint32("incarnation"), d.Uint32("size")
			g.session, g.sequence = d.Uint(), d.Uint()
			g.next = cow.None
			if d.Version >= 20 && d.Bool() {
				d.Raw(g.secret[:])
			}
		}
		if d.Version < 5 {
			at := int64(0)
			if g.used {
				at = d.Int()
			}
			committed = append(committed, at)
		}
		if d.Err != nil {
			return nil
		}
		s.index.segments.slab.Append(g)
		if g.used {
			s.index.segments.count(&g, 1)
			s.budgets.chargeSegment(&g, 1)
		}
	}
	lastDead := map[uint16]uint64{} // by share
	for range d.Count("dead objects") {
		number := d.Uint()
		o := DeadObject{Object: segment.Object{Share: d.String("share"), Group: d.String("group")}}
		o.Object.ID = segment.ID{Incarnation: d.Uint32("incarnation"), Session: d.Uint(), Sequence: d.Uint()}
		d.Raw(o.Object.Nonce[:])
		o.Size, o.Since = d.Uint32("size"), d.Int()
		share, known := s.names.IDs[o.Object.Share]
		if !known || number >= 1<<48 || number <= lastDead[share] || number > s.garbage.last {
			d.Fail("dead object %d of share %q", number, o.Object.Share)
		}
		if d.Err != nil {
			return nil
		}
		lastDead[share] = number
		s.garbage.add(garbageKey(share, number), &o)
	}
	s.index.checkFree(d)
	return committed
}

// checkFree checks that the segment table's free list contains every free slot exactly once, and no used slot.
func (ix *recordIndex) checkFree(d *base.Decoder) {
	steps := 0
	for slot := ix.segments.free; d.Err == nil && slot != cow.None; slot = ix.segments.at(slot).next {
		if steps++; ix.segments.at(slot).used || steps > ix.segments.slab.Len() {
			d.Fail("free segment %d", slot)
		}
	}
	if d.Err == nil && steps+ix.segments.used != ix.segments.slab.Len() {
		d.Fail("%d segments used, %d free, of %d", ix.segments.used, steps, ix.segments.slab.Len())
	}
}

// readSlot reads a slot number of a segment table with n slots. The number may also be cow.None.
func readSlot(d *base.Decoder, n int) uint32 {
	v := d.Uint32("segment")
	if v != cow.None && int64(v) >= int64(n) {
		d.Fail("segment %d of %d", v, n)
		return cow.None
	}
	return v
}

// In a snapshot, an index entry begins with a number: these flags are its low bits, and the number of records is in the bits above.
const (
	entryHasEmpty = 1 << iota // flag: the snapshot also stores how many of the entry's offsets have no record
	entryNewEpoch             // flag: the snapshot also stores the entry's leader epoch, which differs from the previous entry's
	entryIsMarker             // flag: the entry is a marker or a mirror's gap, and the snapshot also stores its position and maxTime
	entryBits     = iota
)

// writePartition writes a partition to a snapshot. It leaves out the first offset of each index entry, because each entry begins where the
// previous entry ends.
func (sn *Snapshot) writePartition(e *base.Encoder, p *partition) {
	e.Uint(p.number)
	e.Int(p.logStart)
	e.Int(p.end)
	for _, v := range [...]int64{p.keys.clean, p.keys.last, p.keys.tombstones, p.keys.since} {
		e.Int(v)
	}
	e.Bool(p.keys.stale)
	if e.Version >= 13 {
		e.Int(p.cut)
	}
	if e.Version >= 20 {
		e.Int(p.formerEnd)
	}
	writePartitionTransactions(e, p.transactions)
	writeQuarantine(e, p.quarantined)
	e.Uint(uint64(p.entries))
	if p.entries > 0 {
		e.Int(p.logStart - p.first(&sn.blocks).base)
	}
	var before extent
	for _, x := range p.all(&sn.blocks) {
		bits := uint64(x.records) << entryBits
		if x.empty > 0 {
			bits |= entryHasEmpty
		}
		if x.epoch != before.epoch {
			bits |= entryNewEpoch
		}
		marker := x.segment == cow.None && x.position != 0
		if marker {
			bits |= entryIsMarker
		}
		e.Uint(bits)
		if x.empty > 0 {
			e.Uint(uint64(x.empty))
		}
		if x.epoch != before.epoch {
			e.Uint(uint64(x.epoch))
		}
		e.Int(x.committed - before.committed)
		before.epoch, before.committed = x.epoch, x.committed
		if marker {
			e.Uint(uint64(x.position))
			e.Int(x.maxTime)
		}
		if x.records == 0 {
			continue
		}
		e.Uint(uint64(x.length))
		e.Uint(uint64(x.position))
		e.Int(int64(x.segment) - int64(before.segment))
		e.Int(x.maxTime - before.maxTime)
		before.segment, before.maxTime = x.segment, x.maxTime
	}
}

func (r *topicReader) partition(id topic.ID, index int32) uint32 {
	s, d := r.s, r.d
	p := partition{topic: id, index: index}
	p.number, p.logStart = d.Uint(), d.Int()
	if _, twice := r.numbers[p.number]; twice || p.number > s.index.lastPartition {
		d.Fail("partition number %d", p.number)
	}
	end := d.Int()
	if d.Version >= 6 {
		p.keys = latestKeys{clean: d.Int(), last: d.Int(), tombstones: d.Int(), since: d.Int()}
	}
	if d.Version >= 10 {
		p.keys.stale = d.Bool()
	}
	if d.Version >= 13 {
		p.cut = d.Int()
	}
	if d.Version >= 20 {
		p.formerEnd = d.Int()
	}
	p.transactions = s.index.readPartitionTransactions(d)
	quarantined := readQuarantine(d)
	n := d.Count("entries")
	p.end = p.logStart
	if n > 0 {
		p.end -= d.Int()
	}
	var before extent
	for range n {
		e := r.entry(&before)
		if d.Err != nil {
			return 0
		}
		e.base = p.end
		s.append(&p, e)
	}
	if p.end != end || p.logStart > end || p.logStart < 0 {
		d.Fail("partition %s/%d: entries end at %d, not %d", id, index, p.end, end)
	}
	s.index.restoreQuarantine(d, &p, quarantined)
	slot := s.index.partitions.Push(p)
	r.numbers[p.number] = slot
	return slot
}

// entry reads an index entry. before holds the fields of the previous entry.
func (r *topicReader) entry(before *extent) (e extent) {
	d := r.d
	if d.Version < 5 {
		e.records, e.length, e.position = d.Uint32("records"), d.Uint32("length"), d.Uint32("position")
		r.place(&e, before)
		if d.Err == nil {
			e.committed, e.epoch = r.committed[e.segment], r.s.index.segments.at(e.segment).incarnation
		}
		return e
	}
	width := entryBits
	if d.Version < 8 {
		width-- // snapshots before version 8 have one flag bit fewer: they lack entryIsMarker
	}
	bits := d.UpTo(math.MaxUint32<<width|1<<width-1, "records")
	e.records = uint32(bits >> width)
	if bits&entryHasEmpty != 0 {
		e.empty = d.Uint32("offsets without a record")
	}
	if bits&entryNewEpoch != 0 {
		before.epoch = d.Uint32("epoch")
	}
	before.committed += d.Int()
	e.epoch, e.committed = before.epoch, before.committed
	if e.records == 0 {
		if e.segment, e.maxTime = cow.None, noTime; e.empty == 0 {
			d.Fail("an entry without offsets")
		}
		if width == entryBits && bits&entryIsMarker != 0 {
			e.position, e.maxTime = d.Uint32("marker"), d.Int()
		}
		return e
	}
	e.length, e.position = d.Uint32("length"), d.Uint32("position")
	r.place(&e, before)
	return e
}

// place reads an index entry's slot in the segment table and its greatest timestamp. A snapshot stores both as differences from the values
// in the parameter before, which place then updates.
func (r *topicReader) place(e, before *extent) {
	d := r.d
	slot, at := int64(before.segment)+d.Int(), before.maxTime+d.Int()
	if d.Err == nil && (slot < 0 || slot >= int64(r.s.index.segments.slab.Len()) || !r.s.index.segments.at(uint32(slot)).used) {
		d.Fail("entry in segment %d", slot)
	}
	if d.Err == nil && (e.length == 0 || e.records == 0) {
		d.Fail("empty entry")
	}
	if d.Err != nil {
		return
	}
	e.segment, e.maxTime = uint32(slot), at
	before.segment, before.maxTime = e.segment, e.maxTime
}
