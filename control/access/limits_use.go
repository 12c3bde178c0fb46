package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// The advice for limits that both the cluster and its groups or shares have.
const (
	fewerUsers  = "delete some, or use a token issuer"
	fewerLogins = "delete some with isthmus table logout"
	fewerLabels = "give the files a short label"
)

// ClusterUses returns the use of the cluster's limits on access control.
func (s *State) ClusterUses() []base.LimitUse {
	c, l := &s.config, s.limits
	return []base.LimitUse{
		base.OptionUse("grants", "grants, expired ones included", c.grants.Len()+c.offers.Len(), l.MaxGrants, limittext.Grants),
		base.OptionUse("bindings", "bindings", c.bindings.Len(), l.MaxBindings, limittext.Bindings),
		base.OptionUse("join-tokens", "unused join tokens", c.joinTokens.Len(), l.MaxJoinTokens, limittext.JoinTokens),
		base.FixedUse("users", "users", s.users.users.Len(), maxUsers, fewerUsers),
		base.FixedUse("login-sources", "certificate rules and issuers", s.users.sources.Len(), maxSources, "delete some"),
		base.FixedUse("table-logins", "logins for tables", s.tableLogins.byID.Len(), maxTableLogins, fewerLogins),
		base.FixedUse("agent-issuers", "issuers for agents", s.invitations.issuers.Len(), maxAgentIssuers, "delete some with isthmus binding issuer delete"),
		base.FixedUse("label-bytes", "bytes of labels outside shares", s.labels.bytesIn[""], maxLabelBytesOfAdmins, fewerLabels),
	}
}

// GroupUses returns the use of a group's limits on access control.
func (s *State) GroupUses(group string) []base.LimitUse {
	logins := s.users.in(group)
	all := append(s.acls.of(group).uses(),
		base.FixedUse("users", "users", len(logins.users), maxGroupUsers, fewerUsers),
		base.FixedUse("login-sources", "certificate rules and issuers", len(logins.sources), maxGroupSources, "delete some"),
		base.FixedUse("table-logins", "logins for tables", len(s.tableLogins.of(group)), maxTableLoginsOfGroup, fewerLogins),
	)
	for i := range all {
		all[i].Group = group
	}
	return all
}

// uses returns the use of the limits on ACLs and client quotas.
func (r *ClientRules) uses() []base.LimitUse {
	const merge = "delete some, or replace several by one for a prefix"
	return []base.LimitUse{
		base.FixedUse("acls", "ACLs", len(r.Policy.ACLs()), maxACLs, merge),
		base.FixedUse("acl-bytes", "bytes of names in ACLs", r.Policy.Size(), maxACLBytes, merge),
		base.FixedUse("super-users", "super users", len(r.Policy.SuperUsers()), maxSuperUsers, "give the others ACLs"),
		base.FixedUse("client-quotas", "users and client ids with quotas", len(r.Quotas), maxClientQuotas, "delete some, or replace several by a default"),
	}
}

// ShareUses returns the use of the shares' limits on access control.
func (s *State) ShareUses(visited func(int)) (all []base.LimitUse) {
	invitations := base.Counts{}
	for _, i := range base.Each(&s.invitations.byName, "") {
		if !s.isForgettable(i) {
			invitations.Add(i.share(), 1)
		}
		visited(1)
	}
	for share := range base.Each(&s.config.shares, "") {
		named, _ := s.invitations.named.Get(share)
		mostNamed := min(maxInvitedNames, max(s.limits.MaxNames/OwnersPart, 1))
		all = append(all,
			base.FixedUse("invitations", "invitations", invitations[share], maxInvitations, "delete some with isthmus invite delete").OfShare(share),
			base.FixedUse("invited-names", "names of groups that its owners have added", named, mostNamed, "an operator can invite more").OfShare(share),
			base.FixedUse("label-bytes", "bytes of labels", s.labels.bytesIn[share], maxLabelBytesOfShare, fewerLabels).OfShare(share),
		)
	}
	return all
}
