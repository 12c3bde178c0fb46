package control

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Member is a member of a classic consumer group as of the group's last sync.
type Member struct {
	ID                 string
	InstanceID         string // empty: none
	ClientID           string
	ClientHost         string
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	Assignment         []byte
	Protocols          []Protocol
}

// Protocol is a protocol that a member supports, with its metadata.
type Protocol struct {
	Name     string
	Metadata []byte
}

// Group is a classic consumer group as of its last sync. Only the coordinator knows which members are
// alive. A group that only commits offsets has no members, no protocol and generation 0.
type Group struct {
	Name         string
	AgentGroup   string // against whose budgets it counts; may be empty
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []Member
	Packed       []byte // the members of a large group, instead of Members (controlpb.GroupMembers)
	Offsets      int    // committed offsets
}

// HasMembers reports whether the group had members at its last sync.
func (g *Group) HasMembers() bool { return len(g.Members) > 0 || len(g.Packed) > 0 }

// CommittedOffset is a committed offset of a group in a partition.
type CommittedOffset struct {
	Offset      topic.Offset
	LeaderEpoch int32
	Metadata    string
	At          int64 // state time
	record      int64 // its offset in __consumer_offsets
	sent        int64 // its place among all offsets that clients have sent, see nextSent; 0: sent before rules 6
}

type group struct {
	gen          uint64
	name         string
	owner        string // the agent group against whose budgets it counts; empty: none has used it under rules 7
	protocolType string
	protocol     string
	generation   int32
	leader       string
	members      []Member
	packed       []byte // instead of members
	subscription subscription
	emptySince   int64 // state time at which the last member left; 0: it never had any
	synced       int64 // state time of the last sync
	record       int64 // the group's offset in __consumer_offsets, or noRecord
	offsets      btree.Map[string, CommittedOffset]
	due          int64 // when its next offset expiry is scheduled, or never
}

// subscription has the topics that the members of a group read.
type subscription struct {
	known  bool
	topics []uint64 // hashes of their names, sorted
}

// maxGroupName is the maximum length of a consumer group name, in bytes. Kafka only limits the size of a
// request.
const maxGroupName = 1024

// partitionBytes is the length of a partitionKey.
const partitionBytes = idBytes + 4

// partitionKey encodes a partition so that keys sort by topic id and index.
func partitionKey(p topic.Partition) string {
	var b [partitionBytes]byte
	copy(b[:], p.Topic[:])
	binary.BigEndian.PutUint32(b[16:], uint32(p.Index))
	return string(b[:])
}

func partitionOfKey(k string) (p topic.Partition) {
	copy(p.Topic[:], k)
	p.Index = int32(binary.BigEndian.Uint32([]byte(k[16:20])))
	return p
}

// mutGroup returns an existing group for writing. If a snapshot may use the group, it replaces the group by
// a copy.
func (s *State) mutGroup(name string) *group {
	g, _ := s.groups.Get(name)
	if g.gen == s.gen {
		return g
	}
	c := *g
	c.gen = s.gen
	c.offsets = *g.offsets.Copy()
	s.groups.Set(name, &c)
	return &c
}

// openGroup returns a group for writing. It creates a missing group if MaxGroups and the budget of the agent group allow.
func (s *State) openGroup(name, agentGroup string) (*group, status) {
	if _, ok := s.groups.Get(name); ok {
		g := s.mutGroup(name)
		s.adoptGroup(g, agentGroup)
		return g, status{}
	}
	if name == "" && s.rules < 2 || len(name) > maxGroupName {
		return nil, refuse(kafka.InvalidGroupID, "the name of a consumer group has %d bytes: it may have 1 to %d", len(name), maxGroupName)
	}
	if s.groups.Len() >= s.limits.MaxGroups {
		return nil, overLimit(kafka.PolicyViolation, limit.Groups, s.limits.MaxGroups, "there are %d consumer groups", s.groups.Len())
	}
	if why := s.roomForGroup(agentGroup); why.code != 0 {
		return nil, why
	}
	return s.addGroup(name, agentGroup), status{}
}

