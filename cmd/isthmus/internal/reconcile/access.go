package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// AccessChange says that somebody gains or loses an access.
type AccessChange struct {
	Who    string `json:"who"`
	Change string `json:"change"` // gains or loses
	Access string `json:"access"`
}

const gains, loses = "gains", "loses"

func (p *Plan) report(who, change, format string, args ...any) {
	p.Access = append(p.Access, AccessChange{who, change, fmt.Sprintf(format, args...)})
}

// compareAccess finds who gains or loses access. state is the copy, with all changes. What another grant or binding also gives is no
// gain and no loss, so a new name changes nothing.
func (p *Plan) compareAccess(state Copy) {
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
	had, has := grantsIn(before), grantsIn(after)
	p.compareGrants(had, has)
	p.warnOfIdleMirrors(after, had, has)
	p.compareACLs(state)
	p.comparePermits(before, after)
	slices.SortFunc(p.Access, func(a, b AccessChange) int {
		return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.Change, b.Change), cmp.Compare(a.Access, b.Access))
	})
	p.Access = slices.Compact(p.Access)
}

// takeOffers replaces the grants that will wait for their groups by the parts that are in effect until then.
func (p *Plan) takeOffers(state Copy, after world) {
	config, offered := state.DescribeAccessConfig(), map[string]*grant{}
	for _, o := range config.GetOffers() {
		if g, is := after[id{grantKind, o.GetName()}].(*grant); is && g.Source != nil {
			offered[g.Name], p.offers = g, append(p.offers, g.Grant.Grant())
			delete(after, g.id())
			p.report("group "+g.Group, gains, "%s, once the group accepts it", g.describe())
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
	if p.cluster.access.Open && binds {
		p.report("everybody without a binding", loses, "log in as an operator or an agent")
	}
	if e := p.cluster.enforcement; e.Off && (binds || (e.UntilFirstGrant && len(allOf[*grant](after)) > 0)) {
		p.report("every group without a grant", loses, "read and write all topics of %s", topic.DefaultShare)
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
