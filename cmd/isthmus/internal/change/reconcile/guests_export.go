package reconcile

import (
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
)

// A guest has an entry of partners, or none at all. In another cluster, plain entries would make an ordinary group of it, whose agents
// could serve clients without a login.

// guestsTerms returns a guest's terms without the topics that an entry can't give. LeftOut names those.
func (e partnersExport) guestsTerms(t partners.Terms, index partsIndex) partners.Terms {
	leave := func(why string, gone ...partners.Topic) bool {
		for _, term := range gone {
			e.leaveOut(why != "" && e.plain[id{grantKind, term.Grant.Name}] != nil, "grant", term.Grant.Name, t.Group+" is a guest, and "+why)
		}
		return why != ""
	}
	for before := -1; before != len(t.Topics); { // the mirror of a topic that is left out stays in the share of the others
		topics := derivedFrom(t, index)
		parts := partsOf(topics)
		before, t.Topics = len(t.Topics), nil
		for _, x := range topics {
			if !leave(e.whyPlainTopic(x, parts), x.terms...) {
				t.Topics = append(t.Topics, x.terms...)
			}
		}
	}
	return t
}

// describeAgents adds to a guest's entry what the first of its bindings says, as far as an entry can.
func (e partnersExport) describeAgents(entry *clusterfile.Partner) {
	for _, b := range e.AccessConfig.Bindings {
		if b.Group != entry.Name {
			continue
		}
		text, own := bindings.Identity(b.Match), entry.Name+"-"
		m, _, err := invite.ParseAgents(text)
		fits := err == nil && m == b.Match && slices.Contains(b.IDPrefixes, own) && entry.Agents == ""
		if !e.leaveOut(!fits, "binding", b.Name, entry.Name+" is a guest, and its entry of partners can't describe this binding") {
			entry.Agents, entry.IDPrefixes = text, those(b.IDPrefixes, func(prefix string) bool { return prefix != own })
			e.leaveOut(len(b.Shares) > 0 || b.MaxAgents != 0, "the shares and max_agents of binding", b.Name, entry.Name+" is a guest")
		}
	}
}

// takeOutGuests removes the plain entries that give guests access, and the settings of those that have no entry of partners.
func (e partnersExport) takeOutGuests(f *clusterfile.File) {
	f.Grants = those(f.Grants, func(g clusterfile.Grant) bool { return !e.isGuest(g.Group) })
	f.Bindings = those(f.Bindings, func(b clusterfile.Binding) bool { return !e.isGuest(b.Grant.Group) })
	f.Users = those(f.Users, func(u clusterfile.User) bool { return !slices.ContainsFunc(u.Groups, e.isGuest) })
	for i, s := range f.Shares {
		f.Shares[i].Roles = those(s.Roles, func(r clusterfile.Role) bool { return !e.isGuest(r.Group) })
	}
	gone := map[string]bool{}
	for _, g := range e.AccessConfig.Guests {
		gone[g.Group] = !slices.ContainsFunc(f.Partners, func(p clusterfile.Partner) bool { return p.Name == g.Group })
	}
	f.Groups = those(f.Groups, func(g clusterfile.Group) bool {
		return !e.leaveOut(gone[g.Name], "guest", g.Name, "it has no topic that an entry of partners can give")
	})
	f.ACLs = those(f.ACLs, func(a clusterfile.ACL) bool { return !gone[a.Group] })
	f.Authorizers = those(f.Authorizers, func(a clusterfile.Authorizer) bool { return !gone[a.Group] })
	f.Quotas = those(f.Quotas, func(q clusterfile.ClientQuota) bool { return !gone[q.Group] })
}
