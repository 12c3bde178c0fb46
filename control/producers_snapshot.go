package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

func (sn *Snapshot) writeProducers(e *base.Encoder) {
	e.Uint(uint64(len(sn.issueMarks)))
	for _, m := range sn.issueMarks {
		e.Int(m.at)
		e.Int(m.next)
	}
	e.Uint(uint64(sn.ids.Len()))
	sn.ids.Each(func(id *idEntry) {
		e.Int(id.id)
		e.Int(id.alias - id.id)
		e.Int(id.at)
		e.Int(int64(id.epoch))
	})
	e.Uint(uint64(sn.producers.Len()))
	sn.producers.Each(func(p *producer) {
		e.Int(p.key.id)
		e.Uint(p.key.partition)
		e.Int(p.at)
		e.Bool(p.gap)
		e.Int(int64(p.gapEpoch))
		e.Int(int64(p.gapFirst))
		e.Int(p.gapSince)
		e.Bool(p.lost)
		e.Uint(p.transaction)
		e.Bool(p.placed)
		e.Int(int64(p.epoch))
		e.Int(int64(p.firstPlaced))
		e.Int(int64(p.last))
		e.Uint(uint64(p.n))
		for _, b := range p.window[:p.n] {
			e.Int(int64(b.first))
			e.Int(int64(b.last))
			e.Int(b.offset)
		}
	})
}

func (s *State) readProducers(d *base.Decoder) {
	for range d.Count("marks") {
		s.issuer.marks = append(s.issuer.marks, issueMark{at: d.Int(), next: d.Int()})
		if d.Err != nil {
			return
		}
	}
	for range d.Count("producer ids") {
		id := idEntry{id: d.Int(), first: cow.None}
		id.alias = id.id
		if d.Version >= 4 {
			id.alias += d.Int()
		}
		id.at, id.epoch = d.Int(), d.Int16("epoch")
		if d.Err != nil {
			return
		}
		if _, twice := s.producers.idSlots[id.id]; twice || !s.issuer.issued(id.id) {
			d.Fail("producer id %d", id.id)
			return
		}
		s.producers.idSlots[id.id] = s.producers.ids.Push(id)
		s.producers.idsByGroup.push(s.producers.idSlots[id.id], id.id)
		if g := foreignProducerOf(id.id, id.alias); id.alias != id.id {
			if _, twice := s.producers.foreignIDs[g]; twice {
				d.Fail("producer id %d of another cluster", id.alias)
				return
			}
			s.producers.foreignIDs[g] = id.id
		}
	}
	for range d.Count("producers") {
		p := s.readProducer(d)
		i, ok := s.producers.idSlots[p.key.id]
		if _, twice := s.producers.slots[p.key]; d.Err == nil && (!ok || twice) {
			d.Fail("producer %d", p.key.id)
		}
		if d.Err != nil {
			return
		}
		id := s.producers.ids.Mut(i)
		p.idSlot, p.nextSame = i, id.first
		slot := s.producers.list.Push(p)
		if id.first != cow.None {
			s.producers.list.Mut(id.first).prevSame = slot
		}
		id.first = slot
		id.n++
		if p.placed {
			id.placed++
		}
		s.producers.slots[p.key] = slot
		s.producers.byPartition.add(slot, p.key.partition)
		s.budgets.chargeProducer(p.key.id, producersBudget, 1)
	}
}

func (s *State) readProducer(d *base.Decoder) producer {
	p := producer{key: producerKey{id: d.Int(), partition: d.Uint()}, prevSame: cow.None, at: d.Int()}
	p.gap, p.gapEpoch = d.Bool(), d.Int16("epoch")
	if d.Version >= 7 {
		p.gapFirst = d.Int32("sequence")
	}
	p.gapSince = d.Int()
	if d.Version >= 7 {
		p.lost = d.Bool()
	}
	if d.Version >= 8 {
		p.transaction = d.Uint()
	}
	p.placed = d.Bool()
	p.epoch = d.Int16("epoch")
	if d.Version >= 4 {
		p.firstPlaced = d.Int32("sequence")
	}
	p.last = d.Int32("sequence")
	p.n = uint8(d.UpTo(windowLen, "window"))
	for i := range p.window[:p.n] {
		p.window[i] = batch{first: d.Int32("sequence"), last: d.Int32("sequence"), offset: d.Int()}
	}
	return p
}
