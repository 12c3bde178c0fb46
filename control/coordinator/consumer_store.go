package coordinator

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// journal tracks what the log doesn't have of a consumerGroup. A group has at most one store on its way. What changes meanwhile goes
// into the next one together, so the log always has a state that the group once had, and a busy group needs few entries.
//
// Targets aren't stored. The next leader derives them from what the members own.
type journal struct {
	changes
	storing *changes // nil: nothing is on its way
	queued  bool     // the group is in Machine.unsaved
}

// changes is the content of one store.
type changes struct {
	whole                bool // the log may have something else under the group's name
	changedMembers       map[string]struct{}
	changedSubscriptions map[uint64]*subscription
	changedNames         bool
	replies              []Reply // that wait for it
}

// consumerStore is a store on its way.
type consumerStore struct {
	group *consumerGroup
	*changes
}

func newChanges() changes {
	return changes{changedMembers: map[string]struct{}{}, changedSubscriptions: map[uint64]*subscription{}}
}

func newJournal() journal {
	j := journal{changes: newChanges()}
	j.whole = true
	return j
}

func (c *changes) empty() bool {
	return len(c.changedMembers)+len(c.changedSubscriptions)+len(c.replies) == 0
}

// changed records that a member was added, changed or removed.
func (g *consumerGroup) changed(c *consumer) {
	g.changedMembers[c.id] = struct{}{}
	g.queue()
}

func (g *consumerGroup) queue() {
	if !g.queued {
		g.queued, g.m.unsaved = true, append(g.m.unsaved, g)
	}
}

// answer sends a reply when the log has the member as it is now. With confirm, it waits for a store in any case.
func (g *consumerGroup) answer(c *consumer, r Reply, confirm bool) {
	_, wait := g.changedMembers[c.id]
	if g.storing != nil && !wait {
		_, wait = g.storing.changedMembers[c.id]
	}
	if !wait && !confirm {
		g.m.send(r)
		return
	}
	g.replies = append(g.replies, r)
	g.queue()
}

// saveAll requests stores for the groups that have changed.
func (m *Machine) saveAll() {
	for _, g := range m.unsaved {
		if g.queued = false; g.storing == nil {
			m.save(g)
		}
	}
	clear(m.unsaved)
	m.unsaved = m.unsaved[:0]
}

func (m *Machine) save(g *consumerGroup) {
	if g.empty() {
		return
	}
	taken := g.changes
	g.changes, g.storing = newChanges(), &taken
	m.token++
	m.consumerStores[m.token] = consumerStore{g, &taken}
	m.out.Stores = append(m.out.Stores, Store{Token: m.token, Consumer: g.command(&taken)})
}

// saved handles the result of a store.
func (m *Machine) saved(now int64, s consumerStore, code int16) {
	for _, r := range s.replies {
		m.send(r.after(code))
	}
	g := s.group
	if m.consumers[g.name] != g {
		return
	}
	if g.storing = nil; !g.empty() {
		g.queue()
	}
	if code == kafka.None {
		m.downgradeIfClassic(now, g)
		return
	}
	// The next store repeats these changes. It follows the next request or timer.
	g.whole, g.changedNames = g.whole || s.whole, g.changedNames || s.changedNames
	maps.Copy(g.changedMembers, s.changedMembers)
	maps.Copy(g.changedSubscriptions, s.changedSubscriptions)
}

// after returns the reply to send after a store with this result. Clients repeat their request after an error, except if the name
// belongs to another kind of group.
func (r Reply) after(code int16) Reply {
	if code != kafka.None && code != kafka.GroupIDNotFound {
		code = kafka.CoordinatorNotAvailable
	}
	switch {
	case code == kafka.None:
	case r.Consumer != nil:
		r.Consumer = &ConsumerReply{Code: code}
	case r.Join != nil:
		r.Join = joinError(r.Join.Member, code)
	default:
		r.Sync = &SyncReply{Code: code}
	}
	return r
}

// resignConsumers answers all requests that wait for a store, and removes the groups.
func (m *Machine) resignConsumers() {
	m.saveAll()
	for _, name := range slices.Sorted(maps.Keys(m.consumers)) {
		m.save(m.consumers[name])
	}
	for _, token := range slices.Sorted(maps.Keys(m.consumerStores)) {
		for _, r := range m.consumerStores[token].replies {
			m.send(r.after(kafka.CoordinatorNotAvailable))
		}
	}
	clear(m.consumers)
	clear(m.consumerStores)
}

func (g *consumerGroup) command(of *changes) *controlpb.ConsumerGroupCommand {
	cmd := &controlpb.ConsumerGroupCommand{Group: g.name, AgentGroup: g.agentGroup, Replace: of.whole, Epoch: g.epoch, AssignmentEpoch: g.assignmentEpoch}
	for _, id := range slices.Sorted(maps.Keys(of.changedMembers)) {
		if c := g.members[id]; c != nil {
			cmd.Members = append(cmd.Members, c.message())
		} else {
			cmd.RemovedMembers = append(cmd.RemovedMembers, id)
		}
	}
	for _, number := range slices.Sorted(maps.Keys(of.changedSubscriptions)) {
		if s := of.changedSubscriptions[number]; s.uses > 0 {
			cmd.Subscriptions = append(cmd.Subscriptions, s.message())
		} else {
			cmd.RemovedSubscriptions = append(cmd.RemovedSubscriptions, number)
		}
	}
	if of.changedNames || of.whole || len(g.hashes) == 0 { // the state forgets the topics of a group without members
		cmd.Subscribed = &controlpb.SubscribedTopics{Unknown: len(g.hashes) > maxSubscribed}
		if !cmd.GetSubscribed().GetUnknown() {
			cmd.Subscribed.Topics = slices.Sorted(maps.Keys(g.hashes))
		}
	}
	return cmd
}

