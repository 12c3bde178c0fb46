package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// accessHost connects package access to the rest of the state. This file implements access.Lookups, and access_effects.go access.Effects.
type accessHost struct{ s *State }

func (h accessHost) Topic(name string) *topic.Topic {
	if t, ok := h.s.topics.byName.Get(name); ok {
		return &t.topic
	}
	return nil
}

func (h accessHost) TopicWithID(id topic.ID) *topic.Topic {
	if t, ok := h.s.topics.byID[id]; ok {
		return &t.topic
	}
	return nil
}

func (h accessHost) TopicForClients(name string) (topic.Topic, bool) { return h.s.TopicByName(name) }

func (h accessHost) Topics() iter.Seq[*topic.Topic] {
	return func(yield func(*topic.Topic) bool) {
		for _, t := range base.Each(&h.s.topics.byName, "") {
			if !yield(&t.topic) {
				return
			}
		}
	}
}

func (h accessHost) HasDeletedTopics(share string) bool {
	return base.AnyWith(&h.s.deleted.byID, "", func(d *deletedTopic) bool { return d.entry.topic.Share == share })
}

func (h accessHost) HasTable(id topic.ID) bool { return h.s.tables.of(id) != nil }

func (h accessHost) IsOthersSession(session uint64, group, agent string) bool {
	x, ok := h.s.sessions.byID.Get(session)
	return ok && (h.s.names.ByID[x.group] != group || x.agent != agent)
}

func (h accessHost) CountAgents(group string) int32 { return h.s.Agents(group) }

func (h accessHost) Agents() iter.Seq[access.Agent] {
	return func(yield func(access.Agent) bool) {
		for id := range base.Each(&h.s.sessions.active, 0) {
			if x, ok := h.s.sessions.byID.Get(id); ok && !x.ended && !yield(h.agent(x)) {
				return
			}
		}
	}
}

func (h accessHost) DescribeAgents(which func(access.Agent) bool) string {
	return h.s.sessions.describe(func(x *session) bool { return which(h.agent(x)) })
}

func (h accessHost) agent(x *session) access.Agent {
	return access.Agent{Group: h.s.names.ByID[x.group], Roles: x.roles, Level: x.level}
}

func (h accessHost) OwnerOf(consumerGroup string) string {
	if g, ok := h.s.groups.byName.Get(consumerGroup); ok && g.owner != "" {
		return g.owner
	}
	if g, ok := h.s.shareGroups.byName.Get(consumerGroup); ok {
		return g.owner
	}
	return ""
}

func (h accessHost) ReadsOwnShare(r access.Rights, consumerGroup string) bool {
	return h.s.readsOwnShare(r, consumerGroup)
}

func (h accessHost) UsesIDs(prefix string) bool {
	return hasKeyWith(&h.s.groups.byName, prefix) || hasKeyWith(&h.s.transactions.byID, prefix)
}

func hasKeyWith[V any](m *cow.Map[string, V], prefix string) bool {
	return base.AnyWith(m, prefix, func(V) bool { return true })
}

func (h accessHost) OthersUseIDs(name, prefix string, hadAgents bool) bool {
	foreign := func(owner string) bool { return !hadAgents || (owner != name && owner != "") }
	return base.AnyWith(&h.s.groups.byName, prefix, func(g *group) bool { return foreign(g.owner) }) ||
		base.AnyWith(&h.s.shareGroups.byName, prefix, func(g *shareGroup) bool { return foreign(g.owner) }) ||
		base.AnyWith(&h.s.transactions.byID, prefix, func(t *transactional) bool { return foreign(t.group) }) ||
		base.AnyWith(&h.s.configs.groups, prefix, func(c *controlpb.ResourceConfig) bool { return foreign(c.GetAgentGroup()) })
}

func (h accessHost) IsGroup(name string) bool { return h.s.isGroup(name) }

func (h accessHost) GroupNames() []string { return h.s.AgentGroupNames() }

func (h accessHost) HasConsumerGroups(group string) bool {
	return h.s.budgets.used(group, consumerGroupsBudget) > 0
}
