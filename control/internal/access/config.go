package control

import (
	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// accessConfig holds shares, agent groups, grants and bindings, and the secrets of the groups.
type accessConfig struct {
	version     uint64 // rises with each change
	enforcement enforcement
	shares      btree.Map[string, share]
	groups      btree.Map[string, *controlpb.AgentGroup]
	grants      btree.Map[string, *grant]
	offers      btree.Map[string, *offer]
	origins     btree.Map[string, groupOrigin] // by group
	bindings    btree.Map[string, *binding]
	joinTokens  btree.Map[string, *controlpb.JoinToken] // by hash
	gossip      btree.Map[string, *gossipKeys]          // by group

	// Derived from the fields above.
	grantsOf         map[string]*grantIndex // by group
	operatorBindings int                    // bindings made by operators
	index            accessIndex

	// Shared with the other parts of the state.
	names    *nameTable
	schedule *btree.BTreeG[timer]
}

// open reports whether no operator has made a binding yet.
func (ac *accessConfig) open() bool { return ac.operatorBindings == 0 }

// quota returns the quota of a group, or nil.
func (ac *accessConfig) quota(group string) *controlpb.Quota {
	g, _ := ac.groups.Get(group)
	return g.GetQuota()
}

// Open reports whether the cluster is open: no operator has made a binding. Then every caller from loopback
// is an admin, and agents choose their own group and roles.
func (s *State) Open() bool { return s.access.open() }

// enforcement determines whether a group needs a grant for the default share while the cluster is open. For other shares it always does.
type enforcement uint8

const (
	withBindings   enforcement = iota // not until the first binding. Clusters created before rules 7 have this
	withFirstGrant                    // not until the first grant
	enforced                          // always, even if all grants are removed
)

// Unenforced reports whether every group may use the default share without a grant, and whether the first grant will end that.
func (s *State) Unenforced() (unenforced, untilFirstGrant bool) {
	unenforced = s.access.unenforced()
	return unenforced, unenforced && s.access.enforcement == withFirstGrant
}

// GrantsIgnored reports whether there are grants, although every group may use the default share without one.
func (s *State) GrantsIgnored() bool {
	return s.access.needsNoGrant(topic.DefaultShare) && s.access.grants.Len() > 0
}

func (ac *accessConfig) needsNoGrant(share string) bool {
	return ac.unenforced() && share == topic.DefaultShare
}

func (ac *accessConfig) unenforced() bool { return ac.open() && ac.enforcement != enforced }

// AccessVersion rises when a grant expires and with every change of shares, groups,
// grants, bindings and keys. Servers of streams call Allow again when it has risen.
func (s *State) AccessVersion() uint64 { return s.access.version }

func (s *State) accessChanged() {
	s.access.version++
	s.reviewBudgets()
}

// DescribeAccessConfig lists shares, groups, grants and bindings by name. It includes expired grants.
func (s *State) DescribeAccessConfig() *controlpb.WallsResponse {
	out := &controlpb.WallsResponse{
		Open: s.access.open(), Shares: make([]*controlpb.Share, 0, s.access.shares.Len()), Groups: make([]*controlpb.AgentGroup, 0, s.access.groups.Len()),
		Grants: make([]*controlpb.Grant, 0, s.access.grants.Len()), Bindings: make([]*controlpb.Binding, 0, s.access.bindings.Len()),
	}
	out.Unenforced, out.EnforcesFirstGrant = s.Unenforced()
	s.access.shares.Scan(func(_ string, sh share) bool { out.Shares = append(out.Shares, sh.pb); return true })
	s.access.groups.Scan(func(_ string, g *controlpb.AgentGroup) bool { out.Groups = append(out.Groups, g); return true })
	s.access.grants.Scan(func(_ string, g *grant) bool { listGrant(out, g); return true })
	s.access.offers.Scan(func(_ string, o *offer) bool { out.Offers = append(out.Offers, o.pb); return true })
	s.access.bindings.Scan(func(_ string, b *binding) bool { out.Bindings = append(out.Bindings, b.pb); return true })
	return out
}

func listGrant(out *controlpb.WallsResponse, g *grant) {
	if out.Grants = append(out.Grants, g.pb); g.unasked {
		out.Unasked = append(out.Unasked, g.name())
	}
}
