package mirrors

import (
	"context"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Cluster is what the caller sees of one.
type Cluster struct {
	client.AccessConfig
	Rights client.Rights
	Reach  *reach.Map

	agents    []client.Agent
	listed    *controlpb.ListMirrorsResponse
	groups    []*controlpb.MirrorGroup
	shareOf   map[string]string // by topic
	compacted map[string]bool
	topics    map[string]topic.Topic
	mirrors   map[string]*mirrorpb.Status
}

// Look reads the cluster.
func Look(ctx context.Context, o *cli.Operator) (*Cluster, error) {
	listed, err := o.Client.ListMirrors(ctx, "")
	o.Answered()
	if err != nil {
		return nil, err
	}
	c := &Cluster{listed: listed, groups: listed.GetGroups(), shareOf: map[string]string{}, compacted: map[string]bool{}, mirrors: map[string]*mirrorpb.Status{}}
	for _, s := range listed.GetMirrors() {
		c.mirrors[s.GetTopic()] = s
	}
	if c.AccessConfig, err = o.Client.AccessConfig(ctx); err != nil {
		return nil, err
	}
	c.Reach = reach.From(c.AccessConfig, mirrortext.OfAll(listed.GetMirrors()), time.Now()).Map()
	if c.Rights, err = o.Client.Rights(ctx); err != nil {
		return nil, err
	}
	if c.Open {
		c.Rights.Admin = true
	}
	status, err := o.Client.Status(ctx)
	if err != nil {
		return nil, err
	}
	c.agents = status.Agents
	found, err := o.Client.Topics(ctx, topic.Query{All: true})
	c.topics = map[string]topic.Topic{}
	for _, f := range found {
		if !f.Topic.Internal {
			c.shareOf[f.Topic.Name], c.compacted[f.Topic.Name] = f.Topic.Share, f.Topic.Config.Cleanup.Keyed()
			c.topics[f.Topic.Name] = f.Topic
		}
	}
	return c, err
}

// Share returns the share with a name.
func (c *Cluster) Share(name string) (client.Share, bool) {
	if i := slices.IndexFunc(c.Shares, func(s client.Share) bool { return s.Name == name }); i >= 0 {
		return c.Shares[i], true
	}
	return client.Share{}, false
}

// Runs reports whether an agent of a group runs with a role, as far as the caller sees.
func (c *Cluster) Runs(group, role string) bool {
	return slices.ContainsFunc(c.agents, func(a client.Agent) bool { return a.Group == group && slices.Contains(a.Roles, role) })
}

// Topic returns the topic with a name.
func (c *Cluster) Topic(name string) (topic.Topic, bool) {
	t, found := c.topics[name]
	return t, found
}

// TopicsIn returns the sorted names of a share's topics.
func (c *Cluster) TopicsIn(share string) (names []string) {
	for name, in := range c.shareOf {
		if in == share {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Topics yields the name and the share of each topic.
func (c *Cluster) Topics() iter.Seq2[string, string] { return maps.All(c.shareOf) }

// Only returns the cluster with other access, and only some of its topics.
func (c *Cluster) Only(f reach.Facts, names []string) *Cluster {
	part := *c
	part.shareOf, part.compacted, part.topics, part.mirrors = map[string]string{}, map[string]bool{}, map[string]topic.Topic{}, map[string]*mirrorpb.Status{}
	for _, name := range names {
		part.shareOf[name], part.compacted[name], part.topics[name] = c.shareOf[name], c.compacted[name], c.topics[name]
		if s, is := c.mirrors[name]; is {
			part.mirrors[name] = s
		}
	}
	return part.With(f)
}

// With returns the cluster as it will be with other access, and with further or changed topics.
func (c *Cluster) With(f reach.Facts, more ...topic.Topic) *Cluster {
	next := *c
	next.AccessConfig, next.Reach = f.AccessConfig, f.Map()
	next.shareOf, next.compacted, next.topics, next.mirrors = maps.Clone(c.shareOf), maps.Clone(c.compacted), maps.Clone(c.topics), maps.Clone(c.mirrors)
	for _, t := range more {
		next.shareOf[t.Name], next.compacted[t.Name], next.topics[t.Name] = t.Share, t.Config.Cleanup.Keyed(), t
	}
	return &next
}

// Without returns the cluster as it will be after a mirror was deleted.
func (c *Cluster) Without(mirror string) *Cluster {
	next := c.With(c.Reach.WithoutMirror(mirror))
	delete(next.shareOf, mirror)
	delete(next.topics, mirror)
	delete(next.mirrors, mirror)
	return next
}

// After returns the cluster as it will be after a plan. The plan's reader has no grants yet.
func (c *Cluster) After(p *Plan) *Cluster {
	f := p.change(c.Reach.Facts)
	if p.newShare {
		f = f.WithShares(p.share)
		for _, g := range c.Grants {
			if g.Share == controlpb.AllShares && !reach.Ended(g, f.Now) { // the control plane copies it
				g.Name, g.Share, g.CopyOf = g.Name+"@"+p.share.Name, p.share.Name, g.Name
				f = f.WithGrants(g)
			}
		}
	}
	for _, r := range p.roles {
		f = f.WithRole(r.Share, client.ShareRole{Group: r.Group, Role: r.Access})
	}
	next := c.With(f)
	for _, m := range p.mirrors {
		if !m.exists {
			next.shareOf[m.GetTopic()] = m.GetShare()
			next.mirrors[m.GetTopic()] = &mirrorpb.Status{Topic: m.GetTopic(), Share: m.GetShare(), Mirror: &mirrorpb.Mirror{Settings: m.GetSettings()}}
		}
	}
	return next
}
