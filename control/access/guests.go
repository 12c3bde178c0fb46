package access

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A guest is a group whose agents the owner of a share runs for somebody who has only a password. This file has the rules that hold for as
// long as the group exists. guests_invite.go creates it.

// maxGuestUsers leaves room to change passwords without an interruption. Owners create these users, so the limit is low.
const maxGuestUsers = 20

// guestTable marks the groups that are guests. Its messages are immutable.
type guestTable struct {
	byGroup cow.Map[string, *controlpb.Guest]
}

// Guest returns the mark of a group that is a guest, or nil. The caller must not change it.
func (s *Reader) Guest(group string) *controlpb.Guest {
	g, _ := s.guests.byGroup.Get(group)
	return g
}

// GuestsOf returns the sorted groups that are guests of the shares that a person owns.
func (s *Reader) GuestsOf(r Rights) (groups []string) {
	for group, g := range base.Each(&s.guests.byGroup, "") {
		if r.Decides(g.GetShare()) {
			groups = append(groups, group)
		}
	}
	return groups
}

// checkManages returns why a person may not set a guest's passwords, agents and quotas, or "". Passwords and agents get all grants of the
// group, so an owner must own all their shares (I6). That includes the grants which undoing a revocation would bring back.
func (s *Reader) checkManages(r Rights, group string) (reason string) {
	g := s.Guest(group)
	if g == nil || !r.Decides(g.GetShare()) {
		return fmt.Sprintf("it needs a binding with admin, because %.80q is no guest of a share that you own", group)
	}
	revoked, _ := s.revocations.byGroup.Get(group)
	foreign := slices.ContainsFunc(revoked.GetGrants(), func(x *controlpb.Grant) bool { return !r.Decides(x.GetShare()) })
	if of := s.config.grantsOf[group]; of != nil {
		for share := range of.shares {
			foreign = foreign || !r.Decides(share)
		}
	}
	if foreign {
		return fmt.Sprintf("it needs a binding with admin, because the guest %q has access to a share that you don't own", group)
	}
	return ""
}

// checkGuestsGrant returns why an owner may not give a guest a grant, or "". The owners who have invited the guest can know its password,
// so another owner's grant would be a grant to them. have is the grant that is replaced, or nil.
func (s *Reader) checkGuestsGrant(r Rights, in, have *controlpb.Grant) (reason string) {
	g := s.Guest(in.GetGroup())
	shortens := have != nil && sameButEnd(have, in) && endOf(in) <= endOf(have)
	switch {
	case g == nil || shortens:
		return ""
	case !r.Decides(g.GetShare()):
		return fmt.Sprintf("group %q is another owner's guest, and that owner would get this access too: ask an operator with admin, or invite a guest of your own", in.GetGroup())
	case !s.config.ownersAlsoOwn(g.GetShare(), in.GetShare()):
		return fmt.Sprintf("not all owners of share %s own share %.80q, and they can know the password of the guest %q: ask an operator with admin, or invite another guest",
			g.GetShare(), in.GetShare(), in.GetGroup())
	}
	return ""
}

// ownersAlsoOwn reports whether every identity that owns a share owns another too, or has admin.
func (ac *accessConfig) ownersAlsoOwn(share, other string) bool {
	if share == other {
		return true
	}
	var owners []*controlpb.Match
	mayOther := map[[7]string]bool{}
	key := func(m *controlpb.Match) [7]string {
		return [7]string{m.GetMethod(), m.GetArn(), m.GetUniqueId(), m.GetIssuer(), m.GetSubject(), m.GetUri(), m.GetClaim()}
	}
	for _, b := range base.Each(&ac.bindings, "") {
		if hasName(b.pb.GetOwn(), share) {
			owners = append(owners, b.pb.GetMatch())
		}
		if b.pb.GetAdmin() || hasName(b.pb.GetOwn(), other) {
			mayOther[key(b.pb.GetMatch())] = true
		}
	}
	return !slices.ContainsFunc(owners, func(m *controlpb.Match) bool { return !mayOther[key(m)] })
}

// checkGuestsQuotas returns why an owner may not put the settings of a group, or "". The owner pays for what a guest reads.
func (s *Reader) checkGuestsQuotas(r Rights, in *controlpb.AgentGroup) (reason string) {
	rest := func(g *controlpb.AgentGroup) *controlpb.AgentGroup {
		g = proto.CloneOf(g)
		g.Budgets, g.Quota = BudgetsOf(g), cmp.Or(g.GetQuota(), &controlpb.Quota{})
		g.Quota.BytesOut, g.Quota.Connections = 0, 0
		return g
	}
	if reason := s.checkManages(r, in.GetName()); reason != "" {
		return reason
	}
	if have, ok := s.config.groups.Get(in.GetName()); !ok || !proto.Equal(rest(have), rest(in)) {
		return "it needs a binding with admin: an owner changes only the quotas bytes-out and connections of a guest"
	}
	return ""
}