func (s *State) roomForGroup(agentGroup string) status {
	if s.hasRoom(agentGroup, consumerGroupsBudget, 1) {
		return status{}
	}
	return s.overBudget(kafka.CoordinatorNotAvailable, agentGroup, consumerGroupsBudget)
}

// MaxConsumerGroups returns how many consumer groups the clients of an agent group may have. 0 means as many as the cluster may have.
func (s *State) MaxConsumerGroups(agentGroup string) int64 {
	if most := s.budgetOf(agentGroup, consumerGroupsBudget); most != unlimited {
		return most
	}
	return 0
}

func (s *State) addGroup(name, owner string) *group {
	g := &group{gen: s.gen, name: name, owner: owner, due: never, record: noRecord}
	s.groups.Set(name, g)
	s.chargeGroup(g, 1)
	return g
}

// adoptGroup gives a consumer group without an owner to the agent group that uses it. That had it already, so its default budgets grow
// as if it had counted when they began.
func (s *State) adoptGroup(g *group, owner string) {
	if g.owner != "" || owner == "" {
		return
	}
	s.chargeGroup(g, -1)
	g.owner = owner
	s.chargeGroup(g, 1)
	for b, n := range map[budget]int{consumerGroupsBudget: 1, offsetsBudget: g.offsets.Len()} {
		if floor, _ := s.budgets.floors.Get(floorKey(b, owner)); s.budgets.defaults[b].apply {
			s.budgets.raiseFloor(floorKey(b, owner), floor+2*int64(n))
		}
	}
}

// chargeGroup adds (sign 1) or subtracts (sign -1) a consumer group with its offsets.
func (s *State) chargeGroup(g *group, sign int64) {
	u := s.budgets.of(g.owner)
	u.of[consumerGroupsBudget] += sign
	u.of[offsetsBudget] += sign * int64(g.offsets.Len())
}

// allOffsets returns how many offsets count against MaxOffsets.
func (s *State) allOffsets() int { return s.offsets + s.keptOffsets + s.pendingCount }

// syncGroup stores a group with the assignment of its leader. A group without members stays, keeps its
// generation, and its offsets expire.
func (s *State) syncGroup(c *controlpb.SyncGroupCommand) status {
	if size := groupBytes(c); size > s.limits.MaxGroupBytes {
		return overLimit(kafka.GroupMaxSizeReached, limit.GroupBytes, s.limits.MaxGroupBytes, "consumer group %q has %d bytes of members and assignments", c.GetGroup(), size)
	}
	g, why := s.openGroup(c.GetGroup(), c.GetAgentGroup())
	if why.code != 0 {
		return why
	}
	if len(c.GetMembers())+len(c.GetPacked()) == 0 && (g.hasMembers() || g.emptySince == 0) {
		g.emptySince = s.time
	}
	g.protocolType, g.protocol = c.GetProtocolType(), c.GetProtocol()
	g.generation, g.leader = c.GetGeneration(), c.GetLeader()
	g.members, g.packed, g.synced = nil, slices.Clone(c.GetPacked()), s.time
	g.record = s.logRecord(g.record, recordKey{group: g.name})
	for _, m := range c.GetMembers() {
		g.members = append(g.members, newMember(m))
	}
	if s.rules >= 6 {
		s.subscribe(g, c.GetSubscription())
	}
	s.scheduleGroupExpiry(g)
	if g.subscription.known && g.offsets.Len() > 0 {
		s.setGroupDue(g, min(g.due, s.time+s.rebalancePause())) // another topic may have lost its readers
	}
	return status{}
}

