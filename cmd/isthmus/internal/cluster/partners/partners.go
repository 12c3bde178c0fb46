// Package partners says what each partner gets: which topics, rows and fields, and until when. These are its terms.
//
// The cluster doesn't store terms. They are derived from grants, mirrors and roles, so they are true whichever command has made those.
package partners

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Facts are what the caller sees of a cluster.
type Facts struct {
	*reach.Map
	Invitations []client.Invitation
	Accounts    map[string]client.Account // by group
}

// Terms are what one group gets.
type Terms struct {
	Group   string         `json:"group"`
	Account client.Account `json:"account,omitzero"`
	Guest   string         `json:"guest,omitempty"`   // the address of a guest, which has no account
	Invited bool           `json:"invited,omitempty"` // it has an invitation, and nobody has joined yet
	Revoked time.Time      `json:"revoked,omitzero"`
	Topics  []Topic        `json:"topics"`
	// OpenRoles still open a bucket, although no grant needs them.
	OpenRoles []reach.Way `json:"open_roles,omitempty"`
}

// Topic is what one grant gives: a topic, the topics with a prefix, or a share.
type Topic struct {
	Name   string             `json:"topic,omitempty"` // as its owner calls it, so the source of a mirror; empty: the whole share
	Share  string             `json:"share"`           // of that topic
	Grant  client.AccessGrant `json:"grant"`
	Ended  bool               `json:"ended,omitempty"`
	Mirror *mirrortext.Mirror `json:"mirror,omitempty"` // that the grant is for
	// Bypassed means that the group gets the whole topic in another way, although its mirror has a filter.
	Bypassed bool   `json:"void_filter,omitempty"`
	Obstacle string `json:"obstacle,omitempty"` // see reach.Closed
}

// IsCopy reports whether the group reads a mirror in place of a topic of this cluster.
func (x Topic) IsCopy() bool { return x.Mirror != nil && x.Mirror.SourceShare != "" }

// IsTerm reports whether a grant is part of a partner's terms. The others are for maintenance and transactions.
func IsTerm(g client.AccessGrant) bool {
	return g.Access == controlpb.RoleFetch || g.Access == controlpb.RoleProduce || g.Access == controlpb.AccessTable
}

// Read returns the terms of all partners, by name. A group that maintains a share, or copies topics of this cluster, works for their
// owner. It counts as a partner only if it was invited.
func Read(f Facts) []Terms {
	grantsOf, works := f.grantsByGroup(), map[string]bool{}
	for _, g := range f.Grants {
		works[g.Group] = works[g.Group] || g.Access == controlpb.RoleJobs || g.Share == controlpb.AllShares
	}
	for _, m := range f.Mirrors {
		works[m.Group] = works[m.Group] || m.SourceShare != ""
	}
	groups, invitations, roles := map[string]bool{}, map[string][]client.Invitation{}, map[string][]reach.Way{}
	for group := range grantsOf {
		groups[group] = true
	}
	for _, r := range f.Revocations {
		groups[r.Group] = true
	}
	for _, w := range f.LeftoverRoles() {
		groups[w.Group], roles[w.Group] = true, append(roles[w.Group], w)
	}
	for _, i := range f.Invitations {
		group := i.Grant.Group
		groups[group], works[group], invitations[group] = true, false, append(invitations[group], i)
	}
	known := map[string]bool{} // partners that keep their place without a topic
	for _, g := range f.Guests {
		groups[g.Group], known[g.Group] = true, true
	}
	for _, c := range f.ClosedRoles {
		groups[c.Group], known[c.Group] = true, known[c.Group] || f.Accounts[c.Group].ID != ""
	}
	all := []Terms{}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		t := f.terms(group, grantsOf[group], invitations[group], roles[group])
		stays := known[group] || len(invitations[group]) > 0 || !t.Revoked.IsZero()
		if !works[group] && (stays || len(t.Topics)+len(t.OpenRoles) > 0) {
			all = append(all, t)
		}
	}
	return all
}

// Of returns the terms of one group, also if it is no partner.
func Of(f Facts, group string) Terms {
	invitations := slices.DeleteFunc(slices.Clone(f.Invitations), func(i client.Invitation) bool { return i.Grant.Group != group })
	roles := slices.DeleteFunc(f.LeftoverRoles(), func(w reach.Way) bool { return w.Group != group })
	return f.terms(group, f.grantsByGroup()[group], invitations, roles)
}

