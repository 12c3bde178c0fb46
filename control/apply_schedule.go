package control

import (
	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

type timerKind uint8

const (
	timerRetention     timerKind = iota + 1 // drop the oldest entries of a partition
	timerSession                            // forget an ended session and its answers
	timerNode                               // forget the node id of an agent that is gone
	timerOffsets                            // expire offsets of a consumer group without members
	timerGrant                              // expire a grant and have watches repeat their access check
	timerToken                              // expire a join token
	timerDeletedTopic                       // purge a deleted topic
	timerLease                              // end the lease of a task
	timerTransactional                      // forget a transactional id
	timerReport                             // forget that consumers stop at an offset
	timerLock                               // release the records of a queue whose lock has expired
)

// timer is something that a tick must do at a given time. The schedule is derived from the rest of the state,
// so a state that was read from a snapshot runs the same timers in the same order.
type timer struct {
	at     int64
	kind   timerKind
	number uint64 // of the partition, session or task
	name   string // of the node, group or grant, the hash of the token, the id of the topic, the transactional id, the key of the report, or the partition and the share group
	slot   uint32 // of the partition; derived from number
}

func newSchedule() *btree.BTreeG[timer] {
	less := func(a, b timer) bool {
		switch {
		case a.at != b.at:
			return a.at < b.at
		case a.kind != b.kind:
			return a.kind < b.kind
		case a.number != b.number:
			return a.number < b.number
		}
		return a.name < b.name
	}
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

// rebuildSchedule creates the schedule from the state. If the limits have changed, it also computes new
// expiry times for committed offsets.
func (s *State) rebuildSchedule(changed bool) {
	s.schedule.Clear()
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool {
		s.index.scheduleTopic(t)
		return true
	})
	s.sessions.byID.Scan(func(_ uint64, x *session) bool {
		if x.ended {
			s.schedule.Set(x.timer(s.limits.AnswersKept))
		}
		return true
	})
	s.sessions.nodes.Scan(func(key string, n node) bool {
		if n.session == 0 {
			s.schedule.Set(n.timer(key, s.limits.NodesKept))
		}
		return true
	})
	s.access.grants.Scan(func(_ string, g *grant) bool {
		if g.pb.GetUntil() != 0 && !g.expired {
			s.schedule.Set(grantTimer(g))
		}
		return true
	})
	s.access.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		s.schedule.Set(tokenTimer(t))
		return true
	})
	s.deleted.byID.Scan(func(_ string, d *deletedTopic) bool {
		s.schedule.Set(d.timer(s.limits.UndeleteWindow))
		return true
	})
	s.tasks.leases.Scan(func(_ uint64, l *lease) bool {
		s.schedule.Set(leaseTimer(l))
		return true
	})
	s.transactions.byID.Scan(func(_ string, t *transactional) bool {
		s.schedule.Set(transactionalTimer(t))
		return true
	})
	s.index.reports.Scan(func(key string, x report) bool {
		s.schedule.Set(x.timer(key))
		return true
	})
	s.shareGroups.scheduleLocks()
	for _, name := range s.groups.byName.Keys() {
		s.scheduleGroup(name, changed)
	}
}

func (s *State) scheduleGroup(name string, changed bool) {
	g, _ := s.groups.byName.Get(name)
	at := g.due
	if changed && (!g.hasMembers() || g.subscription.known) && g.offsets.Len() > 0 {
		at = never
		s.eachExpiry(g, func(_ string, expires int64) bool {
			at = min(at, expires)
			return true
		})
		s.groups.mut(name, s.gen).due = at
	}
	if at != never {
		s.schedule.Set(timer{at: at, kind: timerOffsets, name: name})
	}
}

// keepAliveEvery is the longest time between log entries while a transaction is open, in milliseconds. The next leader treats
// the time since the last entry as an outage, which does not count toward the transaction's timeout.
const keepAliveEvery = 10_000

// NextDue returns the state time at which the next tick is due; ok is false if there is none. The leader ticks only
// then, so an idle cluster without transactions writes nothing to the log.
func (s *State) NextDue() (at int64, ok bool) {
	if len(s.index.purged) > 0 {
		return s.clock.stateTime, true
	}
	at = never
	if s.transactions.open.Len() > 0 {
		at = s.clock.stateTime + keepAliveEvery
	}
	if !s.clock.frozen {
		at = min(at, s.producers.nextExpiry(s.limits.ProducerExpiration))
		if d, some := s.schedule.Min(); some {
			at = min(at, d.at)
		}
	}
	return at, at != never
}

// tick runs due timers, at most TickWork steps. NextDue reports whether work is left. While the clock is frozen
// nothing expires, but deleted partitions are still freed.
func (s *State) tick(r *Result) {
	work := s.limits.TickWork
	for work > 0 && len(s.index.purged) > 0 {
		work -= s.freeDeleted(work)
	}
	if s.clock.frozen {
		return
	}
	for work > 0 {
		d, ok := s.schedule.Min()
		if !ok || d.at > s.clock.stateTime {
			break
		}
		switch d.kind {
		case timerRetention:
			work -= s.retain(d.slot, work, r)
		case timerSession:
			work -= s.forgetSession(d)
		case timerNode:
			work -= s.sessions.forgetNode(d)
		case timerOffsets:
			work -= s.expireOffsets(d.name, work)
		case timerGrant:
			work -= s.expireGrant(d)
		case timerToken:
			work -= s.access.expireToken(d)
		case timerDeletedTopic:
			s.purgeTopic([]byte(d.name))
			work--
		case timerLease:
			work -= s.expireLease(d)
		case timerTransactional:
			work -= s.expireTransactional(d)
		case timerLock:
			work -= s.expireLocks(d)
		case timerReport:
			s.index.dropReport(d.name)
			work--
		}
	}
	for work > 0 && s.producers.nextExpiry(s.limits.ProducerExpiration) <= s.clock.stateTime {
		work -= s.producers.forgetID(s.producers.ids.First())
	}
}
