package control

import "github.com/isthmusdata/isthmus/internal/topic"

// ActiveProducer is a producer whose batches a partition remembers.
type ActiveProducer struct {
	ID    int64
	Epoch int16
	Last  int32 // the last sequence number placed
	At    int64 // state time of the last batch
	Open  topic.Offset
	// Ended means that the producer's latest transaction in this partition has ended.
	Ended bool
}

// ProducerList reads the producers of a partition in several calls. The state may change between the calls.
type ProducerList struct {
	partition uint64
	slots     []uint32 // the positions in producerTable.list of the producers that are still to be read
}

// ProducersOf lists the producers of a partition.
func (s *State) ProducersOf(at topic.Partition) ProducerList {
	p, ok := s.partition(at)
	if !ok || p == nil {
		return ProducerList{}
	}
	return ProducerList{partition: p.number, slots: s.producers.byPartition.slots(p.number)}
}

// Next calls f for the next listPart producers. done means that no producers are left.
func (l *ProducerList) Next(s *State, f func(ActiveProducer)) (done bool) {
	n := min(len(l.slots), listPart)
	for _, slot := range l.slots[:n] {
		// Since the listing began, the state may have forgotten the producer, and stored another producer in its place.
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

// listPart is how many list entries are read while the state is locked once. It is small, because callers look up more data for each entry.
const listPart = 1000
