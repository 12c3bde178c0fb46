package coordinator

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// While a group changes between the protocols, classic members take part in a consumerGroup. A JoinGroup counts as a heartbeat, the
// member's epoch is its generation, and SyncGroup returns its partitions. No member is told that it leads. Heartbeat asks the member to
// join again whenever it can move toward its target.

// join handles a JoinGroup request.
func (g *consumerGroup) join(now int64, j Join) (*TopicQuery, refusal) {
	var protocols []string
	for _, p := range j.Protocols {
		if !slices.Contains(protocols, p.Name) {
			protocols = append(protocols, p.Name)
		}
	}
	if j.ProtocolType != consumerProtocol || !slices.ContainsFunc(protocols, func(name string) bool { return g.supportedBy[name] == g.classic }) {
		return nil, refusal{code: kafka.InconsistentGroupProtocol}
	}
	says, ok := newMetadataReader().read(j.Protocols[0].Metadata)
	if !ok {
		return nil, refusal{kafka.InconsistentGroupProtocol, "the subscription of the member is malformed, or has too many topics"}
	}
	id := j.Member
	if id == "" {
		id = newMemberID(j)
	}
	c, refused := g.joiner(id, j.Instance)
	switch {
	case j.Member == "" && j.Instance == "" && j.RequireMember:
		g.m.refuse(j, id, kafka.MemberIDRequired)
		return nil, refusal{}
	case j.Member != "" && j.Instance != "":
		c, refused = g.find(id, j.Instance)
	}
	if refused.code != kafka.None {
		return nil, refusal{code: refused.code}
	}
	w, query := g.wish(now, c, says.names, new(string), j.View)
	if query != nil {
		return query, refusal{}
	}
	p := profile{
		instance: j.Instance, rack: says.rack, clientID: j.ClientID, clientHost: j.ClientHost, sessionMs: j.SessionTimeoutMs, rebalanceMs: max(j.RebalanceTimeoutMs, 0),
	}
	if c, refused = g.admit(now, c, entrant{id: id, profile: p, protocols: protocols, wish: w, agentGroup: j.AgentGroup, budgeted: j.MaxGroups > 0}); c == nil {
		return nil, refused
	}
	if c.classicVersion != says.version {
		c.classicVersion = says.version
		g.changed(c)
	}
	g.assign(now)
	g.reconcile(now, c, partitionsByName(says.owned, g.topicByName))
	g.m.timers.arm(&c.session, now+int64(c.sessionMs))
	g.m.timers.arm(&c.deadline, now+int64(c.rebalanceMs))
	g.answer(c, Reply{Request: j.Request, Join: &JoinReply{
		Generation: c.epoch, ProtocolType: consumerProtocol, Protocol: protocols[0], Member: c.id, Reason: refused.reason,
	}}, false)
	return nil, refusal{}
}

// classicMember returns the sender of a SyncGroup or Heartbeat.
func (g *consumerGroup) classicMember(id, instance string, generation int32) (*consumer, int16) {
	c, refused := g.find(id, instance)
	switch {
	case refused.code != kafka.None:
		return nil, refused.code
	case !c.isClassic():
		return nil, kafka.UnknownMemberID
	case c.epoch != generation:
		return nil, kafka.IllegalGeneration
	}
	return c, kafka.None
}

// sync handles a SyncGroup request.
func (g *consumerGroup) sync(now int64, s Sync) {
	c, code := g.classicMember(s.Member, s.Instance, s.Generation)
	switch {
	case code != kafka.None:
	case s.ProtocolType != "" && s.ProtocolType != consumerProtocol, s.Protocol != "" && !slices.Contains(c.protocols, s.Protocol):
		code = kafka.InconsistentGroupProtocol
	case c.epoch < g.assignmentEpoch && len(c.revoking) == 0:
		code = g.askToJoin(now, c)
	}
	if code != kafka.None {
		g.m.send(Reply{Request: s.Request, Sync: &SyncReply{Code: code}})
		return
	}
	c.deadline.disarm()
	g.m.timers.arm(&c.session, now+int64(c.sessionMs))
	g.answer(c, Reply{Request: s.Request, Sync: &SyncReply{ProtocolType: s.ProtocolType, Protocol: s.Protocol, Assignment: c.classicAssignment()}}, true)
}

func (g *consumerGroup) askToJoin(now int64, c *consumer) int16 {
	if !c.deadline.armed {
		g.m.timers.arm(&c.deadline, now+int64(c.rebalanceMs))
	}
	return kafka.RebalanceInProgress
}

// classicHeartbeat handles a Heartbeat request.
func (g *consumerGroup) classicHeartbeat(now int64, h Identity) int16 {
	c, code := g.classicMember(h.Member, h.Instance, h.Generation)
	if code != kafka.None {
		return code
	}
	g.m.timers.arm(&c.session, now+int64(c.sessionMs))
	if !g.empty() { // its last store may have failed
		g.queue()
	}
	if c.epoch < g.assignmentEpoch || len(c.revoking) > 0 {
		return g.askToJoin(now, c)
	}
	if c.waiting {
		if _, _, missing := c.compare(); !slices.ContainsFunc(missing, func(p topic.Partition) bool { return g.owners[p] != nil }) {
			return g.askToJoin(now, c)
		}
	}
	return kafka.None
}

// Refresh lets a group of the consumer protocol notice changes of the topics of a classic member. Call it before the member's Heartbeat.
// If it returns a query, call it again with the answer.
func (m *Machine) Refresh(now int64, who Identity, v View, maxGroups int) *TopicQuery {
	g := m.consumers[who.Group]
	if g == nil {
		return nil
	}
	c, code := g.classicMember(who.Member, who.Instance, who.Generation)
	if code != kafka.None {
		return nil
	}
	w, query := g.wish(now, c, nil, nil, v)
	if query == nil { // if a limit refuses the topics, the member continues with those that it has
		g.admit(now, c, entrant{id: c.id, profile: c.profile, protocols: c.protocols, wish: w, agentGroup: g.agentGroup, budgeted: maxGroups > 0})
	}
	return query
}

// removeLeaver handles one member of a LeaveGroup request. Operators' tools use that for members of both protocols.
func (g *consumerGroup) removeLeaver(now int64, l Leaver) int16 {
	if c := g.static[l.Instance]; c != nil && l.Member == "" {
		l.Member = c.id
	}
	c, code := g.check(l.Member, l.Instance)
	if c != nil {
		g.remove(now, c)
	}
	return code
}

// classicAssignment encodes a member's partitions as the leader of a classic group would.
func (c *consumer) classicAssignment() []byte {
	a := kmsg.ConsumerMemberAssignment{Version: min(c.classicVersion, newestClassicVersion)}
	for _, p := range c.assigned {
		t, subscribed := c.subscription.topic(p.Topic)
		if !subscribed {
			continue
		}
		if n := len(a.Topics); n == 0 || a.Topics[n-1].Topic != t.Name {
			a.Topics = append(a.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: t.Name})
		}
		last := &a.Topics[len(a.Topics)-1]
		last.Partitions = append(last.Partitions, p.Index)
	}
	return a.AppendTo(nil)
}
