package control

import (
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TransactionState is the state of a transactional id, by Kafka's name.
type TransactionState string

const (
	TransactionEmpty     TransactionState = "Empty"
	TransactionOngoing   TransactionState = "Ongoing"
	TransactionCommitted TransactionState = "CompleteCommit"
	TransactionAborted   TransactionState = "CompleteAbort"
)

// Transaction describes a transactional id and its latest transaction.
type Transaction struct {
	ID       string
	Group    string // of agents; empty: none
	Producer int64
	Epoch    int16
	Timeout  int64 // milliseconds
	State    TransactionState
	Number   uint64
	// Began is when the open transaction began, in state time. Times without a leader are left out, so it may be later.
	Began      int64
	Changed    int64
	Partitions []topic.Partition // with records, or named by the client
	Offsets    bool              // it commits offsets of consumer groups
}

func (t *transactional) export() Transaction {
	return Transaction{
		ID: t.id, Group: t.group, Producer: t.producer, Epoch: t.epoch, Timeout: t.timeout, Number: t.number, Began: t.began, Changed: t.changed,
		State:   [...]TransactionState{TransactionEmpty, TransactionOngoing, TransactionCommitted, TransactionAborted}[t.phase],
		Offsets: t.offsets.Len() > 0,
	}
}

func (s *State) exportTransaction(t *transactional) Transaction {
	x := t.export()
	for _, in := range t.parts {
		if p := s.joined(in); p != nil {
			x.Partitions = append(x.Partitions, topic.Partition{Topic: p.topic, Index: p.index})
		}
	}
	return x
}

// Transaction finds a transactional id.
func (s *State) Transaction(id string) (Transaction, bool) {
	t, ok := s.transactionals.Get(id)
	if !ok {
		return Transaction{}, false
	}
	return s.exportTransaction(t), true
}

// EachTransaction calls f for every transactional id, sorted, until f returns false.
func (s *State) EachTransaction(f func(Transaction) bool) {
	s.transactionals.Scan(func(_ string, t *transactional) bool { return f(s.exportTransaction(t)) })
}

// EachOpenTransaction calls f for every open transaction, the oldest first, until f returns false.
func (s *State) EachOpenTransaction(f func(Transaction) bool) {
	s.open.Scan(func(_ uint64, id string) bool {
		t, _ := s.transactionals.Get(id)
		return f(s.exportTransaction(t))
	})
}

// TransactionOf finds the transactional id of a producer.
func (s *State) TransactionOf(producer int64) (Transaction, bool) {
	return s.Transaction(s.transactionalOf[producer])
}

// OpenTransaction returns the number of the transaction that a producer has open in an epoch, or 0 and the code for its batches.
func (s *State) OpenTransaction(producer int64, epoch int16) (number uint64, code int16) {
	t, ok := s.transactionals.Get(s.transactionalOf[producer])
	switch {
	case !ok:
		return 0, kafka.InvalidProducerIDMapping
	case t.epoch != epoch:
		return 0, kafka.InvalidProducerEpoch
	case t.phase != open:
		return 0, kafka.InvalidTxnState
	}
	return t.number, 0
}

// ElectedAt returns the state time at which the leader's term began.
func (s *State) ElectedAt() int64 { return s.electedAt }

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
	return ProducerList{partition: p.number, slots: s.producersOf.slots(p.number)}
}

// Next calls f for the producers of the next part. done means that there are no more.
func (l *ProducerList) Next(s *State, f func(ActiveProducer)) (done bool) {
	n := min(len(l.slots), listPart)
	for _, slot := range l.slots[:n] {
		// The state may have forgotten the producer since, and have another one in its place.
		if x := s.producers.At(slot); x.key.partition == l.partition && x.placed {
			f(s.exportProducer(x))
		}
	}
	l.slots = l.slots[n:]
	return len(l.slots) == 0
}

func (s *State) exportProducer(x *producer) ActiveProducer {
	a := ActiveProducer{
		ID: s.producerIDs.At(s.idAt[x.key.id]).alias, Epoch: x.epoch, Last: x.last, At: x.at, Open: topic.NoOffset, Ended: x.transaction != 0,
	}
	t, _ := s.transactionals.Get(s.transactionalOf[x.key.id])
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
