package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The queries in this file explain what clients can do. Like Reader.Access, they decide nothing themselves: they ask the ACLs and Allow.

// CheckClient returns the results of the checks that a client must pass for an operation. It calls visited with counts of the items that it
// reads. visited may pause it, so that the state can change (see paced.Read).
func (s *Reader) CheckClient(group, host string, a acl.Attempt, visited func(entries int)) []*controlpb.ClientCheck {
	return []*controlpb.ClientCheck{s.checkUserOf(group, a.Principal), s.acls.of(group).check(host, a), s.checkGrantsOf(group, a, visited)}
}

func (s *Reader) checkUserOf(group, principal string) *controlpb.ClientCheck {
	c := &controlpb.ClientCheck{Name: "login", Passed: true}
	switch name := strings.TrimPrefix(principal, acl.UserPrefix); {
	case principal == acl.Anonymous:
		c.Reason = "this is every client at a listener without logins"
	case s.UserIn(group, name) != nil:
		c.Reason = fmt.Sprintf("the user has a password in group %q", group)
	case s.UserCounts(group, name):
		c.Reason = fmt.Sprintf("a certificate rule or token issuer of group %q can give this name", group)
	default:
		c.Passed, c.Reason = false, fmt.Sprintf("no user %q can log in at group %q (isthmus user list shows who can)", name, group)
	}
	return c
}

func (r *ClientRules) check(host string, a acl.Attempt) *controlpb.ClientCheck {
	client := r.Policy.Client(a.Principal, host)
	d := client.Permits(a.Operation, a.Resource)
	c := &controlpb.ClientCheck{Name: "acls", Passed: d.Allowed || r.Policy.Mode != acl.On, Reason: d.String()}
	if hosts := client.Exceptions(a.Operation, a.Resource); len(hosts) > 0 {
		c.Reason += "; the answer differs at the hosts " + strings.Join(hosts, ", ")
	}
	if r.Policy.Mode != acl.On {
		c.Reason = fmt.Sprintf("the authorizer's mode is %s, so it denies nothing; otherwise %s", r.Policy.Mode, c.GetReason())
	}
	return c
}

// callsFor lists, for each ACL operation, the calls to the control plane by which an agent performs that operation for a client. The
// operation works only if access control allows at least one of these calls.
var callsFor = map[acl.ResourceType]map[acl.Operation][]Call{
	acl.Topic: {
		acl.Read: {{Kind: CallPlan}}, acl.Write: {{Kind: CallCommit}}, acl.Describe: {{Kind: CallTopics}},
		acl.Create: append(forwarded(kafka.KeyCreateTopics), Call{Kind: CallCreateTopic}), acl.Delete: forwarded(kafka.KeyDeleteTopics),
		acl.Alter: forwarded(kafka.KeyCreatePartitions), acl.DescribeConfigs: forwarded(kafka.KeyDescribeConfigs), acl.AlterConfigs: forwarded(kafka.KeyAlterConfigs),
	},
	acl.ConsumerGroup:   {acl.Read: forwarded(kafka.KeyJoinGroup), acl.Describe: forwarded(kafka.KeyDescribeGroups), acl.Delete: forwarded(kafka.KeyDeleteGroups)},
	acl.TransactionalID: {acl.Write: forwarded(kafka.KeyInitProducerID), acl.Describe: forwarded(kafka.KeyDescribeTransactions)},
	acl.Cluster: {
		acl.Create: forwarded(kafka.KeyCreateTopics), acl.Delete: forwarded(kafka.KeyDeleteTopics), acl.Alter: forwarded(kafka.KeyCreateACLs),
		acl.Describe: forwarded(kafka.KeyDescribeLogDirs), acl.ClusterAction: forwarded(kafka.KeyWriteTxnMarkers), acl.IdempotentWrite: forwarded(kafka.KeyInitProducerID),
		acl.DescribeConfigs: forwarded(kafka.KeyDescribeConfigs), acl.AlterConfigs: forwarded(kafka.KeyAlterClientQuotas),
	},
}

func forwarded(key int16) []Call { return []Call{{Kind: CallTunnel, Key: key}} }

// agentsOf returns a caller for each way in which agents of a group can log in.
func (s *Reader) agentsOf(group string, visited func(int)) (all []Caller) {
	if s.config.open() {
		all = append(all, Caller{Group: group, Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, Admin: true, Open: true})
	}
	for b := range s.Bindings() {
		if visited(1); b.GetGroup() == group {
			// The roles jobs and mirror serve no client.
			roles := slices.DeleteFunc(slices.Clone(b.GetRoles()), func(role string) bool { return role == controlpb.RoleJobs || role == controlpb.RoleMirror })
			all = append(all, Caller{Binding: b.GetName(), Group: group, Roles: roles, Admin: b.GetAdmin()})
		}
	}
	return all
}