// grantsByGroup leaves out the offers that have a part in effect, because that part is what their group gets.
func (f Facts) grantsByGroup() map[string][]client.AccessGrant {
	all, named := map[string][]client.AccessGrant{}, map[string]bool{}
	for _, g := range slices.Concat(f.Grants, f.Offers) {
		if IsTerm(g) && (g.Name == "" || !named[g.Name]) {
			all[g.Group], named[g.Name] = append(all[g.Group], g), true
		}
	}
	return all
}

func (f Facts) terms(group string, grants []client.AccessGrant, invitations []client.Invitation, roles []reach.Way) Terms {
	t := Terms{Group: group, Account: f.Accounts[group], Topics: []Topic{}, OpenRoles: roles}
	bound := slices.ContainsFunc(f.Bindings, func(b client.Binding) bool { return b.Group == group || slices.Contains(b.Member, group) })
	if len(grants) == 0 && !bound { // the record of a revocation outlasts a new invitation
		t.Revoked, _ = f.Revoked(group)
	}
	t.Invited = len(invitations) > 0 && !bound
	for _, i := range invitations {
		t.Account, t.Invited = cmp.Or(t.Account, i.Account), t.Invited && i.Joined.IsZero() && i.Agents == 0
	}
	if g, is := f.Guest(group); is {
		t.Guest, t.Account, t.Invited = g.Address, client.Account{}, false
	}
	for _, g := range grants {
		t.Topics = append(t.Topics, f.topicOf(g))
	}
	// Of several grants for one topic, the one that lasts longest comes first.
	slices.SortStableFunc(t.Topics, func(a, b Topic) int {
		return cmp.Or(cmp.Compare(a.Label(), b.Label()), cmp.Compare(a.Grant.Access, b.Grant.Access), laterFirst(a.Grant.Until, b.Grant.Until))
	})
	return t
}

func laterFirst(a, b time.Time) int {
	switch {
	case reach.EndsBefore(b, a):
		return -1
	case reach.EndsBefore(a, b):
		return 1
	}
	return 0
}

func (f Facts) topicOf(g client.AccessGrant) Topic {
	x := Topic{Name: g.Topic, Share: g.Share, Grant: g, Ended: reach.Ended(g, f.Now), Obstacle: f.Obstacle(g.Group, g.Share, g.Access)}
	m, mirrored := f.Mirror(g.Topic)
	if !mirrored || g.Prefix || m.Share != g.Share || m.State == mirrortext.Promoted || g.Access == controlpb.RoleProduce {
		return x
	}
	if x.Mirror = &m; x.IsCopy() {
		x.Name, x.Share = m.Source, m.SourceShare
		x.Bypassed = m.Filter != nil && slices.ContainsFunc(f.UnfilteredWays(g.Group, x.Share, x.Name), func(w reach.Way) bool { return w.Obstacle != reach.Closed })
	}
	return x
}

// Distinct returns the topics without those for which another grant gives the same for at least as long. An offer gives nothing yet, so it
// hides no valid grant.
func (t Terms) Distinct() (all []Topic) {
	type scope struct{ share, topic, label, access string }
	seen, inEffect := map[scope]bool{}, map[scope]bool{}
	for _, x := range t.Topics {
		s := scope{x.Grant.Share, x.Grant.Topic, x.Label(), x.Grant.Access}
		if !seen[s] || (!inEffect[s] && !x.Grant.Waits && !x.Ended) {
			all, seen[s], inEffect[s] = append(all, x), true, !x.Grant.Waits
		}
	}
	return all
}

// Until returns the end that all valid topics have. same is false if they differ, or if there is none.
func (t Terms) Until() (end time.Time, same bool) {
	for _, x := range t.Topics {
		switch {
		case x.Ended:
		case !same:
			end, same = x.Grant.Until, true
		case !x.Grant.Until.Equal(end):
			return time.Time{}, false
		}
	}
	return end, same
}

// CopiedElsewhere returns an owner's topics that groups read through a mirror in somebody else's share. The owner doesn't see those grants,
// so no terms have them.
func CopiedElsewhere(mirrors []mirrortext.Mirror, rights client.Rights) (sources []string) {
	for _, m := range mirrors {
		read := slices.ContainsFunc(m.Readers, func(group string) bool { return group != m.Group })
		if read && m.SourceShare != "" && !rights.SeesAll() && rights.Decides(m.SourceShare) && !rights.Decides(m.Share) {
			sources = append(sources, m.Source)
		}
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}
