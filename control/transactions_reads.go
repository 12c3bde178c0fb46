package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TransactionState is the state of a transactional id, spelled as in Kafka.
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
	Group    string // the agent group that owns the producer id; empty: none
	Producer int64
	Epoch    int16
	Timeout  int64 // milliseconds
	State    TransactionState
	Number   uint64
	// Began is when the open transaction began, in state time. Time without a leader doesn't count, so it may be later than the real start.
	Began      int64
	Changed    int64
	Partitions []topic.Partition // the partitions that the open transaction has written to, or that the client has added
	Offsets    bool              // the open transaction will commit offsets of consumer groups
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
		if p := s.index.partitionOf(in); p != nil {
			x.Partitions = append(x.Partitions, topic.Partition{Topic: p.topic, Index: p.index})
		}
	}
	return x
}

// Transaction finds a transactional id.
func (s *State) Transaction(id string) (Transaction, bool) {
	t, ok := s.transactions.byID.Get(id)
	if !ok {
		return Transaction{}, false
	}
	return s.exportTransaction(t), true
}

// EachOpenTransaction calls f for every open transaction, the oldest first, until f returns false.
func (s *State) EachOpenTransaction(f func(Transaction) bool) {
	s.transactions.open.Scan(func(_ uint64, id string) bool {
		t, _ := s.transactions.byID.Get(id)
		return f(s.exportTransaction(t))
	})
}

// TransactionOf finds the transactional id of a producer.
func (s *State) TransactionOf(producer int64) (Transaction, bool) {
	return s.Transaction(s.transactions.byProducer[producer])
}

// OpenTransaction returns the number of the transaction that a producer has open in an epoch, or else 0 and the error code for its batches.
func (s *State) OpenTransaction(producer int64, epoch int16) (number uint64, code int16) {
	t, ok := s.transactions.byID.Get(s.transactions.byProducer[producer])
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

// CheckProducer returns 0 if a producer id is the current id of a transactional id, or else the error code for the producer's batches.
func (s *State) CheckProducer(transactionalID string, producer int64) (code int16) {
	if t, ok := s.transactions.byID.Get(transactionalID); !ok || t.producer != producer {
		return kafka.InvalidProducerIDMapping
	}
	return 0
}

// Transactions yields all transactional ids, sorted, without the partitions of their transactions.
func (s *State) Transactions() iter.Seq[Transaction] {
	return func(yield func(Transaction) bool) {
		for _, t := range base.Each(&s.transactions.byID, "") {
			if !yield(t.export()) {
				return
			}
		}
	}
}
