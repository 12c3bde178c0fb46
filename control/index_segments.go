package control

import (
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// segmentEntry describes a stored object. Index entries refer to it by its slot in the segment table.
type segmentEntry struct {
	nonce       segment.Nonce
	share       uint16 // share and group are numbers that stand for names, see base.Names
	group       uint16
	incarnation uint32
	size        uint32
	next        uint32 // in a free slot: the next free slot
	used        bool
	damaged     bool // all entries of the segment are quarantined, see recordIndex.isQuarantined
	session     uint64
	sequence    uint64
	secret      segment.Secret // zero: the object is plain
	live        int64          // bytes that index entries refer to; at 0 the slot is freed
}

// compacted reports whether a worker has written the object in a compaction.
func (g *segmentEntry) compacted() bool { return g.sequence > firstTask }

// segmentTable holds the stored objects by slot. It reuses the slot that was freed last. Snapshots contain
// free slots too, so that a replay assigns the same slots.
type segmentTable struct {
	slab cow.Slab[segmentEntry]
	free uint32
	used int

	usage  []shareUsage   // indexed by the share's number in base.Names; summed from the objects, so not in snapshots
	damage map[uint32]int // by slot, the number of damaged index entries of a segment; derived from the partitions

	findings cow.Map[uint32, foundFault] // the faults that workers have found, by the object's slot
	faults   map[faultKey]int64          // how many objects have each kind of fault; counted from the field findings, so not in snapshots

	watch func(g *segmentEntry, used bool) // see State.WatchObjects; nil: nobody does
}

// shareUsage is how much is stored in a share. damaged counts the objects in which a compaction has found damage, and plain those that
// are not encrypted.
type shareUsage struct{ bytes, objects, damaged, plain int64 }

// count adds an object to its share's usage (sign 1), or subtracts it (sign -1).
func (t *segmentTable) count(g *segmentEntry, sign int64) {
	for int(g.share) >= len(t.usage) {
		t.usage = append(t.usage, shareUsage{})
	}
	t.usage[g.share].bytes += sign * int64(g.size)
	t.usage[g.share].objects += sign
	if g.secret.IsZero() {
		t.usage[g.share].plain += sign
	}
	if g.damaged {
		t.countDamaged(g, sign)
	}
}

// countDamage counts one more (sign 1) or one fewer (sign -1) damaged index entry in a segment.
func (t *segmentTable) countDamage(slot uint32, sign int) {
	if t.damage == nil {
		t.damage = map[uint32]int{}
	}
	t.damage[slot] += sign
	switch n := t.damage[slot]; {
	case n == 0:
		delete(t.damage, slot)
		t.countDamaged(t.at(slot), -1)
	case n == 1 && sign == 1:
		t.countDamaged(t.at(slot), 1)
	}
}

// countDamaged counts one more (sign 1) or one fewer (sign -1) damaged object in a share.
func (t *segmentTable) countDamaged(g *segmentEntry, sign int64) {
	t.usage[g.share].damaged += sign
	t.countFault(g, foundFault{fault: segment.Damaged}, sign)
}

func (t *segmentTable) usageOf(share uint16) (v shareUsage) {
	if int(share) < len(t.usage) {
		v = t.usage[share]
	}
	return v
}

func (t *segmentTable) at(slot uint32) *segmentEntry { return t.slab.At(slot) }

func (t *segmentTable) add(e segmentEntry) uint32 {
	e.used = true
	t.used++
	t.count(&e, 1)
	if t.watch != nil {
		t.watch(new(e), true) // a copy, or e would be allocated for every commit
	}
	if t.free == cow.None {
		return t.slab.Append(e)
	}
	slot := t.free
	t.free = t.slab.At(slot).next
	*t.slab.Mut(slot) = e
	return slot
}

func (t *segmentTable) remove(slot uint32) {
	if t.watch != nil {
		t.watch(t.slab.At(slot), false)
	}
	t.note(slot, foundFault{})
	t.count(t.slab.At(slot), -1)
	*t.slab.Mut(slot) = segmentEntry{next: t.free}
	t.free = slot
	t.used--
}

func (ix *recordIndex) object(g *segmentEntry) segment.Object {
	return segment.Object{
		Share: ix.names.ByID[g.share],
		Group: ix.names.ByID[g.group],
		ID:    segment.ID{Incarnation: g.incarnation, Session: g.session, Sequence: g.sequence},
		Nonce: g.nonce,
	}
}

// changeLive changes how many bytes of a segment the index refers to. When no such bytes are left, it queues the segment for deletion.
func (s *State) changeLive(slot uint32, bytes int64) {
	g := s.index.segments.slab.Mut(slot)
	g.live += bytes
	s.index.liveBytes += bytes
	if g.live > 0 {
		return
	}
	s.queueDeletion(DeadObject{Object: s.index.object(g), Size: g.size, Since: s.clock.StateTime})
	s.budgets.chargeSegment(g, -1)
	s.leftovers.forget(g.share, slot, s.clock.StateTime)
	s.index.segments.remove(slot)
}
