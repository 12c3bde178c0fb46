package coordinator

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A classic group becomes a consumerGroup when the first member of the consumer protocol joins: an upgrade. It becomes classic again
// when the last one has left: a downgrade. Until the log has the group in its new form, the next leader restores the old one. That is
// safe, because no member gets a partition before the store.

// migrant is a member of a classic group during its upgrade.
type migrant struct {
	*member
	says     classicMetadata
	assigned []kmsg.ConsumerMemberAssignmentTopic
}

// successor returns an empty group of the consumer protocol that continues the group's generations.
func (g *group) successor() *consumerGroup {
	next := newConsumerGroup(g.name, g.m, g.owner, g.generation)
	next.agentGroup, next.skip = g.agentGroup, g.skip
	return next
}

// upgradeAndJoin upgrades a classic group with members, for a member of the consumer protocol that joins.
func (m *Machine) upgradeAndJoin(now int64, classic *group, h *ConsumerHeartbeat) (*TopicQuery, refusal) {
	migrants, query, refused := classic.migrants()
	if refused.code != kafka.None {
		return nil, refused
	}
	if query.Names = h.Names; h.Regex != nil {
		query.Regex = *h.Regex
	}
	f := h.View.Found
	if f == nil || f.Query.Regex != query.Regex || !slices.Equal(f.Query.Names, query.Names) ||
		!slices.Equal(f.Query.Others, query.Others) || !slices.Equal(f.Query.Owned, query.Owned) {
		return query, refusal{}
	}
	g := classic.successor()
	g.adopt(now, migrants, f, classic.generation)
	c, refused := g.joiner(h.Member, h.Instance)
	if refused.code == kafka.None {
		refused = g.room(false, 0, 1, h.MaxGroups > 0)
	}
	if refused.code == kafka.None {
		// The classic group may have been in a rebalance, so it needs a new assignment even if this member only replaces a static one.
		if c != nil {
			g.epoch++
		}
		if h.Names == nil {
			h.Names = []string{} // not those of the member that it replaces
		}
		_, refused = g.update(now, c, h)
	}
	if refused.code != kafka.None {
		g.discard(now)
		return nil, refused
	}
	m.addConsumerGroup(g)
	m.dissolve(classic)
	return nil, refusal{}
}

// migrants reads the members of a classic group, and returns a query for their topics.
func (g *group) migrants() ([]migrant, *TopicQuery, refusal) {
	cannot := func(why string) ([]migrant, *TopicQuery, refusal) {
		return nil, nil, refusef(kafka.GroupIDNotFound, "Cannot upgrade classic group %s to consumer group because %s.", g.name, why)
	}
	if g.protocolType != consumerProtocol {
		return cannot("the group does not use the consumer embedded protocol")
	}
	r, all, owned := newMetadataReader(), make([]migrant, len(g.members)), map[string]struct{}{}
	for i, mem := range g.members {
		data := mem.metadata(g.protocol)
		if data == nil { // it has joined since the protocol was chosen
			data = mem.protocols[0].metadata.data
		}
		says, readable := r.read(data)
		a, ok := r.assignment(mem.assignment)
		switch {
		case !readable || !ok:
			return cannot("the embedded consumer protocol is malformed, or its members name too many topics")
		case len(a.UserData) > 0:
			return cannot("an unsupported custom assignor is in use: switch to a default assignor first")
		}
		for _, t := range slices.Concat(a.Topics, says.owned) {
			owned[t.Topic] = struct{}{}
		}
		all[i] = migrant{mem, says, a.Topics}
	}
	query := &TopicQuery{Owned: slices.Sorted(maps.Keys(owned))}
	for _, names := range r.lists {
		query.Others = append(query.Others, names...)
	}
	slices.Sort(query.Others)
	query.Others = slices.Compact(query.Others)
	return all, query, refusal{}
}

// adopt adds the members of a classic group with their partitions.
func (g *consumerGroup) adopt(now int64, migrants []migrant, f *FoundTopics, generation int32) {
	existing := func(name string) Topic { return f.Owned[name] }
	var last wish
	for _, x := range migrants {
		c := g.newMember(x.id)
		var protocols []string
		for _, p := range x.protocols {
			protocols = append(protocols, p.name)
		}
		g.describe(c, profile{
			instance: x.instance, rack: x.says.rack, clientID: x.clientID, clientHost: x.clientHost, sessionMs: x.sessionMs, rebalanceMs: x.rebalanceMs,
		}, protocols)
		if last.found = nil; last.subscription == nil || !slices.Equal(last.names, x.says.names) {
			last = g.wishOfMigrant(x.says.names, f)
		}
		g.subscribe(now, c, last)
		c.classicVersion, c.epoch, c.previousEpoch = x.says.version, generation, generation
		c.assigned = g.claim(c, partitionsByName(x.assigned, existing))
		c.target = partitionsOf(c.assigned)
		g.m.timers.arm(&c.session, now+int64(c.sessionMs))
	}
	// A cooperative member keeps its partitions during a rebalance, even if the group has no assignment for it. It named them when it joined.
	for _, x := range migrants {
		c := g.members[x.id]
		c.revoking = g.claim(c, partitionsByName(x.says.owned, existing))
	}
}

