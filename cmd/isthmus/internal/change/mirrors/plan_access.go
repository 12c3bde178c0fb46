package mirrors

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Role is a group's role at the bucket of a share.
type Role struct {
	Share  string `json:"share"`
	Group  string `json:"group"`
	Access string `json:"access"`
	setup.BucketRoleResult
}

// Use returns what the role is for.
func (r Role) Use() bucketroles.Use {
	return bucketroles.Use{Share: r.Share, Group: r.Group, Access: r.Access}
}

// planAccess plans the grants and bucket roles that are missing.
func (p *Plan) planAccess(c *Cluster) error {
	for _, m := range p.mirrors {
		group := m.GetSettings().GetGroup()
		p.needToCopy(c, m)
		// Its clients may read what the group has copied, unless that would open anything else to its agents.
		if !m.exists && p.order.Reader == "" && c.Runs(group, grants.Fetch) && c.fillsAlone(group, p.share.Name) {
			p.need(c, group, grants.Fetch, p.share.Name, m.GetTopic())
		}
	}
	if p.order.JobsGroup != "" {
		p.need(c, p.order.JobsGroup, grants.Jobs, p.share.Name, "")
		return nil
	}
	workers := c.workersOf(p.share.Name)
	for _, group := range workers {
		p.need(c, group, grants.Jobs, p.share.Name, "")
	}
	if len(workers) > 0 {
		return nil
	}
	if slices.ContainsFunc(p.mirrors, func(m planned) bool { return !m.exists }) {
		if err := c.CheckWorkers(p.share.Name); err != nil {
			return err
		}
	}
	p.note("no group maintains share %s, so nothing there is merged or erased: isthmus grant create --group GROUP --access jobs --share '*'", p.share.Name)
	return nil
}

// gives reports whether a grant is for a share, or will be copied into it when the share is created.
func (c *Cluster) gives(g client.AccessGrant, share string) bool {
	if g.Share != controlpb.AllShares {
		return g.Share == share
	}
	_, exists := c.Share(share)
	return !exists
}

// workersOf returns the groups that do the jobs of a share, which may be new.
func (c *Cluster) workersOf(share string) (groups []string) {
	for _, g := range c.Grants {
		if g.Access == grants.Jobs && !grants.HasEnded(g) && c.gives(g, share) && !slices.Contains(groups, g.Group) {
			groups = append(groups, g.Group)
		}
	}
	return groups
}

// CheckWorkers returns an error if the cluster has workers, and none of them gets a share. Nothing there would be merged or erased.
func (c *Cluster) CheckWorkers(share string) error {
	if len(c.workersOf(share)) > 0 {
		return nil
	}
	var group string
	for _, g := range c.Grants {
		if g.Access == grants.Jobs && !grants.HasEnded(g) && (group == "" || g.Share == topic.DefaultShare) {
			group = g.Group
		}
	}
	for _, a := range c.Status.Agents {
		if group == "" && slices.Contains(a.Roles, grants.Jobs) {
			group = a.Group
		}
	}
	if group == "" {
		return nil
	}
	where := "'*'"
	if slices.ContainsFunc(c.Grants, func(g client.AccessGrant) bool {
		return g.Group == group && g.Access == grants.Jobs && g.Share == controlpb.AllShares
	}) {
		where = share // somebody has deleted the copy
	}
	return fmt.Errorf("no worker gets share %s, so nothing there would be merged or erased. An admin gives it to the workers, and you try again:\n"+
		"  isthmus grant create --group %s --access jobs --share %s", share, group, where)
}

func (p *Plan) needToCopy(c *Cluster, m planned) {
	group := m.GetSettings().GetGroup()
	if m.sourceShare != "" {
		p.need(c, group, grants.Fetch, m.sourceShare, m.GetSource())
		if w := (reach.Way{Because: c.Reach.Opens(group, m.sourceShare)}); w.Because != "" && !c.hasRecords(group, m.sourceShare, m.source()) {
			p.note("the agents of group %s can then read the whole share %s, because %s", group, m.sourceShare, w.Reason())
		}
	}
	p.need(c, group, controlpb.RoleProduce, m.GetShare(), m.GetTopic())
}

