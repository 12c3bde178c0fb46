package control

import (
	"cmp"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Clients may use a new transactional id for each transaction, as Flink does. So at MaxTransactionalIDs, ids without an open
// transaction make room for new ones, the least recently used first. Every group of agents may use what the others leave. If that is not
// enough, the group with the most ids makes room, so none loses an id while it has fewer than an equal share of them.

// transactionalIDs finds the ids that make room. It is derived from transactionTable.byID.
type transactionalIDs struct {
	idle            *btree.BTreeG[idleID] // ids without an open transaction
	base.GroupSizes                       // ids of each group
}

// idleID is an id without an open transaction. The ids of a group are in the order in which they were used.
type idleID struct {
	group   string
	changed int64
	id      string
}

// indexed records how an id is stored in transactionalIDs.
type indexed struct {
	counted bool
	idle    bool
	group   string
	changed int64
}

func newTransactionalIDs() transactionalIDs {
	return transactionalIDs{
		idle: btree.NewBTreeGOptions(func(a, b idleID) bool {
			return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.changed, b.changed), cmp.Compare(a.id, b.id)) < 0
		}, btree.Options{NoLocks: true}),
		GroupSizes: base.NewGroupSizes(),
	}
}

// index is called after each change of an id's group, phase or time.
func (tx *transactionTable) index(t *transactional) {
	tx.unindex(t)
	t.indexed = indexed{counted: true, idle: t.phase != open, group: t.group, changed: t.changed}
	tx.count(t.group, 1)
	if t.indexed.idle {
		tx.eviction.idle.Set(idleID{t.group, t.changed, t.id})
	}
}

func (tx *transactionTable) unindex(t *transactional) {
	was := t.indexed
	if was.idle {
		tx.eviction.idle.Delete(idleID{was.group, was.changed, t.id})
	}
	if was.counted {
		tx.count(was.group, -1)
	}
	t.indexed = indexed{}
}

func (tx *transactionTable) count(group string, change int) {
	tx.eviction.Count(group, change)
	tx.budgets.of(group).add(transactionalBudget, int64(change))
}

// roomForTransactional reports whether a group may have another id. replaced is the id that must make room for it, if any.
func (s *State) roomForTransactional(group string) (replaced string, why base.Status) {
	if !s.hasRoom(group, transactionalBudget, 1) {
		if id, ok := s.transactions.eviction.longestIdle(group); ok {
			return id, base.Status{}
		}
		return "", s.overBudget(kafka.CoordinatorLoadInProgress, group, transactionalBudget)
	}
	if s.transactions.byID.Len() < s.limits.MaxTransactionalIDs {
		return "", base.Status{}
	}
	if s.rules >= base.ForgottenIDRules {
		if id, _ := s.transactions.eviction.replaceable(group); id != "" {
			return id, base.Status{}
		}
	}
	return "", base.OverLimit(kafka.CoordinatorLoadInProgress, limittext.TransactionalIDs, s.limits.MaxTransactionalIDs, "%d transactional ids are in use", s.transactions.byID.Len())
}

// longestIdle returns the id of a group that was used least recently, if one has no open transaction.
func (x *transactionalIDs) longestIdle(group string) (id string, ok bool) {
	x.idle.Ascend(idleID{group: group}, func(i idleID) bool {
		id, ok = i.id, i.group == group
		return false
	})
	return id, ok
}

// replaceable returns the id that makes room for another one of a group.
func (x *transactionalIDs) replaceable(group string) (id string, ok bool) {
	x.Most.Scan(func(g base.GroupSize) bool {
		if g.Number <= x.Number[group] {
			return false
		}
		id, ok = x.longestIdle(g.Group)
		return !ok
	})
	if ok {
		return id, true
	}
	return x.longestIdle(group)
}

// forget forgets an id without an open transaction.
func (tx *transactionTable) forget(t *transactional) {
	tx.schedule.Delete(transactionalTimer(t))
	tx.unindex(t)
	delete(tx.byProducer, t.producer)
	tx.byID.Delete(t.id)
}
