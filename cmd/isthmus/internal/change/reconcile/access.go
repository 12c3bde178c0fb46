package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

const gains, loses = reach.Gains, reach.Loses

func (p *Plan) report(who, change, format string, args ...any) {
	p.Access = append(p.Access, reach.Change{Who: who, Change: change, Access: fmt.Sprintf(format, args...)})
}

// compareAccess finds who gains or loses access. state is the copy, with the changes of plain entries. What another grant or binding also gives is no
// gain and no loss, so a new name changes nothing.
func (p *Plan) compareAccess(ctx context.Context, state Copy) error {
	before, after := p.cluster.objects, maps.Clone(p.cluster.objects)
	for _, c := range p.Changes {
		if c.old != nil {
			delete(after, c.old.id())
		}
		if c.wanted != nil {
			after[c.wanted.id()] = c.wanted
		}
	}
	p.takeOffers(state, after)
	p.compareOpenness(after)
	had, has := p.factsOf(before).Map(), p.factsOf(after).Map()
	has.Offers = append(has.Offers, p.offers...)
	if sketched, err := p.sketchPartners(ctx, state, after); err != nil {
		return err
	} else if sketched != nil {
		had, has = p.partners.view.Reach, sketched
	}
	p.Access = append(p.Access, reach.Changes(had, has)...)
	p.compareNewTopics(had, has)
	p.warnOfIdleMirrors(after, had, has)
	p.compareACLs(state)
	p.comparePermits(before, after)
	p.Access = reach.Sorted(p.Access)
	return nil
}

// factsOf returns the facts about access in a world. Mirrors in shares that the caller doesn't see stay as they are.
func (p *Plan) factsOf(w world) reach.Facts {
	f := p.cluster.Reach.Facts
	f.Grants, f.Offers, f.Shares, f.Mirrors = nil, nil, nil, those(f.Mirrors, func(m mirrortext.Mirror) bool { return !isMirror(p.cluster.objects[id{topicKind, m.Topic}]) })
	for _, g := range allOf[*grant](w) {
		if g.Waits {
			f.Offers = append(f.Offers, g.Grant.Grant())
		} else {
			f.Grants = append(f.Grants, g.Grant.Grant())
		}
	}
	for _, g := range p.cluster.Grants {
		if original, stays := w[id{grantKind, g.CopyOf}].(*grant); stays && !slices.Contains(original.Except, g.Share) {
			g.Until = original.Until.Time
			f.Grants = append(f.Grants, g)
		}
	}
	for _, r := range allOf[*role](w) {
		f.Shares = append(f.Shares, client.Share{Name: r.share, Roles: []client.ShareRole{{Group: r.Group, Role: r.Role.Role, ARN: r.ARN}}})
	}
	for _, t := range those(allOf[*topicObject](w), func(t *topicObject) bool { return t.Mirror != nil }) {
		f.Mirrors = append(f.Mirrors, mirrortext.Mirror{
			Topic: t.Name, Share: t.Share, Source: t.Mirror.From, SourceShare: w.shareOf(t.Mirror.From), Group: t.Mirror.Group, Filter: mirrortext.FilterOf(t.Mirror.Filter.Proto()),
		})
	}
	return f
}

// compareNewTopics reports who gets a new topic without any change of grants, because a grant is for a prefix or a share.
func (p *Plan) compareNewTopics(before, after *reach.Map) {
	for _, c := range p.Changes {
		t, is := c.wanted.(*topicObject)
		if !is || c.Action != Create {
			continue
		}
		for _, g := range after.GrantsFor(t.Share, t.Name) {
			if _, had := before.Longest(client.AccessGrant{Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix}); had {
				p.report("group "+g.Group, gains, "%s %s, by grant %s", words.Verb(g.Access), words.Topics(t.Share, t.Name, false), g.Name)
			}
		}
	}
}

// takeOffers replaces the grants that will wait for their groups by the parts that are in effect until then.
func (p *Plan) takeOffers(state Copy, after world) {
	config, offered := state.DescribeAccessConfig(), map[string]*grant{}
	for _, o := range config.GetOffers() {
		if g, is := after[id{grantKind, o.GetName()}].(*grant); is && g.Source != nil {
			offered[g.Name], p.offers = g, append(p.offers, g.Grant.Grant())
			delete(after, g.id())
			p.report("group "+g.Group, gains, "%s%s, once the group accepts it", reach.Allows(g.Grant.Grant()), reach.Until(g.Until.Time))
		}
	}
	for _, part := range config.GetGrants() {
		if g := offered[part.GetName()]; g != nil {
			kept := *g
			kept.Topic, kept.Prefix, kept.Create = part.GetTopic(), part.GetPrefix(), part.GetCreate()
			after[g.id()] = &kept
		}
	}
}

// compareOpenness reports the end of what a new cluster allows everybody.
func (p *Plan) compareOpenness(after world) {
	binds := slices.ContainsFunc(p.Changes, func(c *Change) bool { return c.stage() == adminBindings })
	if p.cluster.Open && binds {
		p.report("everybody without a binding", loses, "log in as an operator or an agent")
	}
}

// compareACLs reports what the changed ACLs and modes decide differently.
func (p *Plan) compareACLs(state Copy) {
	for _, c := range p.Changes {
		switch x := c.object().(type) {
		case *authorizer:
			was, is := p.cluster.rules[x.Group].Policy.Mode == acl.On, state.ClientRules(x.Group).Policy.Mode == acl.On
			if was != is {
				p.report("every client of group "+x.Group, changeTo(!is), "do what no ACL allows")
			}
		case *aclObject:
			before, a := p.cluster.rules[x.group].Policy, x.acl
			opens := (a.Permission == acl.Allow) == (c.Action == Create)
			if hasEffect(a, opens, &before, &state.ClientRules(x.group).Policy) {
				what := strings.TrimPrefix(a.String(), fmt.Sprintf("%s %s ", a.Permission, a.Principal))
				p.report("user "+cli.UserOf(a.Principal), changeTo(opens), "%s, as far as group %s and other ACLs allow", what, x.group)
			}
		}
	}
}

// hasEffect reports whether a created or deleted ACL may change a decision. If the mode changes too, the mode says it all.
func hasEffect(a acl.ACL, opens bool, before, after *acl.Policy) bool {
	if before.Mode != acl.On || after.Mode != acl.On {
		return false
	}
	// One decision settles it only for an ACL that names one user, operation and resource.
	if a.Principal == acl.Everybody || a.Operation == acl.All || a.Pattern != acl.Literal || a.Name == acl.Wildcard || before.NamesHosts() || after.NamesHosts() {
		return true
	}
	was, is := before.Client(a.Principal, a.Host), after.Client(a.Principal, a.Host)
	return was.Decide(a.Operation, a.Resource).Allowed != opens && is.Decide(a.Operation, a.Resource).Allowed == opens
}

func changeTo(allowed bool) string {
	if allowed {
		return gains
	}
	return loses
}
