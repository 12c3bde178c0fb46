package access

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// Limits of the table of users. Changing a limit needs a new version of the log's rules.
const (
	maxUsers        = 100_000 // agents may add users only up to half of this limit, so that operators can always add more
	maxGroupUsers   = 10_000
	maxSources      = 2_000 // certificate rules and issuers in the cluster
	maxGroupSources = 32
	maxLoginGroups  = 64       // groups of one user, certificate rule or issuer
	maxSourceBytes  = 32 << 10 // size of one certificate rule or issuer
	maxCiphertext   = 256
)

// ChangeUsers executes one change of a user, a certificate rule or a token issuer.
func (s *State) ChangeUsers(c *controlpb.UsersCommand) base.Status {
	if own := c.GetOwn(); len(own) > 0 { // the state may have changed since the server checked it
		if reason := s.CheckOwnersUsers(own, c.GetChange()); reason != "" {
			return base.Refuse(kafka.ClusterAuthorizationFailed, "%s", reason)
		}
	}
	var groups []string // the groups of the user, rule or issuer, before or after the change
	var detail string
	formerUser, formerSource := s.users.changedBy(c.GetChange())
	why := base.Refuse(kafka.InvalidRequest, "this control plane does not know this kind of change")
	switch change := c.GetChange().GetChange().(type) {
	case *controlpb.UsersChange_User:
		groups, detail, why = s.changeUser(change.User, c.GetBy())
	case *controlpb.UsersChange_PutRule:
		rule := proto.CloneOf(change.PutRule)
		rule.Groups = base.Sorted(rule.GetGroups())
		groups, detail, why = s.putSource(ruleSource(rule), rule.GetName(), proto.Size(rule), c.GetChange().GetReplace())
	case *controlpb.UsersChange_PutIssuer:
		issuer := proto.CloneOf(change.PutIssuer)
		issuer.Groups = base.Sorted(issuer.GetGroups())
		groups, detail, why = s.putSource(issuerSource(issuer), issuer.GetName(), proto.Size(issuer), c.GetChange().GetReplace())
	case *controlpb.UsersChange_DeleteRule:
		groups, detail, why = s.users.deleteSource(ruleKind + change.DeleteRule)
	case *controlpb.UsersChange_DeleteIssuer:
		groups, detail, why = s.users.deleteSource(issuerKind + change.DeleteIssuer)
	}
	if why.Code != 0 {
		return why
	}
	for _, group := range base.Sorted(groups) { // one event per group, because members see only their group's events
		s.Record(&controlpb.AuditEvent{Kind: AuditChange, Identity: c.GetBy(), Group: group, Share: s.Guest(group).GetShare(), Detail: detail})
	}
	s.forgetUser(formerUser, c.GetBy())
	s.forgetSource(formerSource, c.GetBy())
	return base.Status{}
}

func (s *State) changeUser(c *controlpb.UserChange, by string) (groups []string, detail string, why base.Status) {
	old, why := s.users.find(c)
	if why.Code != 0 {
		return nil, "", why
	}
	u := proto.CloneOf(old)
	if old == nil {
		u = &controlpb.User{Name: c.GetName(), Groups: []string{c.GetGroup()}, CreatedBy: by, Created: s.clock.StateTime}
	}
	if len(c.GetGroups()) > 0 {
		u.Groups = base.Sorted(c.GetGroups())
	}
	if s.rules() >= base.OnePasswordRules && c.GetByAgent() {
		c = withoutOldPassword(c, old)
	}
	changes, why := changeCredentials(u, c, s.clock.StateTime)
	if why.Code != 0 {
		return nil, "", why
	}
	agentLeftNoPassword := c.GetByAgent() && len(u.GetCredentials()) == 0
	if old != nil && (c.GetDelete() || agentLeftNoPassword) {
		s.users.dropUser(old)
		s.users.recheck(old.GetGroups())
		return old.GetGroups(), "delete user " + old.GetName(), base.Status{}
	}
	if why := s.checkGuestsUser(u, old); why.Code != 0 {
		return nil, "", why
	}
	if why := s.checkUser(u, old, c.GetByAgent()); why.Code != 0 {
		return nil, "", why
	}
	verb := "create"
	if old != nil {
		verb = "alter"
		s.users.dropUser(old)
	}
	s.users.addUser(u)
	groups = base.Sorted(slices.Concat(old.GetGroups(), u.GetGroups()))
	s.users.recheck(slices.DeleteFunc(slices.Clone(groups), func(group string) bool {
		// A new user needs no recheck of the group's logins, unless a client may have logged in under its name by certificate or token.
		return old == nil && len(s.LoginSources(group)) == 0
	}))
	return groups, fmt.Sprintf("%s user %s of groups %v%s", verb, u.GetName(), u.GetGroups(), changes), base.Status{}
}

