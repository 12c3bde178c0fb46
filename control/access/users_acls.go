package access

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// ACLs know only names. So when a name loses its owner in a group, its ACLs go too, or the next owner would get them.

// changedBy returns the user, or the certificate rule or issuer, that a change is about to replace or delete. Either may be nil.
func (t *userTable) changedBy(c *controlpb.UsersChange) (u *controlpb.User, x *LoginSource) {
	switch change := c.GetChange().(type) {
	case *controlpb.UsersChange_User:
		u, _ = t.find(change.User)
	case *controlpb.UsersChange_PutRule, *controlpb.UsersChange_DeleteRule:
		x, _ = t.sources.Get(ruleKind + c.GetPutRule().GetName() + c.GetDeleteRule())
	case *controlpb.UsersChange_PutIssuer, *controlpb.UsersChange_DeleteIssuer:
		x, _ = t.sources.Get(issuerKind + c.GetPutIssuer().GetName() + c.GetDeleteIssuer())
	}
	return u, x
}

// forgetUser deletes the ACLs of a user in those of its former groups that no longer have it.
func (s *State) forgetUser(old *controlpb.User, by string) {
	for _, group := range old.GetGroups() {
		s.forgetNames(group, by, func(name string) bool { return name == old.GetName() })
	}
}

// forgetSource does the same for the names that a certificate rule or issuer owned. Without a prefix of its own, it owned none.
func (s *State) forgetSource(old *LoginSource, by string) {
	if old == nil || old.shared || old.Prefix == "" {
		return
	}
	for _, group := range old.groups {
		s.forgetNames(group, by, func(name string) bool { return strings.HasPrefix(name, old.Prefix) })
	}
}

// forgetNames deletes the ACLs and super users with the chosen names, unless a name still has an owner.
func (s *State) forgetNames(group, by string, chosen func(name string) bool) {
	if s.rules() < base.GuardRules {
		return
	}
	logins, policy := s.users.in(group), &s.acls.of(group).Policy
	orphaned := func(principal string) (is, mayLogIn bool) {
		name, isUser := strings.CutPrefix(principal, acl.UserPrefix)
		if !isUser || !chosen(name) || logins.users[name] != nil {
			return false, false
		}
		for _, x := range logins.sources {
			gives := strings.HasPrefix(name, x.Prefix)
			if gives && (x.shared || x.Prefix != "") {
				return false, true
			}
			mayLogIn = mayLogIn || gives
		}
		return true, mayLogIn
	}
	gone := slices.DeleteFunc(slices.Clone(policy.ACLs()), func(a acl.ACL) bool {
		is, mayLogIn := orphaned(a.Principal)
		return !is || (mayLogIn && a.Permission == acl.Deny) // deleting a denial would give that certificate access
	})
	supers := slices.DeleteFunc(slices.Clone(policy.SuperUsers()), func(principal string) bool {
		is, _ := orphaned(principal)
		return !is
	})
	if len(gone)+len(supers) > 0 { // a change that only deletes is never refused
		change := &controlpb.ClientRulesChange{Group: group, Delete: controlpb.EncodeACLs(gone), RemoveSuperUsers: supers}
		s.changeClientRules(group, &controlpb.AclsCommand{Change: change, Identity: by})
	}
}
