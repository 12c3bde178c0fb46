package control

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// groupTable holds the consumer groups and their committed offsets.
type groupTable struct {
	byName     cow.Map[string, *group]
	nextRecord int64 // the end of __consumer_offsets
	lastSent   int64 // a counter that records the order in which clients have sent their offsets, see nextSent

	// The next fields are derived from byName.
	offsets    int                       // number of committed offsets of all consumer groups
	subscribed int                       // number of topics in the subscriptions of all consumer groups
	records    cow.Map[int64, recordKey] // the keys of the records of __consumer_offsets, by offset
	byTopic    cow.Map[string, struct{}] // a key is a topic id plus the name of a consumer group with offsets in that topic

	// budgets and schedule (the timers) are shared with the rest of the state.
	budgets  *budgets
	schedule cow.Sorted[base.Timer]
}

// Member is a member of a classic consumer group as of the group's last sync.
type Member struct {
	ID                 string
	InstanceID         string // empty if the member is not static
	ClientID           string
	ClientHost         string
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	Assignment         []byte
	Protocols          []Protocol
}

// Protocol is an assignment protocol that a member of a consumer group supports, with the member's metadata for it.
type Protocol struct {
	Name     string
	Metadata []byte
}

// Group is a consumer group as it was last stored. Only the coordinator knows which members are
// alive. A group that only commits offsets has no members, no protocol and generation 0.
type Group struct {
	Name         string
	AgentGroup   string // the agent group whose budgets are charged for the consumer group; may be empty
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []Member
	Packed       []byte // a large group has its members here, as an encoded controlpb.GroupMembers, and not in Members
	Offsets      int    // number of committed offsets
	Consumers    int    // number of members, if the group uses the consumer protocol; see State.ConsumerGroup
}

// HasMembers reports whether the consumer group had members when it was last stored.
func (g *Group) HasMembers() bool { return len(g.Members)+len(g.Packed)+g.Consumers > 0 }

type group struct {
	gen          uint64
	name         string
	owner        string // the agent group whose budgets are charged; empty: no agent group has used it since the upgrade that added budgets
	protocolType string
	protocol     string
	generation   int32
	leader       string
	members      []Member
	packed       []byte     // the encoded members of a large consumer group; replaces the field members
	consumers    *consumers // the members, if the group uses the consumer protocol (KIP-848); nil: the group is classic
	subscription subscription
	copied       bool  // its offsets come from a followed source, and nobody has committed any here
	copiedUntil  int64 // state time at which copying last ended; 0: never
	emptySince   int64 // state time at which the last member left; 0: the consumer group never had members
	synced       int64 // state time of the last SyncGroup, or of the last change of the topics that the members read
	record       int64 // the offset of the record that describes this consumer group in __consumer_offsets, or noRecord
	offsets      cow.Map[string, CommittedOffset]
	due          int64 // when the next check for expired offsets is scheduled, or base.Never
}

// subscription lists the topics that the members of a consumer group read.
type subscription struct {
	known  bool
	topics []uint64 // hashes of the topics' names, sorted
}

// mut returns an existing consumer group that the caller may change. If a snapshot may use the group, mut first replaces it with a copy.
func (gt *groupTable) mut(name string, gen uint64) *group {
	g, _ := gt.byName.Get(name)
	if g.gen == gen {
		return g
	}
	c := *g
	c.gen = gen
	c.offsets, c.consumers = *g.offsets.Copy(), g.consumers.clone()
	gt.byName.Set(name, &c)
	return &c
}

// openGroup returns a consumer group that the caller may change. It creates a missing one if MaxGroups and the agent group's budget allow.
func (s *State) openGroup(name, agentGroup string) (*group, base.Status) {
	if _, ok := s.groups.byName.Get(name); ok {
		g := s.groups.mut(name, s.gen)
		s.groups.adopt(g, agentGroup)
		return g, base.Status{}
	}
	if why := s.checkNewGroup(name, agentGroup); why.Code != 0 {
		return nil, why
	}
	return s.groups.add(name, agentGroup, s.gen), base.Status{}
}

func (s *State) checkNewGroup(name, agentGroup string) base.Status {
	if (name == "" && s.rules < base.KafkaNameRules) || len(name) > base.MaxGroupName {
		return base.Refuse(kafka.InvalidGroupID, "the name of a consumer group has %d bytes: it may have 1 to %d", len(name), base.MaxGroupName)
	}
	if s.IsShareGroup(name) {
		return base.Refuse(kafka.GroupIDNotFound, "Group %s is a share group.", name)
	}
	if s.allGroups() >= s.limits.MaxGroups {
		return base.OverLimit(kafka.PolicyViolation, limittext.Groups, s.limits.MaxGroups, "there are %d consumer groups", s.allGroups())
	}
	return s.roomForGroup(agentGroup)
}

func (s *State) roomForGroup(agentGroup string) base.Status {
	if s.hasRoom(agentGroup, consumerGroupsBudget, 1) {
		return base.Status{}
	}
	return s.overBudget(kafka.CoordinatorNotAvailable, agentGroup, consumerGroupsBudget)
}

