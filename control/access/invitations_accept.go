package access

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// acceptance is what accepting an invitation would change.
type acceptance struct {
	of       *invitation
	bindings []*controlpb.Binding // the bindings to create
	agents   string               // the name of the new binding for agents; empty: none
	agrees   []*controlpb.Grant   // the offers and unasked grants to which the group now agrees
	roles    []string             // that the group's agents get
}

// usableInvitation finds an invitation by the hash of its secret. It refuses if the secret no longer works.
func (s *Reader) usableInvitation(hash []byte) (*invitation, base.Status) {
	i, ok := s.invitations.withHash(hash)
	if !ok {
		return nil, base.Refuse(kafka.ResourceNotFound, "this cluster doesn't know the invitation: it was deleted or replaced, so ask for a new one")
	}
	if i.pb.GetExpires() <= s.clock.Now() {
		return nil, base.Refuse(kafka.PolicyViolation, "the invitation expired at %s: ask for a new one", base.FormatTime(i.pb.GetExpires()))
	}
	if len(s.termsOf(i)) == 0 {
		return nil, base.Refuse(kafka.PolicyViolation, "the grant of the invitation has expired or was deleted: ask for a new one")
	}
	return i, base.Status{}
}

// planConsent fills in what the group agrees to. seen is the digest of the terms that the person has read, so that no owner can add one
// unseen. Version 0.6 sends none, and shows only the invitation's own grant.
func (s *Reader) planConsent(a *acceptance, seen []byte) base.Status {
	i, terms := a.of, s.termsOf(a.of)
	if len(seen) == 0 || !i.isForGroup() {
		g := s.grantOf(i)
		if g == nil || !g.lives(s.clock.Now()) {
			return base.Refuse(kafka.PolicyViolation, "the terms of the invitation have changed, and this version of isthmus can't show them: join with a newer one")
		}
		if have, granted := s.config.grants.Get(i.name()); !granted || have.unasked || g != have {
			a.agrees = append(a.agrees, g.pb)
		}
		if i.pb.GetJoined() == 0 {
			a.roles = []string{g.pb.GetAccess()}
		}
		return base.Status{}
	}
	for _, g := range terms {
		waits := s.awaitsConsent(g.GetName())
		if waits {
			a.agrees = append(a.agrees, g)
		}
		if waits || i.pb.GetJoined() == 0 {
			a.roles = append(a.roles, g.GetAccess())
		}
	}
	if len(a.agrees) > 0 && !bytes.Equal(seen, controlpb.DigestOfGrants(terms)) {
		return base.Refuse(kafka.PolicyViolation, "the terms of the invitation have just changed: run the same command again to read them")
	}
	return base.Status{}
}

