package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Rights say what a person, or a tool that acts for a person, may see and change. They are the sum of all bindings that the person matches.
// An agent has no rights, unless its binding has the right admin.
type Rights struct {
	Name   string   // the person's name, as the audit records it
	Admin  bool     // the person may do everything
	View   bool     // the person may see everything but secrets; this right allows no change
	Own    []string // the shares that the person owns; sorted
	Member []string // groups to which the person belongs; sorted
}

// Rights returns the rights that a caller has at this moment. A caller that must log in again has none.
func (s *Reader) Rights(who Caller) Rights {
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return Rights{Name: who.Name()}
	}
	r := pr.rights()
	r.Name = who.Name()
	return r
}

func (pr *principal) rights() Rights {
	return Rights{Admin: pr.admin, View: pr.view, Own: pr.own, Member: pr.member}
}

// Name returns the caller's name as the audit records it.
func (c Caller) Name() string {
	if c.Identity == "" && c.Open {
		return "anybody on this machine"
	}
	return c.Identity
}

// Any reports whether the person has any right.
func (r Rights) Any() bool { return r.SeesAll() || len(r.Own)+len(r.Member) > 0 }

// SeesAll reports whether nothing but secrets is hidden from the person.
func (r Rights) SeesAll() bool { return r.Admin || r.View }

// Decides reports whether the person may change the grants, topics and bucket roles of a share.
func (r Rights) Decides(share string) bool { return r.Admin || hasName(r.Own, share) }

// ActsFor reports whether the person may act in the name of a group, for example ask for access.
func (r Rights) ActsFor(group string) bool { return r.Admin || hasName(r.Member, group) }

// SeesShare reports whether the person may see all details of a share, including who uses the share.
func (r Rights) SeesShare(share string) bool { return r.View || r.Decides(share) }

// SeesGroup reports whether the person may see all details of a group, including its agents and all its grants.
func (r Rights) SeesGroup(group string) bool { return r.View || r.ActsFor(group) }

// SeesUse reports whether the person may see the grants, requests and audit events that concern both the given group and share.
func (r Rights) SeesUse(group, share string) bool { return r.SeesGroup(group) || r.SeesShare(share) }

func hasName(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// ForPeople reports whether a binding gives a right that only people and their tools can have, and no agent.
func ForPeople(b *controlpb.Binding) bool {
	return b.GetView() || b.GetCatalog() || len(b.GetOwn())+len(b.GetMember()) > 0
}

// addRights gives a person all rights of a binding except admin.
func (pr *principal) addRights(b *controlpb.Binding) {
	pr.view, pr.catalog = pr.view || b.GetView(), pr.catalog || b.GetCatalog()
	pr.own, pr.member = union(pr.own, b.GetOwn()), union(pr.member, b.GetMember())
}

// union merges two sorted lists. The result may share memory with either list.
func union(a, b []string) []string {
	switch {
	case len(b) == 0:
		return a
	case len(a) == 0:
		return b
	}
	return base.Sorted(slices.Concat(a, b))
}

// allowPerson allows callers that have any right.
func allowPerson(pr *principal) Decision {
	if pr.rights().Any() {
		return allow()
	}
	return deny(kafka.ClusterAuthorizationFailed, "it needs a binding with admin, view, own or member")
}

// maxRights is how many owned shares and group memberships one binding may list in total.
const maxRights = 256

// checkRights validates the rights that a binding gives to people.
func (ac *accessConfig) checkRights(about string, b *controlpb.Binding, rules uint32) base.Status {
	sso := b.GetMatch().GetMethod() == MethodSSO
	catalogNeedsUpgrade := b.GetCatalog() && rules < base.TableRules
	moreThanCatalog := sso || b.GetGroup() != "" || b.GetAdmin() || b.GetView() || len(b.GetOwn())+len(b.GetMember()) > 0
	switch {
	case !sso && !ForPeople(b):
		return base.Status{}
	case rules < base.PeopleRules || catalogNeedsUpgrade:
		return base.Refuse(kafka.UnsupportedVersion, "%s %s", about, base.NeedsUpgrade)
	case b.GetCatalog() && moreThanCatalog:
		return base.Refuse(kafka.InvalidRequest, "%s: the catalog faces the internet, so its binding has no group, no claim and no other right", about)
	case b.GetGroup() != "":
		return base.Refuse(kafka.InvalidRequest, "%s: a binding for people can't have a group of agents: give the agents a binding of their own", about)
	case len(b.GetOwn())+len(b.GetMember()) > maxRights:
		return base.Refuse(kafka.InvalidRequest, "%s: own and member name %d shares and groups, at most %d", about, len(b.GetOwn())+len(b.GetMember()), maxRights)
	}
	for _, share := range b.GetOwn() {
		if _, ok := ac.shares.Get(share); !ok {
			return ac.noShare(about, share)
		}
	}
	for _, group := range b.GetMember() {
		if !base.ValidName(group) {
			return base.InvalidName("group", group)
		}
	}
	return base.Status{}
}

// describeRights describes a binding's rights for people in an audit event. The text is part of the replicated state and must not change.
func describeRights(b *controlpb.Binding) (text string) {
	if b.GetCatalog() {
		return ", with catalog"
	}
	if b.GetView() {
		text += ", with view"
	}
	if len(b.GetOwn()) > 0 {
		text += fmt.Sprintf(", owns %s", strings.Join(b.GetOwn(), " "))
	}
	if len(b.GetMember()) > 0 {
		text += fmt.Sprintf(", member of %s", strings.Join(b.GetMember(), " "))
	}
	return text
}
