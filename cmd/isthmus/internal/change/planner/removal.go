package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// remove ends the partner's access to a topic or a share.
func (p *Plan) remove(ctx context.Context, r Removal) error {
	if at := slices.IndexFunc(p.Before.Topics, func(x partners.Topic) bool { return r.Grant != "" && x.Grant.Name == r.Grant }); at >= 0 {
		x := p.Before.Topics[at]
		if err := p.removeGrant(x.Grant); err != nil || !x.IsCopy() || x.Mirror.Share != mirrortext.ShareFor(p.wish.Group) {
			return err
		}
		p.deleteMirrors(x.Name, "")
		return nil
	}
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
		p.deleteMirrors(source, "")
	}
	return nil
}

// grantsOf returns the partner's grants that a removal names.
func (p *Plan) grantsOf(r Removal) (all []client.AccessGrant) {
	for _, x := range p.Before.Topics {
		named := r.Topic != "" && !x.Grant.Prefix && (x.Name == r.Topic || x.Grant.Topic == r.Topic || SourceOfMissingMirror(p.was, x.Grant) == r.Topic)
		inShare := r.Topic == "" && (x.Share == r.Share || x.Grant.Share == r.Share || p.isMissingAround(x.Grant, r.Share))
		if (named || inShare) && (r.Access == "" || r.Access == x.Grant.Access) {
			all = append(all, x.Grant)
		}
	}
	for _, g := range grants.WithOffers(p.was.AccessConfig) {
		inShare := g.Group == p.wish.Group && r.Topic == "" && g.Share == r.Share
		if inShare && !partners.IsTerm(g) && (r.Access == "" || r.Access == g.Access) {
			all = append(all, g)
		}
	}
	return all
}

// sourcesAround returns the sources of the mirrors that are in a share, or come from it.
func (p *Plan) sourcesAround(share string) (sources []string) {
	for _, m := range p.was.Reach.Mirrors {
		if m.SourceShare == share || (m.SourceShare != "" && m.Share == share && p.isPartners(m)) {
			sources = append(sources, m.Source)
		}
	}
	for _, x := range p.Before.Topics {
		if p.isMissingAround(x.Grant, share) {
			sources = append(sources, SourceOfMissingMirror(p.was, x.Grant))
		}
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}

// touchMirrorShares has the plan look at the partner's roles in shares that have only mirrors. Once a mirror is deleted, nothing else shows
// where it was.
func (p *Plan) touchMirrorShares() {
	isPlain := func(name string) bool { _, mirrored := p.was.Reach.Mirror(name); return !mirrored }
	for _, s := range p.was.Shares {
		for _, r := range s.Roles {
			if r.Group == p.wish.Group && r.Role != controlpb.RoleProduce && r.Role != grants.Jobs && !slices.ContainsFunc(p.was.TopicsIn(s.Name), isPlain) {
				p.touched[roleUse{s.Name, r.Role}] = true
			}
		}
	}
}
