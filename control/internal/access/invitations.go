package control

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// InvitationLife is how long the secret of an invitation works.
const InvitationLife = 7 * 24 * time.Hour

// Limits of invitations.
const (
	maxInvitations = 1000 // of one share
	// maxInvitedNames is how many names of groups the owners of one share may ever bring into the cluster. A name stays when its group goes.
	maxInvitedNames      = 1000
	maxGroupMembers      = 32 // bindings of one group's members, beyond which invitations add none
	fewestOwnersBindings = 3  // that the invitations of a share may make, however low the cluster's limit is
	maxInvitedPeople     = 8  // members that one invitation binds
)

// invitationTable holds the invitations of other accounts, whose groups are whose, and the issuers that prove who they are.
type invitationTable struct {
	byName  btree.Map[string, *invitation]
	groups  btree.Map[string, groupAccount]
	issuers btree.Map[string, *controlpb.AgentIssuer] // by URL
	named   btree.Map[string, int]                    // by share; see maxInvitedNames

	byHash map[string]string // names; derived
}

func newInvitationTable() invitationTable { return invitationTable{byHash: map[string]string{}} }

// invitation is immutable; a change replaces it.
type invitation struct {
	pb *controlpb.Invitation
	// bound has the bindings that it has made. It makes none of them twice, so its secret can't undo an operator's decision.
	bound   []string
	grantID uint64 // a later grant with the same name has another one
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

func (s *State) changeInvitations(c *controlpb.InvitationsCommand, r *Result) {
	why := refuse(kafka.InvalidRequest, "this control plane does not know this kind of change")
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
	if why.code != 0 {
		r.setStatus(why)
	}
}

// recordChange notes a change in the audit, and makes streams repeat their access check. Its text is part of the replicated state and must
// not change.
func (s *State) recordChange(identity, group, share, format string, args ...any) {
	s.accessChanged()
	s.record(&controlpb.AuditEvent{Kind: AuditChange, Identity: identity, Group: group, Share: share, Detail: fmt.Sprintf(format, args...)})
}

// invite creates an invitation with its group and grant, or replaces one. It checks everything before it changes anything.
func (s *State) invite(by *controlpb.InvitationsCommand, c *controlpb.InviteCommand) status {
	r := c.GetRequest()
	if have, ok := s.invitations.withHash(r.GetHash()); ok {
		if have.name() == r.GetGrant().GetName() && have.share() == r.GetGrant().GetShare() {
			return status{} // the answer was lost
		}
		return refuse(kafka.InvalidRequest, "another invitation has this secret")
	}
	if len(r.GetHash()) != sha256.Size {
		return refuse(kafka.InvalidRequest, "the hash of an invitation has %d bytes, but needs %d", len(r.GetHash()), sha256.Size)
	}
	p, why := s.planInvitation(by, r)
	if why.code != 0 {
		return why
	}
	i := p.invitation
	_, named := s.names.ids[i.group()]
	if why = s.checkRoomForGrant(i.pb.GetGrant()); why.code != 0 {
		return why
	}
	if p.founds && s.rules >= consentRules {
		s.endGroup(i.group()) // an earlier group with this name may have been revoked, but not deleted
	}
	i.grantID = s.idOfGrant(i.pb.GetGrant())
	if s.rules >= consentRules && !by.GetAdmin() {
		why, named = s.putOwnersGrant(i.pb.GetGrant(), by.GetIdentity()), true // accept counts the name
	} else {
		why = s.putGrant(i.pb.GetGrant())
	}
	if why.code == 0 && r.GetBucketRole() != nil {
		why = s.setShareRole(i.share(), r.GetBucketRole())
	}
	if why.code != 0 {
		return why // a limit of the cluster refuses the grant; planInvitation has checked the role
	}
	if !named && !by.GetAdmin() {
		s.invitations.countName(i.share())
	}
	if s.rules < consentRules || by.GetAdmin() || p.owner.founder == i.share() { // another's group stays as it is until it joins
		s.describeInvitedGroup(p, by.GetAdmin())
		s.invitations.groups.Set(i.group(), p.owner)
	}
	s.invitations.set(i)
	s.invitations.acceptIssuerOf(i.pb.GetAccount(), c.GetAzureAudience())
	s.noteApproval(i.name(), by.GetIdentity(), "invitation "+i.name(), "")
	s.forgetEndedInvitations(i.share())
	s.recordChange(by.GetIdentity(), i.group(), i.share(), "invite %s until %s, with grant %s", describeAccount(i.pb.GetAccount()), formatTime(i.pb.GetExpires()), describeGrant(i.pb.GetGrant()))
	return status{}
}

func (t *invitationTable) countName(share string) {
	n, _ := t.named.Get(share)
	t.named.Set(share, n+1)
}

// describeInvitedGroup stores the description of an invited group. What an owner brings into the cluster counts against that owner's share.
func (s *State) describeInvitedGroup(p invitationPlan, admin bool) {
	group := p.invitation.group()
	if origin := s.access.originOf(group); s.rules >= consentRules && !admin && p.description != nil {
		if p.founds {
			origin = groupOrigin{id: s.nextID(), sponsor: p.invitation.share()}
		}
		if origin.confined = len(p.description.GetTopicPrefixes()) > 0; p.founds || origin.confined {
			s.access.setOrigin(group, origin)
		}
	}
	if p.description != nil {
		s.access.setGroup(p.description)
	}
	s.assignPool(group)
}

// invitationPlan is what an invitation would change.
type invitationPlan struct {
	invitation  *invitation
	owner       groupAccount
	description *controlpb.AgentGroup // nil: the group keeps the one that it has
	replaces    bool
	founds      bool // nothing has named the group
}

// planInvitation checks a request, and changes nothing.
func (s *State) planInvitation(by *controlpb.InvitationsCommand, r *controlpb.InviteAccountRequest) (p invitationPlan, why status) {
	in, now := r.GetGrant(), s.clock.now()
	if why := cmp.Or(s.checkInvitedGrant(in), checkAccount(r.GetAccount())); why.code != 0 {
		return p, why
	}
	group, share := in.GetGroup(), in.GetShare()
	if why := s.checkAsOwner(by.GetAdmin(), share, &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: in}}); why.code != 0 {
		return p, why
	}
	if role := r.GetBucketRole(); role != nil {
		if role.GetGroup() != group || role.GetRole() != in.GetAccess() {
			return p, refuse(kafka.InvalidRequest, "the role at the bucket must be for group %q to %s", group, in.GetAccess())
		}
		if why := s.checkBucketRole(share, role, by.GetAdmin()); why.code != 0 {
			return p, why
		}
	}
	use := s.useOf(group)
	if p.owner, why = s.ownerFor(use, r.GetAccount(), by.GetAdmin()); why.code != 0 {
		return p, why
	}
	// An identity that joins the group gets all that the group has. The owner of a share may hand out only that share.
	binds := by.GetAdmin() || use.isFree() || p.owner.founder == share && use.keepsTo(share)
	if p.founds = use.isFree(); p.founds {
		p.owner.founder = share
	}
	if why := cmp.Or(s.checkInvitedAgents(use, p.owner, in, binds), s.checkRoomToInvite(in, by.GetAdmin())); why.code != 0 {
		return p, why
	}
	if p.description, why = s.describeInvited(use, in, binds, by.GetAdmin()); why.code != 0 {
		return p, why
	}
	p.invitation = &invitation{pb: &controlpb.Invitation{
		Grant: &controlpb.Grant{
			Name: in.GetName(), Group: group, Share: share, Access: in.GetAccess(), Topic: in.GetTopic(), Prefix: in.GetPrefix(), Create: in.GetCreate(), Until: in.GetUntil(),
		},
		Account: p.owner.account, Hash: bytes.Clone(r.GetHash()), Created: now, Expires: now + InvitationLife.Milliseconds(),
		InvitedBy: by.GetIdentity(), ByAdmin: by.GetAdmin(), Binds: binds,
	}}
	if until := in.GetUntil(); until != 0 {
		p.invitation.pb.Expires = min(p.invitation.pb.GetExpires(), until)
	}
	if have, ok := s.invitations.byName.Get(in.GetName()); ok {
		if p.replaces = true; use.hasJoined(in.GetAccess()) && have.group() == group {
			p.invitation.pb.Joined, p.invitation.pb.JoinedBy = have.pb.GetJoined(), have.pb.GetJoinedBy()
		}
	}
	return p, status{}
}

