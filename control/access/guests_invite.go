package access

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// The quotas with which a guest begins.
const (
	GuestBytesOut    = 10 << 20 // per second
	GuestConnections = 100
)

// guestPlan is what the invitation of a guest changes beyond an invitationPlan.
type guestPlan struct {
	mark     *controlpb.Guest
	bindings []*controlpb.Binding // to put
}

// AccountOfGuest returns the account in which a guest's agents run, or nil if the request doesn't show one.
func AccountOfGuest(g *controlpb.InvitedGuest) *controlpb.CloudAccount {
	if g.GetAgents() != nil {
		return accountOfMatch(g.GetAgents())
	}
	return g.GetAccount()
}

// planGuest is planInvitation for a guest. The invitation counts as joined, and its secret never works.
func (s *Reader) planGuest(by *controlpb.InvitationsCommand, r *controlpb.InviteAccountRequest) (p invitationPlan, why base.Status) {
	in, now := r.GetGrant(), s.clock.Now()
	group, rights := in.GetGroup(), Rights{Admin: by.GetAdmin(), Own: by.GetInvite().GetOwn()}
	if why := cmp.Or(s.checkInvitedGuest(r), s.checkInvitedGrant(in), s.checkForAllShares(in, true), s.guardInvitation(in)); why.Code != 0 {
		return p, why
	}
	use, have := s.useOf(group), s.Guest(group)
	if p.founds = have == nil; p.founds && !use.isFree() {
		return p, base.Refuse(kafka.PolicyViolation, "group %q exists, and only a new group can become a guest: choose another name", group)
	}
	if why := cmp.Or(s.checkInviter(rights, use, in), s.checkInvitedRole(r, rights.Admin), s.checkRoomToInvite(in, rights.Admin)); why.Code != 0 {
		return p, why
	}
	p.guest.mark = &controlpb.Guest{Group: group, Share: have.GetShare(), Address: r.GetGuest().GetAddress()}
	if p.founds {
		p.guest.mark.Share = in.GetShare()
		p.description = &controlpb.AgentGroup{Name: group, Roles: []string{controlpb.RoleFetch}, Quota: &controlpb.Quota{BytesOut: GuestBytesOut, Connections: GuestConnections}}
	}
	p.invitation = &invitation{pb: &controlpb.Invitation{
		Grant: normalGrant(in), Account: cmp.Or(proto.CloneOf(r.GetAccount()), &controlpb.CloudAccount{}), Hash: bytes.Clone(r.GetHash()),
		Created: now, Expires: now, Joined: now, InvitedBy: by.GetIdentity(), JoinedBy: by.GetIdentity(), ByAdmin: rights.Admin,
		Shares: s.invitedShares(by, in.GetShare()),
	}}
	p.replaces = len(s.supersededBy(p.invitation)) > 0
	p.guest.bindings, why = s.planGuestsAgents(p.invitation, use, r.GetGuest())
	return p, why
}

// guestAddress matches HOST:PORT, with an IPv6 host in brackets. Its group is the port.
var guestAddress = lazyregexp.New(`^(?:[\w.-]+|\[[\w.:-]+\]):(\d+)$`)

func isGuestAddress(address string) bool {
	found := guestAddress.FindStringSubmatch(address)
	if found == nil || len(address) > base.MaxAddress {
		return false
	}
	port, err := strconv.ParseUint(found[1], 10, 16)
	return err == nil && port > 0
}

// checkInvitedGuest checks what a request says about a guest.
func (s *Reader) checkInvitedGuest(r *controlpb.InviteAccountRequest) base.Status {
	g := r.GetGuest()
	switch {
	case s.rules() < base.GuestRules:
		return base.Refuse(kafka.UnsupportedVersion, "a guest %s", base.NeedsUpgrade)
	case r.GetGrant().GetAccess() != controlpb.RoleFetch:
		return guestsOnlyRead(r.GetGrant().GetGroup())
	case !isGuestAddress(g.GetAddress()):
		return base.Refuse(kafka.InvalidRequest, "the address %.80q of a guest is not HOST:PORT", g.GetAddress())
	case strings.Contains(g.GetAgents().GetArn()+g.GetAgents().GetSubject()+g.GetAgents().GetUri(), "*"):
		return base.Refuse(kafka.InvalidRequest, "an invitation binds one identity, not a pattern")
	case r.GetAccount() != nil:
		return checkAccount(r.GetAccount())
	}
	return base.Status{}
}

// checkInviter checks that a person may give the grant to a new guest with this name, or to the guest that has it.
func (s *Reader) checkInviter(r Rights, use groupUse, in *controlpb.Grant) base.Status {
	isNew, reason := s.Guest(use.name) == nil, ""
	if !r.Admin && !isNew {
		reason = s.checkManages(r, use.name)
	}
	if !r.Admin && reason == "" {
		reason = s.checkOwnersGrant(r, in)
	}
	switch {
	case reason != "":
		return base.Refuse(kafka.PolicyViolation, "%s", reason)
	case isNew:
		_, why := s.ownerFor(use, nil, r.Admin) // refuses a name that has been used before
		return why
	}
	return base.Status{}
}

