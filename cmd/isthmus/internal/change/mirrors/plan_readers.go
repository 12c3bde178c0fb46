package mirrors

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// hasRecords reports whether a group's agents can read a topic already.
func (c *Cluster) hasRecords(group, share, name string) bool {
	_, granted := c.Reach.Longest(client.AccessGrant{Group: group, Share: share, Access: grants.Fetch, Topic: name})
	w, atBucket := c.Reach.AtBucket(group, share)
	usable := c.Reach.Obstacle(group, share, grants.Fetch) != reach.Closed
	return (granted && usable) || (atBucket && w.Command == "") // a role that has outlasted its grants is no reason to give more
}

// checkDefaults refuses to open records through a group or share that the user hasn't named. A note would come too late in scripts and
// in the console.
func (p *Plan) checkDefaults(c *Cluster) error {
	for _, m := range p.mirrors {
		if err := p.checkCopier(c, m); err != nil {
			return err
		}
	}
	if !p.order.UnnamedShare {
		return nil
	}
	if use := p.otherUse(c); use != "" {
		return fmt.Errorf("share %s %s: name a new share with --mirror-share, or give --mirror-share %[1]s to use it anyway", p.share.Name, use)
	}
	return nil
}

// checkCopier refuses to open a mirror's source to a group that the user hasn't typed. The only group with the role may be a partner's,
// which brings in topics of its own Kafka.
func (p *Plan) checkCopier(c *Cluster, m planned) error {
	group, typed := m.GetSettings().GetGroup(), p.order.Settings.GetGroup() != "" && !p.order.GroupImplied
	if !c.Open && !typed && m.sourceShare != "" && !c.hasRecords(group, m.sourceShare, m.source()) && !c.fillsAlone(group, m.sourceShare) {
		return fmt.Errorf("to copy %s, the agents of group %s would get to read all of it: if they may, give %s %[2]s", m.source(), group, p.groupFlag())
	}
	return nil
}

// otherUse says why the mirrors' share is not their reader's alone, or nothing.
func (p *Plan) otherUse(c *Cluster) string {
	if name := p.otherTopic(c); name != "" && !c.hasRecords(p.order.Reader, p.share.Name, name) {
		return fmt.Sprintf("has the topic %s, which the agents of group %s could then read too", name, p.order.Reader)
	}
	offered := c.Reach.Offered()
	for _, m := range p.mirrors {
		if m.exists {
			continue
		}
		for _, group := range offered.Readers(m.GetShare(), m.GetTopic()) {
			if group != p.order.Reader && group != m.GetSettings().GetGroup() && !c.hasRecords(group, m.sourceShare, m.source()) {
				return fmt.Sprintf("is read by group %s, which would get %s too", group, m.source())
			}
		}
		for _, b := range c.Bindings {
			if slices.Contains(b.Own, p.share.Name) && !slices.Contains(b.Own, m.sourceShare) && !slices.Contains(c.Rights.Bindings, b.Name) {
				return fmt.Sprintf("is owned by the people of binding %s, who could pass %s on", b.Name, m.source())
			}
		}
	}
	return ""
}

// otherTopic returns the first topic of the mirrors' share that their reader would reach at the bucket, and isn't meant to have, or nothing.
func (p *Plan) otherTopic(c *Cluster) string {
	if c.Reach.Opens(p.order.Reader, p.share.Name) == "" {
		return ""
	}
	names := p.Names()
	for _, name := range c.TopicsIn(p.share.Name) {
		m, _ := c.Reach.Mirror(name)
		_, granted := c.Reach.Longest(client.AccessGrant{Group: p.order.Reader, Access: grants.Fetch, Share: p.share.Name, Topic: name})
		if !granted && !slices.Contains(names, name) && !slices.Contains(p.order.Sources, m.Source) {
			return name
		}
	}
	return ""
}

// WithReaders returns mirrors with the readers that isthmus access names too.
func WithReaders(o *cli.Operator, all ...mirrortext.Mirror) ([]mirrortext.Mirror, error) {
	err := o.Within(func(ctx context.Context) error {
		config, err := o.Client.AccessConfig(ctx)
		all = reach.From(config, all, time.Now()).Map().WithReaders(all...)
		return err
	})
	return all, err
}

// noteReaders says who gets the records at once.
func (p *Plan) noteReaders(c *Cluster) {
	if name := p.otherTopic(c); p.order.Reader != "" && name != "" {
		p.note("the agents of group %s can also read the other topics of share %s, such as %s", p.order.Reader, p.share.Name, name)
	}
	after := p.change(c.Reach.Facts).Map()
	for _, m := range p.mirrors {
		for _, w := range after.Ways("", m.GetShare(), m.GetTopic()) {
			source := slices.DeleteFunc(after.UnfilteredWays(w.Group, m.sourceShare, m.source()), func(x reach.Way) bool { return x.Mirrored })
			switch both := len(source) > 0; {
			case w.Mirrored || w.Group == p.order.Reader || w.Group == m.GetSettings().GetGroup() || w.Maintains:
			case both && m.GetSettings().GetFilter() == nil: // the control plane refuses a filter beside it
				p.note("group %s can read both shares, so the mirror hides nothing of %s from it: it reads that topic %s", w.Group, m.source(), source[0])
			case !m.exists:
				p.note("group %s reads share %s, so it gets the mirrored records", w.Group, p.share.Name)
			}
		}
	}
}

// change returns the facts about access after the plan.
func (p *Plan) change(f reach.Facts) reach.Facts {
	put := p.grants
	for _, m := range p.mirrors {
		if !m.exists {
			f = f.WithMirror(mirrortext.Mirror{
				Topic: m.GetTopic(), Share: m.GetShare(), Source: m.source(), SourceShare: m.sourceShare, Group: m.GetSettings().GetGroup(),
				State:  mirrortext.Following,
				Filter: mirrortext.FilterOf(m.GetSettings().GetFilter()), Start: p.order.Start.Time(),
			})
		}
	}
	return f.WithGrants(put...)
}
