package acl

import (
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"strings"
)

// Client is one client under a policy. Its methods ignore the mode: callers decide what a denial means.
type Client struct {
	Principal, Host string

	super bool
	acls  [2][]ACL // its own, and everybody's
}

// Client returns the client with a principal at a host. An empty host is one that no ACL names.
func (p *Policy) Client(principal, host string) Client {
	_, super := slices.BinarySearch(p.supers, principal)
	return Client{Principal: principal, Host: host, super: super, acls: [2][]ACL{p.of(principal), p.of(Everybody)}}
}

// Decision is the answer to whether a client may do something.
type Decision struct {
	Allowed   bool
	SuperUser bool
	By        *ACL // that decided; nil: none applies
}

// String explains the decision.
func (d Decision) String() string {
	switch {
	case d.SuperUser:
		return "a super user skips ACLs"
	case d.By == nil:
		return "no ACL allows it"
	case d.Allowed:
		return fmt.Sprintf("this ACL allows it: %s", d.By)
	}
	return fmt.Sprintf("this ACL denies it: %s", d.By)
}

// Decide decides about one operation on one resource, as Kafka's authorizer does.
func (c *Client) Decide(op Operation, r Resource) (d Decision) {
	if c.super {
		return Decision{Allowed: true, SuperUser: true}
	}
	visit := func(a *ACL) bool {
		switch {
		case !a.concerns(op) || !c.isAt(a.Host):
		case a.Permission == Deny:
			d = Decision{By: a}
			return false
		case d.By == nil:
			d = Decision{Allowed: true, By: a}
		}
		return true
	}
	if matching(c.acls[0], r, visit) {
		matching(c.acls[1], r, visit)
	}
	return d
}

// concerns reports whether an ACL is about an operation. Allowing an operation may allow another. Denying one never denies another.
func (a *ACL) concerns(op Operation) bool {
	switch {
	case a.Operation == op || a.Operation == All:
		return true
	case a.Permission == Deny:
		return false
	case op == Describe:
		return a.Operation == Read || a.Operation == Write || a.Operation == Delete || a.Operation == Alter
	}
	return op == DescribeConfigs && a.Operation == AlterConfigs
}

func (c *Client) isAt(host string) bool { return host == Wildcard || sameHost(host, c.Host) }

// sameHost compares addresses. Java writes the IPv6 address ::1 as 0:0:0:0:0:0:0:1, and so do ACLs that come from Kafka.
func sameHost(a, b string) bool {
	if a == b || !strings.Contains(a, ":") || !strings.Contains(b, ":") {
		return a == b
	}
	x, errX := netip.ParseAddr(a)
	y, errY := netip.ParseAddr(b)
	return errX == nil && errY == nil && x == y
}

// DecideAny decides whether an ACL allows an operation on some resource of a type, and none denies it on all that this ACL covers.
// op must be one that no other operation implies.
func (c *Client) DecideAny(op Operation, t ResourceType) Decision {
	if c.super {
		return Decision{Allowed: true, SuperUser: true}
	}
	for _, acls := range c.acls {
		for i := sort.Search(len(acls), func(i int) bool { return acls[i].Type >= t }); i < len(acls) && acls[i].Type == t; i++ {
			if a := &acls[i]; a.Permission == Allow && a.concerns(op) && c.isAt(a.Host) && !c.overrules(op, a) {
				return Decision{Allowed: true, By: a}
			}
		}
	}
	return Decision{}
}

// overrules reports whether an ACL denies an operation on every resource that allowing covers.
func (c *Client) overrules(op Operation, allowing *ACL) bool {
	leavesSome := func(a *ACL) bool {
		switch {
		case a.Permission != Deny || !a.concerns(op) || !c.isAt(a.Host):
			return true
		case a.Pattern == Prefixed:
			return allowing.Pattern == Literal && allowing.Name == Wildcard
		}
		return a.Name != Wildcard && allowing.Pattern == Prefixed
	}
	return !matching(c.acls[0], allowing.Resource, leavesSome) || !matching(c.acls[1], allowing.Resource, leavesSome)
}

// Permits is Decide with the alternatives that Kafka's brokers accept. A client that may create on the cluster may create every topic,
// and one that may write any topic may be an idempotent producer.
func (c *Client) Permits(op Operation, r Resource) Decision {
	d := c.Decide(op, r)
	var other Decision
	switch {
	case d.Allowed:
	case op == Create && r.Type == Topic:
		other = c.Decide(Create, TheCluster)
	case op == IdempotentWrite && r.Type == Cluster:
		other = c.DecideAny(Write, Topic)
	}
	if other.Allowed {
		return other
	}
	return d
}

// Operations returns the operations that the client may do with a resource, as the bits of Kafka's authorized operations.
func (c *Client) Operations(r Resource) (bits int32) {
	for _, op := range r.Type.Operations() {
		if c.Decide(op, r).Allowed {
			bits |= 1 << op
		}
	}
	return bits
}

// Exceptions returns the hosts at which the client's principal gets another decision than the client does, sorted.
func (c *Client) Exceptions(op Operation, r Resource) (hosts []string) {
	for _, acls := range c.acls {
		matching(acls, r, func(a *ACL) bool {
			if a.Host != Wildcard && a.concerns(op) {
				hosts = append(hosts, a.Host)
			}
			return true
		})
	}
	slices.Sort(hosts)
	here, there := c.Decide(op, r).Allowed, *c
	return slices.DeleteFunc(slices.Compact(hosts), func(host string) bool {
		there.Host = host
		return there.Decide(op, r).Allowed == here
	})
}
