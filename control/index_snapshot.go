package control

import (
	"math"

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

func (sn *Snapshot) writeSegments(e *encoder) {
	e.uint(uint64(sn.segments.Len()))
	e.uint(uint64(sn.freeSlot))
	for i := range sn.segments.Len() {
		g := sn.segments.At(uint32(i))
		if !g.used {
			e.uint(slotFree)
			e.uint(uint64(g.next))
			continue
		}
		if g.damaged {
			e.uint(slotDamaged)
		} else {
			e.uint(slotUsed)
		}
		e.raw(g.nonce[:])
		e.uint(uint64(g.share))
		e.uint(uint64(g.group))
		e.uint(uint64(g.incarnation))
		e.uint(uint64(g.size))
		e.uint(g.session)
		e.uint(g.sequence)
	}
	e.uint(uint64(sn.dead.Len()))
	sn.dead.Scan(func(key uint64, o DeadObject) bool {
		e.uint(key - garbageKey(uint16(key>>48), 0))
		e.string(o.Object.Share)
		e.string(o.Object.Group)
		e.uint(uint64(o.Object.ID.Incarnation))
		e.uint(o.Object.ID.Session)
		e.uint(o.Object.ID.Sequence)
		e.raw(o.Object.Nonce[:])
		e.uint(uint64(o.Size))
		e.int(o.Since)
		return e.err == nil
	})
}

// readSegments returns when each segment was committed, if the snapshot is of a version before 5. Later ones
// have this time in the index entries.
func (s *State) readSegments(d *decoder) (committed []int64) {
	n := d.count("segments")
	s.index.segments.free = readSlot(d, n)
	for range n {
		var g segmentEntry
		kind := d.upTo(slotDamaged, "segment")
		if g.used, g.damaged = kind != slotFree, kind == slotDamaged; !g.used {
			g.next = readSlot(d, n)
		} else {
			s.index.segments.used++
			d.raw(g.nonce[:])
			g.share, g.group = s.names.readID(d), s.names.readID(d)
			g.incarnation, g.size = d.uint32("incarnation"), d.uint32("size")
			g.session, g.sequence = d.uint(), d.uint()
			g.next = cow.None
		}
		if d.version < 5 {
			at := int64(0)
			if g.used {
				at = d.int()
			}
			committed = append(committed, at)
		}
		if d.err != nil {
			return nil
		}
		s.index.segments.slab.Append(g)
		if g.used {
			s.index.segments.count(&g, 1)
			s.budgets.chargeSegment(&g, 1)
		}
	}
	for range d.count("dead objects") {
		number := d.uint()
		o := DeadObject{Object: segment.Object{Share: d.string("share"), Group: d.string("group")}}
		o.Object.ID = segment.ID{Incarnation: d.uint32("incarnation"), Session: d.uint(), Sequence: d.uint()}
		d.raw(o.Object.Nonce[:])
		o.Size, o.Since = d.uint32("size"), d.int()
		share, known := s.names.ids[o.Object.Share]
		if !known || number >= 1<<48 {
			d.fail("dead object %d of share %q", number, o.Object.Share)
		}
		if d.err != nil {
			return nil
		}
		s.garbage.objects.Set(garbageKey(share, number), o)
		s.garbage.count(share, &o, 1)
	}
	s.index.checkFree(d)
	return committed
}

// checkFree checks that the list of free slots contains only free ones, each once.
func (ix *recordIndex) checkFree(d *decoder) {
	steps := 0
	for slot := ix.segments.free; d.err == nil && slot != cow.None; slot = ix.segments.at(slot).next {
		if steps++; ix.segments.at(slot).used || steps > ix.segments.slab.Len() {
			d.fail("free segment %d", slot)
		}
	}
	if d.err == nil && steps+ix.segments.used != ix.segments.slab.Len() {
		d.fail("%d segments used, %d free, of %d", ix.segments.used, steps, ix.segments.slab.Len())
	}
}

// readSlot reads the slot of one of n segments, or cow.None.
func readSlot(d *decoder, n int) uint32 {
	v := d.uint32("segment")
	if v != cow.None && int64(v) >= int64(n) {
		d.fail("segment %d of %d", v, n)
		return cow.None
	}
	return v
}

// Bits of an entry's first number, below its number of records.
const (
	entryHasEmpty = 1 << iota // the number of offsets without a record follows
	entryNewEpoch             // the epoch differs from that of the entry before, and follows
	entryIsMarker             // it is the end of a transaction, and its other fields follow
	entryBits     = iota
)

// writePartition does not write the first offset of each entry. It follows from the entries before, because
// they cover all offsets.
func (sn *Snapshot) writePartition(e *encoder, p *partition) {
	e.uint(p.number)
	e.int(p.logStart)
	e.int(p.end)
	for _, v := range [...]int64{p.keys.clean, p.keys.last, p.keys.tombstones, p.keys.since} {
		e.int(v)
	}
	e.bool(p.keys.stale)
	if e.version >= 13 {
		e.int(p.cut)
	}
	writePartitionTransactions(e, p.transactions)
	writeQuarantine(e, p.quarantined)
	e.uint(uint64(p.entries))
	if p.entries > 0 {
		e.int(p.logStart - p.first(&sn.blocks).base)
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
		e.uint(bits)
		if x.empty > 0 {
			e.uint(uint64(x.empty))
		}
		if x.epoch != before.epoch {
			e.uint(uint64(x.epoch))
		}
		e.int(x.committed - before.committed)
		before.epoch, before.committed = x.epoch, x.committed
		if marker {
			e.uint(uint64(x.position))
			e.int(x.maxTime)
		}
		if x.records == 0 {
			continue
		}
		e.uint(uint64(x.length))
		e.uint(uint64(x.position))
		e.int(int64(x.segment) - int64(before.segment))
		e.int(x.maxTime - before.maxTime)
		before.segment, before.maxTime = x.segment, x.maxTime
	}
}

func (r *topicReader) partition(id topic.ID, index int32) uint32 {
	s, d := r.s, r.d
	p := partition{topic: id, index: index, tail: cow.None}
	p.number, p.logStart = d.uint(), d.int()
	if _, twice := r.numbers[p.number]; twice || p.number > s.index.lastPartition {
		d.fail("partition number %d", p.number)
	}
	end := d.int()
	if d.version >= 6 {
		p.keys = latestKeys{clean: d.int(), last: d.int(), tombstones: d.int(), since: d.int()}
	}
	if d.version >= 10 {
		p.keys.stale = d.bool()
	}
	if d.version >= 13 {
		p.cut = d.int()
	}
	p.transactions = s.index.readPartitionTransactions(d)
	quarantined := readQuarantine(d)
	n := d.count("entries")
	p.end = p.logStart
	if n > 0 {
		p.end -= d.int()
	}
	var before extent
	for range n {
		e := r.entry(&before)
		if d.err != nil {
			return 0
		}
		e.base = p.end
		s.append(&p, e)
	}
	if p.end != end || p.logStart > end || p.logStart < 0 {
		d.fail("partition %s/%d: entries end at %d, not %d", id, index, p.end, end)
	}
	s.index.restoreQuarantine(d, &p, quarantined)
	slot := s.index.partitions.Push(p)
	r.numbers[p.number] = slot
	return slot
}

// entry reads an index entry. before holds the fields of the previous entry.
func (r *topicReader) entry(before *extent) (e extent) {
	d := r.d
	if d.version < 5 {
		e.records, e.length, e.position = d.uint32("records"), d.uint32("length"), d.uint32("position")
		r.place(&e, before)
		if d.err == nil {
			e.committed, e.epoch = r.committed[e.segment], r.s.index.segments.at(e.segment).incarnation
		}
		return e
	}
	width := entryBits
	if d.version < 8 {
		width-- // there were no markers
	}
	bits := d.upTo(math.MaxUint32<<width|1<<width-1, "records")
	e.records = uint32(bits >> width)
	if bits&entryHasEmpty != 0 {
		e.empty = d.uint32("offsets without a record")
	}
	if bits&entryNewEpoch != 0 {
		before.epoch = d.uint32("epoch")
	}
	before.committed += d.int()
	e.epoch, e.committed = before.epoch, before.committed
	if e.records == 0 {
		if e.segment, e.maxTime = cow.None, noTime; e.empty == 0 {
			d.fail("an entry without offsets")
		}
		if width == entryBits && bits&entryIsMarker != 0 {
			e.position, e.maxTime = d.uint32("marker"), d.int()
		}
		return e
	}
	e.length, e.position = d.uint32("length"), d.uint32("position")
	r.place(&e, before)
	return e
}

// place reads in which segment an entry is, and its greatest timestamp.
func (r *topicReader) place(e, before *extent) {
	d := r.d
	slot, at := int64(before.segment)+d.int(), before.maxTime+d.int()
	if d.err == nil && (slot < 0 || slot >= int64(r.s.index.segments.slab.Len()) || !r.s.index.segments.at(uint32(slot)).used) {
		d.fail("entry in segment %d", slot)
	}
	if d.err == nil && (e.length == 0 || e.records == 0) {
		d.fail("empty entry")
	}
	if d.err != nil {
		return
	}
	e.segment, e.maxTime = uint32(slot), at
	before.segment, before.maxTime = e.segment, e.maxTime
}