// fillsAlone reports whether all topics of a share are mirrors that a group copies.
func (c *Cluster) fillsAlone(group, share string) bool {
	for name, in := range c.shareOf {
		if in == share && c.mirrors[name].GetMirror().GetSettings().GetGroup() != group {
			return false
		}
	}
	return true
}

// need plans a grant and its bucket role, unless the group has them.
func (p *Plan) need(c *Cluster, group, access, share, name string) {
	covers := func(g client.AccessGrant) bool {
		return g.Group == group && g.Access == access && c.gives(g, share) && reach.Covers(g, name) && !g.Unasked && !grants.HasEnded(g)
	}
	at := slices.IndexFunc(c.Grants, covers)
	switch {
	case slices.ContainsFunc(p.grants, covers):
	case at < 0:
		p.grants = append(p.grants, p.named(c, client.AccessGrant{Group: group, Access: access, Share: share, Topic: name}))
	case !slices.ContainsFunc(c.Grants, func(g client.AccessGrant) bool { return covers(g) && g.Until.IsZero() }):
		p.note("the mirror needs grant %s, which expires on %s", c.Grants[at].Name, words.LastDay(c.Grants[at].Until))
	}
	own := slices.DeleteFunc(slices.Clone(c.Bindings), func(b client.Binding) bool { return b.Group != group })
	if len(own) > 0 && !slices.ContainsFunc(own, func(b client.Binding) bool { return len(b.Shares) == 0 || slices.Contains(b.Shares, share) }) {
		p.note("group %s can't use share %s until you run: isthmus binding alter %s --shares %s,%[2]s", group, share, own[0].Name, strings.Join(own[0].Shares, ","))
	}
	s, ok := c.Share(share)
	if !ok {
		s = p.share
	}
	switch role := (Role{Share: share, Group: group, Access: access}); {
	case c.Open || !shares.AtCloud(s) || slices.Contains(p.roles, role):
	case slices.ContainsFunc(s.Roles, func(r client.ShareRole) bool { return r.Group == group && r.Role == access }):
	case at >= 0 && len(s.Roles) == 0 && !c.fillsAlone(group, share): // the share is in use with the agents' own credentials
	case at >= 0 && (c.Grants[at].Share == controlpb.AllShares || c.Grants[at].CopyOf != "") && !c.hasRoleAt(group, s): // as is the whole bucket
	default:
		p.roles = append(p.roles, role)
	}
}

// hasRoleAt reports whether a group's agents use a role for some share in the bucket of another.
func (c *Cluster) hasRoleAt(group string, share client.Share) bool {
	return slices.ContainsFunc(c.Shares, func(s client.Share) bool {
		own := func(r client.ShareRole) bool { return r.Group == group && r.Role != grants.Table && r.ARN != "" }
		return slices.ContainsFunc(s.Roles, own) && shares.SameBucket(s, share)
	})
}

// named gives a grant a name that is free, or that an earlier run has given it.
func (p *Plan) named(c *Cluster, g client.AccessGrant) client.AccessGrant {
	return grants.Named(g, slices.Concat(c.Grants, c.Offers, p.grants))
}

func existing(s *mirrorpb.Status, settings *mirrorpb.Settings) planned {
	from := s.GetMirror().GetSource()
	return planned{&controlpb.CreateMirror{Topic: s.GetTopic(), Share: s.GetShare(), Kafka: from.GetKafka(), Source: from.GetTopic(), Settings: settings}, from.GetShare(), true}
}

// PrepareGroup plans what another group needs to take mirrors over. implied is Order.GroupImplied.
func PrepareGroup(ctx context.Context, o *cli.Operator, all []*mirrorpb.Status, group string, implied bool) (*Plan, error) {
	c, err := Look(ctx, o)
	if err != nil {
		return nil, err
	}
	p := &Plan{order: Order{Settings: &mirrorpb.Settings{Group: group}, GroupImplied: implied}}
	for _, s := range all {
		m := existing(s, p.order.Settings)
		if err := c.mayAlter(s, m); err != nil {
			return nil, err
		}
		if _, err := p.copier(c, m.GetKafka()); err != nil {
			return nil, err
		}
		if err := p.checkCopier(c, m); err != nil {
			return nil, err
		}
		p.needToCopy(c, m)
	}
	return p, p.checkEncryption(ctx, o, c)
}
