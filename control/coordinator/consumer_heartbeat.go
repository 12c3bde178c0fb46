package coordinator

import (
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ConsumerHeartbeat handles a ConsumerGroupHeartbeat request. If the answer tells the member something new, it waits until that is stored.
func (m *Machine) ConsumerHeartbeat(now int64, h ConsumerHeartbeat) {
	var query *TopicQuery
	var refused refusal
	switch g := m.consumers[h.Group]; {
	case h.Epoch == 0:
		query, refused = m.joinConsumer(now, g, &h)
	case g == nil && m.groups[h.Group] != nil:
		refused = refusef(kafka.GroupIDNotFound, "Group %s is not a consumer group.", h.Group)
	case g == nil && h.Epoch < 0:
		refused = refusef(kafka.GroupIDNotFound, "Group %s not found.", h.Group)
	case g == nil:
		refused = refusef(kafka.GroupIDNotFound, "Consumer group %s not found.", h.Group)
	case h.Epoch < 0:
		refused = g.leave(now, &h)
	default:
		query, refused = g.heartbeat(now, &h)
	}
	switch {
	case query != nil:
		m.send(Reply{Request: h.Request, Query: query})
	case refused.code != kafka.None:
		m.send(Reply{Request: h.Request, Consumer: &ConsumerReply{Code: refused.code, Reason: refused.reason}})
	}
}

func (m *Machine) send(r Reply) { m.out.Replies = append(m.out.Replies, r) }

// joinConsumer handles a heartbeat with epoch 0. g is nil if the group is classic or doesn't exist.
func (m *Machine) joinConsumer(now int64, g *consumerGroup, h *ConsumerHeartbeat) (*TopicQuery, refusal) {
	if g == nil {
		if classic := m.groups[h.Group]; classic != nil && len(classic.members) > 0 {
			return m.upgradeAndJoin(now, classic, h)
		}
		return m.createAndJoin(now, h)
	}
	c, refused := g.joiner(h.Member, h.Instance)
	switch {
	case refused.code != kafka.None:
		return nil, refused
	case c != nil && c.id != h.Member && c.epoch != EpochPause && !c.isClassic():
		return nil, refusef(kafka.UnreleasedInstanceID, "Static member %s with instance id %s cannot join the group because the instance id is owned by another member.", h.Member, h.Instance)
	}
	return g.update(now, c, h)
}

// createAndJoin creates a group for its first member. It replaces an empty classic group.
func (m *Machine) createAndJoin(now int64, h *ConsumerHeartbeat) (*TopicQuery, refusal) {
	classic := m.groups[h.Group]
	var g *consumerGroup
	switch o := m.ownerOf(h.AgentGroup); {
	case classic != nil:
		g = classic.successor()
	case m.size() >= m.cfg.MaxGroups:
		return nil, overLimit(kafka.CoordinatorNotAvailable, limittext.Groups, m.cfg.MaxGroups, "there are %d consumer groups", m.size())
	default:
		if refused := roomForGroup(o, h.MaxGroups); refused.code != kafka.None {
			return nil, refused
		}
		g = newConsumerGroup(h.Group, m, o, 0)
	}
	query, refused := g.update(now, nil, h)
	if len(g.members) > 0 {
		m.addConsumerGroup(g)
		if classic != nil {
			m.dissolve(classic)
		}
	}
	return query, refused
}

// heartbeat handles a heartbeat with an epoch above 0.
func (g *consumerGroup) heartbeat(now int64, h *ConsumerHeartbeat) (*TopicQuery, refusal) {
	c, refused := g.find(h.Member, h.Instance)
	if refused.code != kafka.None {
		return nil, refused
	}
	// If the answer with the new epoch was lost, the member still has the previous one, and nothing that it had to give up.
	lost := h.Epoch == c.previousEpoch && h.Epoch < c.epoch && h.Owned != nil &&
		!slices.ContainsFunc(h.Owned, func(p topic.Partition) bool { return g.owners[p] != c })
	if h.Epoch != c.epoch && !lost {
		return nil, refusef(kafka.FencedMemberEpoch, "The consumer group member has the member epoch %d, and the group coordinator knows %d. The member must abandon all its partitions and rejoin.", h.Epoch, c.epoch)
	}
	return g.update(now, c, h)
}

// update applies a heartbeat to a member, or to a new one if c is nil, and answers it.
func (g *consumerGroup) update(now int64, c *consumer, h *ConsumerHeartbeat) (*TopicQuery, refusal) {
	w, query := g.wish(now, c, h.Names, h.Regex, h.View)
	if query != nil {
		return query, refusal{}
	}
	var p profile
	if c != nil {
		p = c.profile
	}
	p.instance, p.rack, p.assignor = cmp.Or(h.Instance, p.instance), cmp.Or(h.Rack, p.rack), cmp.Or(h.Assignor, p.assignor)
	p.clientID, p.clientHost, p.sessionMs = h.ClientID, h.ClientHost, h.SessionTimeoutMs
	if h.RebalanceTimeoutMs != -1 {
		p.rebalanceMs = h.RebalanceTimeoutMs
	}
	if c != nil && (p != c.profile || w.subscription != c.subscription) {
		// A small request makes the log store all of the member's topics and partitions again, so large members wait a second for each 10,000.
		if now < c.rewriteAfter {
			return nil, refusal{code: kafka.CoordinatorLoadInProgress}
		}
		c.rewriteAfter = now + int64(len(c.assigned)+len(c.subscription.topics))/1000*100
	}
	wasClassic := c != nil && c.isClassic()
	c, refused := g.admit(now, c, entrant{id: h.Member, profile: p, wish: w, agentGroup: h.AgentGroup, budgeted: h.MaxGroups > 0})
	if c == nil {
		return nil, refused
	}
	if wasClassic {
		c.deadline.disarm() // it was for a JoinGroup or SyncGroup
	}
	g.intervalMs = h.AssignmentIntervalMs
	g.assign(now)
	changed := g.reconcile(now, c, h.Owned)
	g.m.timers.arm(&c.session, now+int64(c.sessionMs))

	reply := &ConsumerReply{Member: c.id, Epoch: c.epoch, Reason: refused.reason}
	differs := h.Owned != nil && !slices.EqualFunc(h.Owned, c.assigned, func(p topic.Partition, x held) bool { return p == x.Partition })
	if changed || differs || h.full() {
		reply.Assignment = partitionsOf(c.assigned)
	}
	// A leader that has been replaced doesn't know it at once. If it repeated an old assignment, the member could take back a partition
	// that it has given up. Storing the group, even without a change, proves that this node still leads.
	g.answer(c, Reply{Request: h.Request, Consumer: reply}, differs)
	return nil, refusal{}
}

// entrant is a member as its request describes it.
type entrant struct {
	id         string
	profile    profile
	protocols  []string
	wish       wish
	agentGroup string
	budgeted   bool
}

// admit changes a member, or adds one if c is nil. It returns nil if a limit forbids that. If only the new topics or partitions of an
// unchanged subscription exceed a limit, the member continues without them, and admit returns it with the reason.
func (g *consumerGroup) admit(now int64, c *consumer, e entrant) (*consumer, refusal) {
	stored, bytes := g.cost(e.wish)
	more := e.profile.size(e.id, e.protocols)
	if c != nil {
		more -= c.bytes
	}
	refused := g.room(c == nil, stored+more, bytes+more, e.budgeted)
	switch {
	case refused.code == kafka.None:
	case c != nil && more <= 0 && e.wish.subscription == c.subscription:
		e.wish.found, e.wish.refreshAt = nil, now+maxRefreshPause
	default:
		return nil, refused
	}
	switch {
	case c == nil:
		c = g.newMember(e.id)
	case c.id != e.id:
		g.rename(c, e.id)
	}
	g.agentGroup = e.agentGroup
	before := g.assignorName()
	g.describe(c, e.profile, e.protocols)
	if g.subscribe(now, c, e.wish) || g.assignorName() != before {
		g.epoch++
		g.changed(c)
	}
	return c, refused
}

// leave handles a heartbeat with a negative epoch.
func (g *consumerGroup) leave(now int64, h *ConsumerHeartbeat) refusal {
	c, refused := g.find(h.Member, h.Instance)
	switch {
	case h.Epoch == EpochPause && h.Instance == "" && (c == nil || c.instance == ""): // franz-go leaves out the instance id
		return refusal{kafka.InvalidRequest, "InstanceId can't be null."}
	case refused.code != kafka.None:
		return refused
	case h.Epoch == EpochPause:
		g.revoked(c)
		c.epoch = EpochPause
		for i := range c.assigned {
			c.assigned[i].since = 0
		}
	default:
		g.remove(now, c)
	}
	g.answer(c, Reply{Request: h.Request, Consumer: &ConsumerReply{Member: h.Member, Epoch: h.Epoch}}, false)
	return refusal{}
}

// CheckOffsets is CheckCommit for a commit of these offsets.
//
// In a group of the consumer protocol, a member's epoch rises without its knowledge. So it may commit with an older one, but only
// for partitions that it has owned since then (KIP-1251).
func (m *Machine) CheckOffsets(now int64, who Identity, notFound int16, offsets []*controlpb.GroupOffset) int16 {
	g := m.consumers[who.Group]
	if g == nil {
		return m.CheckCommit(now, who, notFound)
	}
	c := g.members[who.Member]
	switch {
	case who.Generation < 0 && len(g.members) == 0:
		return kafka.None
	case c == nil:
		return kafka.UnknownMemberID
	case who.Generation == c.epoch:
		return kafka.None
	case who.Generation > c.epoch:
		return c.staleCode()
	}
	for _, o := range offsets {
		p := topic.Partition{Index: o.GetPartition()}
		copy(p.Topic[:], o.GetTopicId())
		x, owns := findHeld(c.assigned, p)
		if !owns {
			x, owns = findHeld(c.revoking, p)
		}
		if !owns || who.Generation < x.since {
			return c.staleCode()
		}
	}
	return kafka.None
}

// UsesEpochs reports whether the sender is a member that uses the consumer protocol.
func (m *Machine) UsesEpochs(who Identity) bool {
	g := m.consumers[who.Group]
	return g != nil && g.members[who.Member] != nil && !g.members[who.Member].isClassic()
}

// CheckFetch checks a client that names itself as a member when it asks for committed offsets.
func (m *Machine) CheckFetch(who Identity) int16 {
	g := m.consumers[who.Group]
	if g == nil {
		return kafka.None
	}
	switch c := g.members[who.Member]; {
	case c == nil:
		return kafka.UnknownMemberID
	case c.epoch != who.Generation:
		return c.staleCode()
	}
	return kafka.None
}

func (c *consumer) staleCode() int16 {
	if c.isClassic() {
		return kafka.IllegalGeneration
	}
	return kafka.StaleMemberEpoch
}