// CheckOwnersUsers returns why a person who owns the given shares may not change who logs in, or "".
func (s *Reader) CheckOwnersUsers(own []string, change *controlpb.UsersChange) (reason string) {
	c := change.GetUser()
	groups := base.Sorted(append(slices.Clone(c.GetGroups()), c.GetGroup()))
	if groups = slices.DeleteFunc(groups, func(group string) bool { return group == "" }); len(groups) != 1 || (!c.GetCreate() && c.GetGroup() == "") {
		return "it needs a binding with admin: an owner changes only users that count in one of the share's guests, and nowhere else"
	}
	return s.checkManages(Rights{Own: own}, groups[0])
}

// checkGuestsUser keeps a guest's users apart. Its owners know their passwords, and its agents could pass another user's login on.
// A user can't move in or out either, because its password would move with it. old is nil for a new user.
func (s *Reader) checkGuestsUser(u, old *controlpb.User) base.Status {
	groups := base.Sorted(slices.Concat(u.GetGroups(), old.GetGroups()))
	for _, group := range groups {
		switch users := s.users.in(group).users; {
		case s.Guest(group) == nil:
		case len(groups) > 1:
			return base.Refuse(kafka.PolicyViolation, "group %q is a guest, so its users count in no other group: create a user for it alone", group)
		case len(users) >= maxGuestUsers && users[u.GetName()] == nil:
			return base.Refuse(kafka.PolicyViolation, "the guest %q has %d users, which is its limit: delete some", group, len(users))
		}
	}
	return base.Status{}
}

// onlyReads refuses more than reading for a guest.
func (s *Reader) onlyReads(group string, reads bool) base.Status {
	if !reads && s.Guest(group) != nil {
		return guestsOnlyRead(group)
	}
	return base.Status{}
}

func guestsOnlyRead(group string) base.Status {
	return base.Refuse(kafka.PolicyViolation, "group %q is a guest, and guests only read: for anything else, invite an account as another group", group)
}

// CheckGuestsListeners returns why an agent may not serve a guest, or "". Its address is meant to be public, and there are no ACLs.
func (s *Reader) CheckGuestsListeners(group string, listeners []*controlpb.ListenerReport) (reason string) {
	if s.Guest(group) == nil {
		return ""
	}
	if len(listeners) == 0 {
		return "the group is a guest, and this version of isthmus can't show that its clients must log in: start a newer version"
	}
	for _, l := range listeners {
		switch {
		case len(l.GetMechanisms()) == 0:
			return fmt.Sprintf("the group is a guest, and its listener %.20s would serve anybody: add --kafka-logins scram, or logins=scram to --listener", l.GetName())
		case !l.GetTls() && !l.GetLoopback():
			return fmt.Sprintf("the group is a guest, and its listener %.20s has no TLS: add --tls-cert and --tls-key, or tls-cert= and tls-key= to --listener", l.GetName())
		}
	}
	return ""
}

// listGuests adds the guests that a person may see. An owner who has only a grant to a guest doesn't learn whose guest it is.
func (s *Reader) listGuests(out *controlpb.WallsResponse, r Rights, visited func(int)) {
	for group, g := range base.Each(&s.guests.byGroup, "") {
		switch {
		case r.SeesUse(group, g.GetShare()):
			out.Guests = append(out.Guests, g)
			if settings, ok := s.config.groups.Get(group); ok && !r.SeesGroup(group) { // its owners change its quotas
				out.Groups = append(out.Groups, settings)
			}
		case s.UsesOwnShare(r, group):
			out.Guests = append(out.Guests, &controlpb.Guest{Group: group, Address: g.GetAddress()})
		}
		visited(1 + len(r.Own))
	}
}

// forgetShare leaves a deleted share's guests to the admins, so that the owners of a later share with its name don't inherit them.
func (t *guestTable) forgetShare(name string) {
	for _, g := range t.byGroup.Values() {
		if g.GetShare() == name {
			t.byGroup.Set(g.GetGroup(), &controlpb.Guest{Group: g.GetGroup(), Address: g.GetAddress()})
		}
	}
}

// ForgetGroup, Since, Snapshot and Read implement base.Part.
func (t *guestTable) ForgetGroup(group string) { t.byGroup.Delete(group) }

func (*guestTable) Since() uint64 { return 19 }

func (t *guestTable) Snapshot() func(*base.Encoder) {
	byGroup := t.byGroup.Copy()
	return func(e *base.Encoder) { base.WriteMessages(e, byGroup, e.String) }
}

func (t *guestTable) Read(d *base.Decoder) {
	base.ReadMessages(d, &t.byGroup, func() string { return d.String("guest") })
}