// wishOfMigrant returns a subscription without a viewer. The member's next request replaces it with one for what the member can see.
func (g *consumerGroup) wishOfMigrant(names []string, f *FoundTopics) wish {
	key := keyOf("", "", names)
	if s := g.subscriptions[key]; s != nil {
		return wish{subscription: s}
	}
	found := &FoundTopics{}
	for _, name := range names {
		if t, ok := f.Others[name]; ok {
			found.Topics = append(found.Topics, t)
		}
	}
	slices.SortFunc(found.Topics, CompareTopics)
	return wish{&subscription{key: key, names: names}, found}
}

// claim makes a member the owner of those partitions that have none.
func (g *consumerGroup) claim(c *consumer, partitions []topic.Partition) (claimed []held) {
	for _, p := range partitions {
		if g.owners[p] == nil {
			claimed = append(claimed, g.give(c, p, c.epoch))
		}
	}
	return claimed
}

// discard removes all members, and stores nothing about it.
func (g *consumerGroup) discard(now int64) {
	for _, c := range g.members {
		g.remove(now, c)
	}
	g.changes = newChanges()
}

// dissolve removes a classic group after its successor has been added. Members that wait for an answer must join again.
func (m *Machine) dissolve(g *group) {
	for _, mem := range g.members {
		m.answerJoin(mem, joinError(mem.id, kafka.RebalanceInProgress))
		m.answerReplaced(mem, joinError(mem.id, kafka.RebalanceInProgress))
		m.answerSync(mem, &SyncReply{Code: kafka.RebalanceInProgress})
		g.detach(mem)
	}
	g.joinTimer.disarm()
	g.syncTimer.disarm()
	g.members, g.state = nil, Empty
	m.drop(g)
}

// downgradeIfClassic makes a group classic if all its members are, and the log has all of it. A rebalance follows, because a classic
// group needs a leader that watches its topics.
func (m *Machine) downgradeIfClassic(now int64, g *consumerGroup) {
	if len(g.members) == 0 || g.classic < len(g.members) || !g.empty() {
		return
	}
	classic := g.classicSuccessor(now)
	metadata := map[*subscription][]byte{}
	for _, c := range g.sorted() {
		mem := &member{
			id: c.id, instance: c.instance, clientID: c.clientID, clientHost: c.clientHost, sessionMs: c.sessionMs, rebalanceMs: c.rebalanceMs,
			assignment: c.classicAssignment(), knowsID: true,
		}
		// The member sends its own metadata when it joins. Until then, this has its topics, and what it owns beyond its assignment.
		data := metadata[c.subscription]
		if data == nil || len(c.revoking) > 0 {
			data = g.classicMetadata(c)
		}
		if len(c.revoking) == 0 {
			metadata[c.subscription] = data
		}
		protocols := make([]Protocol, len(c.protocols))
		for i, name := range c.protocols {
			protocols[i] = Protocol{Name: name, Metadata: data}
		}
		classic.setProtocols(mem, protocols)
		classic.add(mem)
		m.resetSession(now, mem)
	}
	classic.state, classic.protocol = Stable, classic.vote()
	m.addGroup(classic)
	g.discard(now)
	m.deleteConsumerGroup(g)
	m.prepareRebalance(now, classic)
}

func (g *consumerGroup) classicMetadata(c *consumer) []byte {
	x := kmsg.ConsumerMemberMetadata{Version: 1, Topics: c.subscription.names}
	for _, p := range c.revoking {
		if t := g.topics[p.Topic]; t != nil {
			x.OwnedPartitions = append(x.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition{Topic: t.name, Partitions: []int32{p.Index}})
		}
	}
	return x.AppendTo(nil)
}

// classicSuccessor returns an empty classic group. Members that have their target are in its generation, and its next generation is
// above all epochs.
func (g *consumerGroup) classicSuccessor(now int64) *group {
	next := newGroup(g.name, g.m, g.owner)
	next.agentGroup, next.protocolType, next.idleSince = g.agentGroup, consumerProtocol, now
	next.generation, next.skip = g.assignmentEpoch, g.skip+g.epoch-g.assignmentEpoch
	return next
}