// subscribe stores the topics that the members of a group read. All groups together may have as many as there may be
// offsets. The subscription of a group that exceeds this is unknown.
func (s *State) subscribe(g *group, c *controlpb.Subscription) {
	s.subscribed -= len(g.subscription.topics)
	g.subscription = subscription{}
	if c != nil && g.hasMembers() && s.subscribed+len(c.GetTopics()) <= s.limits.MaxOffsets {
		g.subscription = subscription{known: true, topics: slices.Clone(c.GetTopics())}
		s.subscribed += len(c.GetTopics())
	}
}

func (g *group) hasMembers() bool { return len(g.members)+len(g.packed) > 0 }

func newMember(m *controlpb.GroupMember) Member {
	x := Member{
		ID: m.GetId(), InstanceID: m.GetInstanceId(), ClientID: m.GetClientId(), ClientHost: m.GetClientHost(),
		SessionTimeoutMs: m.GetSessionTimeoutMs(), RebalanceTimeoutMs: m.GetRebalanceTimeoutMs(),
		Assignment: slices.Clone(m.GetAssignment()),
	}
	for _, p := range m.GetProtocols() {
		x.Protocols = append(x.Protocols, Protocol{Name: p.GetName(), Metadata: slices.Clone(p.GetMetadata())})
	}
	return x
}

func groupBytes(c *controlpb.SyncGroupCommand) int {
	n := len(c.GetProtocolType()) + len(c.GetProtocol()) + len(c.GetLeader()) + len(c.GetPacked())
	for _, m := range c.GetMembers() {
		n += len(m.GetId()) + len(m.GetInstanceId()) + len(m.GetClientId()) + len(m.GetClientHost()) + len(m.GetAssignment()) + 64
		for _, p := range m.GetProtocols() {
			n += len(p.GetName()) + len(p.GetMetadata()) + 32
		}
	}
	return n
}

func (s *State) deleteGroup(name string) int16 {
	g, ok := s.groups.Get(name)
	switch {
	case !ok:
		return kafka.GroupIDNotFound
	case g.hasMembers():
		return kafka.NonEmptyGroup
	}
	s.removeGroup(g)
	return 0
}

func (s *State) removeGroup(g *group) {
	if s.rules >= 6 {
		s.dropHeld(g.name, "")
		s.dropKept(g.name)
	}
	g = s.mutGroup(g.name)
	for _, k := range g.offsets.Keys() {
		s.forgetOffset(g, k)
	}
	s.dropGroup(g)
}

func (s *State) dropGroup(g *group) {
	s.setGroupDue(g, never)
	s.unlogRecord(g.record)
	s.groups.Delete(g.name)
	s.chargeGroup(g, -1)
}

// forgetOffset removes the committed offset of a partition.
func (s *State) forgetOffset(g *group, key string) {
	o, had := g.offsets.Delete(key)
	if !had {
		return
	}
	s.offsets--
	s.budgets.of(g.owner).of[offsetsBudget]--
	s.unlogRecord(o.record)
	id, others := key[:idBytes], false
	g.offsets.Ascend(id, func(k string, _ CommittedOffset) bool {
		others = strings.HasPrefix(k, id)
		return false
	})
	if !others {
		s.groupsByTopic.Delete(id + g.name)
	}
}

// idBytes is the length of a topic id, the prefix of the keys of partitionKey and State.groupsByTopic.
const idBytes = len(topic.ID{})

// commitOffsets stores offsets of any groups. If a command has two for the same partition, the last one
// wins. If a limit refuses some, the result has the reason of the last of them.
func (s *State) commitOffsets(c *controlpb.CommitOffsetsCommand, r *Result) {
	r.Codes = make([]int16, len(c.GetOffsets()))
	for i, o := range c.GetOffsets() {
		why := s.commitOffset(o, s.nextSent())
		r.Codes[i] = why.code
		if why.reason != "" {
			r.Reason = why.reason
		}
	}
}