// MaxConsumerGroups returns how many consumer groups the clients of an agent group may have. 0 means that only the cluster's limit applies.
func (s *State) MaxConsumerGroups(agentGroup string) int64 {
	if most := s.budgetOf(agentGroup, consumerGroupsBudget); most != unlimited {
		return max(most, 1) // a budget of 0 is reported as 1, because 0 means no limit; openGroup still enforces the real budget
	}
	return 0
}

func (gt *groupTable) add(name, owner string, gen uint64) *group {
	g := &group{gen: gen, name: name, owner: owner, due: base.Never, record: noRecord}
	gt.byName.Set(name, g)
	gt.budgets.chargeGroup(g, 1)
	return g
}

// adopt starts charging a consumer group without an owner to an agent group's budgets. The agent group was already using the consumer
// group, so the new charge must not exhaust its default budgets. Their minimum sizes therefore grow by twice the added usage.
func (gt *groupTable) adopt(g *group, owner string) {
	if g.owner != "" || owner == "" {
		return
	}
	gt.handOver(g, owner)
	for b, n := range map[budget]int{consumerGroupsBudget: 1, offsetsBudget: g.offsets.Len()} {
		if floor, _ := gt.budgets.floors.Get(floorKey(b, owner)); gt.budgets.defaults[b].apply {
			gt.budgets.raiseFloor(floorKey(b, owner), floor+2*int64(n))
		}
	}
}

// handOver charges a consumer group and its offsets to another agent group's budgets.
func (gt *groupTable) handOver(g *group, owner string) {
	gt.budgets.chargeGroup(g, -1)
	g.owner = owner
	gt.budgets.chargeGroup(g, 1)
}

// chargeGroup adds a consumer group and its offsets to its owner's usage (sign 1), or subtracts them (sign -1).
func (bs *budgets) chargeGroup(g *group, sign int64) {
	u := bs.of(g.owner)
	u.add(consumerGroupsBudget, sign)
	u.add(offsetsBudget, sign*int64(g.offsets.Len()))
}

// syncGroup stores a consumer group with the assignment that its leading member has made. A consumer group without members stays and keeps
// its generation, but its offsets start to expire.
func (s *State) syncGroup(c *controlpb.SyncGroupCommand) base.Status {
	if size := groupBytes(c); size > s.limits.MaxGroupBytes {
		return base.OverLimit(kafka.GroupMaxSizeReached, limittext.GroupBytes, s.limits.MaxGroupBytes, "consumer group %q has %d bytes of members and assignments", c.GetGroup(), size)
	}
	g, why := s.openGroup(c.GetGroup(), c.GetAgentGroup())
	if why.Code != 0 {
		return why
	}
	if len(c.GetMembers())+len(c.GetPacked()) == 0 && (g.hasMembers() || g.emptySince == 0) {
		g.emptySince = s.clock.StateTime
	}
	g.protocolType, g.protocol = c.GetProtocolType(), c.GetProtocol()
	g.generation, g.leader = c.GetGeneration(), c.GetLeader()
	g.members, g.consumers, g.packed, g.synced = nil, nil, slices.Clone(c.GetPacked()), s.clock.StateTime
	g.record = s.groups.logRecord(g.record, recordKey{group: g.name})
	for _, m := range c.GetMembers() {
		g.members = append(g.members, newMember(m))
	}
	if s.rules >= base.OffsetLifeRules {
		s.groups.subscribe(g, c.GetSubscription(), s.limits.MaxOffsets)
	}
	s.scheduleAfterRebalance(g)
	return base.Status{}
}

// scheduleAfterRebalance schedules the expiry of offsets after the members of a consumer group or their topics have changed.
func (s *State) scheduleAfterRebalance(g *group) {
	s.groups.scheduleExpiry(g, s.clock.StateTime, s.limits.OffsetsRetention)
	if g.subscription.known && g.offsets.Len() > 0 {
		s.groups.setDue(g, min(g.due, s.clock.StateTime+s.rebalancePause())) // check soon: offsets of a topic that is no longer read can expire
	}
}

// subscribe stores the topics that the members of a consumer group read. All subscriptions together may list at most maxOffsets topics. A
// subscription that would exceed this limit is stored as unknown.
func (gt *groupTable) subscribe(g *group, c *controlpb.Subscription, maxOffsets int) {
	gt.subscribed -= len(g.subscription.topics)
	g.subscription = subscription{}
	if c != nil && g.hasMembers() && gt.subscribed+len(c.GetTopics()) <= maxOffsets {
		g.subscription = subscription{known: true, topics: slices.Clone(c.GetTopics())}
		gt.subscribed += len(c.GetTopics())
	}
}

func (g *group) hasMembers() bool { return len(g.members)+len(g.packed)+g.consumers.len() > 0 }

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
	g, ok := s.groups.byName.Get(name)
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
	if s.rules >= base.OffsetLifeRules {
		s.transactions.dropHeld(g.name, "", s.gen)
		s.deleted.dropGroup(g.name, s.gen)
	}
	g = s.groups.mut(g.name, s.gen)
	for _, k := range g.offsets.Keys() {
		s.groups.forgetOffset(g, k)
	}
	s.groups.drop(g)
}

func (gt *groupTable) drop(g *group) {
	gt.setDue(g, base.Never)
	gt.unlogRecord(g.record)
	gt.byName.Delete(g.name)
	gt.budgets.chargeGroup(g, -1)
}
