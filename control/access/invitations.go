package access

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// InvitationLife is how long the secret of an invitation works.
const InvitationLife = 7 * 24 * time.Hour

// Limits of invitations.
const (
	maxInvitations = 1000 // per share
	// maxInvitedNames is how many group names the owners of one share may ever bring into the cluster. Deleting a group doesn't free its name.
	maxInvitedNames      = 1000
	maxGroupMembers      = 32 // invitations add no member to a group that has this many bindings of members
	fewestOwnersBindings = 3  // the invitations of a share may make this many bindings, however low the cluster's limit is
	maxInvitedPeople     = 8  // how many members one invitation may bind
)

// invitationTable holds the invitations of other accounts, the cloud account of each group, and the token issuers that prove identities.
type invitationTable struct {
	byName  cow.Map[string, *invitation]
	groups  cow.Map[string, groupAccount]
	issuers cow.Map[string, *controlpb.AgentIssuer] // by URL
	named   cow.Map[string, int]                    // for each share, how many group names its owners have brought in

	byHash map[string]string // the name of each invitation, by the hash of its secret; derived from byName
}

func newInvitationTable() invitationTable { return invitationTable{byHash: map[string]string{}} }

// invitation lets another cloud account join a group and use its grants. It is immutable; a change replaces it.
type invitation struct {
	pb *controlpb.Invitation
	// bound names the bindings that the invitation has made. It never makes one of them again, so the holder of its secret can't bring back a
	// binding that an operator has deleted.
	bound   []string
	grantID uint64 // the id of the invitation's grant; a later grant with the same name has another id
}

func (i *invitation) name() string  { return i.pb.GetGrant().GetName() }
func (i *invitation) group() string { return i.pb.GetGrant().GetGroup() }
func (i *invitation) share() string { return i.pb.GetGrant().GetShare() }

func (t *invitationTable) set(i *invitation) {
	t.delete(i.name())
	t.byName.Set(i.name(), i)
	t.byHash[string(i.pb.GetHash())] = i.name()
}

func (t *invitationTable) delete(name string) {
	if i, ok := t.byName.Delete(name); ok {
		delete(t.byHash, string(i.pb.GetHash()))
	}
}

func (t *invitationTable) withHash(hash []byte) (*invitation, bool) {
	name, ok := t.byHash[string(hash)]
	if !ok {
		return nil, false
	}
	return t.byName.Get(name)
}

// ForgetGroup removes the account of a group. State.endGroup removes the group's invitations, because it must also remove their issuers.
func (t *invitationTable) ForgetGroup(name string) { t.groups.Delete(name) }

// ChangeInvitations executes a command about invitations, the accounts of groups, bucket roles or issuers.
func (s *State) ChangeInvitations(c *controlpb.InvitationsCommand) base.Status {
	why := base.Refuse(kafka.InvalidRequest, "this control plane does not know this kind of change")
	switch op := c.GetOp().(type) {
	case *controlpb.InvitationsCommand_Invite:
		why = s.invite(c, op.Invite)
	case *controlpb.InvitationsCommand_Accept:
		why = s.accept(c.GetIdentity(), op.Accept)
	case *controlpb.InvitationsCommand_Change:
		switch ch := op.Change.GetChange().(type) {
		case *controlpb.InvitationsChange_Remove:
			why = s.removeInvitation(c.GetIdentity(), ch.Remove)
		case *controlpb.InvitationsChange_PutBucketRole:
			why = s.putBucketRole(c, ch.PutBucketRole)
		case *controlpb.InvitationsChange_PutAccount:
			why = s.putGroupAccount(c.GetIdentity(), ch.PutAccount)
		case *controlpb.InvitationsChange_PutIssuer:
			why = s.putAgentIssuer(c.GetIdentity(), ch.PutIssuer)
		case *controlpb.InvitationsChange_RemoveIssuer:
			why = s.removeAgentIssuer(c.GetIdentity(), ch.RemoveIssuer)
		}
	}
	return why
}

