package access

import (
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// When a group or share is deleted, a later one with the same name must inherit nothing. So everything that is stored under the name is
// deleted too, or marked as belonging to a deleted group or share.

// deleteAgentGroup deletes a group. It refuses if the group has a binding or a grant, but ignores unasked grants.
func (s *State) deleteAgentGroup(name string, key []byte) base.Status {
	if why := s.guardGroupRemoval(name); why.Code != 0 {
		return why
	}
	// In a cluster without bindings, a group's agents keep working after its removal. So its gossip keys and consumer groups must stay.
	if s.rules() < base.ConsentRules || s.config.open() {
		return s.removeAgentGroup(name)
	}
	use := s.useOf(name)
	_, known := s.config.origins.Get(name)
	exists := known || !use.isFree() || s.isRevoked(name)
	switch used := s.config.usersOfGroup(name); {
	case name == "" || !exists:
		return base.Refuse(kafka.ResourceNotFound, "there is no group %.80q", name)
	case s.acls.enforced(name):
		return authorizerIsOn(name)
	case used.n > 0:
		return groupIsUsed(name, used)
	}
	if why := s.config.checkNewKey(name, key); why.Code != 0 {
		return why
	}
	s.config.replaceKeys(name, key)
	s.effects.DropConsumersOf(name, s.config.mayBeUsed())
	s.endGroup(name)
	return base.Status{}
}

// removeAgentGroup removes a group with its ACLs, users, account and members. A later group with the same name must not inherit them.
func (s *State) removeAgentGroup(name string) base.Status {
	if _, described := s.config.groups.Get(name); described && s.acls.enforced(name) {
		return authorizerIsOn(name)
	}
	why := s.config.removeGroup(name)
	if why.Code == 0 {
		s.forgetGroup(name)
	}
	return why
}

func authorizerIsOn(group string) base.Status {
	return base.Refuse(kafka.NonEmptyGroup, "the authorizer of group %q is on: turn it off first with isthmus acl mode off --group %[1]s", group)
}

// forgetGroup removes a group from all parts of the state, and ends the membership of all people in it.
func (s *State) forgetGroup(name string) {
	s.effects.ForgetGroup(name)
	s.dropMembers(name)
}

// endGroup removes what is stored under a group's name, except its consumer groups. The group must have no agents.
func (s *State) endGroup(name string) {
	// Each share's owners see this audit event. It names no author, because that could reveal the owner of another share to them.
	tellOwner := func(g *controlpb.Grant) {
		s.recordChange("", name, g.GetShare(), "remove grant %s, because its group is gone", g.GetName())
	}
	if of := s.config.grantsOf[name]; of != nil {
		for _, g := range of.all.Values() {
			s.dropGrant(g)
			if _, offered := s.config.offers.Get(g.name()); !offered {
				tellOwner(g.pb)
			}
		}
	}
	for _, o := range s.config.offersTo(name) {
		tellOwner(o.pb)
	}
	s.config.dropOffersTo(name, "")
	for _, i := range s.invitations.byName.Values() {
		if i.group() == name {
			s.invitations.delete(i.name())
			s.dropUnusedIssuer(i.pb.GetAccount())
		}
	}
	for _, share := range s.config.shares.Keys() {
		s.dropBucketRoles(share, name)
		s.sharing.keptOffsets.Delete(base.UseKey(name, share))
	}
	s.closeRequests("the group was deleted", func(r *controlpb.GrantRequest) (group, share bool) { return r.GetAsk().GetGroup() == name, false })
	s.config.deleteGroup(name)
	s.config.dropTokensOf(name)
	s.forgetGroup(name)
	s.config.markKeys(name, true)
	s.effects.ReleaseGroup(name, s.config.originOf(name).sponsor)
	s.config.origins.Delete(name)
	s.effects.AssignPool(name)
}

// mayBeUsed returns a function that reports whether any binding lets its agents use a consumer group id or transactional id.
func (ac *accessConfig) mayBeUsed() func(id string) bool {
	anyID := base.AnyWith(&ac.bindings, "", func(b *Binding) bool { return hasName(b.pb.GetIdPrefixes(), AnyID) })
	return func(id string) bool { return anyID || ac.index.idPrefixes.covers(id) }
}

// endShare removes what is stored under the name of a share that has been removed.
func (s *State) endShare(name string) {
	for _, o := range s.config.offers.Values() {
		if o.pb.GetShare() == name {
			s.config.dropOffer(o.pb.GetName())
		}
	}
	for _, i := range s.invitations.byName.Values() {
		if i.share() == name {
			s.dropInvitation(i)
		} else if hasName(i.pb.GetShares(), name) { // a later share with its name may be somebody else's
			i = i.clone()
			i.pb.Shares = base.Those(i.pb.GetShares(), func(share string) bool { return share != name })
			s.invitations.set(i)
		}
	}
	for _, group := range s.config.origins.Keys() {
		if origin := s.config.originOf(group); origin.sponsor == name {
			origin.sponsor = ""
			s.config.origins.Set(group, origin)
			s.effects.AssignPool(group)
		}
		if owner, _ := s.invitations.groups.Get(group); owner.founder == name {
			owner.founder = ""
			s.invitations.groups.Set(group, owner)
		}
		s.sharing.keptOffsets.Delete(base.UseKey(group, name))
	}
	s.invitations.named.Delete(name)
	s.labels.forgetShare(name)
	s.revocations.forgetShare(name)
	s.guests.forgetShare(name)
	s.file.left.Delete("share " + name)
	s.closeRequests("the share was removed", func(r *controlpb.GrantRequest) (group, share bool) { return false, r.GetAsk().GetShare() == name })
	s.sharing.closeReviews(func(r *controlpb.Review) bool { return r.GetShare() == name })
	s.effects.ReleaseShare(name)
}

// closeRequests flags each request for a grant whose group or share was deleted (GroupDeleted, ShareDeleted), and withdraws it if it is
// undecided. It records no audit event, because a later group with the same name could see the event.
func (s *State) closeRequests(answer string, deleted func(*controlpb.GrantRequest) (group, share bool)) {
	for _, r := range s.sharing.requests.Values() {
		group, share := deleted(r)
		if !group && !share {
			continue
		}
		r = proto.CloneOf(r)
		r.GroupDeleted, r.ShareDeleted = r.GetGroupDeleted() || group, r.GetShareDeleted() || share
		if r.GetState() == RequestAsked {
			r.State, r.Answer, r.DecidedAt = RequestWithdrawn, answer, s.clock.StateTime
		}
		s.sharing.requests.Set(r.GetNumber(), r)
	}
}

// closeReviews sets ShareDeleted in the finished access reviews of deleted shares. A review lists who can use a share.
func (t *sharingTable) closeReviews(deleted func(*controlpb.Review) bool) {
	for _, r := range t.reviews.Values() {
		if deleted(r) {
			r = proto.CloneOf(r)
			r.ShareDeleted = true
			t.reviews.Set(r.GetNumber(), r)
		}
	}
}