// withoutOldPassword extends a change that replaces the credential of one SCRAM mechanism, so that it also removes the other mechanism's
// credential. That credential would keep the old password working. A change that adds a mechanism removes nothing. So Kafka's tools, which
// set one mechanism at a time, can still set both.
func withoutOldPassword(c *controlpb.UserChange, old *controlpb.User) *controlpb.UserChange {
	var others []int32
	for _, x := range old.GetCredentials() {
		m := x.GetMechanism()
		if !slices.ContainsFunc(c.GetSet(), func(y *controlpb.ScramCredential) bool { return y.GetMechanism() == m }) {
			others = append(others, m)
		}
	}
	if len(others) == len(old.GetCredentials()) {
		return c
	}
	c = proto.CloneOf(c)
	c.Remove = others
	return c
}

// UserToChange returns the user that a change is about, or nil if the change creates the user. The caller must not modify the result. A
// code other than 0 refuses the change: the user or a credential to remove is missing, or the change's author may not change this user.
func (s *Reader) UserToChange(c *controlpb.UserChange) (u *controlpb.User, code int16, reason string) {
	u, why := s.users.find(c)
	if why.Code == 0 {
		trial := &controlpb.User{Name: c.GetName(), Credentials: slices.Clone(u.GetCredentials())}
		_, why = changeCredentials(trial, &controlpb.UserChange{Remove: c.GetRemove()}, 0)
	}
	return u, why.Code, why.Reason
}

// find returns the user that a change is about, or nil if the change creates it.
func (t *userTable) find(c *controlpb.UserChange) (*controlpb.User, base.Status) {
	name, group := c.GetName(), c.GetGroup()
	if c.GetCreate() {
		return nil, base.Status{}
	}
	if group != "" {
		switch u := t.in(group).users[name]; {
		case u == nil && !c.GetByAgent():
			return nil, base.Refuse(kafka.ResourceNotFound, "there is no user %.80q in group %.80q", name, group)
		case c.GetByAgent() && len(u.GetGroups()) > 1:
			return nil, base.Refuse(kafka.ClusterAuthorizationFailed, "user %q counts in other groups too, so only an operator can change it, with isthmus user", name)
		default:
			return u, base.Status{}
		}
	}
	var found *controlpb.User
	var all mentions
	t.users.Ascend(name+"\x00", func(_ string, u *controlpb.User) bool {
		if u.GetName() == name {
			found = u
			all.add("group", u.GetGroups()[0])
		}
		return u.GetName() == name
	})
	switch all.n {
	case 0:
		return nil, base.Refuse(kafka.ResourceNotFound, "there is no user %.80q", name)
	case 1:
		return found, base.Status{}
	}
	return nil, base.Refuse(kafka.InvalidRequest, "%d users are called %q, in %s: choose one with --group", all.n, name, &all)
}

