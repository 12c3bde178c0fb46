package reach

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// What a group reads by.
const (
	Agents = "agents" // Kafka clients, with a grant
	Table  = "table"  // query engines
	Bucket = "bucket" // the share's objects, if it can read all topics in them
	Unseen = "unseen" // one of these, in a share that the caller doesn't see
)

// Obstacles keep a group from using a grant.
const (
	Closed = "role_closed" // its role at the bucket is denied everything
	NoRole = "no_role"     // other groups have roles at the bucket, and it has none. Its own credentials may be enough
)

// Way is how a group reaches the records of a topic.
type Way struct {
	Group     string               `json:"group"`
	By        string               `json:"by"`
	Topic     string               `json:"topic"` // that the group reads: the topic itself, or a mirror
	Share     string               `json:"share"`
	Mirrored  bool                 `json:"mirror,omitempty"`
	Filters   []*mirrortext.Filter `json:"filters,omitempty"`   // that the records have passed
	Maintains bool                 `json:"maintains,omitempty"` // it has the bucket for the role jobs
	Because   string               `json:"because,omitempty"`   // why the bucket gives it all topics
	Grant     string               `json:"grant,omitempty"`
	Until     time.Time            `json:"until,omitzero"` // zero: no end. A role outlasts its grants
	Role      string               `json:"bucket_role,omitempty"`
	Obstacle  string               `json:"obstacle,omitempty"`
	Command   string               `json:"command,omitempty"` // that opens a closed role, or closes a role that has outlasted its grants
}

// Map answers questions about some facts.
type Map struct {
	Facts
	grants   map[use]map[scope][]client.AccessGrant // the valid ones
	last     map[use]client.AccessGrant             // the one of those that ends last
	roles    map[use]client.ShareRole
	closed   map[use]bool
	hasRoles map[string]bool            // by share
	users    map[string]map[string]bool // by share: the groups with a valid grant or a role
	guests   map[string]bool
	mirrors  map[string]*mirrortext.Mirror
	copies   map[string][]*mirrortext.Mirror // by source
	offered  func() *Map
}

// Map indexes the facts. A plan does that for each of its steps, so the index points into them instead of copying.
func (f Facts) Map() *Map {
	m := &Map{
		Facts: f, grants: map[use]map[scope][]client.AccessGrant{}, last: map[use]client.AccessGrant{}, roles: map[use]client.ShareRole{}, closed: map[use]bool{},
		hasRoles: map[string]bool{}, users: map[string]map[string]bool{},
		mirrors: make(map[string]*mirrortext.Mirror, len(f.Mirrors)), copies: make(map[string][]*mirrortext.Mirror, len(f.Mirrors)),
	}
	m.offered = sync.OnceValue(func() *Map { return f.WithGrants(f.Offers...).Map() })
	m.guests = map[string]bool{}
	for _, g := range f.Guests {
		m.guests[g.Group] = true
	}
	for i, g := range f.Grants {
		if Ended(g, f.Now) {
			continue
		}
		u := useOf(g)
		if last, ok := m.last[u]; !ok {
			m.grants[u], m.last[u] = map[scope][]client.AccessGrant{}, g
			m.addUser(u)
		} else if EndsBefore(last.Until, g.Until) {
			m.last[u] = g
		}
		if byScope, s := m.grants[u], scopeOf(g); byScope[s] == nil {
			byScope[s] = f.Grants[i : i+1 : i+1]
		} else {
			byScope[s] = append(byScope[s], g)
		}
	}
	for _, s := range f.Shares {
		for _, r := range s.Roles {
			u := use{group: r.Group, share: s.Name, access: r.Role}
			m.roles[u], m.hasRoles[s.Name] = r, true
			m.addUser(u)
		}
	}
	for _, c := range f.ClosedRoles {
		u := use{group: c.Group, share: c.Share, access: c.Role}
		m.closed[u] = m.roles[u].ARN == c.ARN
	}
	for i := range f.Mirrors {
		x := &f.Mirrors[i]
		if m.mirrors[x.Topic] = x; x.Source != "" {
			m.copies[x.Source] = append(m.copies[x.Source], x)
		}
	}
	return m
}

func (m *Map) addUser(u use) {
	if m.users[u.share] == nil {
		m.users[u.share] = map[string]bool{}
	}
	m.users[u.share][u.group] = true
}

