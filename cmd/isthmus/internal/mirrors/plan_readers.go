package mirrors

import (
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// hasRecords reports whether a group's agents can read a share already.
func (c *cluster) hasRecords(group, share string) bool {
	return c.needsNoGrant(share) || slices.ContainsFunc(c.Grants, func(g client.AccessGrant) bool {
		return g.Group == group && g.Share == share && (g.Access == grants.Fetch || g.Access == grants.Jobs) && !grants.HasEnded(g)
	})
}

// checkDefaults refuses to open records through a group or share that the user hasn't named. A note would come too late in scripts and
// in the console.
func (p *Plan) checkDefaults(c *cluster) error {
	for _, m := range p.mirrors {
		// The only group with the role may be a partner's, which brings in topics of its own Kafka.
		group := m.GetSettings().GetGroup()
		if !c.Open && p.order.Settings.GetGroup() == "" && m.sourceShare != "" && !c.hasRecords(group, m.sourceShare) && !c.fillsAlone(group, m.sourceShare) {
			return fmt.Errorf("to copy %s, the agents of group %s would get to read the whole share %s: if they may, give %s %[2]s", m.source(), group, m.sourceShare, p.groupFlag())
		}
	}
	if !p.order.unnamedShare {
		return nil
	}
	if use := p.otherUse(c); use != "" {
		return fmt.Errorf("share %s %s: name a new share with --mirror-share, or give --mirror-share %[1]s to use it anyway", p.share.Name, use)
	}
	return nil
}

// otherUse says why the mirrors' share is not their reader's alone, or nothing.
func (p *Plan) otherUse(c *cluster) string {
	if name := p.otherTopic(c); name != "" && !c.hasRecords(p.order.Reader, p.share.Name) {
		return fmt.Sprintf("has the topic %s, which the agents of group %s could then read too", name, p.order.Reader)
	}
	for _, m := range p.mirrors {
		if m.exists {
			continue
		}
		for _, g := range grants.WithOffers(c.AccessConfig) {
			if m.readBy(g) && g.Group != p.order.Reader && g.Group != m.GetSettings().GetGroup() && !c.hasRecords(g.Group, m.sourceShare) {
				return fmt.Sprintf("is read by group %s, which would get %s too", g.Group, m.source())
			}
		}
		for _, b := range c.Bindings {
			if slices.Contains(b.Own, p.share.Name) && !slices.Contains(b.Own, m.sourceShare) && !slices.Contains(c.rights.Bindings, b.Name) {
				return fmt.Sprintf("is owned by the people of binding %s, who could pass %s on", b.Name, m.source())
			}
		}
	}
	return ""
}

// otherTopic returns the first topic of the mirrors' share that is none of them, or nothing.
func (p *Plan) otherTopic(c *cluster) string {
	names := p.Names()
	for _, name := range slices.Sorted(maps.Keys(c.shareOf)) {
		if c.shareOf[name] == p.share.Name && !slices.Contains(names, name) {
			return name
		}
	}
	return ""
}

// readBy reports whether a grant opens the mirror to agents or query engines.
func (m planned) readBy(g client.AccessGrant) bool {
	return g.Share == m.GetShare() && !grants.HasEnded(g) && (g.Access == grants.Fetch || (g.Access == grants.Table && grants.Covers(g, m.GetTopic())))
}

// noteReaders says who gets the records at once, and from whom the mirror hides nothing.
func (p *Plan) noteReaders(c *cluster) {
	reads := func(g client.AccessGrant, share string) bool {
		return g.Share == share && g.Access == grants.Fetch && !grants.HasEnded(g)
	}
	p.noteUndone(c)
	all, readers := slices.Concat(c.Grants, p.kept), []string{p.order.Reader}
	for _, g := range all {
		if slices.ContainsFunc(p.mirrors, func(m planned) bool { return m.readBy(g) }) {
			readers = append(readers, g.Group)
		}
	}
	if name := p.otherTopic(c); p.order.Reader != "" && name != "" {
		p.note("the agents of group %s can also read the other topics of share %s, such as %s", p.order.Reader, p.share.Name, name)
	}
	if c.needsNoGrant(p.share.Name) {
		p.note("access is not enforced, so every group can read mirrors in share %s (isthmus grant enforce changes that)", p.share.Name)
	}
	for _, m := range p.mirrors {
		if c.needsNoGrant(m.sourceShare) {
			p.note("access is not enforced, so every group can read the sources too (isthmus grant enforce changes that)")
		}
		for _, group := range readers {
			switch at := slices.IndexFunc(all, func(g client.AccessGrant) bool { return g.Group == group && reads(g, m.sourceShare) }); {
			case group == m.GetSettings().GetGroup():
			case at >= 0:
				p.note("group %s can read both shares, so the mirror hides nothing of %s from it (isthmus grant delete %s changes that)", group, m.sourceShare, all[at].Name)
			case group != p.order.Reader && !m.exists:
				p.note("group %s reads share %s, so it gets the mirrored records", group, p.share.Name)
			}
		}
	}
}
