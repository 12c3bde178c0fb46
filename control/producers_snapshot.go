package control

import "github.com/isthmusdata/isthmus/control/internal/cow"

func (sn *Snapshot) writeProducers(e *encoder) {
	e.uint(uint64(len(sn.issueMarks)))
	for _, m := range sn.issueMarks {
		e.int(m.at)
		e.int(m.next)
	}
	e.uint(uint64(sn.ids.Len()))
	sn.ids.Each(func(id *idEntry) {
		e.int(id.id)
		e.int(id.alias - id.id)
		e.int(id.at)
		e.int(int64(id.epoch))
	})
	e.uint(uint64(sn.producers.Len()))
	sn.producers.Each(func(p *producer) {
		e.int(p.key.id)
		e.uint(p.key.partition)
		e.int(p.at)
		e.bool(p.gap)
		e.int(int64(p.gapEpoch))
		e.int(int64(p.gapFirst))
		e.int(p.gapSince)
		e.bool(p.lost)
		e.uint(p.transaction)
		e.bool(p.placed)
		e.int(int64(p.epoch))
		e.int(int64(p.firstPlaced))
		e.int(int64(p.last))
		e.uint(uint64(p.n))
		for _, b := range p.window[:p.n] {
			e.int(int64(b.first))
			e.int(int64(b.last))
			e.int(b.offset)
		}
	})
}

func (s *State) readProducers(d *decoder) {
	for range d.count("marks") {
		s.issuer.marks = append(s.issuer.marks, issueMark{at: d.int(), next: d.int()})
		if d.err != nil {
			return
		}
	}
	for range d.count("producer ids") {
		id := idEntry{id: d.int(), first: cow.None}
		id.alias = id.id
		if d.version >= 4 {
			id.alias += d.int()
		}
		id.at, id.epoch = d.int(), d.int16("epoch")
		if d.err != nil {
			return
		}
		if _, twice := s.producers.idSlots[id.id]; twice || !s.issuer.issued(id.id) {
			d.fail("producer id %d", id.id)
			return
		}
		s.producers.idSlots[id.id] = s.producers.ids.Push(id)
		s.producers.idsByGroup.push(s.producers.idSlots[id.id], id.id)
		if g := foreignProducerOf(id.id, id.alias); id.alias != id.id {
			if _, twice := s.producers.foreignIDs[g]; twice {
				d.fail("producer id %d of another cluster", id.alias)
				return
			}
			s.producers.foreignIDs[g] = id.id
		}
	}
	for range d.count("producers") {
		p := s.readProducer(d)
		i, ok := s.producers.idSlots[p.key.id]
		if _, twice := s.producers.slots[p.key]; d.err == nil && (!ok || twice) {
			d.fail("producer %d", p.key.id)
		}
		if d.err != nil {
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

func (s *State) readProducer(d *decoder) producer {
	p := producer{key: producerKey{id: d.int(), partition: d.uint()}, prevSame: cow.None, at: d.int()}
	p.gap, p.gapEpoch = d.bool(), d.int16("epoch")
	if d.version >= 7 {
		p.gapFirst = d.int32("sequence")
	}
	p.gapSince = d.int()
	if d.version >= 7 {
		p.lost = d.bool()
	}
	if d.version >= 8 {
		p.transaction = d.uint()
	}
	p.placed = d.bool()
	p.epoch = d.int16("epoch")
	if d.version >= 4 {
		p.firstPlaced = d.int32("sequence")
	}
	p.last = d.int32("sequence")
	p.n = uint8(d.upTo(windowLen, "window"))
	for i := range p.window[:p.n] {
		p.window[i] = batch{first: d.int32("sequence"), last: d.int32("sequence"), offset: d.int()}
	}
	return p
}