// Mirror returns the mirror with a name.
func (m *Map) Mirror(name string) (mirrortext.Mirror, bool) {
	if x := m.mirrors[name]; x != nil {
		return *x, true
	}
	return mirrortext.Mirror{}, false
}

// FirstCopy returns the name of a mirror of a topic, or nothing.
func (m *Map) FirstCopy(name string) string {
	for _, x := range m.copies[name] {
		if x.Topic != name { // a file may describe a circle
			return x.Topic
		}
	}
	return ""
}

// Offered returns the map as if all offers were accepted, which a group does without asking the owner again.
func (m *Map) Offered() *Map {
	if len(m.Offers) == 0 {
		return m
	}
	return m.offered()
}

// Ways returns how groups reach the records of a topic, sorted by group. An empty group stands for all that have a grant or a role.
func (m *Map) Ways(group, share, name string) []Way { return m.ways(group, share, name, true) }

// UnfilteredWays returns those of the Ways that pass no filter. It is quick also if each of many partners has a filtered mirror of the topic.
func (m *Map) UnfilteredWays(group, share, name string) []Way {
	return m.ways(group, share, name, false)
}

func (m *Map) ways(group, share, name string, filtered bool) (all []Way) {
	seen := map[string]bool{} // a file may describe a circle of mirrors
	var add func(share, name string, filters []*mirrortext.Filter)
	add = func(share, name string, filters []*mirrortext.Filter) {
		mirrored := len(seen) > 0
		seen[name] = true
		for _, w := range m.readers(group, share, name) {
			w.Mirrored, w.Filters = mirrored, filters
			all = append(all, w)
		}
		for _, x := range m.copies[name] {
			switch {
			case (x.Filter != nil && !filtered) || seen[x.Topic]:
			case x.Filter == nil:
				add(x.Share, x.Topic, filters)
			default:
				add(x.Share, x.Topic, append(slices.Clip(filters), x.Filter))
			}
		}
	}
	add(share, name, nil)
	slices.SortStableFunc(all, func(a, b Way) int { return cmp.Compare(a.Group, b.Group) })
	return all
}

// readers returns the ways to a topic itself, of one group or of all.
func (m *Map) readers(group, share, name string) (all []Way) {
	groups := []string{group}
	if group == "" {
		groups = slices.Collect(maps.Keys(m.users[share]))
	}
	for _, g := range groups {
		all = append(all, m.direct(g, share, name)...)
	}
	x, _ := m.Mirror(name)
	for _, g := range x.Readers {
		if group != "" && g != group {
			continue
		}
		w := Way{Group: g, By: Unseen, Topic: name, Share: share}
		if _, found := slices.BinarySearch(x.BucketReaders, g); found {
			w.By = Bucket
		}
		if w.By != Bucket || !m.guests[g] {
			all = append(all, w)
		}
	}
	return all
}