// planAcceptance checks the identity that accepts an invitation, and changes nothing. The group may have changed since the invitation was
// made, so planAcceptance repeats the invitation's checks.
func (s *Reader) planAcceptance(c *controlpb.AcceptCommand) (a acceptance, why base.Status) {
	if a.of, why = s.usableInvitation(c.GetHash()); why.Code != 0 {
		return a, why
	}
	i, proven := a.of, c.GetProven()
	if strings.Contains(proven.GetArn()+proven.GetSubject(), "*") {
		return a, base.Refuse(kafka.InvalidRequest, "an invitation binds one identity, not a pattern")
	}
	if of := accountOfMatch(proven); !sameAccount(of, i.pb.GetAccount()) {
		return a, base.Refuse(kafka.PolicyViolation, "the invitation is for %s, and %s is not of that account", describeAccount(i.pb.GetAccount()), cmp.Or(proven.GetArn(), proven.GetSubject()))
	}
	if why := s.planConsent(&a, c.GetTerms()); why.Code != 0 {
		return a, why
	}
	use := s.useOf(i.group())
	owner, why := s.ownerFor(use, i.pb.GetAccount(), false)
	if why.Code != 0 {
		return a, why
	}
	// Decide whether the invitation may still add bindings to the group. The first identity that joins is meant to get all of the group's
	// grants. After that, the group may have got grants in other shares, which are meant only for the identities that have already joined.
	access := s.termsOf(i)[0].GetAccess()
	unjoined := !use.hasJoined(access) && !(use.members > 0 && s.config.grantsOf[i.group()].forTables())
	firstToJoin := unjoined && owner.agents == ""
	mayStillBind := i.pb.GetByAdmin() || firstToJoin || use.keepsTo(i.share())
	binds := i.pb.GetBinds() && mayStillBind
	isAgent := slices.ContainsFunc(use.agents, func(b *Binding) bool { return s.matchCovers(b.pb.GetMatch(), proven) })
	switch {
	case access == controlpb.AccessTable && isAgent:
	case access == controlpb.AccessTable:
		if why := s.checkTableReader(i, use, proven); why.Code != 0 {
			return a, why
		}
	case len(use.agents) == 0:
		b, why := s.planAgents(i, owner, proven, binds)
		if why.Code != 0 {
			return a, why
		}
		a.bindings, a.agents = append(a.bindings, b), b.GetName()
		for _, g := range s.termsOf(i) {
			a.roles = append(a.roles, g.GetAccess())
		}
	case !isAgent && i.pb.GetAccount().GetCloud() != CloudAWS:
		return a, base.Refuse(kafka.PolicyViolation, "the agents of group %q have another identity than %s: join with theirs", i.group(), proven.GetSubject())
	}
	staysOnlyAgent := isAgent && !binds
	if s.isMember(proven, i.group()) || staysOnlyAgent {
		return a, s.checkNewBindings(a)
	}
	member := &controlpb.Binding{Name: memberName(i.group(), proven), Match: proven, Member: []string{i.group()}}
	switch {
	case !binds:
		return a, base.Refuse(kafka.PolicyViolation, "group %q has access to other shares, so this invitation adds nobody to it: join as one of its members", i.group())
	case use.members >= maxGroupMembers:
		return a, base.Refuse(kafka.PolicyViolation, "group %q has %d bindings of members, so invitations add no more: join as one of them", i.group(), use.members)
	case !i.pb.GetByAdmin() && s.config.bindings.Len() >= s.limits.MaxBindings/2:
		return a, base.Refuse(kafka.PolicyViolation, "the cluster has used half of its bindings: ask for an invitation from an operator with admin")
	case len(i.bound) > maxInvitedPeople:
		return a, base.Refuse(kafka.PolicyViolation, "too many identities have joined with this invitation: ask for a new one")
	}
	a.bindings = append(a.bindings, member)
	return a, s.checkNewBindings(a)
}

// planAgents returns the binding to create for the agents of an invited group, which has no such binding yet.
func (s *Reader) planAgents(i *invitation, owner groupAccount, proven *controlpb.Match, binds bool) (*controlpb.Binding, base.Status) {
	readOnlyTables := i.isForGroup() && owner.agents == "" && i.pb.GetGrant().GetAccess() == controlpb.AccessTable
	if !binds || (i.pb.GetJoined() != 0 && !readOnlyTables) {
		return nil, base.Refuse(kafka.PolicyViolation, "the binding for the agents of group %q was deleted: ask for a new invitation", i.group())
	}
	if why := s.checkFreeIDs(i.group(), owner.agents != ""); why.Code != 0 {
		return nil, why
	}
	match := plannedAgents(i.pb.GetAccount(), i.group())
	switch {
	case match.GetMethod() == MethodGoogle && match.GetSubject() != proven.GetSubject():
		return nil, base.Refuse(kafka.PolicyViolation, "the invitation is for the service account %s, not for %s", match.GetSubject(), proven.GetSubject())
	case match.GetMethod() != MethodSigV4:
		match = proven
	}
	name := fitName(i.group(), "-agents")
	if _, taken := s.config.bindings.Get(name); taken {
		name = fitName(i.group(), "-agents-"+hex.EncodeToString(i.pb.GetHash()[:4]))
	}
	return &controlpb.Binding{Name: name, Match: match, Group: i.group(), Roles: []string{s.termsOf(i)[0].GetAccess()}, IdPrefixes: []string{i.group() + "-"}}, base.Status{}
}

