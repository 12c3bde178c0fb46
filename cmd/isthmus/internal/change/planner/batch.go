package planner

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// Batch plans the wishes of many partners, one after the other. Each gets a view without what concerns only other partners, so that their
// number doesn't slow its plan down.
type Batch struct {
	whole      *mirrors.Cluster
	isPartner  map[string]bool
	ownerOf    map[string]string // by share: the partner that has it to itself
	hasMirrors map[string]bool   // by share; there a plan must know all readers
	rest       reach.Facts       // with what no part has
	parts      map[string]*part  // by partner. That of "" concerns everybody
}

// part is what concerns one partner alone.
type part struct {
	shares         []client.Share // in the common part, without the roles of other parts
	roles          map[string][]client.ShareRole
	grants, offers []client.AccessGrant
	closed         []client.ClosedRole
	mirrors        []mirrortext.Mirror

	// No plan changes these.
	bindings    []client.Binding
	invitations []client.Invitation
	topics      []string
}

// NewBatch splits a view for some wishes.
func NewBatch(v *mirrors.Cluster, wishes []Wish) *Batch {
	b := &Batch{whole: v, isPartner: map[string]bool{}, ownerOf: map[string]string{}, hasMirrors: map[string]bool{}, parts: map[string]*part{}}
	for _, t := range partners.Read(v.Partners()) {
		b.isPartner[t.Group] = true
	}
	for _, w := range wishes {
		b.isPartner[w.Group] = w.Guest == nil
	}
	for _, g := range v.Guests { // a guest's plan must know which addresses the others use
		b.isPartner[g.Group] = false
	}
	b.noteCopiers(wishes)
	b.findOwnShares(wishes)
	b.split(v.Reach.Facts)
	for _, x := range v.Bindings {
		groups := slices.DeleteFunc(append(slices.Clone(x.Member), x.Group), func(group string) bool { return group == "" })
		owner := b.part("")
		if len(groups) == 1 && len(x.Own) == 0 && !x.Admin {
			owner = b.partOf(groups[0])
		}
		owner.bindings = append(owner.bindings, x)
	}
	for _, i := range v.Invitations {
		owner := b.partOf(i.Grant.Group)
		owner.invitations = append(owner.invitations, i)
	}
	for name, share := range v.SharesOfTopics() {
		owner := b.part(b.ownerOf[share])
		owner.topics = append(owner.topics, name)
	}
	return b
}

// noteCopiers shows everybody the grants of the groups that may copy their first mirror. They look like partners until then.
func (b *Batch) noteCopiers(wishes []Wish) {
	for _, w := range wishes {
		for _, t := range w.Put {
			switch {
			case t.Copy == nil:
			case t.Copy.Group != "":
				b.isPartner[t.Copy.Group] = false
			case len(b.whole.Mirrors.GetGroups()) == 1:
				b.isPartner[b.whole.Mirrors.GetGroups()[0].GetName()] = false
			}
		}
	}
}

// findOwnShares finds the shares for partners' mirrors with which no other partner has anything to do.
func (b *Batch) findOwnShares(wishes []Wish) {
	used := slices.Concat(b.whole.Grants, b.whole.Offers)
	for _, m := range b.whole.Reach.Mirrors {
		b.isPartner[m.Group], b.hasMirrors[m.Share] = false, true
	}
	for group, is := range b.isPartner {
		if is {
			b.ownerOf[mirrortext.ShareFor(group)] = group
		}
	}
	for _, w := range wishes {
		for _, t := range w.Put {
			used = append(used, client.AccessGrant{Group: w.Group, Share: t.Grant.Share})
			if t.Copy != nil && t.Copy.Share != "" {
				used, b.hasMirrors[t.Copy.Share] = append(used, client.AccessGrant{Group: w.Group, Share: t.Copy.Share}), true
			}
		}
	}
	for _, g := range used {
		if b.isPartner[g.Group] && b.ownerOf[g.Share] != g.Group {
			delete(b.ownerOf, g.Share)
		}
	}
	for _, m := range b.whole.Reach.Mirrors { // a chain stays together
		if _, isCopy := b.whole.Reach.Mirror(m.Source); isCopy && m.SourceShare != m.Share {
			delete(b.ownerOf, m.Share)
			delete(b.ownerOf, m.SourceShare)
		}
	}
}

