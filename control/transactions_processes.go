package control

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// process is the producer id and epoch that InitProducerId gave to a client process. It distinguishes the processes of a transactional id.
//
// After a restore, processes unknown to the state may be running, and nothing records which process fenced which. So a restore gives each
// transactional id a new producer id, and the first old process that asks may continue with it. If a process that started later asks, it
// fences that first process: their old producer ids and epochs show which started first. Once a new process starts, all old processes are
// fenced. The same rules apply to a transactional id that the state has forgotten because it was unused.
type process struct {
	producer int64
	epoch    int16
}

var noProcess = process{segment.NoProducer, -1}

// after reports whether client process p started after q. It can tell because the numbers in producer ids only rise.
func (p process) after(q process) bool {
	return cmp.Or(cmp.Compare(numberOf(p.producer), numberOf(q.producer)), cmp.Compare(p.epoch, q.epoch)) > 0
}

// mayContinue reports whether a client process that the state has lost track of may go on using a transactional id, with a new producer id
// or epoch. This never applies to a process with the current producer id, because the state knows all those processes. Once that id's
// epochs are used up, it applies to no process.
func (t *transactional) mayContinue(p process) bool {
	return t.lastSeen != noProcess && p.producer != t.producer && p.after(t.lastSeen)
}

// resetProcesses runs after a restore. It gives each transactional id a new producer id. It aborts all open transactions, because each may
// have lost some of its records.
func (s *State) resetProcesses() {
	s.transactions.last += lostTransactions
	s.issuer.firstRestored = s.issuer.next
	for _, id := range s.transactions.byID.Keys() {
		t, _ := s.transactions.byID.Get(id)
		t = s.transactions.mut(t, s.gen)
		s.closeTransaction(t, false, &Result{})
		if t.ended.producer == t.producer && t.ended.epoch == t.epoch {
			t.ended = ending{} // forgets how the last transaction ended: the restore may have lost a later one in the same epoch
		}
		if s.issuer.next >= maxNumber {
			s.transactions.forget(t)
			continue
		}
		delete(s.transactions.byProducer, t.producer)
		if t.lastSeen == noProcess || t.epoch > 0 {
			t.lastSeen = process{t.producer, t.epoch - 1} // only the last known client process, or a later one, may continue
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

// endOfLost answers an EndTxn whose producer id differs from the transactional id's current one, because a restore has replaced the id and
// aborted the transaction. A request to commit gets an error code after which clients abort and continue. That code also ends the retries
// of Flink, which commits transactions that another process has prepared.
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
		// Report the abort as done. The client's next transaction gets INVALID_PRODUCER_ID_MAPPING, and the client then asks for a new epoch.
		r.ProducerID, r.ProducerEpoch = p.producer, p.epoch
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

// endOfForgotten answers an EndTxn for a transactional id that the state does not know. If the state has forgotten the id, all its
// transactions have ended. It avoids INVALID_PRODUCER_ID_MAPPING where it can, because Flink repeats the commits of a checkpoint, and would
// retry forever after that error.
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

// beganAtLostSource reports whether a producer id may be one of a cluster whose mirrors have failed over. Flink starts from a checkpoint by
// committing the transactions that it had prepared there, and needs the same answer as after a restore.
func (s *State) beganAtLostSource(producer int64) bool {
	return s.rules >= base.LostSourceRules && len(s.mirrors.failedOver) > 0 && !s.issuer.issued(producer)
}
