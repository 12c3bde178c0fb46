package acl

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

const (
	// Wildcard is the literal name that matches every resource of a type, and the host that matches every address.
	Wildcard = "*"
	// UserPrefix begins the principal of every client.
	UserPrefix = "User:"
	// Everybody is the principal that matches every client, including those without a login.
	Everybody = UserPrefix + Wildcard
	// Anonymous is the principal of clients without a login.
	Anonymous = UserPrefix + "ANONYMOUS"
	// MaxText is the maximum length of a name, principal or host, in bytes.
	MaxText = 1024
)

// Resource is something that a client uses.
type Resource struct {
	Type ResourceType `json:"resource_type"`
	Name string       `json:"name"`
}

// TheCluster is the only resource of the type Cluster.
var TheCluster = Resource{Cluster, "kafka-cluster"}

// OnTopic returns a topic as a resource.
func OnTopic(name string) Resource { return Resource{Topic, name} }

func (r Resource) String() string {
	if r.Type == Cluster {
		return "the cluster"
	}
	return fmt.Sprintf("%s %.256q", r.Type.noun(), r.Name)
}

func (t ResourceType) noun() string { return strings.ReplaceAll(t.String(), "-", " ") }

// ACL allows or denies one operation on the resources that match a name.
type ACL struct {
	Principal string `json:"principal"`
	Resource
	Pattern    Pattern    `json:"pattern"`
	Operation  Operation  `json:"operation"`
	Permission Permission `json:"permission"`
	Host       string     `json:"host"` // the client's IP address, or Wildcard
}

// Check returns an error unless the ACL can be stored.
func (a ACL) Check() error {
	switch {
	case a.Type < Topic || a.Type > User:
		return fmt.Errorf("an ACL can't have the resource type %d", a.Type)
	case a.Pattern != Literal && a.Pattern != Prefixed:
		return fmt.Errorf("an ACL is literal or prefixed, and can't have the pattern type %d", a.Pattern)
	case a.Operation < All || a.Operation > TwoPhaseCommit:
		return fmt.Errorf("an ACL can't have the operation %d", a.Operation)
	case a.Permission != Allow && a.Permission != Deny:
		return fmt.Errorf("an ACL allows or denies, and can't have the permission type %d", a.Permission)
	case a.Type == Cluster && a.Name != TheCluster.Name:
		return fmt.Errorf("the cluster's name in an ACL is %s, not %.80q", TheCluster.Name, a.Name)
	}
	return cmp.Or(checkText("resource name", a.Name), CheckPrincipal(a.Principal), checkText("host", a.Host))
}

// CheckPrincipal returns an error unless a text has the form of a principal.
func CheckPrincipal(principal string) error {
	if !strings.Contains(principal, ":") {
		return fmt.Errorf("the principal %.80q has no type: write it as %sNAME", principal, UserPrefix)
	}
	return checkText("principal", principal)
}

// CheckSuperUser returns an error unless a principal can be a super user.
func CheckSuperUser(principal string) error {
	if principal == Everybody {
		return errors.New("a super user is one user: to let everybody do everything, turn the authorizer off")
	}
	return CheckPrincipal(principal)
}

func checkText(what, text string) error {
	switch {
	case text == "":
		return fmt.Errorf("the %s is empty", what)
	case len(text) > MaxText:
		return fmt.Errorf("the %s has %d bytes, at most %d are allowed", what, len(text), MaxText)
	case !utf8.ValidString(text):
		return fmt.Errorf("the %s %.80q is not UTF-8", what, text)
	}
	return nil
}

// String describes the ACL. The audit has this text, so it is part of the replicated state and must not change.
func (a ACL) String() string {
	what := fmt.Sprintf("%s %q", a.Type.noun(), a.Name)
	switch {
	case a.Type == Cluster:
		what = "the cluster"
	case a.Pattern == Prefixed:
		what = fmt.Sprintf("%ss that begin with %q", a.Type.noun(), a.Name)
	case a.Name == Wildcard:
		what = "every " + a.Type.noun()
	}
	text := fmt.Sprintf("%s %s %s on %s", a.Permission, a.Principal, a.Operation, what)
	if a.Host != Wildcard {
		text += " from " + a.Host
	}
	return text
}

// Compare orders ACLs by principal, and then by resource. A Policy relies on this order to find them.
func Compare(a, b ACL) int {
	if c := strings.Compare(a.Principal, b.Principal); c != 0 {
		return c
	}
	if c := a.compareTo(b.Type, b.Pattern, b.Name); c != 0 {
		return c
	}
	return cmp.Or(cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Permission, b.Permission), strings.Compare(a.Host, b.Host))
}

func (a *ACL) compareTo(t ResourceType, p Pattern, name string) int {
	switch {
	case a.Type != t:
		return cmp.Compare(a.Type, t)
	case a.Pattern != p:
		return cmp.Compare(a.Pattern, p)
	}
	return strings.Compare(a.Name, name)
}

// covers reports whether the ACL's name matches the name of a resource.
func (a *ACL) covers(name string) bool {
	if a.Pattern == Prefixed {
		return strings.HasPrefix(name, a.Name)
	}
	return a.Name == name || a.Name == Wildcard
}

// Filter selects ACLs. Its zero value selects all.
type Filter struct {
	Principal, Name, Host *string
	Type                  ResourceType
	Pattern               Pattern
	Operation             Operation
	Permission            Permission
}

// Selects reports whether an ACL has all that the filter names. Wildcards are ordinary texts here, except with the pattern Match.
func (f *Filter) Selects(a *ACL) bool {
	switch {
	case f.Type != 0 && f.Type != a.Type, f.Operation != 0 && f.Operation != a.Operation, f.Permission != 0 && f.Permission != a.Permission,
		f.Principal != nil && *f.Principal != a.Principal, f.Host != nil && !sameHost(*f.Host, a.Host):
		return false
	case f.Pattern == Match:
		return f.Name == nil || a.covers(*f.Name)
	}
	return (f.Pattern == 0 || f.Pattern == a.Pattern) && (f.Name == nil || *f.Name == a.Name)
}
