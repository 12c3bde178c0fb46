package control

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// process is the producer id and epoch that InitProducerId gave to a client process. It distinguishes the processes of a transactional id.
//
// After a restore, processes unknown to the state may be running, and there is no record of which of them fenced the others. So a restore
// gives each transactional id a producer id that none of them has, and the first one that asks may continue with it. If a later one asks,
// it fences the earlier one: their old producer ids and epochs show which started first. Once a new process starts, all of them are
// fenced. The same is true for an id that the state has forgotten because it was unused.
type process struct {
	producer int64
	epoch    int16
}

var noProcess = process{segment.NoProducer, -1}

// after reports whether a process started after q. Numbers of producer ids only rise.
func (p process) after(q process) bool {
	return cmp.Or(cmp.Compare(numberOf(p.producer), numberOf(q.producer)), cmp.Compare(p.epoch, q.epoch)) > 0
}

// mayContinue reports whether a process that the state does not know may continue with another producer id or epoch. The state
// knows all that have its current producer id. When that is used up, no other process may continue.
func (t *transactional) mayContinue(p process) bool {
	return t.lastSeen != noProcess && p.producer != t.producer && p.after(t.lastSeen)
}

// resetProcesses is called after a restore. It aborts all transactions, because a part of each may be lost.
func (s *State) resetProcesses() {
	s.transactions.last += lostTransactions
	s.issuer.firstRestored = s.issuer.next
	for _, id := range s.transactions.byID.Keys() {
		t, _ := s.transactions.byID.Get(id)
		t = s.transactions.mut(t, s.gen)
		s.closeTransaction(t, false, &Result{})
		if t.ended.producer == t.producer && t.ended.epoch == t.epoch {
			t.ended = ending{} // another transaction of the epoch may have followed
		}
		if s.issuer.next >= maxNumber {
			s.transactions.forget(t)
			continue
		}
		delete(s.transactions.byProducer, t.producer)
		if t.lastSeen == noProcess || t.epoch > 0 {
			t.lastSeen = process{t.producer, t.epoch - 1} // the current one is the first that may continue
		}
		t.producer, t.epoch = s.issuer.next, 0
		if group, known := s.names.IDs[t.group]; known {
			t.producer = ownedID(s.issuer.next, group)
		}
		s.issuer.next++
		s.transactions.put(t)
		s.transactions.index(t)
	}
}

// endOfLost answers a process whose producer id differs from the stored one. A restore has aborted its transaction. The code for a commit
// lets clients abort it and continue. It also lets Flink, which commits transactions that another process prepared, give up.
func (s *State) endOfLost(t *transactional, c *controlpb.EndTransactionCommand, r *Result) {
	p := process{c.GetProducerId(), int16(c.GetEpoch())}
	switch {
	case t.lastSeen == noProcess:
		r.Code = kafka.InvalidProducerIDMapping
	case !t.mayContinue(p):
		r.Code = kafka.ProducerFenced
	case c.GetCommit() && c.GetRenew():
		r.Code = kafka.TransactionAbortable
	case c.GetCommit():
		r.Code = kafka.UnknownProducerID
	case !c.GetRenew():
		r.ProducerID, r.ProducerEpoch = p.producer, p.epoch // its next transaction gets 49, and then it asks for another epoch
	default:
		if t = s.replaceProcess(t, t.group, t.epoch+1, p, r); t == nil {
			return
		}
		t.formerProducer, t.formerEpoch = p.producer, p.epoch
		t.ended = ending{p.producer, p.epoch, aborted, true}
		s.transactions.put(t)
		s.transactions.touch(t, s.clock.StateTime, s.limits.TransactionalExpiration)
		r.ProducerID, r.ProducerEpoch = t.producer, t.epoch
	}
}

// endOfForgotten answers the end of a transaction of an id that the state does not know. If it has forgotten the id, all transactions
// have ended. Flink commits the transactions in a checkpoint again, and would retry forever after code 49.
func (s *State) endOfForgotten(c *controlpb.EndTransactionCommand, r *Result) {
	_, used := s.transactions.byProducer[c.GetProducerId()]
	switch {
	case s.rules < base.ForgottenIDRules || used || c.GetRenew() || !s.issuer.issued(c.GetProducerId()):
		r.Code = kafka.InvalidProducerIDMapping
	case c.GetCommit():
		r.Code = kafka.UnknownProducerID
	default:
		r.ProducerID, r.ProducerEpoch = c.GetProducerId(), int16(c.GetEpoch())
	}
}