// changeCredentials removes and sets a user's credentials, and describes these changes for the audit.
func changeCredentials(u *controlpb.User, c *controlpb.UserChange, now int64) (changes string, why base.Status) {
	remove := func(mechanism int32) {
		u.Credentials = slices.DeleteFunc(u.GetCredentials(), func(x *controlpb.ScramCredential) bool { return x.GetMechanism() == mechanism })
	}
	for _, mechanism := range c.GetRemove() {
		had := len(u.GetCredentials())
		if remove(mechanism); len(u.GetCredentials()) == had {
			return "", base.Refuse(kafka.ResourceNotFound, "user %.80q has no password for %s", u.GetName(), scram.Mechanism(mechanism))
		}
		changes += fmt.Sprintf(", without %s", scram.Mechanism(mechanism))
	}
	for _, x := range c.GetSet() {
		m, known := scram.Numbered(x.GetMechanism())
		switch {
		case !known:
			return "", base.Refuse(kafka.InvalidRequest, "there is no SCRAM mechanism %d", x.GetMechanism())
		case x.GetIterations() < scram.MinIterations || x.GetIterations() > scram.MaxIterations:
			return "", base.Refuse(kafka.InvalidRequest, "%d iterations: %s needs %d to %d", x.GetIterations(), m, scram.MinIterations, scram.MaxIterations)
		case len(x.GetSalt()) == 0 || len(x.GetSalt()) > scram.MaxSalt || len(x.GetCiphertext()) > maxCiphertext:
			return "", base.Refuse(kafka.InvalidRequest, "a salt must have 1 to %d bytes, and encrypted keys at most %d", scram.MaxSalt, maxCiphertext)
		}
		remove(x.GetMechanism())
		u.Credentials = append(u.Credentials, &controlpb.ScramCredential{
			Mechanism: x.GetMechanism(), Iterations: x.GetIterations(), Salt: bytes.Clone(x.GetSalt()), Ciphertext: bytes.Clone(x.GetCiphertext()), Changed: now,
		})
		changes += fmt.Sprintf(", with a new password for %s", m)
	}
	slices.SortFunc(u.GetCredentials(), func(a, b *controlpb.ScramCredential) int { return cmp.Compare(a.GetMechanism(), b.GetMechanism()) })
	return changes, base.Status{}
}

// checkUser validates the user u. old is the user that u replaces, or nil if u is new.
func (s *State) checkUser(u, old *controlpb.User, byAgent bool) base.Status {
	if err := CheckUserName(u.GetName()); err != nil {
		return base.Refuse(kafka.InvalidRequest, "%v", err)
	}
	about := fmt.Sprintf("user %q", u.GetName())
	switch n := s.users.users.Len(); {
	case len(u.GetCredentials()) == 0:
		return base.Refuse(kafka.InvalidRequest, "%s would have no password", about)
	case old == nil && n >= maxUsers:
		return base.Refuse(kafka.PolicyViolation, "the cluster has %d users, which is its limit: delete some, or use a token issuer", n)
	case old == nil && byAgent && n >= maxUsers/2:
		return base.Refuse(kafka.PolicyViolation, "the cluster has %d users or more, so only an operator can add one, with isthmus user", maxUsers/2)
	}
	for _, group := range u.GetGroups() {
		g := s.users.in(group)
		switch had, owner := g.users[u.GetName()], g.reserves(u.GetName()); {
		case had != nil && had == old:
		case had != nil:
			return base.Refuse(kafka.DuplicateResource, "group %q has a %s already", group, about)
		case owner != nil:
			return base.Refuse(kafka.InvalidRequest, "%s: in group %q, names that begin with %q belong to %s", about, group, owner.Prefix, owner.Key)
		case len(g.users) >= maxGroupUsers:
			return base.Refuse(kafka.PolicyViolation, "group %q has %d users, which is its limit: delete some, or use a token issuer", group, len(g.users))
		}
	}
	return s.checkLoginGroups(about, u.GetGroups())
}

// checkLoginGroups validates the groups of a user, certificate rule or token issuer. It also stores their names, which count against a
// limit of the cluster. So it must be the last check of a change.
func (s *State) checkLoginGroups(about string, groups []string) base.Status {
	if len(groups) == 0 || len(groups) > maxLoginGroups {
		return base.Refuse(kafka.InvalidRequest, "%s must count in 1 to %d groups", about, maxLoginGroups)
	}
	for _, group := range groups {
		if !base.ValidName(group) {
			return base.InvalidName("group", group)
		}
	}
	for _, group := range groups {
		if _, room := s.names.Intern(group, s.limits.MaxNames); !room {
			return s.names.TooMany(s.limits.MaxNames)
		}
	}
	return base.Status{}
}