func (s *Reader) checkNewBindings(a acceptance) base.Status {
	if len(a.bindings) > 0 && s.config.open() {
		return base.Refuse(kafka.PolicyViolation, "this cluster has no bindings, so it can't tell accounts apart")
	}
	if len(a.bindings) > 0 && s.config.bindings.Len()+len(a.bindings) > s.limits.MaxBindings {
		return base.OverLimit(kafka.PolicyViolation, limittext.Bindings, s.limits.MaxBindings, "there are %d bindings", s.config.bindings.Len())
	}
	if why := s.checkOwnersRoom(a); why.Code != 0 {
		return why
	}
	for _, b := range a.bindings {
		if _, taken := s.config.bindings.Get(b.GetName()); taken || slices.Contains(a.of.bound, b.GetName()) {
			return base.Refuse(kafka.PolicyViolation, "an operator has changed or deleted the binding %q: ask for a new invitation", b.GetName())
		}
		if why := cmp.Or(s.config.checkBinding(normalBinding(b), s.rules(), s.limits.MaxNames), s.guardBinding(b)); why.Code != 0 {
			return why
		}
	}
	return base.Status{}
}

// checkOwnersRoom limits how many bindings and group names the invitations by the owners of one share may use. The limit is a fraction
// (1/OwnersPart) of the cluster's limits.
func (s *Reader) checkOwnersRoom(a acceptance) base.Status {
	i := a.of
	if s.rules() < base.ConsentRules || i.pb.GetByAdmin() || len(a.bindings) == 0 {
		return base.Status{}
	}
	n := len(a.bindings)
	for group, origin := range base.Each(&s.config.origins, "") {
		if origin.sponsor == i.share() {
			n += s.config.index.members[group] + 1 // plus one binding for the group's agents
		}
	}
	if n > max(s.limits.MaxBindings/OwnersPart, fewestOwnersBindings) {
		return base.Refuse(kafka.PolicyViolation, "the groups that the owners of share %s have invited may have no more bindings: ask for an invitation from an operator with admin", i.share())
	}
	return s.checkRoomForName(i.pb.GetGrant(), false)
}

// accept creates bindings for an identity that has proven to be of the invited account, and for that account's agents.
func (s *State) accept(identity string, c *controlpb.AcceptCommand) base.Status {
	a, why := s.planAcceptance(c)
	if why.Code != 0 || !a.changes() {
		return why
	}
	i := a.of.clone()
	if _, named := s.names.IDs[i.group()]; !named {
		if _, room := s.names.Intern(i.group(), s.limits.MaxNames); !room {
			return s.names.TooMany(s.limits.MaxNames)
		}
		s.invitations.countName(i.share())
	}
	for _, g := range a.agrees {
		s.agreeToPart(g)
		s.noteApproval(g.GetName(), i.pb.GetInvitedBy(), "invitation "+i.name(), "")
	}
	if owner, _ := s.invitations.groups.Get(i.group()); s.rules() >= base.ConsentRules && owner.account.GetName() == "" {
		owner.account = i.pb.GetAccount()
		s.invitations.groups.Set(i.group(), owner)
	}
	detail := "accept invitation " + i.name()
	for _, b := range a.bindings {
		s.config.setBinding(&Binding{pb: normalBinding(b)})
		i.bound = append(i.bound, b.GetName())
		detail += "; put binding " + DescribeBinding(b)
	}
	if a.agents != "" {
		owner, _ := s.invitations.groups.Get(i.group())
		owner.agents = a.agents
		s.invitations.groups.Set(i.group(), owner)
	}
	if i.pb.GetJoined() == 0 {
		i.pb.Joined, i.pb.JoinedBy = s.clock.Now(), identity
	}
	for _, role := range base.Sorted(a.roles) {
		s.giveInvitedRole(i.group(), role)
	}
	s.invitations.set(i)
	s.recordChange(identity, i.group(), i.share(), "%s", detail)
	return base.Status{}
}

func (a acceptance) changes() bool {
	return len(a.bindings) > 0 || len(a.agrees) > 0 || a.of.pb.GetJoined() == 0
}

