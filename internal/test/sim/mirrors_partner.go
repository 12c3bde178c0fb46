package sim

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// mirrorPartner is the group for which a mirror has its filter.
const mirrorPartner = "acme"

// changePartner makes a change of the partner's grants, as a careless script would. Whatever the control plane takes of it, a partner that
// has a grant for the filtered mirror can get nothing of its source.
func (m *mirrors) changePartner() {
	all := []*controlpb.Grant{
		{Name: "acme-filter", Share: mirrorName, Topic: mirrorName, Access: controlpb.RoleFetch},
		{Name: "acme-source", Share: sourceName, Topic: sourceName, Access: controlpb.RoleFetch},
		{Name: "acme-prefix", Share: sourceName, Topic: sourceName[:2], Prefix: true, Access: controlpb.RoleFetch},
		{Name: "acme-table", Share: sourceName, Topic: sourceName, Access: controlpb.AccessTable},
		{Name: "acme-jobs", Share: sourceName, Access: controlpb.RoleJobs},
		{Name: "acme-all", Share: controlpb.AllShares, Access: controlpb.RoleFetch},
	}
	g := all[max(m.w.rng.IntN(len(all)+3)-3, 0)]
	g.Group = mirrorPartner
	command := putGrant(g)
	switch m.w.rng.IntN(4) {
	case 0:
		command = change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: g.GetName()}})
	case 1:
		g.Replaces = slices.DeleteFunc(m.partnersGrants(), func(name string) bool { return name == g.GetName() })
	}
	if m.apply(command).Code != 0 && command.GetChangeWalls().GetChange().GetPutGrant() != nil {
		m.w.saw("bypass of a filter refused")
	}
	if has := m.partnersGrants(); len(has) > 1 && slices.Contains(has, all[0].GetName()) {
		m.w.violated("I17: the partner can get around its filter, with the grants %v", has)
	}
}

// partnersGrants returns the names of the partner's grants, without the copies of the one for all shares.
func (m *mirrors) partnersGrants() (names []string) {
	for _, g := range m.state.DescribeAccessConfig().GetGrants() {
		if g.GetGroup() == mirrorPartner && g.GetCopyOf() == "" {
			names = append(names, g.GetName())
		}
	}
	return names
}
