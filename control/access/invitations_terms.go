package access

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// From GuardRules on, an invitation is for its group, and no longer for the one grant that has its name. Its terms are the group's valid
// grants and offers in the shares that its author decides about. It shows no others, because the author knows the secret.

func (i *invitation) isForGroup() bool { return len(i.pb.GetShares()) > 0 }

func (i *invitation) covers(share string) bool {
	return i.pb.GetByAdmin() || slices.Contains(i.pb.GetShares(), share)
}

// invitedShares returns the Shares of a new invitation.
func (s *Reader) invitedShares(by *controlpb.InvitationsCommand, share string) []string {
	if s.rules() < base.GuardRules {
		return nil
	}
	return base.Sorted(append(slices.Clone(by.GetInvite().GetOwn()), share))
}

// termsOf returns the terms of an invitation. The first one says whether the account needs agents, and which role it checks at the bucket.
func (s *Reader) termsOf(i *invitation) (terms []*controlpb.Grant) {
	if !i.isForGroup() {
		if g := s.grantOf(i); g != nil && g.lives(s.clock.Now()) {
			terms = append(terms, g.pb)
		}
		return terms
	}
	for _, o := range s.config.offersTo(i.group()) {
		terms = append(terms, o.pb)
	}
	if of := s.config.grantsOf[i.group()]; of != nil {
		for _, g := range of.all.Values() {
			if _, offered := s.config.offers.Get(g.name()); !offered {
				terms = append(terms, g.pb)
			}
		}
	}
	terms = base.Those(terms, func(g *controlpb.Grant) bool {
		isUse := g.GetAccess() != controlpb.AccessOffsets && g.GetShare() != controlpb.AllShares
		return isUse && i.covers(g.GetShare()) && endOf(g) > s.clock.Now()
	})
	rank := func(g *controlpb.Grant) int {
		switch {
		case g.GetAccess() == controlpb.AccessTable:
			return 3
		case g.GetAccess() == controlpb.RoleJobs:
			return 2
		case g.GetName() != i.name():
			return 1
		}
		return 0
	}
	slices.SortFunc(terms, func(a, b *controlpb.Grant) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.GetName(), b.GetName()))
	})
	return terms
}

// leadingGrant returns the grant that stands for an invitation in its status, under the invitation's name. waits says that the group has
// yet to accept an offer. The grant is nil if the invitation has ended.
func (s *Reader) leadingGrant(i *invitation) (g *controlpb.Grant, waits bool) {
	terms := s.termsOf(i)
	if len(terms) == 0 {
		return nil, false
	}
	g = proto.CloneOf(terms[0])
	if own := s.grantOf(i); own != nil && g.GetName() == i.name() { // version 0.6 shows this, and accepts no more
		g = proto.CloneOf(own.pb)
	}
	g.Name = i.name()
	if !i.isForGroup() {
		stored, _ := s.config.grants.Get(i.name())
		return g, s.grantOf(i) != stored
	}
	return g, slices.ContainsFunc(terms, func(x *controlpb.Grant) bool { return s.config.waitsFor(x.GetName()) != "" })
}

// supersededBy returns the group's other invitations that a new one takes the place of.
func (s *Reader) supersededBy(next *invitation) (all []*invitation) {
	for _, i := range base.Each(&s.invitations.byName, "") {
		if i.name() == next.name() || (next.isForGroup() && i.group() == next.group() && next.covers(i.share())) {
			all = append(all, i)
		}
	}
	return all
}

// expireInvitationsOf ends the secrets of a revoked group. Undoing the revocation doesn't bring them back.
func (s *State) expireInvitationsOf(group string) {
	for _, i := range s.invitations.byName.Values() {
		if i.isForGroup() && i.group() == group {
			s.expire(i)
		}
	}
}

func (s *State) expire(i *invitation) {
	if i.pb.GetExpires() > s.clock.Now() {
		i = i.clone()
		i.pb.Expires = s.clock.Now()
		s.invitations.set(i)
	}
}

// giveGrantsRole lets the agents of an invited group use a grant that is new. have is the grant that it has replaced, or nil.
func (s *State) giveGrantsRole(have *grant, in *controlpb.Grant, by string) {
	if s.rules() >= base.GuardRules && (have == nil || !sameUse(have.pb, in)) {
		s.giveAskedRole(&controlpb.Ask{Group: in.GetGroup(), Access: in.GetAccess()}, by)
	}
}

// openInvitationsToGroups runs at the upgrade to GuardRules. A secret that has stopped working with its grant must not work again.
func (s *State) openInvitationsToGroups() {
	for _, i := range s.invitations.byName.Values() {
		works := len(s.termsOf(i)) > 0
		i = i.clone()
		i.pb.Shares = []string{i.share()}
		if s.invitations.set(i); !works {
			s.expire(i)
		}
	}
}
