package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// sameUse reports whether two grants give the same group the same access in the same share.
func sameUse(a, b client.AccessGrant) bool {
	return a.Group == b.Group && a.Share == b.Share && a.Access == b.Access
}

// sameScope reports whether two grants of the partner differ only in name, end and the right to create topics.
func sameScope(a, b client.AccessGrant) bool {
	return a.Share == b.Share && a.Access == b.Access && a.Topic == b.Topic && a.Prefix == b.Prefix
}

// grantsFor returns the partner's grants with the scope of another, as the steps so far leave them.
func (p *Plan) grantsFor(g client.AccessGrant) (all []client.AccessGrant) {
	for _, have := range slices.Concat(p.next.Grants, p.next.Offers) {
		if have.Group == p.wish.Group && sameScope(have, g) && !slices.ContainsFunc(all, func(x client.AccessGrant) bool { return x.Name == have.Name }) {
			all = append(all, have)
		}
	}
	return all
}

// holds reports whether the steps so far leave the partner a grant.
func (p *Plan) holds(g client.AccessGrant) bool {
	return slices.ContainsFunc(p.grantsFor(g), func(x client.AccessGrant) bool { return x.Name == g.Name })
}

// planGrants plans the wanted grants. The invitation puts one of them.
func (p *Plan) planGrants(context.Context) error {
	for i := range p.wanted {
		w := &p.wanted[i]
		have := p.grantsFor(w.AccessGrant)
		switch {
		case p.wish.Give != nil:
			g := w.AccessGrant
			w.changes = true
			p.assume(p.Facts().WithGrants(g))
			p.add(giving, p.checked(setup.Step{Text: "let " + g.Group + " " + reach.Allows(g), Run: func() error { return p.wish.Give(g) }}))
			p.Result.Grants = append(p.Result.Grants, g)
			continue // Give decides about the grants that the partner has already, so a further step would find them changed
		case len(w.replaces) > 0:
			if w.Name == "" && len(have) > 0 {
				w.Name = have[0].Name
			}
			w.Name, w.changes = cmp.Or(w.Name, p.freeName(w.AccessGrant)), true
			p.putGrant(replacing, w.AccessGrant, w.replaces...)
		case w.Name != "" && !w.changes:
			w.changes = true
			p.putGrant(giving, w.AccessGrant)
		}
		if err := p.ensureGrant(w); err != nil {
			return err
		}
		p.Result.Grants = append(p.Result.Grants, w.AccessGrant)
	}
	if !p.was.Encrypts && len(p.phases[replacing])+len(p.phases[inviting])+len(p.phases[giving]) > 0 {
		return bucketroles.ErrUnguarded // before the first step
	}
	return nil
}

// ensureGrant gives the partner's grants for a topic the wanted end, or adds one.
func (p *Plan) ensureGrant(w *wantedGrant) error {
	have := p.grantsFor(w.AccessGrant)
	if wide, covered := p.next.Reach.Longest(w.AccessGrant); len(have) == 0 && covered && (w.keepsEnd || wide.Until.Equal(w.Until)) {
		w.Name, w.Until = wide.Name, wide.Until
		return nil
	}
	if len(have) == 0 {
		w.Name, w.changes = p.freeName(w.AccessGrant), true
		p.putGrant(giving, w.AccessGrant)
	}
	for _, g := range have {
		was := g
		w.Name, g.Waits, g.Unasked = cmp.Or(w.Name, g.Name), false, false
		g.Until, g.Create = w.Until, w.Create || g.Create
		if w.keepsEnd && !grants.HasEnded(was) {
			g.Until = was.Until
		}
		if g.Until.Equal(was.Until) && g.Create == was.Create {
			continue
		}
		if err := p.mayChange(was); err != nil {
			return err
		}
		if w.changes = true; reach.EndsBefore(g.Until, was.Until) {
			p.putGrant(removingGrants, g)
		} else {
			p.putGrant(giving, g)
		}
	}
	return nil
}

// freeName returns a name for a new grant, perhaps with a number, that no grant or other invitation has or had at the beginning.
func (p *Plan) freeName(g client.AccessGrant) string {
	base := invite.Name(g)
	if i := p.invitation; i != nil && p.wish.Name != "" && sameUse(i.grant, g) {
		base = p.wish.Name
	}
	base = base[:min(len(base), segment.MaxName-len("-1000"))]
	isTaken := func(name string) bool {
		named := func(x client.AccessGrant) bool { return x.Name == name }
		has := func(all []client.AccessGrant) bool { return slices.ContainsFunc(all, named) }
		return has(p.next.Grants) || has(p.next.Offers) || has(p.was.Grants) || has(p.was.Offers) ||
			slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool { return i.Name == name && (name != base || i.Grant.Group != g.Group) })
	}
	for name, n := base, 2; ; name, n = fmt.Sprintf("%s-%d", base, n), n+1 {
		if !isTaken(name) {
			return name
		}
	}
}

// mayChange refuses to change a grant that is somebody else's.
func (p *Plan) mayChange(g client.AccessGrant) error {
	switch {
	case slices.ContainsFunc(p.was.Files.GetAccessFile().GetGrants(), func(x *controlpb.Grant) bool { return x.GetName() == g.Name }):
		return Defeated{fmt.Errorf("the grant %s, which lets %s %s, is Terraform's: change it there first. This removes it at once: isthmus grant delete %[1]s", g.Name, g.Group, reach.Allows(g))}
	case !p.was.Rights.Decides(g.Share):
		return Defeated{fmt.Errorf("the grant %s lets %s %s, and only an admin or an owner of that share can change it", g.Name, g.Group, reach.Allows(g))}
	}
	return nil
}

func describeGrant(g client.AccessGrant) string {
	return fmt.Sprintf("%s: %s may %s %s", g.Name, g.Group, reach.Allows(g), partners.Until(g.Until))
}

// putGrant puts a grant, in place of some that the plan has forgotten.
func (p *Plan) putGrant(phase int, g client.AccessGrant, replaced ...client.AccessGrant) {
	p.assume(p.Facts().WithGrants(g))
	text, names := "put the grant "+describeGrant(g), []string(nil)
	for _, old := range replaced {
		text, names = text+"\ndelete the grant "+describeGrant(old), append(names, old.Name)
	}
	p.changed = append(p.changed, names...)
	p.changeGrant(phase, text, g.Name, g.PutInPlaceOf(names...), func() {
		for _, name := range names {
			delete(p.seen, name)
		}
		p.seen[g.Name] = g
	})
}

func (p *Plan) removeGrant(g client.AccessGrant) error {
	if !p.holds(g) {
		return nil
	}
	if err := p.mayChange(g); err != nil {
		return err
	}
	p.forget(g)
	change := &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: g.Name}}
	p.changeGrant(removingGrants, "delete the grant "+describeGrant(g), g.Name, change, func() { delete(p.seen, g.Name) })
	return nil
}

// forget continues planning without a grant.
func (p *Plan) forget(g client.AccessGrant) {
	f := p.Facts().WithoutGrant(g.Name)
	f.Offers = slices.DeleteFunc(slices.Clone(f.Offers), func(x client.AccessGrant) bool { return x.Name == g.Name })
	p.assume(f)
	p.touched[roleUse{g.Share, g.Access}] = true
}