func (b *Batch) part(owner string) *part {
	if b.parts[owner] == nil {
		b.parts[owner] = &part{}
	}
	return b.parts[owner]
}

func (b *Batch) partOf(group string) *part {
	if !b.isPartner[group] {
		group = ""
	}
	return b.part(group)
}

// partOfUse returns the part for a group's grants and roles in a share.
func (b *Batch) partOfUse(group, share string) *part {
	if owner := b.ownerOf[share]; owner != "" || b.hasMirrors[share] {
		return b.part(owner)
	}
	return b.partOf(group)
}

// split adds facts to the parts.
func (b *Batch) split(f reach.Facts) {
	b.rest = f
	for _, s := range f.Shares {
		owner, roles := b.part(b.ownerOf[s.Name]), s.Roles
		s.Roles = slices.Clone(roles[:min(1, len(roles))]) // it matters to everybody whether a share has any
		owner.shares = append(owner.shares, s)
		for _, r := range roles[len(s.Roles):] {
			x := b.partOfUse(r.Group, s.Name)
			if x.roles == nil {
				x.roles = map[string][]client.ShareRole{}
			}
			x.roles[s.Name] = append(x.roles[s.Name], r)
		}
	}
	for _, g := range f.Grants {
		x := b.partOfUse(g.Group, g.Share)
		x.grants = append(x.grants, g)
	}
	for _, g := range f.Offers {
		x := b.partOfUse(g.Group, g.Share)
		x.offers = append(x.offers, g)
	}
	for _, c := range f.ClosedRoles {
		x := b.partOfUse(c.Group, c.Share)
		x.closed = append(x.closed, c)
	}
	for _, m := range f.Mirrors {
		x := b.part(b.ownerOf[m.Share])
		x.mirrors = append(x.mirrors, m)
	}
}

// join returns the view that has the parts of some owners.
func (b *Batch) join(owners ...string) *mirrors.Cluster {
	f := b.rest
	f.Shares, f.Grants, f.Offers, f.ClosedRoles, f.Mirrors, f.Bindings = nil, nil, nil, nil, nil, nil
	var topics []string
	var invitations []client.Invitation
	roles := map[string][]client.ShareRole{}
	for _, owner := range owners {
		x := b.part(owner)
		f.Shares, f.Grants, f.Offers = append(f.Shares, x.shares...), append(f.Grants, x.grants...), append(f.Offers, x.offers...)
		f.ClosedRoles, f.Mirrors, f.Bindings = append(f.ClosedRoles, x.closed...), append(f.Mirrors, x.mirrors...), append(f.Bindings, x.bindings...)
		invitations, topics = append(invitations, x.invitations...), append(topics, x.topics...)
		for share, more := range x.roles {
			roles[share] = append(roles[share], more...)
		}
	}
	for i, s := range f.Shares {
		f.Shares[i].Roles = slices.Concat(s.Roles, roles[s.Name])
	}
	v := b.whole.Only(f, topics)
	v.Invitations = invitations
	return v
}

// owners returns those of the parts that concern a group.
func (b *Batch) owners(group string) []string {
	if b.isPartner[group] {
		return []string{"", group}
	}
	return slices.Sorted(maps.Keys(b.parts))
}

// View returns what the plan for a group needs, after the plans that were kept.
func (b *Batch) View(group string) *mirrors.Cluster { return b.join(b.owners(group)...) }

// Keep continues as if a plan for the latest view had been applied.
func (b *Batch) Keep(p *Plan) {
	for _, owner := range b.owners(p.wish.Group) {
		x := b.part(owner)
		*x = part{bindings: x.bindings, invitations: x.invitations, topics: x.topics}
	}
	b.split(p.Facts())
}

// Reach returns all access after the plans that were kept.
func (b *Batch) Reach() *reach.Map { return b.View("").Reach }
