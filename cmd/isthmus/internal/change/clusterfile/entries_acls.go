package clusterfile

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Principal returns the principal of a user, whose name may have Kafka's prefix already.
func Principal(user string) string {
	if n := len(acl.UserPrefix); len(user) >= n && strings.EqualFold(user[:n], acl.UserPrefix) {
		user = user[n:]
	}
	return acl.UserPrefix + user
}

// UserOf is the inverse of Principal.
func UserOf(principal string) string {
	if user := strings.TrimPrefix(principal, acl.UserPrefix); Principal(user) == principal {
		return user
	}
	return principal
}

// Authorizer is an entry of authorizers.
type Authorizer struct {
	Place
	Group      string   `yaml:"group,required" doc:"The group at whose agents the ACLs apply."`
	Mode       string   `yaml:"mode,required" enum:"off shadow on" doc:"on denies what no ACL allows, and shadow only reports it."`
	SuperUsers []string `yaml:"super_users" doc:"Users who skip ACLs, but not grants."`
}

func (a *Authorizer) tidy() error {
	for _, user := range a.SuperUsers {
		if err := acl.CheckSuperUser(Principal(user)); err != nil {
			return a.Fault("super_users", err)
		}
	}
	return nil
}

// ACL is an entry of acls. It stands for one ACL for each operation and resource that fit together.
type ACL struct {
	Place
	Group           string   `yaml:"group,required" doc:"The group at whose agents the ACL applies."`
	User            string   `yaml:"user" doc:"A user. '*' is everybody, and ANONYMOUS a client without a login."`
	Principal       string   `yaml:"principal" doc:"Instead of user: a principal as Kafka writes it, which is taken exactly."`
	Operations      []string `yaml:"operation,required" doc:"One or more of read, write, create, delete, alter, describe, describe-configs, alter-configs, all, and Kafka's others."`
	Topic           string   `yaml:"topic" doc:"A topic. A trailing * matches any suffix."`
	ConsumerGroup   string   `yaml:"consumer_group" doc:"A consumer group. A trailing * matches any suffix."`
	TransactionalID string   `yaml:"transactional_id" doc:"A transactional id. A trailing * matches any suffix."`
	Cluster         bool     `yaml:"cluster" doc:"The cluster: ACLs, users, quotas and broker configs."`
	Resource        string   `yaml:"resource" doc:"TYPE:NAME, for an ACL that Kafka accepts although it has no effect."`
	Literal         bool     `yaml:"literal" doc:"A trailing * is part of the name."`
	Host            string   `yaml:"host" doc:"The only IP address of the client, as agents see it."`
	Deny            bool     `yaml:"deny" doc:"Deny the operations, whatever other ACLs allow."`

	ACLs []acl.ACL // that the entry stands for
}

func (a *ACL) tidy() error {
	if (a.User == "") == (a.Principal == "") {
		return a.Faultf("user", "give one user: a name, '*' for everybody, or ANONYMOUS for clients without a login")
	}
	resources, err := a.resources()
	if err != nil {
		return err
	}
	used := make([]bool, len(resources))
	for _, name := range a.Operations {
		op, known := acl.ParseOperation(name)
		if !known {
			return a.Fault("operation", cli.CheckOneOf(acl.OperationNames(), name))
		}
		before := len(a.ACLs)
		for i, x := range resources {
			x.Operation = op
			if err := x.Check(); err != nil {
				return a.Fault("", err)
			}
			if a.Resource != "" || op == acl.All || slices.Contains(x.Type.Operations(), op) {
				a.ACLs, used[i] = append(a.ACLs, x), true
			}
		}
		if len(a.ACLs) == before {
			return a.Faultf("operation", "%s means nothing for %s", op, resources[0].Resource)
		}
	}
	if i := slices.Index(used, false); i >= 0 {
		return a.Faultf("operation", "none of them means anything for %s", resources[i].Resource)
	}
	return a.checkNames(resources[0])
}

