package acl

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// Policy is what the clients of one group of agents may do. Its zero value is off and empty. Methods return a changed copy.
type Policy struct {
	Mode   Mode
	acls   []ACL    // sorted by Compare
	supers []string // sorted
	size   int      // see Size
	byHost int      // ACLs that name a host
}

// ACLs returns the ACLs in the order of Compare. Callers must not change them.
func (p *Policy) ACLs() []ACL { return p.acls }

// SuperUsers returns the principals that skip ACLs, sorted. Callers must not change them.
func (p *Policy) SuperUsers() []string { return p.supers }

// Size is how many bytes the names, principals and hosts of all ACLs have.
func (p *Policy) Size() int { return p.size }

// NamesHosts reports whether a decision may depend on the client's host.
func (p *Policy) NamesHosts() bool { return p.byHost > 0 }

// Has reports whether the policy has an ACL.
func (p *Policy) Has(a ACL) bool {
	_, found := slices.BinarySearchFunc(p.acls, a, Compare)
	return found
}

// Find returns the ACLs that a filter selects.
func (p *Policy) Find(f Filter) (found []ACL) {
	among := p.acls
	if f.Principal != nil {
		among = p.of(*f.Principal)
	}
	for i := range among {
		if f.Selects(&among[i]) {
			found = append(found, among[i])
		}
	}
	return found
}

// With returns the policy with more ACLs. Those that it has already change nothing.
func (p Policy) With(more ...ACL) Policy {
	if len(more) == 0 {
		return p
	}
	rest, merged := p.acls, make([]ACL, 0, len(p.acls)+len(more))
	for _, a := range distinct(more) {
		i, found := slices.BinarySearchFunc(rest, a, Compare)
		merged, rest = append(merged, rest[:i]...), rest[i:]
		if !found {
			merged = append(merged, a)
			p.count(&a, 1)
		}
	}
	p.acls = append(merged, rest...)
	return p
}

// Without returns the policy without some ACLs. Those that it lacks change nothing.
func (p Policy) Without(gone ...ACL) Policy {
	if len(gone) == 0 {
		return p
	}
	rest, kept := p.acls, make([]ACL, 0, len(p.acls))
	for _, a := range distinct(gone) {
		if i, found := slices.BinarySearchFunc(rest, a, Compare); found {
			kept, rest = append(kept, rest[:i]...), rest[i+1:]
			p.count(&a, -1)
		}
	}
	p.acls = append(kept, rest...)
	return p
}

func (p *Policy) count(a *ACL, sign int) {
	p.size += sign * (len(a.Principal) + len(a.Name) + len(a.Host))
	if a.Host != Wildcard {
		p.byHost += sign
	}
}

func distinct(acls []ACL) []ACL {
	return slices.Compact(slices.SortedFunc(slices.Values(acls), Compare))
}

// WithSuperUsers returns the policy with exactly these super users.
func (p Policy) WithSuperUsers(principals ...string) Policy {
	p.supers = slices.Compact(slices.Sorted(slices.Values(principals)))
	return p
}

// Principals returns the principals that the policy names, sorted.
func (p *Policy) Principals() []string {
	all := slices.Clone(p.supers)
	for rest := p.acls; len(rest) > 0; rest = rest[len(p.of(rest[0].Principal)):] {
		all = append(all, rest[0].Principal)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// of returns the ACLs that name a principal.
func (p *Policy) of(principal string) []ACL {
	rest := p.acls[sort.Search(len(p.acls), func(i int) bool { return p.acls[i].Principal >= principal }):]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Principal != principal })]
}

// matching calls visit for the ACLs that cover a resource, until it returns false. acls are those of one principal.
func matching(acls []ACL, r Resource, visit func(*ACL) bool) bool {
	// upTo returns the ACLs up to and including those with this name.
	upTo := func(p Pattern, name string) []ACL {
		return acls[:sort.Search(len(acls), func(i int) bool { return acls[i].compareTo(r.Type, p, name) > 0 })]
	}
	// last visits the ACLs at the end of a list that have this name.
	last := func(list []ACL, p Pattern, name string) bool {
		for i := len(list) - 1; i >= 0 && list[i].compareTo(r.Type, p, name) == 0; i-- {
			if !visit(&list[i]) {
				return false
			}
		}
		return true
	}
	if !last(upTo(Literal, r.Name), Literal, r.Name) || (r.Name != Wildcard && !last(upTo(Literal, Wildcard), Literal, Wildcard)) {
		return false
	}
	// The last prefix that sorts before a name is either its longest one, or shares with it all that a matching prefix can have.
	for name := r.Name; name != ""; {
		list := upTo(Prefixed, name)
		if len(list) == 0 || list[len(list)-1].Type != r.Type || list[len(list)-1].Pattern != Prefixed {
			break
		}
		prefix := list[len(list)-1].Name
		if !strings.HasPrefix(name, prefix) {
			name = name[:commonLength(name, prefix)]
			continue
		}
		if !last(list, Prefixed, prefix) {
			return false
		}
		name = name[:max(len(prefix)-1, 0)]
	}
	return true
}

func commonLength(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// Disabled is the answer to requests about ACLs at a group whose authorizer is off.
func Disabled(group string) string {
	return fmt.Sprintf("the authorizer of group %q is off, so only its grants decide (isthmus grant list). "+
		"An operator starts to use ACLs with isthmus acl mode shadow --group %[1]s", group)
}