func (s *State) commitOffset(o *controlpb.GroupOffset, sent int64) status {
	id, _ := topicID(o.GetTopicId())
	p := topic.Partition{Topic: id, Index: o.GetPartition()}
	_, known := s.partition(p)
	switch {
	case !known, id == offsetsTopic().ID && s.rules < 2:
		return status{code: kafka.UnknownTopicOrPartition}
	case len(o.GetMetadata()) > s.limits.MaxOffsetMetadata:
		return overLimit(kafka.OffsetMetadataTooLarge, limit.OffsetMetadata, s.limits.MaxOffsetMetadata, "the metadata of an offset has %d bytes", len(o.GetMetadata()))
	}
	key := partitionKey(p)
	owner, replaces := o.GetAgentGroup(), false
	if have, exists := s.groups.Get(o.GetGroup()); exists {
		owner = have.owner
		_, replaces = have.offsets.Get(key)
	}
	switch {
	case replaces:
	case s.allOffsets() >= s.limits.MaxOffsets:
		return overLimit(kafka.PolicyViolation, limit.Offsets, s.limits.MaxOffsets, "%d offsets of consumer groups are committed", s.offsets)
	case o.GetAgentGroup() != "" && !s.hasRoom(owner, offsetsBudget, 1): // operators, and topics that are restored, need no budget
		return s.overBudget(kafka.PolicyViolation, owner, offsetsBudget)
	}
	g, why := s.openGroup(o.GetGroup(), o.GetAgentGroup())
	if why.code != 0 {
		return why
	}
	s.setOffset(g, key, CommittedOffset{Offset: topic.Offset(o.GetOffset()), LeaderEpoch: o.GetLeaderEpoch(), Metadata: o.GetMetadata(), sent: sent})
	return status{}
}

// setOffset stores a committed offset, with the current time.
func (s *State) setOffset(g *group, key string, o CommittedOffset) {
	before, replaces := g.offsets.Get(key)
	if !replaces {
		before.record = noRecord
		s.offsets++
		s.budgets.of(g.owner).of[offsetsBudget]++
		s.groupsByTopic.Set(key[:idBytes]+g.name, struct{}{})
	}
	o.At, o.record = s.time, s.logRecord(before.record, recordKey{group: g.name, partition: key})
	g.offsets.Set(key, o)
	s.scheduleGroupExpiry(g)
}

// deleteOffsets removes offsets of one group, also from open transactions. It succeeds for offsets that do not exist.
func (s *State) deleteOffsets(c *controlpb.DeleteOffsetsCommand) (int16, []int16) {
	if _, ok := s.groups.Get(c.GetGroup()); !ok {
		return kafka.GroupIDNotFound, nil
	}
	g := s.mutGroup(c.GetGroup())
	codes := make([]int16, len(c.GetPartitions()))
	for i, p := range c.GetPartitions() {
		id, ok := topicID(p.GetTopicId())
		if !ok {
			codes[i] = kafka.UnknownTopicOrPartition
			continue
		}
		at := topic.Partition{Topic: id, Index: p.GetIndex()}
		s.forgetOffset(g, partitionKey(at))
		if s.rules >= 6 {
			s.dropHeld(g.name, partitionKey(at))
			s.dropKeptOffset(g.name, at) // the topic was deleted while the request was on its way
		}
	}
	s.scheduleGroupExpiry(g)
	return 0, codes
}

// dropOffsetsOfTopic removes the offsets that all groups have committed for a topic, and returns them.
// groupsByTopic spares it a scan of all groups.
func (s *State) dropOffsetsOfTopic(id topic.ID) (dropped []keptOffset) {
	prefix := string(id[:])
	var names []string
	s.groupsByTopic.Ascend(prefix, func(k string, _ struct{}) bool {
		if !strings.HasPrefix(k, prefix) {
			return false
		}
		names = append(names, k[idBytes:])
		return true
	})
	for _, name := range names {
		g := s.mutGroup(name)
		var keys []string
		g.offsets.Ascend(prefix, func(k string, o CommittedOffset) bool {
			if !strings.HasPrefix(k, prefix) {
				return false
			}
			keys = append(keys, k)
			dropped = append(dropped, newKeptOffset(name, partitionOfKey(k).Index, o))
			return true
		})
		for _, k := range keys {
			s.forgetOffset(g, k)
		}
		s.scheduleGroupExpiry(g)
	}
	return dropped
}

