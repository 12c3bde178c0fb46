package control

import "github.com/isthmusdata/isthmus/internal/topic"

// ActiveProducer is a producer whose batches a partition remembers.
type ActiveProducer struct {
	ID    int64
	Epoch int16
	Last  int32 // sequence
	At    int64 // state time of the last batch
	Open  topic.Offset
	// Ended: the partition has the end of its latest transaction.
	Ended bool
}

// ActiveProducers returns the producers of a partition. Open is where the producer's open transaction begins, or topic.NoOffset.
func (s *State) ActiveProducers(at topic.Partition) (all []ActiveProducer) {
	list := s.ProducersOf(at)
	for done := false; !done; {
		done = list.Next(s, func(a ActiveProducer) { all = append(all, a) })
	}
	return all
}

// ProducerList reads the producers of a partition, part by part, while the state changes.
type ProducerList struct {
	partition uint64
	slots     []uint32 // that are left
}

// ProducersOf lists the producers of a partition.
func (s *State) ProducersOf(at topic.Partition) ProducerList {
	p, ok := s.partition(at)
	if !ok || p == nil {
		return ProducerList{}
	}
	return ProducerList{partition: p.number, slots: s.producers.byPartition.slots(p.number)}
}

// Next calls f for the producers of the next part. done means that there are no more.
func (l *ProducerList) Next(s *State, f func(ActiveProducer)) (done bool) {
	n := min(len(l.slots), listPart)
	for _, slot := range l.slots[:n] {
		// The state may have forgotten the producer since, and reused its slot.
		if x := s.producers.list.At(slot); x.key.partition == l.partition && x.placed {
			f(s.exportProducer(x))
		}
	}
	l.slots = l.slots[n:]
	return len(l.slots) == 0
}

func (s *State) exportProducer(x *producer) ActiveProducer {
	a := ActiveProducer{
		ID: s.producers.ids.At(x.idSlot).alias, Epoch: x.epoch, Last: x.last, At: x.at, Open: topic.NoOffset, Ended: x.transaction != 0,
	}
	t, _ := s.transactions.byID.Get(s.transactions.byProducer[x.key.id])
	if t == nil || t.phase != open {
		return a
	}
	if i, joined := t.search(x.key.partition); joined && t.parts[i].first >= 0 {
		a.Open, a.Ended = topic.Offset(t.parts[i].first), false
	}
	return a
}

// listPart is how many entries of a list are read while the state is locked once. Callers look up more for each of them.
const listPart = 1000
