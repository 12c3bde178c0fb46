package planner

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// An interrupted plan can leave a partner's grant for a mirror that doesn't exist, and so does isthmus mirror delete. Plans treat that grant
// as access to a copy of the source. Otherwise a removal would leave the grant, and a renewal would add the unfiltered source.

// SourceOfMissingMirror returns the topic whose mirror a grant is for, if that mirror doesn't exist. Otherwise it returns "".
func SourceOfMissingMirror(v *mirrors.Cluster, g client.AccessGrant) string {
	name, isMirrorsName := strings.CutSuffix(g.Topic, "-"+g.Share)
	if _, exists := v.Topic(g.Topic); exists || !isMirrorsName || g.Prefix || g.Access == controlpb.RoleProduce {
		return ""
	}
	// In another share than the partner's, the grant may be for a plain topic that somebody has yet to create.
	source, hasSource := v.Topic(name)
	isCopiers := func(w client.AccessGrant) bool {
		if w.Access != controlpb.RoleProduce || w.Share != g.Share || !reach.Covers(w, g.Topic) {
			return false
		}
		_, reads := v.Reach.Longest(client.AccessGrant{Group: w.Group, Access: grants.Fetch, Share: source.Share, Topic: name})
		return reads || !hasSource
	}
	if g.Share != mirrortext.ShareFor(g.Group) && !slices.ContainsFunc(v.Grants, isCopiers) {
		return ""
	}
	return name
}

// isCopy is Topic.IsCopy, also for a missing mirror.
func (p *Plan) isCopy(x partners.Topic) bool {
	return x.IsCopy() || SourceOfMissingMirror(p.was, x.Grant) != ""
}

// isMissingAround reports whether a grant is for a missing mirror that belongs in a share, or comes from it.
func (p *Plan) isMissingAround(g client.AccessGrant, share string) bool {
	name := SourceOfMissingMirror(p.was, g)
	source, exists := p.was.Topic(name)
	return name != "" && (g.Share == share || (exists && source.Share == share))
}

// dropCopiersOfMissingMirrors removes the grants to write a source's missing mirrors, apart from one that the plan creates.
func (p *Plan) dropCopiersOfMissingMirrors(source, keep string) {
	shares := []string{mirrortext.ShareFor(p.wish.Group)} // an interrupted removal may have deleted the partner's grant too
	for _, x := range p.Before.Topics {
		if SourceOfMissingMirror(p.was, x.Grant) == source && !slices.Contains(shares, x.Grant.Share) {
			shares = append(shares, x.Grant.Share)
		}
	}
	for _, share := range shares {
		name, _ := MirrorFor(client.AccessGrant{Topic: source}, share)
		if _, exists := p.was.Topic(name); !exists && name != keep {
			p.dropCopiersGrant(name, share)
		}
	}
}
