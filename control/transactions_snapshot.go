package control

import (
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// writeTransactions writes the transactional ids. Their partitions are written by number.
func (sn *Snapshot) writeTransactions(e *encoder) {
	e.uint(uint64(sn.transactionals.Len()))
	sn.transactionals.Scan(func(_ string, t *transactional) bool {
		e.string(t.id)
		e.string(t.group)
		for _, v := range []int64{t.producer, int64(t.epoch), t.timeout, t.formerProducer, int64(t.formerEpoch), t.began, t.changed, t.due, t.ended.producer, int64(t.ended.epoch), t.lastSeen.producer, int64(t.lastSeen.epoch)} {
			e.int(v)
		}
		e.uint(uint64(t.phase))
		e.uint(uint64(t.ended.phase))
		e.bool(t.ended.renewed)
		e.uint(t.number)
		e.uint(uint64(len(t.parts)))
		for _, p := range t.parts {
			e.uint(p.number)
			e.int(p.first)
		}
		e.uint(uint64(t.offsets.Len()))
		t.offsets.Scan(func(_ string, o pendingOffset) bool {
			e.string(o.group)
			e.raw([]byte(o.partition))
			e.int(int64(o.offset.Offset))
			e.int(int64(o.offset.LeaderEpoch))
			e.string(o.offset.Metadata)
			e.int(o.offset.sent)
			return e.err == nil
		})
		return e.err == nil
	})
}

// read reads the transactional ids. Snapshots before version 8 have none. slots has the partitions by number.
func (tx *transactionTable) read(d *decoder, slots map[uint64]uint32) {
	if d.version < 8 {
		return
	}
	for range d.count("transactional ids") {
		t := &transactional{id: d.string("transactional id"), group: d.string("group")}
		t.producer, t.epoch, t.timeout = d.int(), d.int16("epoch"), d.int()
		t.formerProducer, t.formerEpoch = d.int(), d.int16("epoch")
		t.began, t.changed, t.due = d.int(), d.int(), d.int()
		t.ended.producer, t.ended.epoch = d.int(), d.int16("epoch")
		if t.lastSeen = noProcess; d.version >= 9 {
			t.lastSeen = process{d.int(), d.int16("epoch")}
		}
		t.phase, t.ended.phase = phase(d.upTo(uint64(aborted), "phase")), phase(d.upTo(uint64(aborted), "phase"))
		t.ended.renewed, t.number = d.bool(), d.uint()
		before := uint64(0)
		for i := range d.count("partitions") {
			p := part{number: d.uint(), first: d.int()}
			var known bool
			if p.slot, known = slots[p.number]; !known {
				p.slot = cow.None
			}
			if d.err == nil && i > 0 && p.number <= before {
				d.fail("transactional id %q: partition %d comes after %d", t.id, p.number, before)
			}
			if d.err != nil {
				return
			}
			before = p.number
			t.parts = append(t.parts, p)
		}
		for range d.count("offsets") {
			o := pendingOffset{group: d.string("group")}
			var key [partitionBytes]byte
			d.raw(key[:])
			o.partition = string(key[:])
			o.offset = CommittedOffset{Offset: topic.Offset(d.int()), LeaderEpoch: d.int32("epoch"), Metadata: d.string("metadata")}
			if d.version >= 9 {
				o.offset.sent = d.int()
			}
			if d.err == nil && len(o.group) > maxGroupName {
				d.fail("transactional id %q: a group with %d bytes", t.id, len(o.group))
			}
			if d.err != nil {
				return
			}
			t.offsets.Set(pendingKey(o.group, o.partition), o)
			tx.hold(t, o)
		}
		if _, twice := tx.byProducer[t.producer]; d.err == nil && (twice || t.due == never) {
			d.fail("transactional id %q has producer id %d", t.id, t.producer)
		}
		if d.err != nil {
			return
		}
		tx.put(t)
		tx.index(t)
		tx.budgets.of(t.group).joined += int64(len(t.parts))
		if t.phase == open {
			tx.open.Set(t.number, t.id)
		}
	}
}

func writePartitionTransactions(e *encoder, t *partitionTransactions) {
	if t == nil {
		t = &partitionTransactions{}
	}
	e.uint(uint64(len(t.open)))
	for _, o := range t.open {
		e.int(o.producer)
		e.int(o.first)
	}
	e.uint(uint64(len(t.aborted)))
	last := int64(0)
	for _, a := range t.aborted {
		for _, v := range []int64{a.producer, a.last - last, a.last - a.first, a.stable - a.last, a.removed} {
			e.int(v)
		}
		last = a.last
	}
}

func (ix *recordIndex) readPartitionTransactions(d *decoder) *partitionTransactions {
	if d.version < 8 {
		return nil
	}
	t := &partitionTransactions{}
	for range d.count("open transactions") {
		t.open = append(t.open, openTransaction{producer: d.int(), first: d.int()})
		if d.err != nil {
			return nil
		}
	}
	last := int64(0)
	for range d.count("aborted transactions") {
		a := abortedTransaction{producer: d.int()}
		a.last = last + d.int()
		a.first, a.stable, a.removed = a.last-d.int(), a.last+d.int(), d.int()
		if d.err == nil && a.last < last {
			d.fail("aborted transactions are out of order")
		}
		if d.err != nil {
			return nil
		}
		last = a.last
		t.aborted = append(t.aborted, a)
	}
	if len(t.open)+len(t.aborted) == 0 {
		return nil
	}
	ix.countTransactions(t, 1)
	return t
}