// CheckAcceptance returns why an identity can't accept an invitation, or else whether accepting would change anything.
func (s *Reader) CheckAcceptance(c *controlpb.AcceptCommand) (refusal string, changes bool) {
	a, why := s.planAcceptance(c)
	return why.Reason, why.Code == 0 && a.changes()
}

// giveInvitedRole lets the agents of a group have one more role, if an invitation has made their binding. Bindings that operators have made
// stay as they are.
func (s *State) giveInvitedRole(group, role string) {
	owner, _ := s.invitations.groups.Get(group)
	b, ok := s.config.bindings.Get(owner.agents)
	if !ok || b.pb.GetGroup() != group || s.config.checkRoles("", group, []string{role}, s.rules()).Code != 0 {
		return
	}
	next := normalBinding(b.pb)
	next.Roles = base.Sorted(append(next.Roles, role))
	s.config.setBinding(&Binding{pb: next})
}

func (s *Reader) isMember(proven *controlpb.Match, group string) (is bool) {
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		is = hasName(b.pb.GetMember(), group) && s.matchCovers(b.pb.GetMatch(), proven)
		return !is
	})
	return is
}

// matchCovers reports whether a binding's match includes a given identity. As at a login, it ignores the path in the ARN of a role or user,
// because AWS STS doesn't report the path. An ARN that ends with * keeps its path, or it would match more than was meant.
func (s *Reader) matchCovers(m, one *controlpb.Match) bool {
	arn := m.GetArn()
	if kind, _, named := strings.Cut(arn, "/"); named && s.rules() >= base.PathRules && !strings.HasSuffix(arn, "*") {
		arn = kind + arn[strings.LastIndexByte(arn, '/'):]
	}
	like := func(pattern, s string) bool {
		if begin, open := strings.CutSuffix(pattern, "*"); open {
			return strings.HasPrefix(s, begin)
		}
		return pattern == s
	}
	sameSource := m.GetMethod() == one.GetMethod() && m.GetIssuer() == one.GetIssuer()
	idFits := m.GetUniqueId() == "" || m.GetUniqueId() == one.GetUniqueId()
	return sameSource && like(arn, one.GetArn()) && like(m.GetSubject(), one.GetSubject()) && idFits
}

// plannedAgents returns the cloud identity that an invited account must create for its agents. The identity's name follows from the group's
// name, so only somebody who may create identities in the account can get the group's data. The result is nil for Azure, whose tokens don't
// contain an identity's name.
func plannedAgents(a *controlpb.CloudAccount, group string) *controlpb.Match {
	const prefix, longestRole, longestServiceAccount = "isthmus-agent-", 64, 30
	hash := sha256.Sum256([]byte(group))
	unique := "-" + hex.EncodeToString(hash[:3])
	switch name := prefix + group; a.GetCloud() {
	case CloudAWS:
		if len(name) > longestRole {
			name = name[:longestRole-len(unique)] + unique
		}
		return &controlpb.Match{Method: MethodSigV4, Arn: "arn:" + cmp.Or(a.GetPartition(), "aws") + ":iam::" + a.GetId() + ":role/" + name}
	case CloudGoogle:
		if !googleProject.MatchString(name) { // Google has the same rules for names of service accounts and of projects
			name = strings.NewReplacer(".", "-", "_", "-").Replace(strings.ToLower(name))
			name = name[:min(len(name), longestServiceAccount-len(unique))] + unique
		}
		return &controlpb.Match{Method: MethodGoogle, Subject: name + "@" + a.GetId() + googleAccounts}
	}
	return nil
}

func memberName(group string, m *controlpb.Match) string {
	hash := sha256.Sum256([]byte(strings.Join([]string{group, m.GetArn(), m.GetUniqueId(), m.GetIssuer(), m.GetSubject()}, "\n")))
	return fitName(group, "-member-"+hex.EncodeToString(hash[:4]))
}

// fitName appends suffix to name, and shortens name if the result would be too long.
func fitName(name, suffix string) string {
	return name[:min(len(name), segment.MaxName-len(suffix))] + suffix
}
