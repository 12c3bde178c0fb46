package control

import (
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// This file updates the rest of the state after the access config has changed. The interface access.Effects documents the methods below.

func (h accessHost) EndSessions(end func(access.Agent) bool) {
	h.s.endSessions(func(x *session) bool { return end(h.agent(x)) })
}

func (h accessHost) EndSessionsBy(binding string, end func(access.Agent) bool) {
	h.s.endSessionsBy(binding, func(x *session) bool { return end(h.agent(x)) })
}

func (h accessHost) ReviewBudgets() { h.s.reviewBudgets() }

func (h accessHost) AssignPool(group string) { h.s.assignPool(group) }

func (h accessHost) BeginPools() { h.s.beginPools() }

func (h accessHost) CreateTopic(c *controlpb.CreateTopicCommand) base.Status {
	var r Result
	h.s.createTopic(c, &r)
	return base.Status{Code: r.Code, Reason: r.Reason}
}

func (h accessHost) ForgetGroup(name string) {
	for _, p := range h.s.parts() {
		p.ForgetGroup(name)
	}
}

func (h accessHost) DropConsumersOf(group string, used func(id string) bool) {
	h.s.dropConsumersOf(group, used)
}

func (h accessHost) ReleaseGroup(name, sponsor string) {
	h.s.forgetAgents(name)
	h.s.releaseTopics(name)
	h.s.budgets.dropFloorsOf(name, sponsor)
	h.s.meter.rename(name, "")
}

func (h accessHost) DropTopicsOf(share string) {
	h.s.dropDeletedOf(share)
	h.s.tables.forgetShare(share)
	h.s.forgetPatternsIn(share)
}

func (h accessHost) ReleaseShare(name string) {
	h.s.budgets.dropFloorsOf("", name)
	h.s.meter.rename("", name)
}

func (h accessHost) DropTasksOf(share uint16) {
	h.s.endLeases(func(l *lease) bool { return l.share == share })
	h.s.garbage.dropShare(share)
}

// handOver charges a topic to the budgets of another group, or of no group if the name is empty. It returns the new topicEntry.
func (s *State) handOver(t *topicEntry, group string) *topicEntry {
	next := &topicEntry{topic: t.topic, slots: t.slots, creator: group}
	s.budgets.chargeTopic(t, -1)
	s.putTopic(next)
	s.budgets.chargeTopic(next, 1)
	return next
}

// releaseTopics stops counting the topics that a group has created against the group's budgets.
func (s *State) releaseTopics(group string) {
	for _, t := range s.topics.byName.Values() {
		if t.creator == group {
			s.handOver(t, "")
		}
	}
	for _, d := range s.deleted.byID.Values() {
		if d.entry.creator == group {
			d, _ = s.deleted.mut(d.entry.topic.ID, s.gen)
			d.entry = &topicEntry{topic: d.entry.topic, slots: d.entry.slots}
		}
	}
}

// dropConsumersOf cleans up after an agent group that has no bindings. It deletes the group's consumer groups and share groups, their
// configs, and its transactional ids. There are three exceptions. If other agents may use a consumer group, its application may have moved
// to them: it stays, but no longer belongs to the agent group. A consumer group with members loses its offsets, and stays until the members
// time out. Open transactions stay until they time out.
func (s *State) dropConsumersOf(name string, used func(id string) bool) {
	for _, g := range s.groups.byName.Values() {
		if g.owner != name {
			continue
		}
		switch g = s.groups.mut(g.name, s.gen); {
		case used(g.name):
			s.groups.handOver(g, "")
		case !g.hasMembers():
			s.removeGroup(g)
		default:
			for _, key := range g.offsets.Keys() {
				s.groups.forgetOffset(g, key)
			}
			s.deleted.dropGroup(g.name, s.gen)
		}
	}
	s.deleted.dropOwner(name, used, s.gen)
	for _, g := range s.shareGroups.byName.Values() {
		if g.owner == name && used(g.name) {
			s.shareGroups.adopt(s.shareGroups.mut(g, s.gen), "")
		} else if g.owner == name {
			s.shareGroups.clear(s.shareGroups.mut(g, s.gen))
		}
	}
	s.configs.dropGroup(name, used)
	for id, ok := s.transactions.eviction.longestIdle(name); ok; id, ok = s.transactions.eviction.longestIdle(name) {
		t, _ := s.transactions.byID.Get(id)
		s.transactions.forget(s.transactions.mut(t, s.gen))
	}
}
