package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// consumers is the part of a consumer group that only the consumer protocol (KIP-848) has. The coordinator decides its content, and limits
// its size. group.generation holds the group's epoch. A change replaces a stored protobuf message, and never modifies one.
type consumers struct {
	assignmentEpoch int32
	members         cow.Map[string, *controlpb.ConsumerMember]
	subscriptions   cow.Map[uint64, *controlpb.ConsumerSubscription]
}

func (c *consumers) clone() *consumers {
	if c == nil {
		return nil
	}
	return &consumers{assignmentEpoch: c.assignmentEpoch, members: *c.members.Copy(), subscriptions: *c.subscriptions.Copy()}
}

func (c *consumers) len() int {
	if c == nil {
		return 0
	}
	return c.members.Len()
}

// changeConsumerGroup stores changes of a group that uses the consumer protocol. A classic consumer group with the same name is converted
// to that protocol, and keeps its offsets.
func (s *State) changeConsumerGroup(c *controlpb.ConsumerGroupCommand) base.Status {
	if s.rules < base.ConsumerProtocolRules {
		return base.Refuse(kafka.UnsupportedVersion, "the consumer protocol needs newer control nodes: upgrade all of them")
	}
	g, why := s.openGroup(c.GetGroup(), c.GetAgentGroup())
	if why.Code != 0 {
		return why
	}
	hadMembers := g.hasMembers()
	whole := g.consumers == nil || c.GetReplace()
	if whole {
		g.consumers = &consumers{}
		g.protocolType, g.protocol, g.leader, g.members, g.packed = "consumer", "", "", nil, nil
		s.groups.unlogRecord(g.record) // only classic groups have a record in __consumer_offsets
		g.record = noRecord
	}
	g.generation = c.GetEpoch()
	g.consumers.apply(c)
	if !g.hasMembers() && (hadMembers || g.emptySince == 0) {
		g.emptySince = s.clock.StateTime
	}
	if whole || c.GetSubscribed() != nil || !g.hasMembers() {
		var known *controlpb.Subscription
		if x := c.GetSubscribed(); x != nil && !x.GetUnknown() {
			known = &controlpb.Subscription{Topics: x.GetTopics()}
		}
		s.groups.subscribe(g, known, s.limits.MaxOffsets)
		g.synced = s.clock.StateTime
		s.scheduleAfterRebalance(g)
	} else if !hadMembers {
		s.scheduleAfterRebalance(g)
	}
	return base.Status{}
}

func (c *consumers) apply(change *controlpb.ConsumerGroupCommand) {
	c.assignmentEpoch = change.GetAssignmentEpoch()
	for _, id := range change.GetRemovedMembers() {
		c.members.Delete(id)
	}
	for _, number := range change.GetRemovedSubscriptions() {
		c.subscriptions.Delete(number)
	}
	for _, m := range change.GetMembers() {
		c.members.Set(m.GetId(), m)
	}
	for _, x := range change.GetSubscriptions() {
		c.subscriptions.Set(x.GetNumber(), x)
	}
}

// ConsumerGroup returns the whole state of a group that uses the consumer protocol, or nil if no such group has the name. Callers must not
// change its members and subscriptions.
func (s *State) ConsumerGroup(name string) *controlpb.ConsumerGroupCommand {
	g, ok := s.groups.byName.Get(name)
	if !ok || g.consumers == nil {
		return nil
	}
	return &controlpb.ConsumerGroupCommand{
		Group: name, AgentGroup: g.owner, Replace: true, Epoch: g.generation, AssignmentEpoch: g.consumers.assignmentEpoch,
		Members: g.consumers.members.Values(), Subscriptions: g.consumers.subscriptions.Values(),
	}
}

// TopicsVersion rises when a topic is created, changed or deleted. It is not stored, so compare only values from one leader's term.
func (s *State) TopicsVersion() uint64 { return s.topics.changes }

func (c *consumers) write(e *base.Encoder) {
	if e.Bool(c != nil); c == nil {
		return
	}
	e.Int(int64(c.assignmentEpoch))
	base.WriteMessages(e, &c.members, e.String)
	base.WriteMessages(e, &c.subscriptions, e.Uint)
}

func readConsumers(d *base.Decoder) *consumers {
	if !d.Bool() {
		return nil
	}
	c := &consumers{assignmentEpoch: d.Int32("assignment epoch")}
	base.ReadMessages(d, &c.members, func() string { return d.String("member") })
	base.ReadMessages(d, &c.subscriptions, d.Uint)
	return c
}
