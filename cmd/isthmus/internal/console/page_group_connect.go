package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/settings"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// connectPanel has what a program needs to connect to a group.
type connectPanel struct {
	Addresses []string
	Prefixes  []string // of consumer groups and transactional ids
	AnyName   bool     // these need no prefix
	TLS       bool
	Login     string
	Switches  [][]choice
	Settings  string // empty: Warning says why
	Notes     []string
	Warning   string
}

// pick returns the label that a parameter names, or else the first. If there are several, it adds a switch.
func (p *connectPanel) pick(v *visit, param string, labels ...string) string {
	if len(labels) == 0 {
		return ""
	}
	at := max(0, slices.IndexFunc(labels, func(label string) bool { return strings.EqualFold(label, v.param(param)) }))
	var all []choice
	for i, label := range labels {
		all = append(all, choice{Label: short(label), Link: v.here(param, strings.ToLower(label)), Chosen: i == at})
	}
	if len(all) > 1 {
		p.Switches = append(p.Switches, all)
	}
	return labels[at]
}

func (v *visit) connect(g *group) *connectPanel {
	p := &connectPanel{}
	program := p.pick(v, "client", settings.Java, settings.Librdkafka, settings.Flink)
	roles := where([]string{fetch, produce}, g.runs)
	if granted := where(roles, func(role string) bool { return len(v.liveGrants(g.Name, role)) > 0 }); len(granted) > 0 {
		roles = granted
	} else if !v.cluster.config.Open {
		p.Warning = "The group has no grant to read or write yet."
	}
	for i, role := range roles {
		roles[i] = topic.AccessWord(role)
	}
	role := fetch
	if p.pick(v, "access", roles...) == topic.AccessWord(produce) {
		role = produce
	}
	p.Prefixes, p.AnyName = v.idPrefixes(g.Name, role)
	users := v.groupUsers(g.Name)
	listener, known := p.pickListener(v, users.Listeners)
	switch {
	case len(roles) == 0:
		p.Warning = "No agent that reads or writes is running. The addresses and settings appear here when one does."
	case !known:
		for _, a := range first(g.Agents, glanceRows) {
			p.Addresses = append(p.Addresses, a.Kafka)
		}
		p.Warning = "It isn't known whether these addresses need TLS or a login. The agents have not reported their listeners yet."
	default:
		p.Addresses, p.TLS, p.Login = listener.Addresses, listener.TLS, p.pick(v, "login", listener.Mechanisms...)
		prefix := g.Name + "-"
		if len(p.Prefixes) > 0 && !p.AnyName && !slices.Contains(p.Prefixes, prefix) {
			prefix = p.Prefixes[0]
		}
		c := settings.Connection{Addresses: p.Addresses, TLS: p.TLS, Login: p.Login, Writes: role == produce, ConsumerGroup: prefix + "app", Topic: v.exampleTopic(g.Name, role)}
		if t := v.schemasOf(c.Topic, program == settings.Flink); t != nil {
			c.Registry, c.Format, c.Fields = schemas.URL(p.Addresses[0], p.TLS, t.GetRegistry()), t.GetType(), t.GetFields()
		}
		for _, i := range first(users.Issuers, glanceRows) {
			c.Tokens = append(c.Tokens, brief("from "+i.URL+" for the audience "+cmp.Or(i.Audience, "isthmus:"+users.Cluster+":"+g.Name)))
		}
		p.Settings, p.Notes = c.For(program)
	}
	return p
}

// pickListener offers the listeners with logins first, because clients are moved to those.
func (p *connectPanel) pickListener(v *visit, all []client.GroupListener) (client.GroupListener, bool) {
	all = where(all, func(l client.GroupListener) bool { return len(l.Addresses) > 0 })
	slices.SortStableFunc(all, func(a, b client.GroupListener) int {
		return cmp.Compare(min(len(b.Mechanisms), 1), min(len(a.Mechanisms), 1))
	})
	var names []string
	for i, l := range first(all, partRows) {
		// Agents differ in a listener while a change rolls out.
		names = append(names, l.Name+classIf(slices.Contains(names, l.Name), " "+count(i+1)))
	}
	if len(all) == 0 {
		return client.GroupListener{}, false
	}
	return all[slices.Index(names, p.pick(v, "listener", names...))], true
}

// idPrefixes returns how ids must begin at a group's agents of a role.
func (v *visit) idPrefixes(group, role string) (prefixes []string, anyName bool) {
	bindings := where(v.cluster.config.Bindings, func(b client.Binding) bool { return b.Group == group })
	if ofRole := where(bindings, func(b client.Binding) bool { return len(b.Roles) == 0 || slices.Contains(b.Roles, role) }); len(ofRole) > 0 {
		bindings = ofRole
	}
	for _, b := range bindings {
		prefixes = append(prefixes, b.IDPrefixes...)
	}
	// A client may be sent to any agent, so a prefix that all of them accept is better.
	slices.Sort(prefixes)
	prefixes = slices.Compact(prefixes)
	if common := where(prefixes, func(prefix string) bool {
		return !slices.ContainsFunc(bindings, func(b client.Binding) bool {
			return !slices.Contains(b.IDPrefixes, prefix) && !slices.Contains(b.IDPrefixes, "*")
		})
	}); len(common) > 0 {
		prefixes = common
	}
	return first(prefixes, partRows), v.cluster.config.Open || slices.Contains(prefixes, "*")
}

func (v *visit) liveGrants(group, access string) []client.AccessGrant {
	return where(v.cluster.config.Grants, func(g client.AccessGrant) bool {
		return g.Group == group && g.Access == access && !reach.Ended(g, v.now)
	})
}

// exampleTopic returns the topic that the address names, or else one that the group may use.
func (v *visit) exampleTopic(group, access string) string {
	if t, ok := v.cluster.topic(v.param("topic")); ok {
		return t.Name
	}
	for _, g := range first(v.liveGrants(group, access), partRows) {
		for _, t := range v.cluster.TopicList {
			if t.Share == g.Share && reach.Covers(g, t.Name) {
				return t.Name
			}
		}
	}
	return "TOPIC"
}

// connectLinks leads a member from a topic to the settings for it.
func (v *visit) connectLinks(e client.ListingEntry) (all []choice) {
	for _, group := range v.rights.Member {
		if reads := slices.Contains(e.Readers, group); reads || slices.Contains(e.Writers, group) {
			all = append(all, choice{Label: "Connect as " + group, Link: link(pathTo("group", group), "topic", e.Topic, "access", classIf(!reads, topic.AccessWord(produce)))})
		}
	}
	return first(all, maxCards)
}