// emptyGroupKept is how long the state keeps a group without members and offsets, in milliseconds.
const emptyGroupKept = 10 * minute

// rebalancePause is for how long no offset expires after a rebalance of a group with members. Its next generation may read
// the topic again, such as when a deployment is rolled back.
func (s *State) rebalancePause() int64 {
	return min(10*minute, s.limits.OffsetsRetention.Milliseconds())
}

// eachExpiry calls f with the time at which each offset of a group expires, until f returns false.
//
// Without members, offsets are kept from the last commit or since the last member has left. While consumers are in the group,
// only offsets of topics that none of them reads expire (KIP-211). Other groups with members keep all.
func (s *State) eachExpiry(g *group, f func(key string, at int64) bool) {
	retention := s.limits.OffsetsRetention.Milliseconds()
	last, read := "", false
	g.offsets.Scan(func(key string, o CommittedOffset) bool {
		if !g.hasMembers() {
			return f(key, max(o.At, g.emptySince)+retention)
		}
		if id := key[:idBytes]; id != last {
			last, read = id, s.reads(g, topic.ID([]byte(id)))
		}
		if read {
			return f(key, never)
		}
		return f(key, max(o.At+retention, g.synced+s.rebalancePause()))
	})
}

// reads reports whether a member of a group may read a topic.
func (s *State) reads(g *group, id topic.ID) bool {
	t, exists := s.TopicByID(id)
	_, found := slices.BinarySearch(g.subscription.topics, topic.Hash(t.Name))
	return !g.subscription.known || !exists || found
}

// scheduleGroupExpiry schedules the next check for expired offsets: never while the group has members that may read
// everything, else no later than its first offset expires. The check may be too early, because an offset that is committed
// again expires later. Finding the exact time would need a search at every commit. The scheduled time is part of the state,
// so all nodes check at the same time.
func (s *State) scheduleGroupExpiry(g *group) {
	at := int64(never)
	if !g.hasMembers() || g.subscription.known && g.offsets.Len() > 0 {
		at = g.due
		switch {
		case g.offsets.Len() == 0:
			at = min(at, s.time+emptyGroupKept)
		case at == never:
			at = s.time + s.limits.OffsetsRetention.Milliseconds()
		}
	}
	s.setGroupDue(g, at)
}

func (s *State) setGroupDue(g *group, at int64) {
	if at == g.due {
		return
	}
	if g.due != never {
		s.schedule.Delete(timer{at: g.due, kind: timerOffsets, name: g.name})
	}
	g.due = at
	if at != never {
		s.schedule.Set(timer{at: at, kind: timerOffsets, name: g.name})
	}
}

// expireOffsets removes up to work expired offsets of a group and returns how many steps it took. It also
// removes a group that has neither members nor offsets. What an open transaction will commit stays until it ends.
func (s *State) expireOffsets(name string, work int) (done int) {
	g := s.mutGroup(name)
	var expired []string
	next := int64(never)
	s.eachExpiry(g, func(key string, at int64) bool {
		if at <= s.time && s.rules >= 6 && s.pending(name, key) {
			at = s.time + minute
		}
		if at > s.time {
			next = min(next, at)
			return true
		}
		expired = append(expired, key)
		return len(expired) < work
	})
	for _, k := range expired {
		s.forgetOffset(g, k)
	}
	switch {
	case g.offsets.Len() == 0 && !g.hasMembers() && s.rules >= 6 && s.pending(name, ""):
		s.setGroupDue(g, s.time+minute)
	case g.offsets.Len() == 0 && !g.hasMembers():
		s.dropGroup(g)
	case len(expired) < work:
		s.setGroupDue(g, next)
	}
	return max(len(expired), 1)
}