// checkAsOwner refuses what the owner of a share couldn't do without an invitation either.
func (s *State) checkAsOwner(admin bool, share string, c *controlpb.WallChange) status {
	if admin {
		return status{}
	}
	if reason := s.CheckOwner([]string{share}, c); reason != "" {
		return refuse(kafka.PolicyViolation, "%s", reason)
	}
	return status{}
}

// checkInvitedGrant checks the grant of an invitation. It may replace only a grant of the same group, share and access.
func (s *State) checkInvitedGrant(in *controlpb.Grant) status {
	if s.access.open() {
		return refuse(kafka.PolicyViolation, "this cluster has no bindings, so it can't tell accounts apart: first create one with admin (isthmus binding create --help)")
	}
	switch access := in.GetAccess(); {
	case access == AccessTable && s.rules < 9:
		return tablesNeedUpgrade()
	case access != RoleFetch && access != RoleProduce && access != AccessTable:
		return refuse(kafka.InvalidRequest, "access %.32q: an invitation is to fetch or to produce, or for the access table", access)
	}
	if why := s.access.checkGrant(in, s.clock.now(), s.rules); why.code != 0 {
		return why
	}
	g := s.access.grantNamed(in.GetName())
	i, invited := s.invitations.byName.Get(in.GetName())
	if g != nil && !sameUse(g, in) || invited && !sameUse(i.pb.GetGrant(), in) {
		return refuse(kafka.PolicyViolation, "a grant or invitation for something else has the name %q: choose another with --name", in.GetName())
	}
	return status{}
}

