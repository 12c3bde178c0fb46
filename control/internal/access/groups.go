package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Limits of the fields of an agent group.
const (
	maxZones = 32
	maxNote  = 1024 // bytes
)

// putAgentGroup creates or replaces the description of an agent group. Groups work without one: it is
// enough that a binding or grant names the group, or an agent of an open cluster.
func (s *State) putAgentGroup(in *controlpb.AgentGroup) status {
	name := in.GetName()
	if !validName(name) {
		return invalidName("group", name)
	}
	about := fmt.Sprintf("group %q", name)
	g := &controlpb.AgentGroup{Name: name, Roles: sorted(in.GetRoles()), Zones: sorted(in.GetZones()), Note: in.GetNote(), Quota: validQuota(in.GetQuota())}
	g.Budgets, g.TopicPrefixes = proto.CloneOf(in.GetBudgets()), sorted(in.GetTopicPrefixes())
	switch {
	case len(g.GetZones()) > maxZones:
		return refuse(kafka.InvalidRequest, "%s: %d zones, at most %d", about, len(g.GetZones()), maxZones)
	case len(g.GetNote()) > maxNote:
		return refuse(kafka.InvalidRequest, "%s: a note of %d bytes, at most %d", about, len(g.GetNote()), maxNote)
	case in.GetQuota() != nil && g.GetQuota() == nil:
		return refuse(kafka.InvalidRequest, "%s: a quota is negative; 0 means unlimited", about)
	case slices.ContainsFunc(budgetFields(budgetsOf(g)), func(n **int64) bool { return *n != nil && **n < 0 }):
		return refuse(kafka.InvalidRequest, "%s: a budget is negative; 0 means unlimited", about)
	}
	have, _ := s.access.groups.Get(name)
	origin := s.access.originOf(name)
	confined := origin.confined && slices.Equal(have.GetTopicPrefixes(), g.GetTopicPrefixes()) // prefixes that an operator chooses are reserved
	if why := s.access.checkTopicPrefixes(about, g); why.code != 0 && !confined {
		return why
	}
	for _, zone := range g.GetZones() {
		if zone == "" || len(zone) > maxZone {
			return refuse(kafka.InvalidRequest, "%s: zone %.80q is empty or longer than %d bytes", about, zone, maxZone)
		}
	}
	for _, role := range g.GetRoles() {
		if role != RoleProduce && role != RoleFetch && role != RoleJobs {
			return refuse(kafka.InvalidRequest, "%s: role %.32q is neither produce nor fetch nor jobs", about, role)
		}
	}
	id, room := s.names.intern(name, s.limits.MaxNames)
	if !room {
		return s.names.tooMany(s.limits.MaxNames)
	}
	if origin.confined != confined {
		origin.confined = false
		s.access.setOrigin(name, origin)
	}
	s.access.setGroup(g)
	s.assignPool(name)
	if len(g.GetRoles()) > 0 {
		s.endSessions(func(x *session) bool {
			return x.group == id && slices.ContainsFunc(x.roles, func(role string) bool { return !slices.Contains(g.GetRoles(), role) })
		})
	}
	return status{}
}

// setGroup and deleteGroup maintain the index of topic prefixes.
func (ac *accessConfig) setGroup(g *controlpb.AgentGroup) {
	ac.deleteGroup(g.GetName())
	ac.groups.Set(g.GetName(), g)
	ac.index.topicPrefixes.add(g.GetName(), ac.reservedBy(g), 1)
}

func (ac *accessConfig) deleteGroup(name string) {
	if g, ok := ac.groups.Delete(name); ok {
		ac.index.topicPrefixes.add(name, ac.reservedBy(g), -1)
	}
}

// validQuota returns a copy of the quota, or nil if it is missing or has a negative value.
func validQuota(q *controlpb.Quota) *controlpb.Quota {
	for _, n := range []int64{q.GetBytesIn(), q.GetBytesOut(), q.GetRequests(), q.GetConnections(), q.GetProducerIds(), q.GetPartitions(), q.GetTransactionMs()} {
		if n < 0 {
			return nil
		}
	}
	if q == nil {
		return nil
	}
	return &controlpb.Quota{
		BytesIn: q.GetBytesIn(), BytesOut: q.GetBytesOut(), Requests: q.GetRequests(), Connections: q.GetConnections(),
		ProducerIds: q.GetProducerIds(), Partitions: q.GetPartitions(), TransactionMs: q.GetTransactionMs(),
	}
}

// removeGroup removes the description of a group. No grant or binding may still name the group.
func (ac *accessConfig) removeGroup(name string) status {
	if _, ok := ac.groups.Get(name); !ok {
		return refuse(kafka.ResourceNotFound, "there is no group %.80q", name)
	}
	if used := ac.usersOfGroup(name); used.n > 0 {
		return groupIsUsed(name, used)
	}
	ac.deleteGroup(name)
	return status{}
}

// usersOfGroup names the grants and bindings that keep a group from being deleted.
func (ac *accessConfig) usersOfGroup(name string) *mentions {
	used := &mentions{}
	if of := ac.grantsOf[name]; of != nil {
		for name, g := range each(&of.all, "") {
			if !g.unasked {
				used.add("grant", name)
			}
		}
	}
	for _, b := range each(&ac.bindings, "") {
		if b.pb.GetGroup() == name {
			used.add("binding", b.pb.GetName())
		}
	}
	return used
}

func groupIsUsed(name string, by *mentions) status {
	return refuse(kafka.NonEmptyGroup, "group %q is used by %s: remove them first, or revoke the group", name, by)
}

// mentions names the first few of many things and counts the rest.
type mentions struct {
	first []string
	n     int
}

const few = 5

