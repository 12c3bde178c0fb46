// Package reconcile compares files with a cluster, and makes the cluster agree with them.
//
// # Guarantees
//
//   - NewPlan changes nothing. It tries all changes on a copy of the control plane's state, so a plan is refused as a whole.
//   - A plan changes the cluster only with the calls of the other commands. It needs their rights, and leaves their audit events.
//   - A plan removes only objects whose labels name its files, and none that a remaining object needs.
//   - A plan gives nothing to a group that is revoked, and creates no grant, binding or mirror again that somebody has deleted.
//
// # Terms
//
// An object is the unit that is created, changed and pruned. An entry of a file may have several: the bucket roles of a share are objects
// of their own, because invitations add some. A label tells the cluster which file has created an object. Each topic of a partner is an object
// too. Package planner makes its changes, after all others.
//
// To add a kind of object, give clusterfile.File a list, implement object, and add the kind to objectsOf and to Read.
package reconcile

import (
	"cmp"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
)

// kind is a kind of object. Objects are created in this order, so that ACLs are in place before users and grants let anybody in.
type kind int

const (
	shareKind kind = iota
	groupKind
	roleKind
	subjectKind // before topics, which would take the names T-key and T-value
	topicKind
	schemaKind
	schemaSettingsKind
	listingKind
	tableKind
	aclKind
	superUserKind
	quotaKind
	authorizerKind
	userKind
	userIssuerKind
	userRuleKind
	grantKind
	bindingIssuerKind
	bindingKind
	partnerKind
)

// kindNames are in labels and in JSON, so they never change.
var kindNames = [...]string{
	shareKind: "share", roleKind: "bucket role", groupKind: "group", topicKind: "topic", listingKind: "listing", tableKind: "table",
	aclKind: "ACL", superUserKind: "super user", quotaKind: "quota", authorizerKind: "authorizer", userKind: "user",
	userIssuerKind: "user issuer", userRuleKind: "user rule", grantKind: "grant", bindingIssuerKind: "binding issuer", bindingKind: "binding",
	subjectKind: "subject", schemaKind: "schema", schemaSettingsKind: "schema settings", partnerKind: "partner topic",
}

// id identifies an object in a cluster. Labels have it, so the form of a kind's names never changes.
type id struct {
	kind kind
	name string
}

func (i id) String() string { return kindNames[i.kind] + " " + i.name }

func compareIDs(a, b id) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name)) }

// object is a pointer to a struct. clusterfile.Values of it decide whether it has changed.
type object interface {
	At() clusterfile.Place
	id() id
	ties(w world) ties
	put(s *script)
	remove(s *script)
}

// ties connect an object with others.
type ties struct {
	share string // whose owners may change the object; empty: only admins may
	needs []id   // what must not be pruned while the object stays
}

func inGroups(groups ...string) (t ties) {
	for _, name := range groups {
		t.needs = append(t.needs, id{groupKind, name})
	}
	return t
}

// The methods that only some kinds have.
type (
	// A completer fills in what its entry leaves out. old is nil for a new object.
	completer interface {
		complete(p *Plan, old object) error
	}
	// A checker checks a change for what the copy of the state can't know, and notes what a person should know first.
	checker interface {
		check(p *Plan, c *Change) error
	}
)

// world holds all objects at one time.
type world map[id]object

func (w world) sorted() []object {
	all := make([]object, 0, len(w))
	for _, i := range slices.SortedFunc(maps.Keys(w), compareIDs) {
		all = append(all, w[i])
	}
	return all
}

// allOf returns the objects of one type, by name.
func allOf[T object](w world) (all []T) {
	some := maps.Clone(w)
	maps.DeleteFunc(some, func(_ id, x object) bool {
		_, is := x.(T)
		return !is
	})
	for _, x := range some.sorted() {
		all = append(all, x.(T))
	}
	return all
}

// shareOf returns the share of a topic, or "".
func (w world) shareOf(name string) string {
	if t, ok := w[id{topicKind, name}].(*topicObject); ok {
		return t.Share
	}
	return ""
}

// objectsOf splits the entries of a file into objects, in the order of their kinds.
func objectsOf(f *clusterfile.File) (all []object) {
	describe := func(at clusterfile.Place, of id, l *clusterfile.Listing) {
		if *l != (clusterfile.Listing{}) {
			all, *l = append(all, &listing{at, *l, of}), clusterfile.Listing{}
		}
	}
	for _, x := range f.Shares {
		for _, r := range x.Roles {
			all = append(all, &role{Role: r, share: x.Name})
		}
		describe(x.Place, id{shareKind, x.Name}, &x.Listing)
		x.Roles = nil
		all = append(all, &share{x})
	}
	for _, x := range f.Topics {
		describe(x.Place, id{topicKind, x.Name}, &x.Listing)
		all = append(all, takeSchemas(&x)...)
		all = append(all, &topicObject{Topic: x})
	}
	for _, x := range f.ACLs {
		for _, a := range x.ACLs {
			all = append(all, &aclObject{x.Place, x.Group, a})
		}
	}
	for _, x := range f.Authorizers {
		for _, name := range x.SuperUsers {
			all = append(all, &superUser{x.Place, x.Group, clusterfile.Principal(name)})
		}
		x.SuperUsers = nil
		all = append(all, &authorizer{x})
	}
	all = slices.Concat(all, subjectsOf(f.Subjects), partnerTopicsOf(f.Partners),
		wrap(f.Groups, func(x clusterfile.Group) object { return &group{x} }),
		wrap(f.Tables, func(x clusterfile.Table) object { return &tableObject{x} }),
		wrap(f.Quotas, func(x clusterfile.ClientQuota) object { return &clientQuota{x} }),
		wrap(f.Users, func(x clusterfile.User) object { return &user{User: x} }),
		wrap(f.UserIssuers, func(x clusterfile.UserIssuer) object { return &userIssuer{x} }),
		wrap(f.UserRules, func(x clusterfile.UserRule) object { return &userRule{x} }),
		wrap(those(f.Grants, func(x clusterfile.Grant) bool { return x.CopyOf == "" }), func(x clusterfile.Grant) object { return &grant{x} }),
		wrap(f.BindingIssuers, func(x clusterfile.BindingIssuer) object { return &bindingIssuer{x} }),
		wrap(f.Bindings, func(x clusterfile.Binding) object { return &binding{x} }),
	)
	var byKind [len(kindNames)][]object
	for _, x := range all {
		k := x.id().kind
		byKind[k] = append(byKind[k], x)
	}
	return slices.Concat(byKind[:]...)
}

func wrap[T any](entries []T, as func(T) object) (all []object) {
	for _, x := range entries {
		all = append(all, as(x))
	}
	return all
}

func same(a, b object) bool { return maps.Equal(clusterfile.Values(a), clusterfile.Values(b)) }