// recordChange notes a change in the audit, and makes streams repeat their access check. Its text is part of the replicated state and must
// not change.
func (s *State) recordChange(identity, group, share, format string, args ...any) {
	s.accessChanged()
	s.Record(&controlpb.AuditEvent{Kind: AuditChange, Identity: identity, Group: group, Share: share, Detail: fmt.Sprintf(format, args...)})
}

// invite creates an invitation with its group and grant, or replaces one. It checks everything before it changes anything.
func (s *State) invite(by *controlpb.InvitationsCommand, c *controlpb.InviteCommand) base.Status {
	r := c.GetRequest()
	if have, ok := s.invitations.withHash(r.GetHash()); ok {
		if have.name() == r.GetGrant().GetName() && have.share() == r.GetGrant().GetShare() {
			return base.Status{} // the request is a retry after a lost answer
		}
		return base.Refuse(kafka.InvalidRequest, "another invitation has this secret")
	}
	if len(r.GetHash()) != sha256.Size {
		return base.Refuse(kafka.InvalidRequest, "the hash of an invitation has %d bytes, but needs %d", len(r.GetHash()), sha256.Size)
	}
	if why := s.checkSeen(r.GetWas(), c.GetOwn()); why.Code != 0 {
		return why
	}
	p, why := s.planInvitation(by, r)
	if why.Code != 0 {
		return why
	}
	i := p.invitation
	i.pb.Grant.Replaces = s.replacedBy(r.GetGrant())
	defer func() { i.pb.Grant.Replaces = nil }() // the invitation is stored without them
	defer s.liftForInvitation(i)()
	_, named := s.names.IDs[i.group()]
	if why = s.checkRoomForGrant(i.pb.GetGrant()); why.Code != 0 {
		return why
	}
	if p.guest.mark != nil {
		return s.inviteGuest(by, p)
	}
	if p.founds && s.rules() >= base.ConsentRules {
		s.endGroup(i.group()) // an earlier group with this name may have been revoked, but not deleted
	}
	i.grantID = s.idOfGrant(i.pb.GetGrant())
	if s.rules() >= base.ConsentRules && !by.GetAdmin() {
		// A new group name counts against the share's limit of names only when the invited account joins.
		why, named = s.putOwnersGrant(i.pb.GetGrant(), by.GetIdentity()), true
	} else {
		have, _ := s.config.grants.Get(i.name())
		if why = s.putGrant(i.pb.GetGrant()); why.Code == 0 {
			s.giveGrantsRole(have, i.pb.GetGrant(), by.GetIdentity())
		}
	}
	if why.Code == 0 && r.GetBucketRole() != nil {
		why = s.setShareRole(i.share(), r.GetBucketRole())
	}
	if why.Code != 0 {
		return why // only a limit of the cluster can fail here, because planInvitation has checked the bucket role
	}
	if !named && !by.GetAdmin() {
		s.invitations.countName(i.share())
	}
	// Store the group's settings and account now if an admin invites, or if an invitation to this share creates or has created the group.
	// Any other group stays unchanged until the invited account joins. Log rules before ConsentRules always store them now.
	if s.rules() < base.ConsentRules || by.GetAdmin() || p.owner.founder == i.share() {
		s.describeInvitedGroup(p, by.GetAdmin())
		s.setAccountOf(i.group(), p.owner)
	}
	s.storeInvitation(i, by)
	s.recordChange(by.GetIdentity(), i.group(), i.share(), "invite %s until %s, with grant %s", describeAccount(i.pb.GetAccount()), base.FormatTime(i.pb.GetExpires()), DescribeGrant(i.pb.GetGrant()))
	return base.Status{}
}

func (s *State) storeInvitation(i *invitation, by *controlpb.InvitationsCommand) {
	for _, earlier := range s.supersededBy(i) {
		s.invitations.delete(earlier.name())
	}
	s.invitations.set(i)
	s.invitations.acceptIssuerOf(i.pb.GetAccount(), by.GetInvite().GetAzureAudience())
	s.noteApproval(i.name(), by.GetIdentity(), "invitation "+i.name(), "")
	s.forgetEndedInvitations(i.share())
}