// putSource stores a certificate rule or token issuer. It runs only checks that are cheap and the same in every version. The leader has
// already checked patterns, certificates and URLs.
func (s *State) putSource(x *LoginSource, name string, size int, replace bool) (groups []string, detail string, why base.Status) {
	old, exists := s.users.sources.Get(x.Key)
	switch {
	case !base.ValidName(name):
		why = base.InvalidName(strings.TrimSuffix(x.Key, " "+name), name)
	case exists && !replace:
		why = base.Refuse(kafka.DuplicateResource, "%s exists already", x.Key)
	case !exists && replace:
		why = base.Refuse(kafka.ResourceNotFound, "there is no %s", x.Key)
	case size > maxSourceBytes:
		why = base.Refuse(kafka.InvalidRequest, "%s has %d bytes, at most %d are allowed", x.Key, size, maxSourceBytes)
	case !exists && s.users.sources.Len() >= maxSources:
		why = base.Refuse(kafka.PolicyViolation, "the cluster has %d certificate rules and issuers, which is its limit: delete some", maxSources)
	default:
		if why = s.users.checkNeighbours(x); why.Code == 0 {
			why = s.checkLoginGroups(x.Key, x.groups)
		}
	}
	if why.Code != 0 {
		return nil, "", why
	}
	groups, verb := x.groups, "create"
	if exists {
		groups, verb = base.Sorted(slices.Concat(groups, old.groups)), "alter"
		s.users.dropSource(old)
	}
	s.users.addSource(x)
	s.users.recheck(groups)
	return groups, verb + " " + x.describe(), base.Status{}
}

// checkNeighbours compares a certificate rule or token issuer with the others of its groups. It refuses two that put the same prefix on
// user names, because different people could get the same name. Two rules for the same certificate authorities are allowed.
func (t *userTable) checkNeighbours(x *LoginSource) base.Status {
	for _, group := range x.groups {
		others := slices.DeleteFunc(slices.Clone(t.in(group).sources), func(other *LoginSource) bool { return other.Key == x.Key })
		if len(others) >= maxGroupSources {
			return base.Refuse(kafka.PolicyViolation, "group %q has %d certificate rules and issuers, which is its limit: delete some", group, len(others))
		}
		for _, other := range others {
			if !x.shared && !other.shared && x.Prefix == other.Prefix && !bytes.Equal(x.Rule.GetAuthorities(), other.Rule.GetAuthorities()) {
				return base.Refuse(kafka.InvalidRequest, "%s and %s could give the same name to different clients of group %q: let the names of one begin with a text of its own, or allow it with --shared-names", x.Key, other.Key, group)
			}
		}
	}
	return base.Status{}
}

func (t *userTable) deleteSource(key string) (groups []string, detail string, why base.Status) {
	x, ok := t.sources.Get(key)
	if !ok {
		return nil, "", base.Refuse(kafka.ResourceNotFound, "there is no %.100s", key)
	}
	t.dropSource(x)
	t.recheck(x.groups)
	return x.groups, "delete " + key, base.Status{}
}

// describe describes a certificate rule or issuer for the audit. The text is part of the replicated state and must not change.
func (x *LoginSource) describe() string {
	text := fmt.Sprintf("%s of groups %v", x.Key, x.groups)
	if x.shared {
		text += ", with shared names"
	}
	if r := x.Rule; r != nil {
		return text + fmt.Sprintf(": pattern %q, user %q, authorities %x", r.GetPattern(), r.GetUser(), stamp(string(r.GetAuthorities())))
	}
	text += fmt.Sprintf(": %s, keys %q, audience %q, name claim %q", x.Issuer.GetUrl(), x.Issuer.GetKeysUrl(), x.Issuer.GetAudience(), x.Issuer.GetNameClaim())
	for _, c := range x.Issuer.GetConditions() {
		text += fmt.Sprintf(", %s in %q", c.GetClaim(), c.GetValues())
	}
	return text
}

// ForgetGroup removes a deleted group from all users, certificate rules and issuers, and deletes any that have no group left. A later group
// with the same name may belong to somebody else.
func (t *userTable) ForgetGroup(group string) {
	g := t.in(group)
	if len(g.users)+len(g.sources) == 0 {
		return
	}
	without := func(groups []string) []string {
		return slices.DeleteFunc(slices.Clone(groups), func(other string) bool { return other == group })
	}
	for _, old := range g.users {
		t.dropUser(old)
		if u := proto.CloneOf(old); len(u.GetGroups()) > 1 {
			u.Groups = without(u.GetGroups())
			t.addUser(u)
		}
	}
	for _, old := range g.sources {
		t.dropSource(old)
		switch rule, issuer := proto.CloneOf(old.Rule), proto.CloneOf(old.Issuer); {
		case len(old.groups) == 1:
		case rule != nil:
			rule.Groups = without(old.groups)
			t.addSource(ruleSource(rule))
		default:
			issuer.Groups = without(old.groups)
			t.addSource(issuerSource(issuer))
		}
	}
	t.recheck([]string{group})
}
