package reconcile

import (
	"cmp"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// partsIndex finds the parts of a partner's topic: the objects that the planner creates for it. Plain entries could name them too.
type partsIndex struct {
	forTopic map[[3]string][]id // the grants, by group, access and topic
	ofShare  map[string][]id    // its roles, and the grants to maintain it
	joined   map[string][]id    // by group: the bindings that isthmus join has made
}

func (c *Cluster) indexParts(w client.AccessConfig) partsIndex {
	x := partsIndex{map[[3]string][]id{}, map[string][]id{}, map[string][]id{}}
	altered := map[string]bool{}
	for _, b := range w.Bindings {
		if _, invited := slices.BinarySearch(c.Files.GetInvitedBindings(), b.Name); invited {
			group := cmp.Or(append([]string{b.Group}, b.Member...)...)
			x.joined[group], altered[group] = append(x.joined[group], id{bindingKind, b.Name}), altered[group] || !isAsJoined(b)
		}
	}
	maps.DeleteFunc(x.joined, func(group string, _ []id) bool { return altered[group] })
	for _, g := range w.Grants {
		if key := [3]string{g.Group, g.Access, g.Topic}; g.Access == grants.Jobs {
			x.ofShare[g.Share] = append(x.ofShare[g.Share], id{grantKind, g.Name})
		} else if !g.Prefix {
			x.forTopic[key] = append(x.forTopic[key], id{grantKind, g.Name})
		}
	}
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			x.ofShare[s.Name] = append(x.ofShare[s.Name], roleID(s.Name, r.Group, r.Role))
		}
	}
	return x
}

// isAsJoined reports whether a binding says no more than a new one of isthmus join would.
func isAsJoined(b client.Binding) bool {
	hasRights := b.Admin || b.View || b.Catalog || len(b.Own) > 0 || len(b.Member) > 1
	hasLimits := b.MaxAgents != 0 || len(b.Shares) > 0
	return !hasRights && !hasLimits && (b.Group == "" || slices.Equal(b.IDPrefixes, []string{b.Group + "-"}))
}

func (x partsIndex) of(t partners.Topic) []id {
	g, m := t.Grant, t.Mirror
	all := append([]id{{grantKind, g.Name}, {groupKind, g.Group}, roleID(g.Share, g.Group, g.Access)}, x.joined[g.Group]...)
	if t.IsCopy() && g.Access == grants.Table {
		return append(all, id{tableKind, m.Topic})
	}
	if !t.IsCopy() || g.Access != grants.Fetch {
		return all
	}
	all = slices.Concat(all, []id{{topicKind, m.Topic}}, x.forTopic[[3]string{m.Group, grants.Fetch, m.Source}], x.forTopic[[3]string{m.Group, controlpb.RoleProduce, m.Topic}])
	if m.Share == mirrortext.ShareFor(g.Group) {
		all = slices.Concat(all, []id{{shareKind, m.Share}}, x.ofShare[m.Share])
	}
	return all
}

// isPlain reports whether entries of grants have taken a partner's topic over.
func (x *partnerTopic) isPlain(named map[id]bool) bool {
	return len(x.terms) > 0 && !slices.ContainsFunc(x.terms, func(t partners.Topic) bool { return !named[id{grantKind, t.Grant.Name}] })
}

// partsOfPartners returns the parts about which the planner decides, each with its partner's topic or group.
func (p *Plan) partsOfPartners(named map[id]bool) map[id]id {
	all := map[id]id{}
	joined := p.cluster.indexParts(p.cluster.AccessConfig).joined
	for _, c := range p.named { // an export leaves these bindings out, also beside plain entries
		if g, is := c.wanted.(*group); is && g.Account != nil && !g.Omits("account") {
			for _, b := range joined[g.Name] {
				all[b] = g.id()
			}
		}
	}
	for _, x := range allOf[*partnerTopic](p.after) {
		if named[x.id()] || (p.labels.isOurs(x) && !x.isPlain(named)) {
			for _, part := range x.parts {
				all[part] = x.id()
			}
		}
	}
	return all
}
