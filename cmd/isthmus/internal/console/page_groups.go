package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
)

var groupColumns = columns[*group]{
	"Group":   byText(func(r *group) string { return r.Name }),
	"Account": byText(func(r *group) string { return r.Account.Name }),
	"Agents":  byNumber(func(r *group) int { return len(r.Agents) }),
	"Version": byText(func(r *group) string { return strings.Join(r.Versions, ",") }),
	"In":      byNumber(func(r *group) int64 { return r.Rate.BytesIn }),
	"Out":     byNumber(func(r *group) int64 { return r.Rate.BytesOut }),
}

var agentColumns = columns[overview.Agent]{
	"Agent":   byText(func(r overview.Agent) string { return r.Kafka }),
	"Roles":   byText(func(r overview.Agent) string { return strings.Join(r.Roles, ",") }),
	"Zone":    byText(func(r overview.Agent) string { return r.Zone }),
	"Version": byText(func(r overview.Agent) string { return r.Version }),
	"In":      byNumber(func(r overview.Agent) int64 { return r.Throughput.BytesIn }),
	"Out":     byNumber(func(r overview.Agent) int64 { return r.Throughput.BytesOut }),
}

// matchingGroups returns the groups with these words in their name or account, the most urgent first.
func (v *visit) matchingGroups(words string) []*group {
	all := where(v.cluster.sortedGroups(), func(g *group) bool { return matches(words, g.Name, g.Account.Name, g.Account.ID) })
	slices.SortStableFunc(all, func(a, b *group) int { return cmp.Compare(b.Level, a.Level) })
	return all
}

func (v *visit) groups() *page {
	all := v.matchingGroups(v.param("q"))
	broken := where(all, func(g *group) bool { return g.Level == mesh.Problem })
	chips := v.choices("show", "", "All", "problems", count(len(broken))+" with problems")
	if chips[1].Class = classIf(len(broken) > 0, "problem"); chips[1].Chosen {
		all = broken
	}
	data := struct {
		Filter  filter
		Table   table[*group]
		Nodes   []overview.ControlNode
		Version string
	}{v.filter("Group or account", chips, "show"), groupColumns.paged(v, "", all), v.cluster.Nodes, v.cluster.Version}
	return &page{Template: "groups", Title: "Groups", Tab: "groups", Data: data}
}

type groupPage struct {
	*group
	Faults   []overview.Fault
	HeldBack []overview.HeldProducer
	Table    table[overview.Agent]
	Grants   table[grantRow]
	Bindings table[client.Binding]
	Connect  *connectPanel
	Clients  groupClients
	Limits   []limit  // quotas, and budgets that are half used
	Budgets  []limit  // the others
	Revoke   []string // the command that shuts the group out; nil: the person may not
	Sees     bool     // the person sees all about the group
}

// limit is a quota or a budget.
type limit struct {
	Name, Text  string
	Used, Limit int64 // Limit is 0 if the use isn't known
}

func (v *visit) group() *page {
	name := v.r.PathValue("name")
	g := v.cluster.groups[name]
	if g == nil {
		return v.missing("group", name)
	}
	p := groupPage{group: g, Sees: v.rights.SeesAll() || v.rights.ActsFor(name)}
	agents := slices.Clone(g.Agents)
	slices.SortStableFunc(agents, func(a, b overview.Agent) int { return cmp.Compare(len(b.Faults), len(a.Faults)) })
	for _, a := range agents {
		for _, f := range a.Faults {
			if len(p.Faults) < glanceRows && !slices.ContainsFunc(p.Faults, func(x overview.Fault) bool { return x.Share == f.Share && x.Role == f.Role }) {
				p.Faults = append(p.Faults, f)
			}
		}
	}
	if p.Table = agentColumns.paged(v, "agents", agents); v.param("show") != "" { // the page number is that of the users or ACLs
		p.Table = agentColumns.top(v, "agents", agents, v.here("show", "")+"#agents")
	}
	p.Grants = grantColumns.top(v, "grants", v.grantRows(func(x client.AccessGrant) bool { return x.Group == name }), link("/access/grants", "q", name))
	p.Bindings = top(where(v.cluster.config.Bindings, func(b client.Binding) bool { return b.Group == name }), partRows, "")
	if p.Sees {
		p.Connect, p.Clients = v.connect(g), v.groupClients(name)
		p.Limits, p.Budgets = v.limits(g)
		p.HeldBack = first(where(v.cluster.HeldBack, func(h overview.HeldProducer) bool { return h.Group == name }), glanceRows)
	}
	if v.rights.Admin {
		p.Revoke = commandLine([]string{"revoke"}, []string{name}, nil)
	}
	return &page{Template: "group", Title: name, Tab: "groups", Data: p}
}

func (v *visit) limits(g *group) (all, ample []limit) {
	for _, q := range []limit{{Name: "bytes in", Used: g.Rate.BytesIn, Limit: g.Quota.BytesIn}, {Name: "bytes out", Used: g.Rate.BytesOut, Limit: g.Quota.BytesOut}} {
		if q.Text = overview.Size(q.Used) + " of " + rate(q.Limit); q.Limit > 0 {
			all = append(all, q)
		}
	}
	for _, q := range []limit{{Name: "requests a second", Limit: g.Quota.Requests}, {Name: "connections", Limit: g.Quota.Connections}, {Name: "partitions", Limit: g.Quota.Partitions}} {
		if q.Limit > 0 {
			all = append(all, limit{Name: q.Name, Text: "at most " + count(q.Limit)})
		}
	}
	for _, b := range read(v, fresh, "budgets", g.Name, func() ([]client.BudgetUse, error) { return v.source.Budgets(v.ctx, g.Name) }) {
		l := limit{Name: strings.ReplaceAll(strings.TrimPrefix(b.Name, "max-"), "-", " "), Text: count(b.Used), Used: b.Used, Limit: b.Limit}
		if b.Limit > 0 {
			l.Text += " of " + count(b.Limit)
		} else if b.Pool != "" {
			l.Text += ", and the pool of share " + b.Pool + " is used up"
		}
		if (b.Limit > 0 && 2*b.Used >= b.Limit) || (b.Limit <= 0 && b.Pool != "") {
			all = append(all, l)
		} else {
			ample = append(ample, l)
		}
	}
	return all, ample
}

// identity names whom a binding matches.
func identity(m client.Match) string {
	if m.Claim != "" {
		return brief(m.Claim + " = " + m.Subject)
	}
	return brief(cmp.Or(m.ARN, m.URI, m.Subject, m.UniqueID))
}
