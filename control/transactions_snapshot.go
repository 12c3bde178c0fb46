package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// writeTransactions writes the transactional ids to a snapshot. It identifies their partitions by partition number.
func (sn *Snapshot) writeTransactions(e *base.Encoder) {
	e.Uint(uint64(sn.transactionals.Len()))
	sn.transactionals.Scan(func(_ string, t *transactional) bool {
		e.String(t.id)
		e.String(t.group)
		for _, v := range []int64{t.producer, int64(t.epoch), t.timeout, t.formerProducer, int64(t.formerEpoch), t.began, t.changed, t.due, t.ended.producer, int64(t.ended.epoch), t.lastSeen.producer, int64(t.lastSeen.epoch)} {
			e.Int(v)
		}
		e.Uint(uint64(t.phase))
		e.Uint(uint64(t.ended.phase))
		e.Bool(t.ended.renewed)
		e.Uint(t.number)
		e.Uint(uint64(len(t.parts)))
		for _, p := range t.parts {
			e.Uint(p.number)
			e.Int(p.first)
		}
		e.Uint(uint64(t.offsets.Len()))
		t.offsets.Scan(func(_ string, o pendingOffset) bool {
			e.String(o.group)
			e.Raw([]byte(o.partition))
			e.Int(int64(o.offset.Offset))
			e.Int(int64(o.offset.LeaderEpoch))
			e.String(o.offset.Metadata)
			e.Int(o.offset.sent)
			return e.Err == nil
		})
		return e.Err == nil
	})
}

// read reads the transactional ids. Snapshots before version 8 have none. slots maps partition numbers to positions in the index.
func (tx *transactionTable) read(d *base.Decoder, slots map[uint64]uint32) {
	if d.Version < 8 {
		return
	}
	for range d.Count("transactional ids") {
		t := &transactional{id: d.String("transactional id"), group: d.String("group")}
		t.producer, t.epoch, t.timeout = d.Int(), d.Int16("epoch"), d.Int()
		t.formerProducer, t.formerEpoch = d.Int(), d.Int16("epoch")
		t.began, t.changed, t.due = d.Int(), d.Int(), d.Int()
		t.ended.producer, t.ended.epoch = d.Int(), d.Int16("epoch")
		if t.lastSeen = noProcess; d.Version >= 9 {
			t.lastSeen = process{d.Int(), d.Int16("epoch")}
		}
		t.phase, t.ended.phase = phase(d.UpTo(uint64(aborted), "phase")), phase(d.UpTo(uint64(aborted), "phase"))
		t.ended.renewed, t.number = d.Bool(), d.Uint()
		before := uint64(0)
		for i := range d.Count("partitions") {
			p := part{number: d.Uint(), first: d.Int()}
			var known bool
			if p.slot, known = slots[p.number]; !known {
				p.slot = cow.None
			}
			if d.Err == nil && i > 0 && p.number <= before {
				d.Fail("transactional id %q: partition %d comes after %d", t.id, p.number, before)
			}
			if d.Err != nil {
				return
			}
			before = p.number
			t.parts = append(t.parts, p)
		}
		for range d.Count("offsets") {
			o := pendingOffset{group: d.String("group")}
			var key [partitionBytes]byte
			d.Raw(key[:])
			o.partition = string(key[:])
			o.offset = CommittedOffset{Offset: topic.Offset(d.Int()), LeaderEpoch: d.Int32("epoch"), Metadata: d.String("metadata")}
			if d.Version >= 9 {
				o.offset.sent = d.Int()
			}
			if d.Err == nil && len(o.group) > base.MaxGroupName {
				d.Fail("transactional id %q: a group with %d bytes", t.id, len(o.group))
			}
			if d.Err != nil {
				return
			}
			t.offsets.Set(pendingKey(o.group, o.partition), o)
			tx.hold(t, o)
		}
		if _, twice := tx.byProducer[t.producer]; d.Err == nil && (twice || t.due == base.Never) {
			d.Fail("transactional id %q has producer id %d", t.id, t.producer)
		}
		if d.Err != nil {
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

func writePartitionTransactions(e *base.Encoder, t *partitionTransactions) {
	if t == nil {
		t = &partitionTransactions{}
	}
	e.Uint(uint64(len(t.open)))
	for _, o := range t.open {
		e.Int(o.producer)
		e.Int(o.first)
	}
	e.Uint(uint64(len(t.aborted)))
	last := int64(0)
	for _, a := range t.aborted {
		for _, v := range []int64{a.producer, a.last - last, a.last - a.first, a.stable - a.last, a.removed} {
			e.Int(v)
		}
		last = a.last
	}
}

func (ix *recordIndex) readPartitionTransactions(d *base.Decoder) *partitionTransactions {
	if d.Version < 8 {
		return nil
	}
	t := &partitionTransactions{}
	for range d.Count("open transactions") {
		t.open = append(t.open, openTransaction{producer: d.Int(), first: d.Int()})
		if d.Err != nil {
			return nil
		}
	}
	last := int64(0)
	for range d.Count("aborted transactions") {
		a := abortedTransaction{producer: d.Int()}
		a.last = last + d.Int()
		a.first, a.stable, a.removed = a.last-d.Int(), a.last+d.Int(), d.Int()
		if d.Err == nil && a.last < last {
			d.Fail("aborted transactions are out of order")
		}
		if d.Err != nil {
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
