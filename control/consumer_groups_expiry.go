package control

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// emptyGroupRetention is how long the state keeps a consumer group without members and offsets, in milliseconds.
const emptyGroupRetention = 10 * base.Minute

// keptOffsetsTime is the most that the ends of grants add to the life of a committed offset, in milliseconds.
const keptOffsetsTime = 30 * 24 * 60 * base.Minute

// scheduleExpiry schedules a consumer group's next check for expired offsets, no later than the first expiry. There is no check while the
// group has members whose subscription is unknown. The check may come too early, because an offset that is committed again expires later.
// Finding the exact time would need a search at every commit. The scheduled time is part of the state, so all nodes check at the same time.
func (gt *groupTable) scheduleExpiry(g *group, stateTime int64, offsetsRetention time.Duration) {
	at := int64(base.Never)
	if !g.hasMembers() || (g.subscription.known && g.offsets.Len() > 0) {
		at = g.due
		switch {
		case g.offsets.Len() == 0:
			at = min(at, stateTime+emptyGroupRetention)
		case at == base.Never:
			at = stateTime + offsetsRetention.Milliseconds()
		}
	}
	gt.setDue(g, at)
}

func (gt *groupTable) setDue(g *group, at int64) {
	if at == g.due {
		return
	}
	if g.due != base.Never {
		gt.schedule.Delete(base.Timer{At: g.due, Kind: base.TimerOffsets, Name: g.name})
	}
	g.due = at
	if at != base.Never {
		gt.schedule.Set(base.Timer{At: at, Kind: base.TimerOffsets, Name: g.name})
	}
}

// expireOffsets removes expired offsets of a consumer group, in at most work steps, and returns how many steps it took. It also removes the
// group if that has neither members nor offsets. An offset that an open transaction will commit stays until the transaction ends.
func (s *State) expireOffsets(name string, work int) (done int) {
	g := s.groups.mut(name, s.gen)
	s.access.KeepOffsetsOfDue(g.owner)
	var expired []string
	next := int64(base.Never)
	s.eachExpiry(g, func(key string, at int64) bool {
		if at <= s.clock.StateTime && s.rules >= base.OffsetLifeRules && s.transactions.holdsOffset(name, key) {
			at = s.clock.StateTime + base.Minute
		}
		if at > s.clock.StateTime {
			next = min(next, at)
			return true
		}
		expired = append(expired, key)
		return len(expired) < work
	})
	for _, k := range expired {
		s.groups.forgetOffset(g, k)
	}
	switch {
	case g.offsets.Len() == 0 && !g.hasMembers() && s.rules >= base.OffsetLifeRules && s.transactions.holdsOffset(name, ""):
		s.groups.setDue(g, s.clock.StateTime+base.Minute)
	case g.offsets.Len() == 0 && !g.hasMembers() && s.rules >= base.ConsentRules && s.deleted.keepsOffsetsOf(name):
		// Keep the empty consumer group, because it has offsets in a deleted topic. It still counts against the limits, so restoring that topic
		// needs no extra room.
		s.groups.setDue(g, s.clock.StateTime+emptyGroupRetention)
	case g.offsets.Len() == 0 && !g.hasMembers():
		s.groups.drop(g)
	case len(expired) < work:
		s.groups.setDue(g, next)
	}
	return max(len(expired), 1)
}

// eachExpiry calls f with the time at which each offset of a consumer group expires, until f returns false.
//
// Without members, retention counts from the offset's last commit or from when the last member left. If the members' subscription is known,
// only offsets of topics that no member reads expire (KIP-211). If it is unknown, no offset expires. After a grant of the owning agent
// group ends, no offset in the grant's share expires for 30 days. Copies from a followed source count as committed when copying ended,
// because an offset that the source commits again and again is copied only once.
func (s *State) eachExpiry(g *group, f func(key string, at int64) bool) {
	retention := s.limits.OffsetsRetention.Milliseconds()
	last, read, copiedUntil := "", false, g.copiedUntil
	if g.copied && s.isFollowed(g.name) {
		copiedUntil = s.clock.StateTime
	}
	f = s.afterKept(g.owner, f)
	g.offsets.Scan(func(key string, o CommittedOffset) bool {
		committed := max(o.At, copiedUntil)
		if !g.hasMembers() {
			return f(key, max(committed, g.emptySince)+retention)
		}
		if id := key[:idBytes]; id != last {
			last, read = id, s.reads(g, topic.ID([]byte(id)))
		}
		if read {
			return f(key, base.Never)
		}
		return f(key, max(committed+retention, g.synced+s.rebalancePause()))
	})
}

// reads reports whether a member of a consumer group might be reading a topic. In doubt it returns true.
func (s *State) reads(g *group, id topic.ID) bool {
	t, exists := s.TopicByID(id)
	_, found := slices.BinarySearch(g.subscription.topics, topic.Hash(t.Name))
	return !g.subscription.known || !exists || found
}

// rebalancePause is how long offsets are protected from expiry after a rebalance of a consumer group with members. The group's next
// generation may read a dropped topic again, such as when a deployment is rolled back.
func (s *State) rebalancePause() int64 {
	return min(10*base.Minute, s.limits.OffsetsRetention.Milliseconds())
}

// afterKept wraps f, a callback that gets the expiry time of each committed offset. After an agent group's grant has ended, its offsets in
// that share are kept for a while. The wrapper passes f no expiry time before the end of that period.
//
// An offset gains at most one such period. Otherwise no offset of a group would ever expire if one of its grants ends each month.
func (s *State) afterKept(group string, f func(key string, at int64) bool) func(key string, at int64) bool {
	kept := s.access.OffsetsKeptFor(group)
	if kept == nil {
		return f
	}
	return func(key string, at int64) bool {
		t, ok := s.topics.byID[topic.ID([]byte(key[:idBytes]))]
		switch {
		case !ok || kept[t.topic.Share] <= at:
			return f(key, at)
		case s.rules < base.DeletionQueueRules:
			return f(key, kept[t.topic.Share])
		}
		return f(key, min(kept[t.topic.Share], at+keptOffsetsTime))
	}
}