// checkNames refuses what no client can match. Somebody who writes such an ACL to deny would believe that it protects.
func (a *ACL) checkNames(first acl.ACL) error {
	if a.Resource != "" {
		return nil
	}
	if _, err := netip.ParseAddr(first.Host); err != nil && first.Host != acl.Wildcard {
		return a.Faultf("host", "%.80q: give one IP address, because ACLs match neither host names nor ranges", a.Host)
	}
	if a.User != strings.TrimSpace(a.User) || (first.Principal != acl.Everybody && strings.Contains(a.User, acl.Wildcard)) ||
		(strings.Contains(a.User, ",") && !strings.Contains(a.User, "=")) {
		return a.Faultf("user", "%.80q: give one whole name, because ACLs match neither patterns nor lists of users; the field principal takes a name exactly", a.User)
	}
	if a.Topic != "" && a.Topic != acl.Wildcard {
		return a.Fault("topic", topic.CheckName(first.Name))
	}
	return nil
}

// resources returns an ACL without an operation for each resource. The topic comes first.
func (a *ACL) resources() (all []acl.ACL, _ error) {
	named := []acl.Resource{acl.OnTopic(a.Topic), {Type: acl.ConsumerGroup, Name: a.ConsumerGroup}, {Type: acl.TransactionalID, Name: a.TransactionalID}}
	if a.Cluster {
		named = append(named, acl.TheCluster)
	}
	if a.Resource != "" {
		types := []acl.ResourceType{acl.Topic, acl.ConsumerGroup, acl.Cluster, acl.TransactionalID, acl.DelegationToken, acl.User}
		kind, name, _ := strings.Cut(a.Resource, ":")
		i := slices.IndexFunc(types, func(t acl.ResourceType) bool { return t.String() == kind })
		if i < 0 || name == "" {
			return nil, a.Faultf("resource", "write TYPE:NAME, with one of the types %v", types)
		}
		named = append(named, acl.Resource{Type: types[i], Name: name})
	}
	for _, r := range named {
		x := acl.ACL{Principal: cmp.Or(a.Principal, Principal(a.User)), Resource: r, Pattern: acl.Literal, Permission: acl.Allow, Host: cmp.Or(a.Host, acl.Wildcard)}
		if prefix, ok := strings.CutSuffix(r.Name, acl.Wildcard); ok && prefix != "" && !a.Literal {
			x.Name, x.Pattern = prefix, acl.Prefixed
		}
		if a.Deny {
			x.Permission = acl.Deny
		}
		if r.Name != "" {
			all = append(all, x)
		}
	}
	if len(all) == 0 {
		return nil, a.Faultf("topic", "give topic, consumer_group, transactional_id or cluster")
	}
	return all, nil
}

// ACLOf returns the entry of an ACL, with the usual fields if they read back as the same ACL.
func ACLOf(group string, x acl.ACL) ACL {
	exact, name := ACL{Group: group, Operations: []string{x.Operation.String()}, Deny: x.Permission == acl.Deny}, x.Name
	if x.Pattern == acl.Prefixed {
		name += acl.Wildcard
	} else {
		exact.Literal = name != acl.Wildcard && strings.HasSuffix(name, acl.Wildcard)
	}
	if x.Host != acl.Wildcard {
		exact.Host = x.Host
	}
	usual := exact
	switch usual.User = UserOf(x.Principal); x.Type {
	case acl.Topic:
		usual.Topic = name
	case acl.ConsumerGroup:
		usual.ConsumerGroup = name
	case acl.TransactionalID:
		usual.TransactionalID = name
	default:
		usual.Cluster = true
	}
	if usual.tidy() == nil && usual.ACLs[0] == x {
		return usual
	}
	exact.Principal, exact.Resource, exact.ACLs = x.Principal, x.Type.String()+":"+name, []acl.ACL{x}
	return exact
}