// checkInvitedAgents checks that the group's agents will be able to use the grant, and that their ids are nobody else's.
func (s *State) checkInvitedAgents(use groupUse, owner groupAccount, in *controlpb.Grant, binds bool) status {
	group := use.name
	if in.GetAccess() == AccessTable {
		if !binds && !use.hasJoined(AccessTable) {
			return refuse(kafka.PolicyViolation, "nobody has joined group %q yet, and it has more than share %s: invite it when somebody has, or choose another name", group, in.GetShare())
		}
		return status{}
	}
	if why := s.access.checkRoles("invitation "+in.GetName(), group, []string{in.GetAccess()}); why.code != 0 {
		return why
	}
	switch {
	case len(use.agents) == 0 && !binds:
		return refuse(kafka.PolicyViolation, "group %q has no agents yet, and has more than share %s: invite it when it has joined, or choose another name", group, in.GetShare())
	case len(use.agents) == 0:
		return s.checkFreeIDs(group, owner.agents != "")
	case !slices.ContainsFunc(use.agents, func(b *binding) bool {
		return b.covers(in.GetShare()) && (b.pb.GetName() == owner.agents || slices.Contains(b.pb.GetRoles(), in.GetAccess()))
	}):
		return refuse(kafka.PolicyViolation, "no binding of group %q lets its agents %s in share %s: an operator with admin changes that with isthmus binding alter", group, in.GetAccess(), in.GetShare())
	}
	return status{}
}

// checkFreeIDs checks that the ids that begin with a group's name are free. Agents with the prefix AnyID may use them without holding the
// prefix. If the group has had agents, those that exist are its own. The answer names no other group, because partners must not see each
// other.
func (s *State) checkFreeIDs(group string, hadAgents bool) status {
	prefix := group + "-"
	_, _, held := s.access.index.idPrefixes.overlap(group, prefix)
	used := hasKeyWith(&s.groups.byName, prefix) || hasKeyWith(&s.transactions.byID, prefix)
	if s.rules >= consentRules {
		used, hadAgents = s.othersUseIDs(group, prefix, hadAgents), false
	}
	if held || !hadAgents && used {
		return refuse(kafka.PolicyViolation, "the consumer groups and transactional ids of group %q would begin with %s, and others use such names: choose another name for the group", group, prefix)
	}
	return status{}
}

