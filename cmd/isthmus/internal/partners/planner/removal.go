package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/partners"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
)

// remove ends the partner's access to a topic or a share.
func (p *Plan) remove(ctx context.Context, r Removal) error {
	if source, _, isCopy := p.sourceOf(r.Topic); isCopy {
		r.Topic = source
	}
	t, exists := p.was.Topic(r.Topic)
	what, sources := "topic", []string{r.Topic}
	if r.Topic == "" {
		_, exists = p.was.Share(r.Share)
		what, sources = "share", p.sourcesAround(r.Share)
	}
	name, share, removed := cmp.Or(r.Topic, r.Share), cmp.Or(t.Share, r.Share), p.grantsOf(r)
	switch {
	case len(removed) > 0:
	case !exists && !p.wish.Declared && !slices.ContainsFunc(p.was.Reach.Mirrors, func(m mirrortext.Mirror) bool { return m.Source == name }):
		var known []string
		for _, x := range p.Before.Topics {
			known = append(known, cmp.Or(x.Name, x.Share))
		}
		return errors.New(p.O.Sight(ctx).Missing(what, name, known))
	case exists && !p.was.Rights.Decides(share):
		return fmt.Errorf("revoking access to %s %s needs a binding with admin, or own %s", what, name, share)
	}
	for _, g := range removed {
		if err := p.removeGrant(g); err != nil {
			return err
		}
	}
	for _, access := range grants.NamedRoles {
		if r.Access == access || (r.Access == "" && (r.Topic == "" || access != grants.Jobs)) {
			p.touched[roleUse{share, access}] = true
		}
	}
	p.touchMirrorShares()
	for _, source := range sources {
		if err := p.deleteMirrors(ctx, source, ""); err != nil {
			return err
		}
	}
	return nil
}

// grantsOf returns the partner's grants that a removal names.
func (p *Plan) grantsOf(r Removal) (all []client.AccessGrant) {
	missing := p.sourcesOfMissingMirrors(r.Share)
	for _, x := range p.Before.Topics {
		named := r.Topic != "" && !x.Grant.Prefix && (x.Name == r.Topic || x.Grant.Topic == r.Topic || p.lacksMirror(x.Grant, r.Topic))
		inShare := x.Share == r.Share || x.Grant.Share == r.Share || slices.ContainsFunc(missing, func(source string) bool { return p.lacksMirror(x.Grant, source) })
		if (named || (r.Topic == "" && inShare)) && (r.Access == "" || r.Access == x.Grant.Access) {
			all = append(all, x.Grant)
		}
	}
	for _, g := range grants.WithOffers(p.was.AccessConfig) {
		if g.Group == p.wish.Group && r.Topic == "" && g.Share == r.Share && !partners.IsTerm(g) {
			all = append(all, g)
		}
	}
	return all
}

// sourcesAround returns the sources of the mirrors that are in a share, or come from it.
func (p *Plan) sourcesAround(share string) (sources []string) {
	sources = p.sourcesOfMissingMirrors(share)
	for _, m := range p.was.Reach.Mirrors {
		if m.SourceShare == share || (m.SourceShare != "" && m.Share == share && p.isPartners(m)) {
			sources = append(sources, m.Source)
		}
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}

// sourcesOfMissingMirrors returns a share's topics for whose mirror the partner has a grant, although that mirror doesn't exist.
func (p *Plan) sourcesOfMissingMirrors(share string) (sources []string) {
	for _, x := range p.Before.Topics {
		source := strings.TrimSuffix(x.Grant.Topic, "-"+x.Grant.Share)
		if t, exists := p.was.Topic(source); exists && t.Share == share && p.lacksMirror(x.Grant, source) {
			sources = append(sources, source)
		}
	}
	return sources
}

// touchMirrorShares has the plan look at the partner's roles in shares that have only mirrors. Once a mirror is deleted, nothing else shows
// where it was.
func (p *Plan) touchMirrorShares() {
	for _, s := range p.was.Shares {
		for _, r := range s.Roles {
			if r.Group == p.wish.Group && r.Role != control.RoleProduce && r.Role != grants.Jobs && p.hasOnlyMirrors(s.Name) {
				p.touched[roleUse{s.Name, r.Role}] = true
			}
		}
	}
}
