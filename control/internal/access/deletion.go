package control

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A later group or share with the same name must inherit nothing. So whatever is stored under the name goes with the group or share, or is
// marked as history.

// deleteAgentGroup deletes a group that has no bindings and no grants but unasked ones.
func (s *State) deleteAgentGroup(name string, key []byte) status {
	if s.rules < consentRules || s.access.open() { // in an open cluster, a group goes on without its description
		return s.removeAgentGroup(name)
	}
	use := s.useOf(name)
	_, known := s.access.origins.Get(name)
	switch used := s.access.usersOfGroup(name); {
	case name == "" || !known && use.isFree():
		return refuse(kafka.ResourceNotFound, "there is no group %.80q", name)
	case s.acls.enforced(name):
		return authorizerIsOn(name)
	case used.n > 0:
		return groupIsUsed(name, used)
	}
	if why := s.access.checkNewKey(name, key); why.code != 0 {
		return why
	}
	s.access.replaceKeys(name, key)
	s.dropConsumersOf(name)
	s.endGroup(name)
	return status{}
}

// endGroup removes what is stored under the name of a group without agents, except its consumer groups.
func (s *State) endGroup(name string) {
	// Without an author, who may belong to another share.
	tellOwner := func(g *controlpb.Grant) {
		s.recordChange("", name, g.GetShare(), "remove grant %s, because its group is gone", g.GetName())
	}
	if of := s.access.grantsOf[name]; of != nil {
		for _, g := range of.all.Values() {
			s.dropGrant(g)
			if _, offered := s.access.offers.Get(g.name()); !offered {
				tellOwner(g.pb)
			}
		}
	}
	for _, o := range s.access.offersTo(name) {
		tellOwner(o.pb)
	}
	s.access.dropOffersTo(name, "")
	for _, i := range s.invitations.byName.Values() {
		if i.group() == name {
			s.invitations.delete(i.name())
			s.dropUnusedIssuer(i.pb.GetAccount())
		}
	}
	for _, share := range s.access.shares.Keys() {
		s.dropBucketRoles(share, name)
		s.sharing.keptOffsets.Delete(useKey(name, share))
	}
	s.closeRequests("the group was deleted", func(r *controlpb.GrantRequest) (group, share bool) { return r.GetAsk().GetGroup() == name, false })
	s.access.deleteGroup(name)
	s.access.dropTokensOf(name)
	s.forgetGroup(name)
	s.forgetAgents(name)
	s.releaseTopics(name)
	s.budgets.dropFloorsOf(name, s.access.originOf(name).sponsor)
	s.meter.rename(name, "")
	s.access.origins.Delete(name)
	s.assignPool(name)
}

// releaseTopics takes the topics that a group has created off its budgets.
func (s *State) releaseTopics(group string) {
	for _, t := range s.topics.byName.Values() {
		if t.creator == group {
			free := &topicEntry{topic: t.topic, slots: t.slots}
			s.budgets.chargeTopic(t, -1)
			s.putTopic(free)
			s.budgets.chargeTopic(free, 1)
		}
	}
	for _, d := range s.deleted.byID.Values() {
		if d.entry.creator == group {
			d, _ = s.deleted.mut(d.entry.topic.ID, s.gen)
			d.entry = &topicEntry{topic: d.entry.topic, slots: d.entry.slots}
		}
	}
}

// mayBeUsed returns a function that reports whether any binding lets its agents use an id.
func (ac *accessConfig) mayBeUsed() func(id string) bool {
	anyID := anyWith(&ac.bindings, "", func(b *binding) bool { return hasName(b.pb.GetIdPrefixes(), AnyID) })
	return func(id string) bool { return anyID || ac.index.idPrefixes.covers(id) }
}

// dropConsumersOf deletes the consumer groups, share groups, their configs and the transactional ids of a group without bindings. A
// consumer group that other agents may use only loses its owner: its application may have moved there. Members that have not timed out
// yet keep their group for that long, but without offsets. Open transactions time out too.
func (s *State) dropConsumersOf(name string) {
	used := s.access.mayBeUsed()
	for _, g := range s.groups.byName.Values() {
		if g.owner != name {
			continue
		}
		switch g = s.groups.mut(g.name, s.gen); {
		case used(g.name):
			s.budgets.chargeGroup(g, -1)
			g.owner = ""
			s.budgets.chargeGroup(g, 1)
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

// endShare removes what is stored under the name of a share that has been removed.
func (s *State) endShare(name string) {
	for _, o := range s.access.offers.Values() {
		if o.pb.GetShare() == name {
			s.access.dropOffer(o.pb.GetName())
		}
	}
	for _, i := range s.invitations.byName.Values() {
		if i.share() == name {
			s.dropInvitation(i)
		}
	}
	for _, group := range s.access.origins.Keys() {
		if origin := s.access.originOf(group); origin.sponsor == name {
			origin.sponsor = ""
			s.access.origins.Set(group, origin)
			s.assignPool(group)
		}
		if owner, _ := s.invitations.groups.Get(group); owner.founder == name {
			owner.founder = ""
			s.invitations.groups.Set(group, owner)
		}
		s.sharing.keptOffsets.Delete(useKey(group, name))
	}
	s.invitations.named.Delete(name)
	s.budgets.dropFloorsOf("", name)
	s.closeRequests("the share was removed", func(r *controlpb.GrantRequest) (group, share bool) { return false, r.GetAsk().GetShare() == name })
	s.sharing.closeReviews(func(r *controlpb.Review) bool { return r.GetShare() == name })
	s.meter.rename("", name)
}

// closeRequests marks the requests whose group or share was deleted, and withdraws those that wait. It records no event, which a
// later group with the name could see.
func (s *State) closeRequests(answer string, deleted func(*controlpb.GrantRequest) (group, share bool)) {
	for _, r := range s.sharing.requests.Values() {
		group, share := deleted(r)
		if !group && !share {
			continue
		}
		r = proto.CloneOf(r)
		r.GroupDeleted, r.ShareDeleted = r.GetGroupDeleted() || group, r.GetShareDeleted() || share
		if r.GetState() == RequestAsked {
			r.State, r.Answer, r.DecidedAt = RequestWithdrawn, answer, s.clock.stateTime
		}
		s.sharing.requests.Set(r.GetNumber(), r)
	}
}

// closeReviews marks the finished reviews whose share was deleted.
func (t *sharingTable) closeReviews(deleted func(*controlpb.Review) bool) {
	for _, r := range t.reviews.Values() {
		if deleted(r) {
			r = proto.CloneOf(r)
			r.ShareDeleted = true
			t.reviews.Set(r.GetNumber(), r)
		}
	}
}

// deletedName is the name under which the meter keeps the usage of a deleted group or share. Nothing else can have it.
func deletedName(name string) string { return name + " (deleted)" }

// rename moves the rows of a deleted group or share to its deletedName. The other argument is empty.
func (mt *meterTable) rename(group, share string) {
	for _, key := range mt.rows.Keys() {
		g, sh, _ := strings.Cut(key[9:], "\x00")
		switch {
		case group != "" && g == group:
			g = deletedName(g)
		case share != "" && sh == share:
			sh = deletedName(sh)
		default:
			continue
		}
		counts := mt.deleteRow(key)
		to := key[:9] + g + "\x00" + sh
		have, _ := mt.rows.Get(to)
		mt.setRow(to, sumCounts(have, counts))
	}
}