// Readers returns the sorted groups that can read a topic itself. Groups that only maintain its share are left out.
func (m *Map) Readers(share, name string) (groups []string) {
	for _, w := range m.readers("", share, name) {
		if !w.Maintains {
			groups = append(groups, w.Group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// Dependents is Readers without the groups that read a topic only by their grants for all shares. A mirror doesn't exist for those.
func (m *Map) Dependents(share, name string) []string {
	copied, own := map[string]bool{}, map[string]bool{}
	for _, g := range m.Grants {
		if g.Share == share && (g.Access == controlpb.RoleFetch || g.Access == controlpb.AccessTable) && Covers(g, name) && !Ended(g, m.Now) {
			copied[g.Group], own[g.Group] = copied[g.Group] || g.CopyOf != "", own[g.Group] || g.CopyOf == ""
		}
	}
	return slices.DeleteFunc(m.Readers(share, name), func(group string) bool { return copied[group] && !own[group] })
}

// WithReaders returns mirrors with all their readers, for showing them.
func (m *Map) WithReaders(all ...mirrortext.Mirror) []mirrortext.Mirror {
	all = slices.Clone(all)
	for i, x := range all {
		if x.Source != "" { // somebody who only reads a mirror sees neither its source nor its other readers
			all[i].Readers = m.Readers(x.Share, x.Topic)
		}
	}
	return all
}

// direct returns a group's ways to a topic itself. Those with a grant for the topic come first.
func (m *Map) direct(group, share, name string) (all []Way) {
	fetch, table := use{group: group, share: share, access: controlpb.RoleFetch}, use{group: group, share: share, access: controlpb.AccessTable}
	if g, ok := m.Longest(client.AccessGrant{Group: group, Share: share, Access: fetch.access, Topic: name}); ok {
		all = append(all, m.way(Agents, fetch, name, g))
	}
	if g, ok := m.Longest(client.AccessGrant{Group: group, Share: share, Access: table.access, Topic: name}); ok || m.outlasts(table) {
		all = append(all, m.way(Table, table, name, g))
	}
	// The role with which a group reads the keys of its own mirror gives it nothing that it hasn't written.
	if w, ok := m.AtBucket(group, share); ok && (w.Maintains || m.copier(name) != group || !m.onlyForKeys(fetch)) {
		w.Topic = name
		all = append(all, w)
	}
	return all
}

// AtBucket returns how a group can read all topics of a share at the bucket. A guest can't, because its agents and their role are the owner's.
func (m *Map) AtBucket(group, share string) (Way, bool) {
	if m.guests[group] {
		return Way{}, false
	}
	for _, access := range []string{controlpb.RoleFetch, controlpb.RoleJobs} {
		u := use{group: group, share: share, access: access}
		switch g, granted := m.last[u]; {
		case m.closed[u], access == controlpb.RoleFetch && m.Opens(group, share) == "":
		case m.roles[u].ARN != "":
			return m.way(Bucket, u, "", client.AccessGrant{}), true
		case granted:
			return m.way(Bucket, u, "", g), true
		}
	}
	return Way{}, false
}

func (m *Map) way(by string, u use, name string, g client.AccessGrant) Way {
	w := Way{Group: u.group, By: by, Topic: name, Share: u.share, Grant: g.Name, Until: g.Until, Role: m.roles[u].ARN, Obstacle: m.Obstacle(u.group, u.share, u.access)}
	if w.Maintains = u.access == controlpb.RoleJobs; w.Maintains {
		w.Because = Works
	} else if by == Bucket && u.access == controlpb.RoleFetch {
		w.Because = m.Opens(u.group, u.share)
	}
	if w.Obstacle == Closed || m.outlasts(u) {
		w.Command = RolesCommand(u.group)
	}
	return w
}

// Role returns the ARN of a group's role at the bucket of a share. named is false if the share says nothing about the group.
func (m *Map) Role(group, share, access string) (arn string, named bool) {
	r, named := m.roles[use{group: group, share: share, access: access}]
	return r.ARN, named
}

// Obstacle returns what keeps a group from using the bucket of a share, or "".
func (m *Map) Obstacle(group, share, access string) string {
	u := use{group: group, share: share, access: access}
	switch _, named := m.roles[u]; {
	case m.closed[u]:
		return Closed
	case !named && m.hasRoles[share]:
		return NoRole
	}
	return ""
}

// Outlasts reports whether a role still opens the bucket although its group has no valid grant for that. Workers take the tables from a
// role at AWS, and a role to read is useless without keys.
func (m *Map) Outlasts(group, share, access string) bool {
	return m.outlasts(use{group: group, share: share, access: access})
}

func (m *Map) outlasts(u use) bool {
	role := m.roles[u].ARN
	_, granted := m.last[u]
	byWorkers := u.access == controlpb.AccessTable && strings.HasPrefix(role, "arn:")
	lacksKeys := u.access == controlpb.RoleFetch && m.Encrypts && !slices.Contains(m.Encryption[u.share].PlainReaders, u.group)
	return role != "" && !m.closed[u] && !granted && !byWorkers && !lacksKeys && !m.onlyForKeys(u)
}

// ForKeys returns what groups need at the bucket to read the keys of the mirrors that they copy. These are no grants of the cluster: they
// last as long as the group may write the mirror, and give its clients nothing.
func (m *Map) ForKeys() (all []client.AccessGrant) {
	for _, x := range m.Mirrors {
		if g, needed := m.forKeys(x); needed {
			all = append(all, g)
		}
	}
	return all
}

func (m *Map) forKeys(x mirrortext.Mirror) (_ client.AccessGrant, needed bool) {
	writes, granted := m.Longest(client.AccessGrant{Group: x.Group, Share: x.Share, Access: controlpb.RoleProduce, Topic: x.Topic})
	return client.AccessGrant{Group: x.Group, Share: x.Share, Access: controlpb.RoleFetch, Topic: x.Topic, Until: writes.Until}, granted && x.NeedsKeys()
}

// onlyForKeys reports whether a group has no grant for a use, and needs its role for the keys of a mirror.
func (m *Map) onlyForKeys(u use) bool {
	_, granted := m.last[u]
	return !granted && u.access == controlpb.RoleFetch && slices.ContainsFunc(m.Mirrors, func(x mirrortext.Mirror) bool {
		if x.Share != u.share || x.Group != u.group {
			return false
		}
		_, needed := m.forKeys(x)
		return needed
	})
}

// Revoked returns when a group was revoked. That no longer counts once the group has a grant again, or while it needs none.
func (m *Map) Revoked(group string) (at time.Time, revoked bool) {
	i := slices.IndexFunc(m.Revocations, func(r client.Revocation) bool { return r.Group == group })
	hasGrant := func(g client.AccessGrant) bool { return g.Group == group }
	if i < 0 || m.Revocations[i].Lifted || m.Unenforced || slices.ContainsFunc(m.Grants, hasGrant) {
		return at, false
	}
	return m.Revocations[i].At, true
}

// Besides leaves out a group's ways at the bucket if its agents get the same records anyway.
func Besides(ways []Way) (rest []Way) {
	reached, whole := map[[2]string]bool{}, map[string]bool{}
	for _, w := range ways {
		key := [2]string{w.Group, w.Topic}
		if w.By != Bucket || (!reached[key] && !whole[w.Group]) {
			rest = append(rest, w)
		}
		if w.By == Agents && w.Obstacle != Closed {
			reached[key], whole[w.Group] = true, whole[w.Group] || !w.Mirrored
		}
	}
	return rest
}

// WithoutRefusedAgents leaves out the ways through agents that may not read the topic itself, such as those without a binding. Such a way
// would hide that the group's role still opens the bucket.
func WithoutRefusedAgents(ways []Way, allowed func(group string) bool) []Way {
	return slices.DeleteFunc(slices.Clone(ways), func(w Way) bool { return w.By == Agents && !w.Mirrored && !allowed(w.Group) })
}

// Indirect returns the ways that need no grant for the topic itself: at the bucket, in mirrors, and by roles that outlast their grants.
func Indirect(ways []Way) []Way {
	return slices.DeleteFunc(Besides(ways), func(w Way) bool { return !w.Mirrored && (w.By == Agents || (w.By == Table && w.Grant != "")) })
}

// String describes the way, without its group and its command.
func (w Way) String() string {
	parts := []string{map[string]string{
		Agents: "through its agents", Table: "by the table", Bucket: "at the bucket, with all topics of share " + w.Share, Unseen: "in share " + w.Share,
	}[w.By]}
	if w.Reason() != "" {
		parts[0] += " (" + w.Reason() + ")"
	}
	if w.Mirrored {
		parts = slices.Insert(parts, 0, "in the mirror "+w.Topic)
	}
	switch {
	case w.Grant != "" && w.Until.IsZero():
		parts = append(parts, "by the grant "+w.Grant)
	case w.Grant != "":
		parts = append(parts, "by the grant "+w.Grant, "until "+words.Day(words.Last(w.Until)))
	case w.Role != "" && w.By != Agents:
		parts = append(parts, "as "+w.Role, "until that role is closed")
	}
	text := strings.Join(parts, ", ") + map[string]string{Closed: ", but its role at the bucket is closed", NoRole: ", if its own credentials open the bucket"}[w.Obstacle]
	for _, f := range w.Filters {
		text += "; it gets only: " + f.String()
	}
	return text
}

// Advice introduces the way's command.
func (w Way) Advice() string {
	if w.Obstacle == Closed {
		return fmt.Sprintf("the role of group %s at the bucket of %s is closed. This opens the role: %s", w.Group, w.Share, w.Command)
	}
	return fmt.Sprintf("group %s has no valid grant to use share %s as %s, but that role still opens the bucket. This closes the role: %s", w.Group, w.Share, w.Role, w.Command)
}

// RolesCommand returns the command that creates and opens the roles that a group's grants need, and closes its others.
func RolesCommand(group string) string {
	return play.ForOwner("isthmus share role --group " + shell.Quote(group))
}

// copier returns the group that copies to a topic, or nothing.
func (m *Map) copier(name string) string {
	x, _ := m.Mirror(name)
	return x.Group
}
