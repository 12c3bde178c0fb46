package reconcile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// permit is an access that comes from neither a grant nor an ACL. The same permit without a limit includes it.
type permit struct{ who, access, limit string }

type permits map[permit]bool

func (p *Plan) comparePermits(before, after world) {
	was, is := p.permitsIn(before), p.permitsIn(after)
	report := func(change string, some, others permits) {
		limited := permits{}
		for x := range others {
			limited[permit{x.who, x.access, ""}] = true
		}
		for x := range some {
			switch {
			case others[x] || others[permit{x.who, x.access, ""}]:
			case limited[x]:
				p.report(x.who, change, "%s for all shares", x.access)
			default:
				p.report(x.who, change, "%s%s", x.access, x.limit)
			}
		}
	}
	report(gains, is, was)
	report(loses, was, is)
}

// add adds a permit for each name.
func (all permits) add(who, access string, names ...string) {
	for _, name := range names {
		all[permit{who: who, access: access + " " + name}] = true
	}
}

func (p *Plan) permitsIn(w world) permits {
	const logIn = "log in at the agents of group"
	all := permits{}
	for _, x := range w {
		switch x := x.(type) {
		case *user:
			all.add("user "+x.Name, logIn, x.Groups...)
		case *userIssuer:
			all.add("every client with a token of "+x.URL+termsOf(x, "name", "groups", "url"), logIn, x.Groups...)
		case *userRule:
			all.add("every client with a certificate of the authorities "+digest(x.Authorities)[:8]+termsOf(x, "name", "groups", "authorities"), logIn, x.Groups...)
		case *bindingIssuer:
			all.add("issuer "+x.URL+termsOf(x, "url"), "prove the identities of", "bindings")
		case *superUser:
			all.add("user "+cli.UserOf(x.principal), "skip the ACLs of group", x.group)
		case *role:
			all.add("group "+x.Group, "use the bucket of "+x.share+" for "+x.Role.Role+", as", cmp.Or(x.ARN, "itself")+termsOf(x, "group", "role", "role_arn"))
		case *share, *topicObject:
			if w.isListed(x.id()) {
				all.add("every group", "find", x.id().String())
			}
		case *group:
			all.add("group "+x.Name, "be the only group that creates topics that begin with", x.TopicPrefixes...)
		case *binding:
			all.addBinding(w, x)
		}
	}
	if p.cluster.Open { // its agents have no bindings
		for _, name := range p.cluster.agentGroups() {
			all.add("group "+name, "run agents with the role", w.rolesOf(name, []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs})...)
		}
	}
	return all
}

// termsOf lists all fields but some, so that no change of who gets in goes unreported.
func termsOf(entry any, except ...string) string {
	var terms []string
	for name, value := range clusterfile.Values(entry) {
		if !slices.Contains(except, name) {
			terms = append(terms, name+": "+value)
		}
	}
	if slices.Sort(terms); len(terms) == 0 {
		return ""
	}
	return " (" + strings.Join(terms, "; ") + ")"
}

func (w world) isListed(i id) bool {
	if l, has := w[(&listing{of: i}).id()].(*listing); has && l.Listed != nil {
		return *l.Listed
	}
	return i.kind == topicKind && w.isListed(id{shareKind, w.shareOf(i.name)})
}

// rolesOf returns those of some roles that a group's agents may have.
func (w world) rolesOf(name string, roles []string) []string {
	g, described := w[id{groupKind, name}].(*group)
	return those(roles, func(role string) bool { return !described || len(g.Roles) == 0 || slices.Contains(g.Roles, role) })
}

func (all permits) addBinding(w world, x *binding) {
	who, g := bindings.Identity(x.Binding.Binding().Match), x.Grant
	if x.Match.UniqueID != "" {
		who += " with the unique id " + x.Match.UniqueID
	}
	for _, role := range w.rolesOf(g.Group, g.Roles) {
		run := "run " + role + " agents of group " + g.Group
		if len(g.Shares) == 0 {
			all[permit{who, run, ""}] = true
		}
		for _, name := range g.Shares {
			all[permit{who, run, " for share " + name}] = true
		}
	}
	all.add(who, "use consumer groups and transactional ids that begin with", g.IDPrefixes...)
	all.add(who, "decide about share", g.Own...)
	all.add(who, "act for group", g.Member...)
	for access, has := range map[string]bool{"change everything": g.Admin, "see everything but secrets": g.View, "run the catalog of tables": g.Catalog} {
		if has {
			all[permit{who: who, access: access}] = true
		}
	}
}