func (t *invitationTable) countName(share string) {
	n, _ := t.named.Get(share)
	t.named.Set(share, n+1)
}

// describeInvitedGroup stores the settings of an invited group. If a share's owner creates the group, it counts against the share's pool.
func (s *State) describeInvitedGroup(p invitationPlan, admin bool) {
	group := p.invitation.group()
	if origin := s.config.originOf(group); s.rules() >= base.ConsentRules && !admin && p.description != nil {
		if p.founds {
			origin = groupOrigin{id: s.nextID(), sponsor: p.invitation.share()}
		}
		if origin.confined = len(p.description.GetTopicPrefixes()) > 0; p.founds || origin.confined {
			s.config.setOrigin(group, origin)
		}
	}
	if p.description != nil {
		s.config.setGroup(p.description)
	}
	s.effects.AssignPool(group)
}

// invitationPlan is what an invitation would change.
type invitationPlan struct {
	invitation  *invitation
	owner       groupAccount
	description *controlpb.AgentGroup // the group's new settings; nil: it keeps the current ones
	replaces    bool
	founds      bool      // the invitation creates the group, because nothing names it yet
	guest       guestPlan // zero: an account is invited
}

// planInvitation checks a request to invite an account, and returns what the invitation would change. It changes nothing itself.
func (s *Reader) planInvitation(by *controlpb.InvitationsCommand, r *controlpb.InviteAccountRequest) (p invitationPlan, why base.Status) {
	in, now := r.GetGrant(), s.clock.Now()
	if r.GetGuest() != nil {
		return s.planGuest(by, r)
	}
	if s.Guest(in.GetGroup()) != nil {
		return p, base.Refuse(kafka.PolicyViolation, "group %q is a guest, which no account can join: choose another name for the group", in.GetGroup())
	}
	if why := cmp.Or(s.checkInvitedGrant(in), s.guardInvitation(in), checkAccount(r.GetAccount())); why.Code != 0 {
		return p, why
	}
	group, share := in.GetGroup(), in.GetShare()
	if why := s.checkAsOwner(by.GetAdmin(), share, &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: in}}); why.Code != 0 {
		return p, why
	}
	if why := s.checkInvitedRole(r, by.GetAdmin()); why.Code != 0 {
		return p, why
	}
	use := s.useOf(group)
	if p.owner, why = s.ownerFor(use, r.GetAccount(), by.GetAdmin()); why.Code != 0 {
		return p, why
	}
	// An identity that joins the group gets all of the group's access. But the owner of a share may give access only to that share.
	onlyOfThisShare := p.owner.founder == share && use.keepsTo(share)
	binds := by.GetAdmin() || use.isFree() || onlyOfThisShare
	if p.founds = use.isFree(); p.founds {
		p.owner.founder = share
	}
	if why := cmp.Or(s.checkInvitedAgents(use, p.owner, in, binds), s.checkRoomToInvite(in, by.GetAdmin())); why.Code != 0 {
		return p, why
	}
	if p.description, why = s.describeInvited(use, in, binds, by.GetAdmin()); why.Code != 0 {
		return p, why
	}
	p.invitation = &invitation{pb: &controlpb.Invitation{
		Grant: &controlpb.Grant{
			Name: in.GetName(), Group: group, Share: share, Access: in.GetAccess(), Topic: in.GetTopic(), Prefix: in.GetPrefix(), Create: in.GetCreate(), Until: in.GetUntil(),
		},
		Account: p.owner.account, Hash: bytes.Clone(r.GetHash()), Created: now, Expires: now + InvitationLife.Milliseconds(),
		InvitedBy: by.GetIdentity(), ByAdmin: by.GetAdmin(), Binds: binds, Shares: s.invitedShares(by, share),
	}}
	if until := in.GetUntil(); until != 0 && !p.invitation.isForGroup() {
		p.invitation.pb.Expires = min(p.invitation.pb.GetExpires(), until)
	}
	for _, have := range s.supersededBy(p.invitation) {
		if p.replaces = true; use.hasJoined(in.GetAccess()) && have.group() == group && have.pb.GetJoined() != 0 {
			p.invitation.pb.Joined, p.invitation.pb.JoinedBy = have.pb.GetJoined(), have.pb.GetJoinedBy()
		}
	}
	return p, base.Status{}
}