// othersUseIDs reports whether anything that is not the group's has an id with a prefix. Without agents, nothing is the group's.
func (s *State) othersUseIDs(name, prefix string, hadAgents bool) bool {
	foreign := func(owner string) bool { return !hadAgents || owner != name && owner != "" }
	return anyWith(&s.groups.byName, prefix, func(g *group) bool { return foreign(g.owner) }) ||
		anyWith(&s.shareGroups.byName, prefix, func(g *shareGroup) bool { return foreign(g.owner) }) ||
		anyWith(&s.transactions.byID, prefix, func(t *transactional) bool { return foreign(t.group) }) ||
		anyWith(&s.configs.groups, prefix, func(c *controlpb.ResourceConfig) bool { return foreign(c.GetAgentGroup()) })
}

// anyWith reports whether f is true for a value whose key has a prefix.
func anyWith[V any](m *btree.Map[string, V], prefix string, f func(V) bool) bool {
	for key, v := range each(m, prefix) {
		if has := strings.HasPrefix(key, prefix); !has || f(v) {
			return has
		}
	}
	return false
}

func hasKeyWith[V any](m *btree.Map[string, V], prefix string) bool {
	return anyWith(m, prefix, func(V) bool { return true })
}

// checkRoomToInvite checks the limits.
func (s *State) checkRoomToInvite(in *controlpb.Grant, admin bool) status {
	n := 0
	s.invitations.byName.Scan(func(name string, i *invitation) bool {
		if i.share() == in.GetShare() && name != in.GetName() && !s.isForgettable(i) {
			n++
		}
		return true
	})
	if n >= maxInvitations {
		return refuse(kafka.PolicyViolation, "share %s has %d invitations, which is the limit: delete some with isthmus invite delete", in.GetShare(), n)
	}
	return s.checkRoomForName(in, admin)
}

// checkRoomForName checks that the group of an invitation has a name id, or may get one. Names are never freed.
func (s *State) checkRoomForName(in *controlpb.Grant, admin bool) status {
	named, _ := s.invitations.named.Get(in.GetShare())
	full := named >= maxInvitedNames
	if s.rules >= consentRules {
		full = full || named >= max(s.limits.MaxNames/ownersPart, 1) || len(s.names.byID) >= s.limits.MaxNames/2
	}
	if _, known := s.names.ids[in.GetGroup()]; !known && !admin && full {
		return refuse(kafka.PolicyViolation, "the owners of share %s may name no more new groups: ask an operator with admin to invite this one", in.GetShare())
	}
	return status{}
}

// describeInvited returns the group's new description, or nil. A group that may create topics gets a topic prefix, because it could
// otherwise take names that others need.
func (s *State) describeInvited(use groupUse, in *controlpb.Grant, binds, admin bool) (*controlpb.AgentGroup, status) {
	have, described := s.access.groups.Get(use.name)
	if !in.GetCreate() || len(have.GetTopicPrefixes()) > 0 {
		if described {
			return nil, status{}
		}
		return &controlpb.AgentGroup{Name: use.name}, status{}
	}
	if !binds || !use.keepsTo(in.GetShare()) && !admin {
		return nil, refuse(kafka.PolicyViolation, "group %q has no topic prefix, so it may not create topics by invitation: an operator with admin gives it one with isthmus group alter", use.name)
	}
	g := &controlpb.AgentGroup{Name: use.name}
	if described {
		g = proto.CloneOf(have)
	}
	prefix := use.name + "-"
	g.TopicPrefixes = []string{prefix}
	taken := s.access.checkTopicPrefixes("", g).code != 0
	s.topics.byName.Scan(func(name string, t *topicEntry) bool {
		taken = taken || t.topic.Share != in.GetShare() && strings.HasPrefix(topic.Unified(name), topic.Unified(prefix))
		return !taken
	})
	if taken {
		return nil, refuse(kafka.PolicyViolation, "the topics of group %q would begin with %s, and others use such names: choose another name for the group", use.name, prefix)
	}
	return g, status{}
}

