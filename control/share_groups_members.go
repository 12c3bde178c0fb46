package control

import (
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// No member of a share group owns a partition, so an assignment only spreads the load. It is computed from the members, not stored.

// ShareGroupMember is a member of a share group. Only the leader knows whether the member is alive.
type ShareGroupMember struct {
	ID, ClientID, ClientHost, Rack string
	Joined                         int32      // the share group's epoch when the member joined
	Subscription                   []string   // sorted
	Topics                         []topic.ID // the subscribed topics that the member was allowed to read at its last heartbeat
}

// The limits of a share group.
const (
	MaxShareGroupMembers = 1000
	MaxShareGroupTopics  = 1000 // how many topics one member may subscribe to
)

func (m *ShareGroupMember) offsets() int { return 1 + len(m.Subscription) }

// joinShareGroup adds or updates a member of a share group, and creates the share group's state in each partition of the member's topics.
func (s *State) joinShareGroup(name, agentGroup string, c *controlpb.ShareGroupMember) base.Status {
	m := &ShareGroupMember{ID: c.GetId(), ClientID: c.GetClientId(), ClientHost: c.GetClientHost(), Rack: c.GetRack(), Subscription: slices.Clone(c.GetSubscription())}
	if n := max(len(m.Subscription), len(c.GetTopicIds())); n > MaxShareGroupTopics {
		return base.Status{Code: kafka.InvalidRequest, Reason: limittext.Fixed(MaxShareGroupTopics, "use several share groups", "the member subscribes to %d topics", n)}
	}
	for _, b := range c.GetTopicIds() {
		if id, _ := topicID(b); s.topics.byID[id] != nil && !slices.Contains(m.Topics, id) {
			m.Topics = append(m.Topics, id)
		}
	}
	g, exists := s.shareGroups.byName.Get(name)
	if !exists {
		g = &shareGroup{}
	}
	old, known := g.members.Get(m.ID)
	missing := s.missingQueues(g, m.Topics)
	more := m.offsets() + len(missing)
	switch {
	case g.epoch >= math.MaxInt32-2*MaxShareGroupMembers: // leaves enough epochs for all members to leave
		return base.Refuse(kafka.GroupMaxSizeReached, "share group %q has used up its epochs: delete it", name)
	case known:
		more -= old.offsets()
	case g.members.Len() >= MaxShareGroupMembers:
		return base.Status{Code: kafka.GroupMaxSizeReached, Reason: limittext.Fixed(MaxShareGroupMembers, "use fewer consumers", "share group %q has %d members", name, g.members.Len())}
	}
	g, why := s.openShareGroup(name, agentGroup, more)
	if why.Code != 0 {
		return why
	}
	if !known || !s.hasOpened(g, m.Topics) || !slices.Equal(old.Topics, m.Topics) || !slices.Equal(old.Subscription, m.Subscription) {
		g.epoch++
	}
	if m.Joined = g.epoch; known {
		m.Joined = old.Joined
		s.shareGroups.removeMember(g, old)
	}
	s.shareGroups.addMember(g, m)
	for _, key := range missing {
		s.shareGroups.setQueue(g, key, shareQueue{Queue: queue.Queue{Start: noStart}})
	}
	for _, id := range m.Topics {
		g.opened.Set(string(id[:]), s.topics.byID[id].topic.Partitions)
	}
	return base.Status{}
}

// missingQueues returns the keys of the topics' partitions in which a share group has no state yet. The topics must exist.
func (s *State) missingQueues(g *shareGroup, ids []topic.ID) (keys []string) {
	for _, id := range ids {
		for i, _ := g.opened.Get(string(id[:])); i < s.topics.byID[id].topic.Partitions; i++ {
			if key := partitionKey(topic.Partition{Topic: id, Index: i}); !g.hasQueue(key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// hasOpened reports whether the topics all exist, and a share group has state in each of their partitions, so that all can be assigned.
func (s *State) hasOpened(g *shareGroup, ids []topic.ID) bool {
	return !slices.ContainsFunc(ids, func(id topic.ID) bool {
		opened, _ := g.opened.Get(string(id[:]))
		t := s.topics.byID[id]
		return t == nil || opened != t.topic.Partitions
	})
}

func (st *shareGroupTable) addMember(g *shareGroup, m *ShareGroupMember) {
	g.members.Set(m.ID, m)
	st.chargeOffsets(g, m.offsets())
	for _, id := range m.Topics {
		readers, _ := g.readers.Get(string(id[:]))
		i, _ := slices.BinarySearch(readers, m.Joined)
		g.readers.Set(string(id[:]), slices.Concat(readers[:i], []int32{m.Joined}, readers[i:]))
	}
}

func (st *shareGroupTable) removeMember(g *shareGroup, m *ShareGroupMember) {
	g.members.Delete(m.ID)
	st.chargeOffsets(g, -m.offsets())
	for _, id := range m.Topics {
		readers, _ := g.readers.Get(string(id[:]))
		if i, _ := slices.BinarySearch(readers, m.Joined); len(readers) > 1 {
			g.readers.Set(string(id[:]), slices.Concat(readers[:i], readers[i+1:]))
		} else {
			g.readers.Delete(string(id[:]))
		}
	}
}

// leave removes a member from a share group. The member's records stay locked, because its last acknowledgements may still be on their way.
func (st *shareGroupTable) leave(g *shareGroup, id string) int16 {
	m, ok := g.members.Get(id)
	if !ok {
		return kafka.UnknownMemberID
	}
	st.removeMember(g, m)
	g.epoch++
	return 0
}

// ShareGroupMember finds a member of a share group. current is false if one of the member's topics is gone, or has a new partition that the
// share group doesn't track yet.
func (s *State) ShareGroupMember(group, id string) (m *ShareGroupMember, current bool) {
	g, ok := s.shareGroups.byName.Get(group)
	if !ok {
		return nil, false
	}
	m, ok = g.members.Get(id)
	return m, ok && s.hasOpened(g, m.Topics)
}

// AssignedTopic lists the partitions of one topic that are assigned to a member of a share group.
type AssignedTopic struct {
	Topic      topic.Topic
	Partitions []int32 // ascending
}

// ShareGroupAssignment returns the partitions of a member. As with Kafka's assignor "simple", each partition of a topic gets the same
// number of members, and each member gets the same number of the topic's partitions, give or take one.
func (s *State) ShareGroupAssignment(group string, m *ShareGroupMember) (all []AssignedTopic) {
	g, ok := s.shareGroups.byName.Get(group)
	if !ok {
		return nil
	}
	for _, id := range m.Topics {
		readers, _ := g.readers.Get(string(id[:]))
		rank, reads := slices.BinarySearch(readers, m.Joined)
		opened, _ := g.opened.Get(string(id[:]))
		t := s.topics.byID[id]
		if t == nil || !reads || opened == 0 {
			continue
		}
		members, partitions := len(readers), int(opened)
		seats := (members + partitions - 1) / partitions * partitions
		a := AssignedTopic{Topic: t.topic}
		// The topic's id decides which members get an extra partition, so that different topics favour different members.
		for seat := (rank + int(topic.Hash(id[:])>>33)) % members; seat < seats; seat += members {
			a.Partitions = append(a.Partitions, int32(seat%partitions))
		}
		slices.Sort(a.Partitions)
		all = append(all, a)
	}
	return all
}