func (m *mentions) add(what, name string) {
	if m.n++; m.n > few {
		return
	}
	if what != "" {
		name = fmt.Sprintf("%s %q", what, name)
	}
	m.first = append(m.first, name)
}

func (m *mentions) String() string {
	if m.n <= few {
		return strings.Join(m.first, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(m.first, ", "), m.n-few)
}

// revokeGroup removes all bindings, grants, join tokens, table logins, members and keys of a group and ends its sessions.
func (s *State) revokeGroup(name string, key []byte) status {
	bindings, why := s.access.bindingsOf(name)
	if why.code != 0 {
		return why
	}
	var grants []*grant
	if of := s.access.grantsOf[name]; of != nil {
		grants = of.all.Values()
	}
	_, keyed := s.access.gossip.Get(name)
	if len(bindings)+len(grants)+len(s.access.offersTo(name))+len(s.access.membersOf(name))+len(s.tableLogins.of(name)) == 0 && !keyed {
		return refuse(kafka.ResourceNotFound, "group %.80q has no bindings, grants or keys", name)
	}
	if why := s.access.checkNewKey(name, key); why.code != 0 {
		return why
	}
	for _, b := range bindings {
		s.dropBinding(b)
	}
	for _, g := range grants {
		s.dropGrant(g)
	}
	s.access.dropOffersTo(name, "")
	if s.rules >= consentRules {
		for _, r := range s.waitingOf(name) {
			s.setDecision(r, RequestWithdrawn, "the group's access was revoked", "")
		}
	}
	s.access.dropTokensOf(name)
	s.tableLogins.forgetGroup(name)
	s.dropMembers(name)
	if id, ok := s.names.ids[name]; ok {
		s.endSessions(func(x *session) bool { return x.group == id })
	}
	s.access.replaceKeys(name, key)
	return status{}
}

// bindingsOf returns the bindings of a group. It refuses if no admin would be left without them.
func (ac *accessConfig) bindingsOf(group string) (of []*binding, why status) {
	admins := 0
	ac.bindings.Scan(func(_ string, b *binding) bool {
		if group != "" && b.pb.GetGroup() == group {
			of = append(of, b)
			if b.pb.GetAdmin() {
				admins++
			}
		}
		return true
	})
	if admins > 0 && admins == ac.index.admins {
		return nil, refuse(kafka.PolicyViolation, "group %q has the last binding with admin: give admin to another binding first", group)
	}
	return of, status{}
}

// revokeRole removes a role from the bindings of a group, and the grants for that role.
func (s *State) revokeRole(group, role string, key []byte) status {
	if role != RoleProduce && role != RoleFetch && role != RoleJobs && (role != AccessTable || s.rules < 9) {
		return refuse(kafka.InvalidRequest, "role %.32q is neither produce nor fetch nor jobs nor table", role)
	}
	var changed []*binding
	s.access.bindings.Scan(func(_ string, b *binding) bool {
		if b.pb.GetGroup() == group && slices.Contains(b.pb.GetRoles(), role) {
			changed = append(changed, b)
		}
		return true
	})
	var taken []*grant
	if of := s.access.grantsOf[group]; of != nil {
		of.all.Scan(func(_ string, g *grant) bool {
			if g.pb.GetAccess() == role || g.pb.GetAccess() == AccessOffsets && role == RoleProduce {
				taken = append(taken, g)
			}
			return true
		})
	}
	if len(changed)+len(taken) == 0 && s.access.dropOffersTo(group, role) > 0 {
		return status{}
	}
	if len(changed)+len(taken) == 0 {
		return refuse(kafka.ResourceNotFound, "group %.80q has neither a binding with the role %s nor a grant to %s", group, role, role)
	}
	if role == AccessTable { // no agent has this role, so the group keeps its sessions and keys
		for _, g := range taken {
			s.dropGrant(g)
		}
		return status{}
	}
	if why := s.access.checkNewKey(group, key); why.code != 0 {
		return why
	}
	gone := 0 // bindings with admin that would be removed
	for _, b := range changed {
		if b.pb.GetAdmin() && len(b.pb.GetRoles()) == 1 {
			gone++
		}
	}
	if gone > 0 && gone == s.access.index.admins {
		return refuse(kafka.PolicyViolation, "group %q has no other role and the last binding with admin: give admin to another binding first", group)
	}
	for _, b := range changed {
		s.takeRole(b, role)
	}
	s.access.dropOffersTo(group, role)
	for _, g := range taken {
		s.dropGrant(g)
	}
	if id, ok := s.names.ids[group]; ok {
		s.endSessions(func(x *session) bool { return x.group == id && slices.Contains(x.roles, role) })
	}
	s.access.beginRotation(group, key)
	return status{}
}

// takeRole removes a role from a binding. A binding without roles is removed.
func (s *State) takeRole(b *binding, role string) {
	next := normalBinding(b.pb)
	next.Roles = slices.DeleteFunc(next.Roles, func(r string) bool { return r == role })
	if len(next.Roles) == 0 {
		s.dropBinding(b)
		return
	}
	s.access.setBinding(&binding{pb: next, joined: b.joined})
}

// Quota returns the quota of a group, or nil.
func (s *State) Quota(group string) *controlpb.Quota { return s.access.quota(group) }

// Agents returns how many agents of a group are logged in. They share its quota.
func (s *State) Agents(group string) int32 { return int32(s.budgets.used(group, agentsBudget)) }

// EmptyGroups returns the groups of agents that have grants but no agent logged in. Grants for tables and unasked ones need none.
func (s *State) EmptyGroups() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.access.grantsOf)) {
		if s.Agents(name) == 0 && s.access.grantsOf[name].needsAgents() {
			names = append(names, name)
		}
	}
	return names
}