// grantOf returns the grant of an invitation as it is now, or nil if it is gone or has become one for something else. It may be an offer,
// without what its owner has added since the invitation.
func (s *State) grantOf(i *invitation) *grant {
	g, ok := s.access.grants.Get(i.name())
	if o, offered := s.access.offers.Get(i.name()); offered {
		part := commonPart(i.pb.GetGrant(), o.pb)
		if part != nil && (!ok || isWithin(o.pb, part) || isWithin(g.pb, part) && !isWithin(part, g.pb)) {
			g, ok = &grant{pb: part, id: o.id}, true
		}
	}
	if !ok || g.id != i.grantID || !sameUse(g.pb, i.pb.GetGrant()) {
		return nil
	}
	return g
}

// expireInvitation ends the secret of the invitation with a name, if there is one. Once its own grant is gone, it has ended, and the name
// may be another owner's.
func (s *State) expireInvitation(name string) {
	if i, ok := s.invitations.byName.Get(name); ok && s.grantOf(i) != nil && i.pb.GetExpires() > s.clock.now() {
		i = i.clone()
		i.pb.Expires = s.clock.now()
		s.invitations.set(i)
	}
}

func (i *invitation) clone() *invitation {
	return &invitation{pb: proto.CloneOf(i.pb), bound: slices.Clone(i.bound), grantID: i.grantID}
}

// isForgettable reports whether nothing is left of an invitation: neither its secret nor its grant.
func (s *State) isForgettable(i *invitation) bool {
	return i.pb.GetExpires() <= s.clock.now() && s.grantOf(i) == nil
}

// forgetEndedInvitations follows a new invitation. Each costs several scans, so it forgets only one more than was added.
func (s *State) forgetEndedInvitations(share string) {
	forgotten := 0
	for _, i := range s.invitations.byName.Values() {
		if i.share() == share && s.isForgettable(i) && (forgotten < 2 || s.rules < consentRules) {
			s.dropInvitation(i)
			forgotten++
		}
	}
}

func (s *State) removeInvitation(identity, name string) status {
	i, ok := s.invitations.byName.Get(name)
	if !ok {
		return refuse(kafka.ResourceNotFound, "there is no invitation %.80q", name)
	}
	what := ""
	if s.grantOf(i) != nil && i.pb.GetJoined() == 0 && s.removeGrant(name).code == 0 {
		what = " with its grant"
	}
	s.dropInvitation(i)
	s.recordChange(identity, i.group(), i.share(), "remove invitation %s%s", name, what)
	return status{}
}

// dropInvitation removes an invitation, and what it has created for an account that never joined. So a wrong account id leaves nothing behind.
func (s *State) dropInvitation(i *invitation) {
	s.invitations.delete(i.name())
	owner, _ := s.invitations.groups.Get(i.group())
	use := s.useOf(i.group())
	switch unjoined := owner.founder == i.share() && owner.agents == "" && use.keepsTo(i.share()) && len(use.agents)+use.members == 0; {
	case !unjoined:
	case s.rules < consentRules && use.grants == 0:
		s.dropBucketRoles(i.share(), i.group())
		s.removeAgentGroup(i.group()) // it refuses if an operator has turned the group's authorizer on, and then the group stays
	case s.rules >= consentRules && len(use.shares) == 0 && !s.acls.enforced(i.group()) && !s.isInvited(i.group()):
		s.endGroup(i.group())
	}
	s.dropUnusedIssuer(i.pb.GetAccount())
}

// isInvited reports whether an invitation for a group still has its grant.
func (s *State) isInvited(group string) bool {
	return anyWith(&s.invitations.byName, "", func(i *invitation) bool { return i.group() == group && s.grantOf(i) != nil })
}
