package access

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file explains who can use a topic. It decides nothing itself: it runs the real access check, Allow, for the agents of each binding,
// and adds an explanation to each decision.

// roleCalls lists the call by which an agent uses a topic in each role.
var roleCalls = []struct {
	role string
	kind CallKind
}{{controlpb.RoleProduce, CallCommit}, {controlpb.RoleFetch, CallPlan}, {controlpb.RoleJobs, CallJobs}}

// accessGroup collects what the state knows about a group.
type accessGroup struct {
	bindings []string
	grants   []*grant       // the group's grants that cover the topic
	agents   map[string]int // number of agents with each role
}

type accessGroups map[string]*accessGroup

func (all accessGroups) of(name string) *accessGroup {
	if all[name] == nil {
		all[name] = &accessGroup{agents: map[string]int{}}
	}
	return all[name]
}

// use identifies who has used a topic: the agents of one group and binding, in one role.
type use struct{ group, binding, role string }

// Access reports who can use a topic. It reports its progress to visited, which may pause it to let the state change.
func (s *Reader) Access(q *controlpb.AccessRequest, visited func(entries int)) *controlpb.AccessResponse {
	t, known := topic.Topic{Share: topic.DefaultShare}, true
	if q.GetTopic() != "" {
		t, known = s.rest.TopicForClients(q.GetTopic())
	}
	if !known {
		return &controlpb.AccessResponse{UnknownTopic: true}
	}
	groups, used := s.accessGroups(t, visited), s.audit.lastUses(t, visited)
	names := []string{q.GetGroup()}
	if q.GetGroup() == "" {
		names = slices.DeleteFunc(slices.Sorted(maps.Keys(groups)), func(name string) bool { return name == "" })
	}
	answer := &controlpb.AccessResponse{Share: t.Share}
	for _, name := range names {
		for _, c := range roleCalls {
			a := s.config.groupAccess(name, c.role, groups.of(name), t.Share, s.clock.Now())
			visited(1 + len(groups[name].grants))
			for _, id := range a.GetIdentities() {
				s.askAllow(a, id, Call{Kind: c.kind, Share: t.Share, Topic: t.Name})
				id.LastUsed = used[use{name, id.GetBinding(), c.role}]
				visited(2)
			}
			if a.GetReachesShare() || q.GetGroup() != "" || q.GetTopic() == "" {
				answer.Access = append(answer.Access, a)
			}
		}
		if a := s.tableAccess(name, groups.of(name), t, used, q.GetGroup() != ""); a != nil {
			answer.Access = append(answer.Access, a)
			visited(len(used))
		}
	}
	return answer
}

// accessGroups finds all groups that have stored settings, a binding, a grant or an agent.
func (s *Reader) accessGroups(t topic.Topic, visited func(int)) accessGroups {
	groups := accessGroups{}
	for name := range base.Each(&s.config.groups, "") {
		groups.of(name)
		visited(1)
	}
	for b := range s.Bindings() {
		g := groups.of(b.GetGroup())
		g.bindings = append(g.bindings, b.GetName())
		visited(1)
	}
	for _, grant := range base.Each(&s.config.grants, "") {
		if g := groups.of(grant.pb.GetGroup()); grant.isFor(t) {
			g.grants = append(g.grants, grant)
		}
		visited(1)
	}
	for x := range s.rest.Agents() {
		for _, role := range x.Roles {
			groups.of(x.Group).agents[role]++
		}
		for _, role := range []string{controlpb.RoleProduce, controlpb.RoleFetch} {
			if slices.Contains(x.Roles, controlpb.RoleMirror) && !slices.Contains(x.Roles, role) {
				groups.of(x.Group).agents[role]++
			}
		}
		visited(1)
	}
	return groups
}

// isFor reports whether the grant, valid or expired, covers topic t. If t has no name, any grant in t's share counts.
func (g *grant) isFor(t topic.Topic) bool {
	pattern, prefix := g.topicPattern()
	coversName := t.Name == "" || topicPatternMatches(pattern, prefix, t.Name)
	return g.pb.GetShare() == t.Share && coversName
}

