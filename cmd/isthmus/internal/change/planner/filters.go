package planner

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// checkKeptFilters refuses the whole of a topic beside a filter that stays. The control plane would too, but only after the question.
func (p *Plan) checkKeptFilters(context.Context) error {
	for _, x := range partners.Of(p.next.Partners(), p.wish.Group).Topics {
		if !x.IsCopy() || x.Mirror.Filter == nil || x.Mirror.Group == p.wish.Group {
			continue
		}
		if p.gains(x.Share, x.Name) {
			return fmt.Errorf("%s has a filter on %s, and this would let it read the whole topic. To remove the filter: "+
				"isthmus invite create %[1]s --topic %[2]s --widen-filters", p.wish.Group, x.Name)
		}
	}
	return nil
}

// noteFormerFilters compares the plan with the filters whose grants are gone, as after a revocation. The control plane no longer guards
// those, and the partner's terms don't show them.
func (p *Plan) noteFormerFilters(context.Context) error {
	group := p.wish.Group
	var taken []client.AccessGrant // an owner isn't told these
	at := slices.IndexFunc(p.was.Revocations, func(r client.Revocation) bool { return r.Group == group })
	if at >= 0 {
		taken = p.was.Revocations[at].Grants
	}
	for _, m := range p.was.Reach.Mirrors {
		reads := func(g client.AccessGrant) bool {
			return (g.Access == grants.Fetch || g.Access == grants.Table) && g.CopyOf == "" && g.Share == m.Share && reach.Covers(g, m.Topic)
		}
		had := m.Share == mirrortext.ShareFor(group) || slices.ContainsFunc(taken, reads)
		if !had || m.Filter == nil || m.SourceShare == "" || m.Group == group {
			continue
		}
		if slices.ContainsFunc(p.Before.Topics, func(x partners.Topic) bool { return reads(x.Grant) }) {
			continue
		}
		for _, next := range p.gainedFilters(m.SourceShare, m.Source) {
			p.noteFilter(m.Source, m.Filter, next.Proto())
			if at >= 0 && reach.Widens(m.Filter.Proto(), next.Proto()) != nil { // no difference shows what was added
				p.DropsFilter = true
				p.warnFirst("Before its revocation, %s got less of %s: %s.", group, m.Source, m.Filter.Short())
			}
		}
	}
	for _, g := range taken {
		source, exists := p.was.Topic(SourceOfMissingMirror(p.was, g))
		if exists && !p.Before.Revoked.IsZero() && slices.Contains(p.gainedFilters(source.Share, source.Name), nil) {
			p.Widens, p.DropsFilter = "it gets all of "+source.Name, true
			p.warnFirst("%s will get ALL of %s. Before its revocation, it got only the copy %s.", group, source.Name, g.Topic)
		}
	}
	return nil
}

// gainedFilters returns the filter of each way to a topic's records that the plan opens. It is nil for a way without one.
func (p *Plan) gainedFilters(share, name string) (all []*mirrortext.Filter) {
	if p.gains(share, name) {
		all = append(all, nil)
	}
	for _, m := range p.next.Reach.Mirrors {
		switch {
		case m.Source != name || m.SourceShare != share:
		case m.Filter == nil:
			all = append(all, p.gainedFilters(m.Share, m.Topic)...)
		case p.gains(m.Share, m.Topic):
			all = append(all, m.Filter)
		}
	}
	return all
}

// gains reports whether the plan gives the partner an access to a topic's records that it doesn't have now.
func (p *Plan) gains(share, name string) bool {
	return slices.ContainsFunc(p.wanted, func(w wantedGrant) bool {
		// A grant for all shares that is put again doesn't bring back its deleted copies.
		inShare := w.Share == share || (w.Share == controlpb.AllShares && !IsOwn(p.was.Grants, w.Group))
		if !w.changes || !inShare || w.Access == controlpb.RoleProduce || !reach.Covers(w.AccessGrant, name) {
			return false
		}
		_, has := p.was.Reach.Longest(client.AccessGrant{Group: w.Group, Access: w.Access, Share: share, Topic: name})
		return !has
	})
}