// checkInvitedRole checks the role at the bucket that an invitation names, if it names one.
func (s *Reader) checkInvitedRole(r *controlpb.InviteAccountRequest, admin bool) base.Status {
	switch role, in := r.GetBucketRole(), r.GetGrant(); {
	case role == nil:
		return base.Status{}
	case role.GetGroup() != in.GetGroup() || role.GetRole() != in.GetAccess():
		return base.Refuse(kafka.InvalidRequest, "the role at the bucket must be for group %q to %s", in.GetGroup(), in.GetAccess())
	default:
		return s.checkBucketRole(in.GetShare(), role, admin)
	}
}

// checkAsOwner refuses a change that the owner of the share couldn't make directly. An invitation gives an owner no additional rights.
func (s *Reader) checkAsOwner(admin bool, share string, c *controlpb.WallChange) base.Status {
	if admin {
		return base.Status{}
	}
	if reason := s.CheckOwner([]string{share}, c); reason != "" {
		return base.Refuse(kafka.PolicyViolation, "%s", reason)
	}
	return base.Status{}
}

// checkInvitedGrant checks the grant of an invitation. That grant may replace only a grant of the same group, share and access.
func (s *Reader) checkInvitedGrant(in *controlpb.Grant) base.Status {
	if s.config.open() {
		return base.Refuse(kafka.PolicyViolation, "this cluster has no bindings, so it can't tell accounts apart: first create one with admin (isthmus binding create --help)")
	}
	switch access := in.GetAccess(); {
	case access == controlpb.AccessTable && s.rules() < base.TableRules:
		return tablesNeedUpgrade()
	case access != controlpb.RoleFetch && access != controlpb.RoleProduce && access != controlpb.AccessTable:
		return base.Refuse(kafka.InvalidRequest, "access %.32q: an invitation is to fetch or to produce, or for the access table", access)
	}
	if why := cmp.Or(s.config.checkGrant(in, s.clock.Now(), s.rules()), s.checkEncrypted(in)); why.Code != 0 {
		return why
	}
	g := s.config.grantNamed(in.GetName())
	i, invited := s.invitations.byName.Get(in.GetName())
	otherGrant := g != nil && !sameUse(g, in)
	otherInvitation := invited && !sameUse(i.pb.GetGrant(), in)
	if otherGrant || otherInvitation {
		return base.Refuse(kafka.PolicyViolation, "a grant or invitation for something else has the name %q: choose another with --name", in.GetName())
	}
	return base.Status{}
}

// checkInvitedAgents checks that the group's agents will be able to use the grant, and that no other group uses their id prefix.
func (s *Reader) checkInvitedAgents(use groupUse, owner groupAccount, in *controlpb.Grant, binds bool) base.Status {
	group := use.name
	if in.GetAccess() == controlpb.AccessTable {
		if !binds && !use.hasJoined(controlpb.AccessTable) {
			return base.Refuse(kafka.PolicyViolation, "nobody has joined group %q yet, and it has more than share %s: invite it when somebody has, or choose another name", group, in.GetShare())
		}
		return base.Status{}
	}
	if why := s.config.checkRoles("invitation "+in.GetName(), group, []string{in.GetAccess()}, s.rules()); why.Code != 0 {
		return why
	}
	switch {
	case len(use.agents) == 0 && !binds:
		return base.Refuse(kafka.PolicyViolation, "group %q has no agents yet, and has more than share %s: invite it when it has joined, or choose another name", group, in.GetShare())
	case len(use.agents) == 0:
		return s.checkFreeIDs(group, owner.agents != "")
	case !slices.ContainsFunc(use.agents, func(b *Binding) bool {
		willHaveRole := b.pb.GetName() == owner.agents || slices.Contains(b.pb.GetRoles(), in.GetAccess())
		return b.Covers(in.GetShare()) && willHaveRole
	}):
		return base.Refuse(kafka.PolicyViolation, "no binding of group %q lets its agents %s in share %s: an operator with admin changes that with isthmus binding alter", group, in.GetAccess(), in.GetShare())
	}
	return base.Status{}
}