// planGuestsAgents returns the binding of a guest that has none, or its bindings with other id prefixes.
func (s *Reader) planGuestsAgents(i *invitation, use groupUse, g *controlpb.InvitedGuest) (put []*controlpb.Binding, why base.Status) {
	group, account := use.name, i.pb.GetAccount()
	match, prefixes := cmp.Or(g.GetAgents(), plannedAgents(account, group)), base.Sorted(append(slices.Clone(g.GetIdPrefixes()), group+"-"))
	if len(use.agents) == 0 || len(g.GetIdPrefixes()) > 0 {
		if why := s.checkGuestsPrefixes(group, prefixes, i.pb.GetByAdmin()); why.Code != 0 {
			return nil, why
		}
	}
	if len(use.agents) == 0 {
		if match == nil {
			return nil, base.Refuse(kafka.InvalidRequest, "nothing says who runs the agents of the guest %q: name their account at AWS or Google, or their identity, with --agents", group)
		}
		b := &controlpb.Binding{Name: fitName(group, "-agents"), Match: match, Group: group, Roles: []string{controlpb.RoleFetch}, IdPrefixes: prefixes}
		if _, taken := s.config.bindings.Get(b.GetName()); taken {
			b.Name = fitName(group, "-agents-"+hex.EncodeToString(append(bytes.Clone(i.pb.GetHash()), 0, 0, 0, 0)[:4])) // a preview has no hash
		}
		put = []*controlpb.Binding{b}
		return put, s.checkNewBindings(acceptance{of: i, bindings: put})
	}
	isNamed := func(b *Binding) bool {
		if g.GetAgents() != nil {
			return s.matchCovers(b.pb.GetMatch(), match) && b.pb.GetMatch().GetUri() == match.GetUri()
		}
		return account.GetId() == "" || sameAccount(accountOfMatch(b.pb.GetMatch()), account)
	}
	if !slices.ContainsFunc(use.agents, isNamed) {
		return nil, base.Refuse(kafka.PolicyViolation, "the agents of the guest %q have another identity: an operator with admin changes that with isthmus binding alter %s", group, use.agents[0].pb.GetName())
	}
	for _, b := range use.agents {
		if next := normalBinding(b.pb); len(g.GetIdPrefixes()) > 0 && !b.joined {
			next.IdPrefixes = prefixes
			put, why = append(put, next), cmp.Or(why, s.guardBinding(next))
		}
	}
	return put, why
}

// checkGuestsPrefixes refuses id prefixes that others use. Only admins choose them, because an owner could take names that others need later.
func (s *Reader) checkGuestsPrefixes(group string, prefixes []string, admin bool) base.Status {
	hadAgents := s.Guest(group) != nil
	if why := s.checkFreeIDs(group, hadAgents); why.Code != 0 || len(prefixes) == 1 {
		return why
	}
	switch {
	case !admin:
		return base.Refuse(kafka.PolicyViolation, "it needs a binding with admin to give a guest consumer groups whose names don't begin with %s-", group)
	case slices.Contains(prefixes, AnyID):
		return base.Refuse(kafka.PolicyViolation, "with the id prefix %s, the guest could join everybody's consumer groups: name how those of its service begin", AnyID)
	}
	if why := s.config.checkPrefixes("the guest "+strconv.Quote(group), group, prefixes); why.Code != 0 {
		return why
	}
	for _, prefix := range prefixes {
		if s.rest.OthersUseIDs(group, prefix, hadAgents) {
			return base.Refuse(kafka.PolicyViolation, "other groups use consumer groups or transactional ids that begin with %q: choose a longer prefix", prefix)
		}
	}
	return base.Status{}
}

// inviteGuest carries out a plan of planGuest, whose grant has room.
func (s *State) inviteGuest(by *controlpb.InvitationsCommand, p invitationPlan) base.Status {
	i, c := p.invitation, by.GetInvite()
	_, named := s.names.IDs[i.group()]
	if _, room := s.names.Intern(i.group(), s.limits.MaxNames); !room {
		return s.names.TooMany(s.limits.MaxNames)
	}
	if !named && !by.GetAdmin() {
		s.invitations.countName(i.share())
	}
	if p.founds {
		s.endGroup(i.group()) // an earlier group with this name may have been revoked, but not deleted
	}
	// An undo must not give the old grants to whoever gets the new password, and an old password must not get the new grant.
	if _, revoked := s.revocations.byGroup.Delete(i.group()); revoked && s.rules() >= base.GuardRules {
		s.users.ForgetGroup(i.group())
	}
	s.guests.byGroup.Set(i.group(), p.guest.mark)
	s.describeInvitedGroup(p, by.GetAdmin())
	i.grantID = s.idOfGrant(i.pb.GetGrant())
	s.storeGrant(i.pb.GetGrant(), false)
	s.storeInvitation(i, by)
	s.recordChange(by.GetIdentity(), i.group(), i.share(), "invite a guest at %s, with grant %s", p.guest.mark.GetAddress(), DescribeGrant(i.pb.GetGrant()))
	for _, b := range p.guest.bindings {
		s.config.setBinding(&Binding{pb: normalBinding(b)})
		s.recordChange(by.GetIdentity(), i.group(), i.share(), "put binding %s", DescribeBinding(b))
	}
	if role := c.GetRequest().GetBucketRole(); role != nil {
		return s.setShareRole(i.share(), role)
	}
	return base.Status{}
}
