package planner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// sameScope reports whether two grants of the partner differ only in name, end and the right to create topics.
func sameScope(a, b client.AccessGrant) bool {
	return a.Share == b.Share && a.Access == b.Access && a.Topic == b.Topic && a.Prefix == b.Prefix
}

// includes reports whether a grant is for all topics of another.
func includes(wide, g client.AccessGrant) bool {
	return wide.Share == g.Share && wide.Access == g.Access && (wide.Topic == "" || (g.Topic != "" && reach.Covers(wide, g.Topic) && (wide.Prefix || !g.Prefix)))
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

// planGrants plans the wanted grants, apart from the invitation's.
func (p *Plan) planGrants(context.Context) error {
	phase, base := giving, ""
	if p.invitation != nil {
		if base = p.invitation.grant.Name; !p.knowsPartner() || !p.Before.Revoked.IsZero() { // the invitation founds the group, or lets it get grants again
			phase = givingLast
		}
	}
	for i := range p.wanted {
		w := &p.wanted[i]
		switch {
		case p.invitation != nil && sameScope(p.invitation.grant, w.AccessGrant):
			w.Name, w.changes = base, true
		case p.wish.Give != nil:
			g := w.AccessGrant
			p.assume(p.Facts().WithGrants(g))
			p.add(giving, p.checked(setup.Step{Text: "let " + g.Group + " " + reach.Allows(g), Run: func() error { return p.wish.Give(g) }}))
		case w.Name != "":
			w.changes = true
			p.putGrant(phase, w.AccessGrant)
		default:
			if err := p.ensureGrant(phase, w, base); err != nil {
				return err
			}
		}
		p.Result.Grants = append(p.Result.Grants, w.AccessGrant)
	}
	return nil
}

// ensureGrant gives the partner's grants for a topic the wanted end, or adds one. base is the name of the plan's invitation, if it has one.
func (p *Plan) ensureGrant(phase int, w *wantedGrant, base string) error {
	have := p.grantsFor(w.AccessGrant)
	if p.wish.OnlyAdds && w.named { // the others may have been made for another reason
		have = slices.DeleteFunc(have, func(g client.AccessGrant) bool { return !strings.HasPrefix(g.Name, base+"-") })
	}
	if wide, covered := p.next.Reach.Longest(w.AccessGrant); len(have) == 0 && covered && !p.wish.OnlyAdds && (w.keepsEnd || wide.Until.Equal(w.Until)) {
		w.Name, w.Until = wide.Name, wide.Until
		return nil
	}
	if len(have) == 0 {
		if p.invitation == nil || p.invitation.grant.Share != w.Share || p.invitation.grant.Access != w.Access {
			base = invite.Name(w.AccessGrant)
		}
		if w.Name, w.changes = p.freeName(base), true; w.replaces {
			phase = replacing
		}
		p.putGrant(phase, w.AccessGrant)
	}
	for _, g := range have {
		was := g
		w.Name, g.Waits, g.Unasked = cmp.Or(w.Name, g.Name), false, false
		if g.Until, g.Create = w.Until, w.Create || (g.Create && !p.wish.OnlyAdds); (g.Until.Equal(was.Until) || (w.keepsEnd && !grants.HasEnded(was))) && g.Create == was.Create {
			continue
		}
		if err := p.mayChange(was); err != nil {
			return err
		}
		if w.changes = true; reach.EndsBefore(g.Until, was.Until) {
			p.putGrant(removingGrants, g)
		} else {
			p.putGrant(phase, g)
		}
	}
	return nil
}

// freeName returns a name, perhaps with a number, that no grant or invitation has or had at the beginning.
func (p *Plan) freeName(base string) string {
	base = base[:min(len(base), segment.MaxName-len("-1000"))]
	taken := grants.ByName(p.next.AccessConfig)
	maps.Copy(taken, grants.ByName(p.was.AccessConfig))
	for _, i := range p.was.Invitations {
		taken[i.Name] = i.Grant
	}
	for name, n := base, 2; ; name, n = fmt.Sprintf("%s-%d", base, n), n+1 {
		if _, is := taken[name]; !is {
			return name
		}
	}
}

// mayChange refuses to change a grant that is somebody else's.
func (p *Plan) mayChange(g client.AccessGrant) error {
	switch {
	case slices.ContainsFunc(p.was.Terraforms.GetGrants(), func(x *controlpb.Grant) bool { return x.GetName() == g.Name }):
		return Defeated{fmt.Errorf("the grant %s, which lets %s %s, is Terraform's: change it there first. This removes it at once: isthmus grant delete %[1]s", g.Name, g.Group, reach.Allows(g))}
	case !p.was.Rights.Decides(g.Share):
		return Defeated{fmt.Errorf("the grant %s lets %s %s, and only an admin or an owner of that share can change it", g.Name, g.Group, reach.Allows(g))}
	}
	return nil
}

func describeGrant(g client.AccessGrant) string {
	return fmt.Sprintf("%s: %s may %s %s", g.Name, g.Group, reach.Allows(g), partners.Until(g.Until))
}

func (p *Plan) putGrant(phase int, g client.AccessGrant) {
	p.assume(p.Facts().WithGrants(g))
	p.changeGrant(phase, "put the grant "+describeGrant(g), g.Name, g.Put(), func() { p.seen[g.Name] = g })
}

func (p *Plan) removeGrant(g client.AccessGrant) error {
	if !slices.ContainsFunc(p.grantsFor(g), func(x client.AccessGrant) bool { return x.Name == g.Name }) {
		return nil
	}
	if err := p.mayChange(g); err != nil {
		return err
	}
	p.touched[roleUse{g.Share, g.Access}] = true
	p.dropGrant(removingGrants, g)
	return nil
}

func (p *Plan) dropGrant(phase int, g client.AccessGrant) {
	f := p.Facts().WithoutGrant(g.Name)
	f.Offers = slices.DeleteFunc(slices.Clone(f.Offers), func(x client.AccessGrant) bool { return x.Name == g.Name })
	p.assume(f)
	change := &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: g.Name}}
	p.changeGrant(phase, "delete the grant "+describeGrant(g), g.Name, change, func() { delete(p.seen, g.Name) })
}

func (p *Plan) changeGrant(phase int, text, name string, change *controlpb.WallChange, done func()) {
	p.changed = append(p.changed, name)
	p.add(phase, setup.Step{Text: text, Commands: setup.ChangesAccess(change), Run: func() error {
		err := p.within(func(ctx context.Context) error {
			return p.O.Client.ChangeIfUnchanged(ctx, "change grant "+name, change, p.expected())
		})
		if err == nil {
			done()
		}
		return err
	}})
}
