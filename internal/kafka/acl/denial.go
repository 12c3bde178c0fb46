package acl

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Attempt is something that a principal tried to do.
type Attempt struct {
	Principal string    `json:"principal"`
	Operation Operation `json:"operation"`
	Resource
}

// CompareAttempts orders attempts by principal, resource and operation.
func CompareAttempts(a, b Attempt) int {
	return cmp.Or(strings.Compare(a.Principal, b.Principal), cmp.Compare(a.Type, b.Type), strings.Compare(a.Name, b.Name), cmp.Compare(a.Operation, b.Operation))
}

// Code is Kafka's error code for denying the attempt.
func (a Attempt) Code() int16 {
	switch a.Type {
	case Topic:
		return kafka.TopicAuthorizationFailed
	case ConsumerGroup:
		return kafka.GroupAuthorizationFailed
	case TransactionalID:
		return kafka.TransactionalIDAuthorizationFailed
	}
	return kafka.ClusterAuthorizationFailed
}

// Refusal tells a client that the attempt is denied. It doesn't say by which ACL, because the client may not be allowed to list them.
func (a Attempt) Refusal() string {
	return fmt.Sprintf("the ACLs don't allow %.256s the operation %s on %s (an operator sees how to allow it with isthmus acl denied)", a.Principal, a.Operation, a.Resource)
}

// Allowing returns the ACL that allows the attempt from every host. ok is false if no ACL allows only that: clients choose their names,
// and one that asks for the topic * must not get the right to all topics.
func (a Attempt) Allowing() (_ ACL, ok bool) {
	x := ACL{Principal: a.Principal, Resource: a.Resource, Pattern: Literal, Operation: a.Operation, Permission: Allow, Host: Wildcard}
	changed := len(a.Name) >= MaxText || len(a.Principal) >= MaxText || strings.Contains(a.Name+a.Principal, replacement)
	return x, x.Check() == nil && a.Name != Wildcard && a.Principal != Everybody && !changed
}

// Flags returns the flags of isthmus acl that name the ACL, for a shell.
func (a ACL) Flags() string {
	user := strings.TrimPrefix(a.Principal, UserPrefix)
	if strings.HasPrefix(strings.ToLower(user), strings.ToLower(UserPrefix)) || user != strings.TrimSpace(user) {
		user = a.Principal
	}
	text := fmt.Sprintf("--user %s --operation %s --%s", shell.Quote(user), a.Operation, a.Type)
	switch {
	case a.Type == Cluster:
	case a.Pattern == Prefixed:
		text += " " + shell.Quote(a.Name+Wildcard)
	case a.Name != Wildcard && strings.HasSuffix(a.Name, Wildcard), a.Name != strings.TrimSpace(a.Name):
		text += " " + shell.Quote(a.Name) + " --literal"
	default:
		text += " " + shell.Quote(a.Name)
	}
	if a.Host != Wildcard {
		text += " --host " + shell.Quote(a.Host)
	}
	if a.Permission == Deny {
		text += " --deny"
	}
	return text
}

// Denial is an attempt that the ACLs didn't allow.
type Denial struct {
	Attempt
	Host  string // of the latest one
	Times int64
}

// Limits of the denials that are kept for a group. No principal can use up the room of all others.
const (
	MaxDenials      = 2000
	MaxDenialsOfOne = MaxDenials / 2
)

const (
	// replacement stands for bytes that are not UTF-8.
	replacement = "\uFFFD"
	// maxTimes keeps sums of what agents report from overflowing.
	maxTimes = 1 << 40
)

// Denials sums up denials, within the limits. Its zero value is empty.
type Denials struct {
	all map[Attempt]*Denial
	of  map[string]int // by principal
}

// Add counts a denial, and reports whether it is new. Texts that can't be stored are shortened or mended.
func (ds *Denials) Add(d Denial) (first bool) {
	d.Principal, d.Name, d.Host, d.Times = storable(d.Principal), storable(d.Name), storable(d.Host), min(max(d.Times, 1), maxTimes)
	if have := ds.all[d.Attempt]; have != nil {
		have.Host, have.Times = d.Host, min(have.Times+d.Times, maxTimes)
		return false
	}
	if len(ds.all) >= MaxDenials || ds.of[d.Principal] >= MaxDenialsOfOne {
		return false
	}
	if ds.all == nil {
		ds.all, ds.of = map[Attempt]*Denial{}, map[string]int{}
	}
	kept := d
	kept.Name = strings.Clone(d.Name) // it may be a part of a much longer text
	ds.all[kept.Attempt] = &kept
	ds.of[d.Principal]++
	return true
}

// Take returns the denials in the order of CompareAttempts, and forgets them.
func (ds *Denials) Take() (all []Denial) {
	for _, d := range ds.all {
		all = append(all, *d)
	}
	*ds = Denials{}
	slices.SortFunc(all, func(a, b Denial) int { return CompareAttempts(a.Attempt, b.Attempt) })
	return all
}

// storable returns a text as UTF-8 of at most MaxText bytes. A text that it changes has MaxText bytes or the replacement character.
func storable(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), MaxText)], replacement)
	if len(text) > MaxText {
		text = strings.ToValidUTF8(text[:MaxText-len(replacement)], "") + replacement
	}
	return text
}

// Check returns an error unless the denial can be stored.
func (d Denial) Check() error {
	if !slices.Contains(d.Type.Operations(), d.Operation) || d.Type > TransactionalID || (d.Type == Cluster && d.Resource != TheCluster) {
		return fmt.Errorf("no request needs the operation %s on %s", d.Operation, d.Resource)
	}
	if d.Name != storable(d.Name) || d.Host != storable(d.Host) {
		return fmt.Errorf("a name or host is longer than %d bytes, or is not UTF-8", MaxText)
	}
	if !strings.HasPrefix(d.Principal, UserPrefix) {
		return fmt.Errorf("%.80q is not the principal of a client", d.Principal)
	}
	return CheckPrincipal(d.Principal)
}