func (s *Reader) checkGrantsOf(group string, a acl.Attempt, visited func(int)) *controlpb.ClientCheck {
	c := &controlpb.ClientCheck{Name: "grants"}
	calls := callsFor[a.Type][a.Operation]
	if len(calls) == 0 {
		c.Reason = "isthmus serves no request that does this"
		return c
	}
	for _, who := range s.agentsOf(group, visited) {
		for _, what := range calls {
			d := s.Allow(who, s.about(who, what, a.Resource))
			if visited(1); !d.Allowed {
				c.Reason = cmp.Or(c.GetReason(), d.Reason)
				continue
			}
			c.Passed, c.Reason = true, fmt.Sprintf("agents of group %q may do it", group)
			if d.Grant != "" {
				c.Reason += ", by the grant " + d.Grant
			}
			return c
		}
	}
	c.Reason = cmp.Or(c.GetReason(), fmt.Sprintf("no binding lets agents of group %q log in (isthmus binding create --help)", group))
	return c
}

// about fills in the topic, consumer group or transactional id of a call from an ACL resource. For a topic that doesn't exist, it sets the
// share in which the caller would create the topic.
func (s *Reader) about(who Caller, what Call, r acl.Resource) Call {
	switch r.Type {
	case acl.Topic:
		t, known := s.rest.TopicForClients(r.Name)
		if !known {
			t.Share, _ = s.ShareFor(who, r.Name)
		}
		what.Topic, what.Share = r.Name, cmp.Or(t.Share, topic.DefaultShare)
	case acl.ConsumerGroup:
		what.Group = r.Name
	case acl.TransactionalID:
		what.Transactional = r.Name
	}
	return what
}

// TopicUsers returns the users who can write or read a topic at the agents of a group. It calls visited with counts of the items that it
// reads. visited may pause it, so that the state can change (see paced.Read).
func (s *Reader) TopicUsers(group, name string, visited func(entries int)) (all []*controlpb.TopicUser) {
	policy := &s.acls.of(group).Policy
	principals := policy.Principals()
	if policy.Mode != acl.On {
		principals = nil
	}
	for _, user := range s.UserNames(group) {
		principals = append(principals, acl.UserPrefix+user)
	}
	if len(principals) == 0 {
		return nil
	}
	slices.Sort(principals)
	principals = slices.DeleteFunc(slices.Compact(principals), func(p string) bool { return !strings.HasPrefix(p, acl.UserPrefix) })
	for _, use := range []struct {
		access string
		op     acl.Operation
	}{{controlpb.RoleProduce, acl.Write}, {controlpb.RoleFetch, acl.Read}} {
		if !s.checkGrantsOf(group, acl.Attempt{Operation: use.op, Resource: acl.OnTopic(name)}, visited).GetPassed() {
			continue
		}
		for _, principal := range principals {
			visited(4)
			u := topicUser(policy, acl.Attempt{Principal: principal, Operation: use.op, Resource: acl.OnTopic(name)})
			if u != nil && (principal == acl.Everybody || s.checkUserOf(group, principal).GetPassed()) {
				u.Group, u.Access = group, use.access
				all = append(all, u)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *controlpb.TopicUser) int { return strings.Compare(a.GetPrincipal(), b.GetPrincipal()) })
	return all
}

// topicUser describes a Kafka principal, if the ACLs allow it the given operation from at least one host. Otherwise it returns nil.
func topicUser(policy *acl.Policy, a acl.Attempt) *controlpb.TopicUser {
	u := &controlpb.TopicUser{Principal: a.Principal, Reason: "the authorizer's mode is " + policy.Mode.String()}
	if policy.Mode != acl.On {
		return u
	}
	client := policy.Client(a.Principal, "")
	d, hosts := client.Decide(a.Operation, a.Resource), client.Exceptions(a.Operation, a.Resource)
	switch {
	case d.Allowed:
		u.NotFrom = hosts
	case len(hosts) == 0:
		return nil
	default:
		u.OnlyFrom, client.Host = hosts, hosts[0]
		d = client.Decide(a.Operation, a.Resource)
	}
	if u.Reason = "super user"; d.By != nil {
		u.Reason = d.By.String()
	}
	return u
}
