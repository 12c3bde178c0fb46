package control

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Clients may use a new transactional id for each transaction, as Flink does. So at MaxTransactionalIDs, a new id evicts an id without an
// open transaction, the least recently used first. Every agent group may use the room that other groups leave. When no room is left, the
// group with the most ids loses one. So no group loses an id to another group while it has less than an equal part of the limit.

// transactionalIDs finds the transactional ids that can be evicted for new ids. It is derived from transactionTable.byID.
type transactionalIDs struct {
	idle            cow.Sorted[idleID] // ids without an open transaction
	open            base.Counts        // how many ids of each agent group have an open transaction
	base.GroupSizes                    // how many ids each agent group has
}

// idleID is a transactional id without an open transaction. These ids sort by agent group, then by the time of their last use.
type idleID struct {
	group   string
	changed int64
	id      string
}

// indexed records under which group and time a transactional id is listed in transactionalIDs, so that its entry can be removed.
type indexed struct {
	counted bool
	idle    bool
	group   string
	changed int64
}

func newTransactionalIDs() transactionalIDs {
	return transactionalIDs{
		idle: cow.NewSorted(func(a, b idleID) bool {
			return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.changed, b.changed), cmp.Compare(a.id, b.id)) < 0
		}),
		open:       base.Counts{},
		GroupSizes: base.NewGroupSizes(),
	}
}

// index updates a transactional id's entry in transactionalIDs. Call it after each change of the id's group, phase or time of last use.
func (tx *transactionTable) index(t *transactional) {
	tx.unindex(t)
	t.indexed = indexed{counted: true, idle: t.phase != open, group: t.group, changed: t.changed}
	tx.count(t.group, 1)
	if t.indexed.idle {
		tx.eviction.idle.Set(idleID{t.group, t.changed, t.id})
	} else {
		tx.eviction.open.Add(t.group, 1)
	}
}

func (tx *transactionTable) unindex(t *transactional) {
	was := t.indexed
	if was.idle {
		tx.eviction.idle.Delete(idleID{was.group, was.changed, t.id})
	} else if was.counted {
		tx.eviction.open.Add(was.group, -1)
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

// roomForTransactional checks that a group may have another transactional id. replaced is the id that must be evicted for it, if any.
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

// longestIdle returns a group's least recently used transactional id that has no open transaction.
func (x *transactionalIDs) longestIdle(group string) (id string, ok bool) {
	x.idle.Ascend(idleID{group: group}, func(i idleID) bool {
		id, ok = i.id, i.group == group
		return false
	})
	return id, ok
}

// replaceable returns the transactional id to evict when a group needs a new id. It prefers the groups that have more ids than that group.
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

// forget removes a transactional id, which must have no open transaction.
func (tx *transactionTable) forget(t *transactional) {
	tx.schedule.Delete(transactionalTimer(t))
	tx.unindex(t)
	delete(tx.byProducer, t.producer)
	tx.byID.Delete(t.id)
}
