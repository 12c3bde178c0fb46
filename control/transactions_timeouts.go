package control

import (
	"fmt"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
)

// TransactionTimeouts finds transactions that are open for longer than their timeout. The leader has one, outside the state. Its
// clock leaves out the time in which no control node served clients: an outage must not abort the transactions that a client has
// prepared, and a clock that nobody trusts must not keep them open forever.
type TransactionTimeouts struct {
	until map[uint64]int64 // by the number of the transaction
}

// NewTransactionTimeouts returns the timeouts of a new leader.
func NewTransactionTimeouts() *TransactionTimeouts {
	return &TransactionTimeouts{until: map[uint64]int64{}}
}

// Late returns the commands that abort the transactions that have timed out. now is the leader's clock in milliseconds, which stops
// while its process does not run. Call it about once a second.
func (d *TransactionTimeouts) Late(s *State, now int64) (late []*controlpb.EndTransactionCommand) {
	return d.LateInParts(s, now, func(int) {})
}

// LateInParts is Late while the state changes. It calls visited with the number of entries that it has visited since the last call.
func (d *TransactionTimeouts) LateInParts(s *State, now int64, visited func(int)) (late []*controlpb.EndTransactionCommand) {
	until := make(map[uint64]int64, len(d.until))
	for number, id := range base.Each(&s.transactions.open, 0) {
		visited(1)
		t, _ := s.transactions.byID.Get(id)
		if t == nil || t.phase != open || t.number != number {
			continue // it has ended meanwhile
		}
		at, known := d.until[number]
		if !known {
			at = now + t.timeout - max(0, s.clock.ElectedAt-t.began) // what it had left at the election
		}
		until[number] = at
		if at <= now {
			late = append(late, &controlpb.EndTransactionCommand{Id: t.id, ProducerId: t.producer, Epoch: int32(t.epoch), Number: number, Expired: true})
		}
	}
	d.until = until
	return late
}

// An open transaction holds back all later records of its partitions from consumers with read_committed, including those that
// other groups write. So a group that writes to the same share as another one may have timeouts up to Apache Kafka's default
// limit, or as long as any that it has used before. Its quota replaces this rule.

// sharedTimeout returns that timeout, in milliseconds.
func (bs *budgets) sharedTimeout(group string) int64 {
	used, _ := bs.floors.Get(timeoutFloorKey(group))
	return max(longTransaction, used)
}

// mayHoldBack reports whether a group without a quota may have a timeout.
func (s *State) mayHoldBack(group string, ms int64) bool {
	return s.rules < base.BudgetRules || ms <= s.budgets.sharedTimeout(group) || !s.access.WritesWithOthers(group)
}

// keepTimeout lets a group keep the timeout of a transactional id when another group starts to write. One that a quota has
// allowed ends with the quota.
func (s *State) keepTimeout(t *transactional) {
	if s.rules >= base.BudgetRules && t.timeout > longTransaction && s.Quota(t.group).GetTransactionMs() == 0 {
		s.budgets.raiseFloor(timeoutFloorKey(t.group), t.timeout)
	}
}

// keepTimeouts is keepTimeout for the ids from before rules 7.
func (s *State) keepTimeouts() {
	s.transactions.byID.Scan(func(_ string, t *transactional) bool {
		s.keepTimeout(t)
		return true
	})
}

// longTransaction is how long a transaction may be open before an operator is warned, in milliseconds, and maxWarned how many are named.
const longTransaction, maxWarned = 15 * base.Minute, 5

// TransactionWarnings describes transactions that have been open for long, at a time of the clock.
func (s *State) TransactionWarnings(now int64) (warnings []string) {
	s.EachOpenTransaction(func(t Transaction) bool {
		if now-t.Began < longTransaction || len(warnings) == maxWarned {
			return false
		}
		owner := ""
		if t.Group != "" {
			owner = fmt.Sprintf(" of group %q", t.Group)
		}
		warnings = append(warnings, fmt.Sprintf("transaction %q%s has been open since %s and holds back consumers with read_committed in %d partitions: its timeout is %s, and isthmus transaction abort ends it",
			t.ID, owner, base.FormatTime(t.Began), len(t.Partitions), time.Duration(t.Timeout)*time.Millisecond))
		return true
	})
	return warnings
}

// skipOutage moves the start of open transactions forward by the time in which there was no leader. Their clients could not end
// them then. An idle cluster leaves out up to keepAliveEvery more.
func (tx *transactionTable) skipOutage(ms int64, gen uint64) {
	if ms <= 0 || tx.open.Len() == 0 {
		return
	}
	for _, id := range tx.open.Values() {
		t, _ := tx.byID.Get(id)
		t = tx.mut(t, gen)
		t.began = min(t.began, math.MaxInt64-ms) + ms
	}
}