// checkFreeIDs checks that no other group has consumer group ids or transactional ids that begin with this group's name and a dash. It
// checks both reserved prefixes and ids in use, because agents with the wildcard prefix AnyID may use any id. If this group has had agents,
// ids without a known owner count as its own. The refusal names no other group, because partners must not see each other.
func (s *Reader) checkFreeIDs(group string, hadAgents bool) base.Status {
	prefix := group + "-"
	_, _, held := s.config.index.idPrefixes.overlap(group, prefix)
	used := s.rest.UsesIDs(prefix)
	if s.rules() >= base.ConsentRules {
		used, hadAgents = s.rest.OthersUseIDs(group, prefix, hadAgents), false
	}
	usedByOthers := used && !hadAgents
	if held || usedByOthers {
		return base.Refuse(kafka.PolicyViolation, "the consumer groups and transactional ids of group %q would begin with %s, and others use such names: choose another name for the group", group, prefix)
	}
	return base.Status{}
}

// checkRoomToInvite checks the limits of a share's invitations and of new group names.
func (s *Reader) checkRoomToInvite(in *controlpb.Grant, admin bool) base.Status {
	n := 0
	s.invitations.byName.Scan(func(name string, i *invitation) bool {
		if i.share() == in.GetShare() && name != in.GetName() && !s.isForgettable(i) {
			n++
		}
		return true
	})
	if n >= maxInvitations {
		return base.Refuse(kafka.PolicyViolation, "share %s has %d invitations, which is the limit: delete some with isthmus invite delete", in.GetShare(), n)
	}
	return s.checkRoomForName(in, admin)
}

// checkRoomForName checks that an invited group's name is in base.Names, or may be added. That limited table never frees a name.
func (s *Reader) checkRoomForName(in *controlpb.Grant, admin bool) base.Status {
	named, _ := s.invitations.named.Get(in.GetShare())
	full := named >= maxInvitedNames
	if s.rules() >= base.ConsentRules {
		full = full || named >= max(s.limits.MaxNames/OwnersPart, 1) || len(s.names.ByID) >= s.limits.MaxNames/2
	}
	if _, known := s.names.IDs[in.GetGroup()]; !known && !admin && full {
		return base.Refuse(kafka.PolicyViolation, "the owners of share %s may name no more new groups: ask an operator with admin to invite this one", in.GetShare())
	}
	return base.Status{}
}

// describeInvited returns the new settings of an invited group, or nil to keep the current ones. A group that may create topics gets a
// topic prefix, because it could otherwise take topic names that other groups need.
func (s *Reader) describeInvited(use groupUse, in *controlpb.Grant, binds, admin bool) (*controlpb.AgentGroup, base.Status) {
	have, described := s.config.groups.Get(use.name)
	if !in.GetCreate() || len(have.GetTopicPrefixes()) > 0 {
		if described {
			return nil, base.Status{}
		}
		return &controlpb.AgentGroup{Name: use.name}, base.Status{}
	}
	mayChangeGroup := admin || use.keepsTo(in.GetShare())
	if !binds || !mayChangeGroup {
		return nil, base.Refuse(kafka.PolicyViolation, "group %q has no topic prefix, so it may not create topics by invitation: an operator with admin gives it one with isthmus group alter", use.name)
	}
	g := &controlpb.AgentGroup{Name: use.name}
	if described {
		g = proto.CloneOf(have)
	}
	prefix := use.name + "-"
	g.TopicPrefixes = []string{prefix}
	taken := s.config.checkTopicPrefixes("", g).Code != 0
	for t := range s.rest.Topics() {
		if taken {
			break
		}
		taken = t.Share != in.GetShare() && strings.HasPrefix(topic.Unified(t.Name), topic.Unified(prefix))
	}
	if taken {
		return nil, base.Refuse(kafka.PolicyViolation, "the topics of group %q would begin with %s, and others use such names: choose another name for the group", use.name, prefix)
	}
	return g, base.Status{}
}

