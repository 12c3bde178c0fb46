package access

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// userTable holds the users, certificate rules and token issuers for logins of Kafka clients. Its messages are immutable.
//
// A user's name is unique only within a group. Two groups may each have a user alice, so neither group learns of the other's users.
type userTable struct {
	users    cow.Map[string, *controlpb.User] // by userKey
	sources  cow.Map[string, *LoginSource]    // by kind and name
	versions cow.Map[string, uint32]          // a counter for each group; see LoginVersion

	groups map[string]*groupLogins // each group's users, certificate rules and token issuers; derived from the other fields
}

// groupLogins holds the users, certificate rules and token issuers that are valid in one group.
type groupLogins struct {
	users   map[string]*controlpb.User
	sources []*LoginSource // sorted by key; a change replaces the slice and never modifies it
}

func newUserTable() userTable { return userTable{groups: map[string]*groupLogins{}} }

// userKey returns a user's name and first group. The key is unique, because users with the same name have no group in common.
func userKey(u *controlpb.User) string { return u.GetName() + "\x00" + u.GetGroups()[0] }

// in returns a group's users, certificate rules and issuers. The caller must not change them.
func (t *userTable) in(group string) groupLogins {
	if g := t.groups[group]; g != nil {
		return *g
	}
	return groupLogins{}
}

// edit calls change on the logins of each given group, and drops a group that has no logins left.
func (t *userTable) edit(groups []string, change func(*groupLogins)) {
	for _, group := range groups {
		g := t.groups[group]
		if g == nil {
			g = &groupLogins{users: map[string]*controlpb.User{}}
			t.groups[group] = g
		}
		if change(g); len(g.users)+len(g.sources) == 0 {
			delete(t.groups, group)
		}
	}
}

func (t *userTable) addUser(u *controlpb.User) {
	t.users.Set(userKey(u), u)
	t.edit(u.GetGroups(), func(g *groupLogins) { g.users[u.GetName()] = u })
}

func (t *userTable) dropUser(u *controlpb.User) {
	t.users.Delete(userKey(u))
	t.edit(u.GetGroups(), func(g *groupLogins) { delete(g.users, u.GetName()) })
}

// recheck raises the LoginVersion of the given groups, which makes their agents renew their tickets.
func (t *userTable) recheck(groups []string) {
	for _, group := range groups {
		v, _ := t.versions.Get(group)
		t.versions.Set(group, v+1)
	}
}

// LoginVersion rises with each change that may end logins in a group, and with a restore.
func (s *Reader) LoginVersion(group string) uint64 {
	v, _ := s.users.versions.Get(group)
	return uint64(s.limits.Meta.Incarnation)<<32 | uint64(v)
}

// UserIn returns a group's password user with the given name, or nil. The caller must not change the user.
func (s *Reader) UserIn(group, name string) *controlpb.User { return s.users.in(group).users[name] }

// UserNames returns the sorted names of a group's users that log in with a password.
func (s *Reader) UserNames(group string) []string {
	return slices.Sorted(maps.Keys(s.users.in(group).users))
}

// UserCounts reports whether a client can log in under a name in a group: with a password, or perhaps by a certificate or token.
func (s *Reader) UserCounts(group, name string) bool {
	return s.UserIn(group, name) != nil || slices.ContainsFunc(s.LoginSources(group), func(x *LoginSource) bool {
		return s.CheckLoginName(group, x, name) == nil
	})
}

// HasUsers reports whether any user has a password.
func (s *Reader) HasUsers() bool { return s.users.users.Len() > 0 }

// DescribeUsers lists a group's users, certificate rules and issuers, or every group's if group is empty. The caller must not change them.
func (s *Reader) DescribeUsers(group string) *controlpb.UsersResponse {
	out := &controlpb.UsersResponse{Cluster: s.limits.Meta.Cluster}
	sources := s.LoginSources(group)
	for _, name := range s.UserNames(group) {
		out.Users = append(out.Users, s.UserIn(group, name))
	}
	if group == "" {
		out.Users, sources = s.users.users.Values(), s.users.sources.Values()
	}
	for _, x := range sources {
		if x.Rule != nil {
			out.Rules = append(out.Rules, x.Rule)
		} else {
			out.Issuers = append(out.Issuers, x.Issuer)
		}
	}
	return out
}