func topicPatternMatches(pattern string, prefix bool, name string) bool {
	if prefix {
		return strings.HasPrefix(name, pattern)
	}
	return name == pattern
}

// lastUses finds in the audit log when a topic's records were last written and read, by group, binding and role.
func (al *auditLog) lastUses(t topic.Topic, visited func(int)) map[use]int64 {
	used := map[use]int64{}
	if t.Name == "" {
		return used
	}
	for _, e := range base.Each(&al.events, 0) {
		if e.GetTopic() == t.Name && e.GetShare() == t.Share {
			used[use{e.GetGroup(), e.GetBinding(), e.GetKind()}] = e.GetTime()
		}
		visited(1)
	}
	return used
}

// groupAccess lists the bindings, grants and bucket identity that a group has for one role. It doesn't decide whether access is allowed.
func (ac *accessConfig) groupAccess(name, role string, g *accessGroup, share string, now int64) *controlpb.GroupAccess {
	a := &controlpb.GroupAccess{Group: name, Role: role, Agents: int32(g.agents[role])}
	if ac.open() || len(g.bindings) == 0 {
		a.Identities = append(a.Identities, &controlpb.AccessIdentity{})
	}
	for _, binding := range g.bindings {
		a.Identities = append(a.Identities, &controlpb.AccessIdentity{Binding: binding})
	}
	for _, grant := range g.grants {
		if grant.pb.GetAccess() == role {
			a.Grants = append(a.Grants, &controlpb.CoveringGrant{Name: grant.name(), Until: grant.pb.GetUntil(), Ended: !grant.lives(now)})
		}
	}
	if sh, ok := ac.shares.Get(share); ok {
		for _, r := range sh.PB.GetRoles() {
			if r.GetGroup() == name && r.GetRole() == role {
				a.BucketRole = r.GetRoleArn()
			}
		}
	}
	return a
}

// askAllow runs the access check for a call by the agents of one binding, and adds the result to the reports on the group and the binding.
func (s *Reader) askAllow(a *controlpb.GroupAccess, id *controlpb.AccessIdentity, what Call) {
	who := Caller{Binding: id.GetBinding(), Group: a.GetGroup(), Roles: usingGrants(a.GetRole()), Open: id.GetBinding() == "" && s.config.open()}
	if what.Kind == CallJobs { // a worker's tasks concern the objects of a share, not a topic
		what.Topic = ""
	}
	d := s.Allow(who, what)
	if id.Allowed = d.Allowed; !d.Allowed {
		id.Lacks, id.Reason = s.whyNoRole(who)
		id.Reason = cmp.Or(id.GetReason(), d.Reason)
	}
	what.Topic = ""
	a.Allowed, a.ReachesShare = a.GetAllowed() || d.Allowed, a.GetReachesShare() || s.Allow(who, what).Allowed
}

// whyNoRole tells an operator why a caller may not use the first role that it lists. The results are empty if the role is not the problem.
// The refusals of the access check itself reveal less, because agents read them.
func (s *Reader) whyNoRole(who Caller) (lacks, reason string) {
	pr, d := s.resolveCaller(&who)
	role := who.Roles[0]
	switch {
	case d.Suspended:
		return controlpb.LacksResumption, d.Reason
	case !d.Allowed && who.Binding == "":
		return controlpb.LacksBinding, fmt.Sprintf("no binding lets agents of group %q log in (isthmus binding create --help)", who.Group)
	case !d.Allowed || s.config.hasRole(&pr, role):
		return "", ""
	case pr.binding != nil && !slices.Contains(pr.binding.pb.GetRoles(), role):
		return controlpb.LacksRole, fmt.Sprintf("binding %q does not have the role %s (isthmus binding alter --roles changes that)", who.Binding, role)
	}
	return controlpb.LacksRole, fmt.Sprintf("group %q does not have the role %s (isthmus group alter --roles changes that)", who.Group, role)
}