// grantOf returns the current grant of an invitation. It returns nil if the grant is gone, or is now for another group, share or access. If
// the grant is still an offer, the result omits any access that the owner has added since the invitation.
func (s *Reader) grantOf(i *invitation) *grant {
	g, ok := s.config.grants.Get(i.name())
	if o, offered := s.config.offers.Get(i.name()); offered {
		if part := commonPart(i.pb.GetGrant(), o.pb); part != nil {
			widensGrant := ok && isWithin(g.pb, part) && !isWithin(part, g.pb)
			if !ok || isWithin(o.pb, part) || widensGrant {
				g, ok = &grant{pb: part, id: o.id}, true
			}
		}
	}
	if !ok || g.id != i.grantID || !sameUse(g.pb, i.pb.GetGrant()) {
		return nil
	}
	return g
}

// expireInvitation makes the secret of the named invitation expire now. It skips an invitation whose own grant is gone. Such an invitation
// has already ended, and another share's owner may have reused its name for a grant.
func (s *State) expireInvitation(name string) {
	if i, ok := s.invitations.byName.Get(name); ok && !i.isForGroup() && s.grantOf(i) != nil {
		s.expire(i)
	}
}

func (i *invitation) clone() *invitation {
	return &invitation{pb: proto.CloneOf(i.pb), bound: slices.Clone(i.bound), grantID: i.grantID}
}

// isForgettable reports whether an invitation's secret has expired and its grants are gone.
func (s *Reader) isForgettable(i *invitation) bool {
	return i.pb.GetExpires() <= s.clock.Now() && s.grantOf(i) == nil && len(s.termsOf(i)) == 0
}

// forgetEndedInvitations removes ended invitations of a share after a new one was added. Each removal costs several scans, so from version
// 10 of the log's rules on it removes at most two.
func (s *State) forgetEndedInvitations(share string) {
	forgotten := 0
	for _, i := range s.invitations.byName.Values() {
		mayForgetMore := forgotten < 2 || s.rules() < base.ConsentRules
		if i.share() == share && s.isForgettable(i) && mayForgetMore {
			s.dropInvitation(i)
			forgotten++
		}
	}
}

func (s *State) removeInvitation(identity, name string) base.Status {
	i, ok := s.invitations.byName.Get(name)
	if !ok {
		return base.Refuse(kafka.ResourceNotFound, "there is no invitation %.80q", name)
	}
	what := ""
	if s.grantOf(i) != nil && i.pb.GetJoined() == 0 && s.removeGrant(name).Code == 0 {
		what = " with its grant"
	}
	s.dropInvitation(i)
	s.recordChange(identity, i.group(), i.share(), "remove invitation %s%s", name, what)
	return base.Status{}
}

// dropInvitation removes an invitation. If the account never joined, it also removes what the invitation has created. So an invitation with
// a wrong account id leaves nothing behind.
func (s *State) dropInvitation(i *invitation) {
	s.invitations.delete(i.name())
	owner, _ := s.invitations.groups.Get(i.group())
	use := s.useOf(i.group())
	switch unjoined := owner.founder == i.share() && owner.agents == "" && use.keepsTo(i.share()) && len(use.agents)+use.members == 0; {
	case !unjoined:
	case s.rules() < base.ConsentRules && use.grants == 0:
		s.dropBucketRoles(i.share(), i.group())
		s.removeAgentGroup(i.group()) // this refuses, and the group stays, if the group's ACLs are enforced
	case s.rules() >= base.ConsentRules && len(use.shares) == 0 && !s.acls.enforced(i.group()) && !s.isInvited(i.group()):
		s.endGroup(i.group())
	}
	s.dropUnusedIssuer(i.pb.GetAccount())
}

// isInvited reports whether an invitation for a group still has a grant.
func (s *State) isInvited(group string) bool {
	return base.AnyWith(&s.invitations.byName, "", func(i *invitation) bool {
		return i.group() == group && (s.grantOf(i) != nil || len(s.termsOf(i)) > 0)
	})
}
