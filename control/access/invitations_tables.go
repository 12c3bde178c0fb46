package access

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// An invitation to read tables creates bindings for members of the group, but no binding for agents.

func tablesNeedUpgrade() base.Status {
	return base.Refuse(kafka.UnsupportedVersion, "access to tables %s", base.NeedsUpgrade)
}

// hasJoined reports whether an account has joined the group: the group has a binding for agents or, for access to tables, a member.
func (u groupUse) hasJoined(access string) bool {
	asMember := access == controlpb.AccessTable && u.members > 0
	return len(u.agents) > 0 || asMember
}

// checkTableReader checks an identity that accepts an invitation to read tables, and that is not the identity of the group's agents.
// Outside AWS, the bucket role trusts this identity, so joining gives access to the bucket. There a new identity may join only a group that
// has no agents' binding and no member from its account. At Google it must be the service account with a fixed name, which only the
// project's administrators can create.
func (s *Reader) checkTableReader(i *invitation, use groupUse, proven *controlpb.Match) base.Status {
	account := i.pb.GetAccount()
	switch planned := plannedAgents(account, i.group()); {
	case account.GetCloud() == CloudAWS || s.isMember(proven, i.group()):
	case len(use.agents)+len(s.joinedIdentities(i.group(), account)) > 0:
		return base.Refuse(kafka.PolicyViolation, "group %q has another identity than %s: join with that one", i.group(), proven.GetSubject())
	case account.GetCloud() == CloudGoogle && planned.GetSubject() != proven.GetSubject():
		return base.Refuse(kafka.PolicyViolation, "the invitation is for the service account %s, not for %s", planned.GetSubject(), proven.GetSubject())
	}
	return base.Status{}
}

// joinedIdentities returns the identities of a group's members and agents that belong to its Google or Azure account.
func (s *Reader) joinedIdentities(group string, account *controlpb.CloudAccount) (all []*controlpb.Match) {
	if account == nil || account.GetCloud() == CloudAWS {
		return nil
	}
	for _, b := range base.Each(&s.config.bindings, "") {
		m := b.pb.GetMatch()
		known := slices.ContainsFunc(all, func(have *controlpb.Match) bool { return s.matchCovers(have, m) })
		inGroup := b.pb.GetGroup() == group || hasName(b.pb.GetMember(), group)
		if !known && inGroup && sameAccount(accountOfMatch(m), account) {
			all = append(all, m)
		}
	}
	return all
}

// addTableFacts adds the facts that a bucket role for tables needs: the tables that the role may read, and the identities that it trusts.
func (s *Reader) addTableFacts(f *controlpb.BucketRoleFacts, owner groupAccount) {
	f.Grants = s.tableGrants(f.GetGroup(), f.GetShare().GetName(), s.clock.Now())
	f.Account, f.Agents = owner.account, s.joinedIdentities(f.GetGroup(), owner.account)
	for b := range s.Bindings() {
		if b.GetCatalog() {
			f.Catalogs = append(f.Catalogs, b.GetMatch())
		}
	}
}

// withGrant adds g to grants, and removes any other grant with its name.
func withGrant(grants []*controlpb.Grant, g *controlpb.Grant) []*controlpb.Grant {
	return append(slices.DeleteFunc(grants, func(have *controlpb.Grant) bool { return have.GetName() == g.GetName() }), g)
}
