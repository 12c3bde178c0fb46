package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control"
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
func (p *Plan) compareAccess(state *control.State) {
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
	p.compareGrants(grantsIn(before), grantsIn(after))
	p.compareACLs(state)
	was, is := permitsIn(before), permitsIn(after)
	for change, sets := range map[string][2]map[permit]bool{gains: {is, was}, loses: {was, is}} {
		for x := range sets[0] {
			if !sets[1][x] {
				p.report(x.who, change, "%s", x.access)
			}
		}
	}
	slices.SortFunc(p.Access, func(a, b AccessChange) int {
		return cmp.Or(cmp.Compare(a.Who, b.Who), cmp.Compare(a.Change, b.Change), cmp.Compare(a.Access, b.Access))
	})
	p.Access = slices.Compact(p.Access)
}

// takeOffers replaces the grants that will wait for their groups by the parts that are in effect until then.
func (p *Plan) takeOffers(state *control.State, after world) {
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
	if e := p.cluster.enforcement; e.Off && (binds || e.UntilFirstGrant && len(allOf[*grant](after)) > 0) {
		p.report("every group without a grant", loses, "read and write all topics of %s", topic.DefaultShare)
	}
}

// permit is an access that no other kind of access includes.
type permit struct{ who, access string }

func permitsIn(w world) map[permit]bool {
	all := map[permit]bool{}
	each := func(who, format string, names ...string) {
		for _, name := range names {
			all[permit{who, fmt.Sprintf(format, name)}] = true
		}
	}
	const logIn = "log in at the agents of group %s"
	for _, x := range w {
		switch x := x.(type) {
		case *user:
			each("user "+x.Name, logIn, x.Groups...)
		case *userIssuer:
			who := "every client with a token of " + x.URL
			for _, c := range x.Issuer().Conditions {
				who += fmt.Sprintf(" [%s: %s]", c.Claim, strings.Join(c.Values, " or "))
			}
			each(who, logIn, x.Groups...)
		case *userRule:
			each(fmt.Sprintf("every client with a certificate for %s of the authorities %.8s", cmp.Or(x.Pattern, "any name"), digest(x.Authorities)), logIn, x.Groups...)
		case *superUser:
			each("user "+cli.UserOf(x.principal), "skip the ACLs of group %s", x.group)
		case *binding:
			who, g := bindings.Identity(x.Binding.Binding().Match), x.Grant
			for _, role := range g.Roles {
				if g, described := w[id{groupKind, g.Group}].(*group); described && len(g.Roles) > 0 && !slices.Contains(g.Roles, role) {
					continue
				}
				run := "run " + role + " agents of group "
				if each(who, run+g.Group+" for share %s", g.Shares...); len(g.Shares) == 0 {
					each(who, run+"%s", g.Group)
				}
			}
			each(who, "use consumer groups and transactional ids that begin with %s", those(g.IDPrefixes, func(prefix string) bool { return prefix != g.Group+"-" })...)
			each(who, "decide about share %s", g.Own...)
			each(who, "act for group %s", g.Member...)
			for access, has := range map[string]bool{"change everything": g.Admin, "see everything but secrets": g.View, "run the catalog of tables": g.Catalog} {
				if has {
					each(who, "%s", access)
				}
			}
		}
	}
	return all
}

// compareACLs reports what the changed ACLs and modes decide differently.
func (p *Plan) compareACLs(state *control.State) {
	for _, c := range p.Changes {
		switch x := c.object().(type) {
		case *authorizer:
			was, is := p.cluster.rules[x.Group].Policy.Mode == acl.On, state.ClientRules(x.Group).Policy.Mode == acl.On
			if was != is {
				p.report("every client of group "+x.Group, changeTo(!is), "do what no ACL allows")
			}
		case *aclObject:
			before, after, a := p.cluster.rules[x.group].Policy, state.ClientRules(x.group).Policy, x.acl
			allows := func(policy *acl.Policy) bool {
				who := policy.Client(a.Principal, a.Host)
				return who.Decide(a.Operation, a.Resource).Allowed
			}
			// One decision settles it only for an ACL that names one user, operation and resource.
			single := a.Principal != acl.Everybody && a.Operation != acl.All && a.Pattern == acl.Literal && a.Name != acl.Wildcard && !before.NamesHosts() && !after.NamesHosts()
			if after.Mode == acl.On && (!single || allows(&before) != allows(&after)) {
				what := strings.TrimPrefix(a.String(), fmt.Sprintf("%s %s ", a.Permission, a.Principal))
				p.report("user "+cli.UserOf(a.Principal), changeTo((a.Permission == acl.Allow) == (c.Action == Create)), "%s, as far as group %s may", what, x.group)
			}
		}
	}
}

func changeTo(allowed bool) string {
	if allowed {
		return gains
	}
	return loses
}
