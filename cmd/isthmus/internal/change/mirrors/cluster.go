package mirrors

import (
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Cluster is a reading of a cluster, or what some changes would make of it. They alter the access config, Reach, and what the methods return.
type Cluster struct {
	reading.Cluster

	// Clusters share these maps, so a change needs a copy.
	shareOf map[string]string // by topic
	topics  map[string]topic.Topic
	mirrors map[string]*mirrorpb.Status
	formats *formats
	tables  *map[string]bool // the topics that have one. It is read when it is first needed
}

// Look reads what a plan for mirrors needs, and further parts.
func Look(ctx context.Context, o *cli.Operator, further ...reading.Part) (*Cluster, error) {
	r, err := reading.Of(ctx, o.Client, reading.Mirrors)
	if err != nil {
		return nil, err
	}
	return From(ctx, r, further...)
}

// From is Look for a caller who has read some parts already.
func From(ctx context.Context, r reading.Cluster, further ...reading.Part) (*Cluster, error) {
	if err := r.Need(ctx, append([]reading.Part{reading.Mirrors, reading.Reach, reading.Rights, reading.Status, reading.Topics}, further...)...); err != nil {
		return nil, err
	}
	c := &Cluster{Cluster: r, shareOf: map[string]string{}, topics: map[string]topic.Topic{}, mirrors: map[string]*mirrorpb.Status{}}
	c.formats, c.tables = newFormats(), new(map[string]bool)
	c.Rights.Admin = c.Rights.Admin || c.Open
	for _, s := range r.Mirrors.GetMirrors() {
		c.mirrors[s.GetTopic()] = s
	}
	for _, t := range r.Topics {
		c.shareOf[t.Name], c.topics[t.Name] = t.Share, t
	}
	return c, nil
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
	return slices.ContainsFunc(c.Status.Agents, func(a client.Agent) bool { return a.Group == group && slices.Contains(a.Roles, role) })
}

// Topic returns the topic with a name.
func (c *Cluster) Topic(name string) (topic.Topic, bool) {
	t, found := c.topics[name]
	return t, found
}

// HasTable reports whether a topic had a table when the cluster was read.
func (c *Cluster) HasTable(ctx context.Context, o *cli.Operator, name string) (bool, error) {
	if *c.tables == nil {
		all, err := o.Client.Tables(ctx)
		if err != nil {
			return false, err
		}
		*c.tables = map[string]bool{}
		for _, t := range all {
			(*c.tables)[t.Topic] = true
		}
	}
	return (*c.tables)[name], nil
}

// Mirror returns the mirror with a name, without its partitions, or nil.
func (c *Cluster) Mirror(name string) *mirrorpb.Status { return c.mirrors[name] }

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

// SharesOfTopics yields the name and the share of each topic.
func (c *Cluster) SharesOfTopics() iter.Seq2[string, string] { return maps.All(c.shareOf) }

// Only returns the cluster with other access, and only some of its topics.
func (c *Cluster) Only(f reach.Facts, names []string) *Cluster {
	part := *c
	part.shareOf, part.topics, part.mirrors = map[string]string{}, map[string]topic.Topic{}, map[string]*mirrorpb.Status{}
	for _, name := range names {
		part.shareOf[name], part.topics[name] = c.shareOf[name], c.topics[name]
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
	if len(more) > 0 {
		next.shareOf, next.topics = maps.Clone(c.shareOf), maps.Clone(c.topics)
	}
	for _, t := range more {
		next.shareOf[t.Name], next.topics[t.Name] = t.Share, t
	}
	return &next
}

// Without returns the cluster as it will be after a mirror was deleted.
func (c *Cluster) Without(mirror string) *Cluster {
	next := c.With(c.Reach.WithoutMirror(mirror))
	next.shareOf, next.topics, next.mirrors = maps.Clone(c.shareOf), maps.Clone(c.topics), maps.Clone(c.mirrors)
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
	next.shareOf, next.mirrors = maps.Clone(c.shareOf), maps.Clone(c.mirrors)
	for _, m := range p.mirrors {
		if !m.exists {
			next.shareOf[m.GetTopic()] = m.GetShare()
			next.mirrors[m.GetTopic()] = &mirrorpb.Status{Topic: m.GetTopic(), Share: m.GetShare(), Mirror: &mirrorpb.Mirror{Settings: m.GetSettings()}}
		}
	}
	return next
}
