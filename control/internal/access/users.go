package access

import (
	"maps"
	"slices"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// userTable holds who may log in as a Kafka client. Its messages never change: a change replaces them.
//
// A name means something only within a group. Two groups may each have a user alice, so neither learns of the other's.
type userTable struct {
	users    btree.Map[string, *controlpb.User] // by userKey
	sources  btree.Map[string, *LoginSource]    // by kind and name
	versions btree.Map[string, uint32]          // by group; see LoginVersion

	groups map[string]*groupLogins // derived
}

// groupLogins holds what counts in one group.
type groupLogins struct {
	users   map[string]*controlpb.User
	sources []*LoginSource // sorted by key; replaced, never changed
}

func newUserTable() userTable { return userTable{groups: map[string]*groupLogins{}} }

// userKey is unique, because users with the same name have no group in common.
func userKey(u *controlpb.User) string { return u.GetName() + "\x00" + u.GetGroups()[0] }

// in returns a group's entries for reading.
func (t *userTable) in(group string) groupLogins {
	if g := t.groups[group]; g != nil {
		return *g
	}
	return groupLogins{}
}

// edit changes the entries of groups.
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

// recheck makes the agents of groups renew their tickets.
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

// UserIn returns the user with a password that has a name in a group, or nil. The caller must not change it.
func (s *Reader) UserIn(group, name string) *controlpb.User { return s.users.in(group).users[name] }

// UserNames returns the sorted names of a group's users with a password.
func (s *Reader) UserNames(group string) []string {
	return slices.Sorted(maps.Keys(s.users.in(group).users))
}

// UserCounts reports whether a client can log in under a name in a group: with a password, or perhaps by a certificate or token.
func (s *Reader) UserCounts(group, name string) bool {
	return s.UserIn(group, name) != nil || slices.ContainsFunc(s.LoginSources(group), func(x *LoginSource) bool {
		return s.CheckLoginName(group, x, name) == nil
	})
}

// DescribeUsers lists the users, rules and issuers that count in a group, or all. The caller must not change them.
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