func (c *consumer) message() *controlpb.ConsumerMember {
	return &controlpb.ConsumerMember{
		Id: c.id, InstanceId: c.instance, Rack: c.rack, ClientId: c.clientID, ClientHost: c.clientHost, Assignor: c.assignor,
		Epoch: c.epoch, PreviousEpoch: c.previousEpoch, SessionTimeoutMs: c.sessionMs, RebalanceTimeoutMs: c.rebalanceMs,
		Subscription: c.subscription.number, Assigned: heldMessages(c.assigned), Revoking: heldMessages(c.revoking), Waiting: c.waiting,
		ClassicProtocols: c.protocols, ClassicVersion: int32(c.classicVersion),
	}
}

func heldMessages(all []held) (out []*controlpb.OwnedPartitions) {
	for i, p := range all {
		if i == 0 || p.Topic != all[i-1].Topic {
			out = append(out, &controlpb.OwnedPartitions{TopicId: slices.Clone(p.Topic[:])})
		}
		last := out[len(out)-1]
		last.Partitions, last.Since = append(last.Partitions, p.Index), append(last.Since, p.since)
	}
	return out
}

func (s *subscription) message() *controlpb.ConsumerSubscription {
	x := &controlpb.ConsumerSubscription{Number: s.number, Names: s.names, Regex: s.regex, Viewer: s.viewer}
	for _, t := range s.topics {
		x.Topics = append(x.Topics, &controlpb.SubscribedTopic{Id: slices.Clone(t.ID[:]), Name: t.Name, Partitions: t.Partitions})
	}
	return x
}

// RestoreConsumers adds a stored group of the consumer protocol. All members get new timers. term is this leader's.
func (m *Machine) RestoreConsumers(now int64, term uint64, stored *controlpb.ConsumerGroupCommand) {
	g := newConsumerGroup(stored.GetGroup(), m, m.ownerOf(stored.GetAgentGroup()), stored.GetEpoch())
	g.agentGroup, g.idleSince = stored.GetAgentGroup(), now
	g.assignmentEpoch, g.skip = stored.GetAssignmentEpoch(), generationsToSkip(term, stored.GetEpoch())
	byNumber := map[uint64]*subscription{}
	for _, x := range stored.GetSubscriptions() {
		s := &subscription{number: x.GetNumber(), names: x.GetNames(), regex: x.GetRegex(), viewer: x.GetViewer()}
		s.key, g.last = keyOf(s.viewer, s.regex, s.names), max(g.last, s.number)
		topics := make([]Topic, len(x.GetTopics()))
		for i, t := range x.GetTopics() {
			topics[i] = Topic{Name: t.GetName(), Partitions: t.GetPartitions()}
			copy(topics[i].ID[:], t.GetId())
		}
		g.addSubscription(s)
		g.setTopics(s, topics)
		byNumber[s.number] = s
	}
	for _, x := range stored.GetMembers() {
		g.restoreMember(now, x, byNumber[x.GetSubscription()])
	}
	if g.state() == Reconciling { // what the members own is not the target, so the group needs a new one
		g.epoch++
	}
	g.changes = newChanges()
	m.addConsumerGroup(g)
	m.downgradeIfClassic(now, g)
}

func (g *consumerGroup) restoreMember(now int64, x *controlpb.ConsumerMember, s *subscription) {
	c := g.newMember(x.GetId())
	g.describe(c, profile{
		instance: x.GetInstanceId(), rack: x.GetRack(), clientID: x.GetClientId(), clientHost: x.GetClientHost(), assignor: x.GetAssignor(),
		sessionMs: x.GetSessionTimeoutMs(), rebalanceMs: x.GetRebalanceTimeoutMs(),
	}, x.GetClassicProtocols())
	s.uses++
	c.subscription, c.classicVersion = s, int16(x.GetClassicVersion())
	c.epoch, c.previousEpoch, c.waiting = x.GetEpoch(), x.GetPreviousEpoch(), x.GetWaiting()
	c.assigned, c.revoking = g.restoreHeld(c, x.GetAssigned()), g.restoreHeld(c, x.GetRevoking())
	c.target = partitionsOf(c.assigned)
	g.m.timers.arm(&c.session, now+int64(c.sessionMs))
	if len(c.revoking) > 0 && !c.isClassic() {
		g.m.timers.arm(&c.deadline, now+int64(c.rebalanceMs))
	}
}

func (g *consumerGroup) restoreHeld(c *consumer, stored []*controlpb.OwnedPartitions) (all []held) {
	for _, x := range stored {
		for i, index := range x.GetPartitions() {
			p := topic.Partition{Index: index}
			copy(p.Topic[:], x.GetTopicId())
			all = append(all, g.give(c, p, x.GetSince()[i]))
		}
	}
	return all
}
