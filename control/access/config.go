package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// accessConfig holds shares, agent groups, grants and bindings, and the secrets of the groups.
type accessConfig struct {
	version     uint64 // rises with each change
	enforcement enforcement
	shares      cow.Map[string, Share]
	groups      cow.Map[string, *controlpb.AgentGroup]
	grants      cow.Map[string, *grant]
	offers      cow.Map[string, *offer]
	origins     cow.Map[string, groupOrigin] // by group name
	bindings    cow.Map[string, *Binding]
	joinTokens  cow.Map[string, *controlpb.JoinToken] // by the hash of the token
	gossip      cow.Map[string, *gossipKeys]          // by group name

	// Derived from the fields above.
	grantsOf         map[string]*grantIndex // by group name
	operatorBindings int                    // bindings made by operators
	index            accessIndex

	// Shared with the other parts of the state.
	names    *base.Names
	schedule cow.Sorted[base.Timer]
}

// open reports whether the cluster is open, which means that no operator has made a binding yet.
func (ac *accessConfig) open() bool { return ac.operatorBindings == 0 }

// quota returns the quota of a group, or nil.
func (ac *accessConfig) quota(group string) *controlpb.Quota {
	g, _ := ac.groups.Get(group)
	return g.GetQuota()
}

// Open reports whether the cluster is open: no operator has made a binding. Then every caller from loopback
// is an admin, and agents choose their own group and roles.
func (s *Reader) Open() bool { return s.config.open() }

// AccessVersion rises when a grant expires and with every change of shares, groups,
// grants, bindings and keys. Servers of streams call Allow again when it has risen.
func (s *Reader) AccessVersion() uint64 { return s.config.version }

// accessChanged raises the access version after a change.
func (s *State) accessChanged() {
	s.config.version++
	s.effects.ReviewBudgets()
}

// DescribeAccessConfig lists shares, groups, grants and bindings by name. It includes expired grants.
func (s *Reader) DescribeAccessConfig() *controlpb.WallsResponse {
	out := &controlpb.WallsResponse{
		Open: s.config.open(), Shares: make([]*controlpb.Share, 0, s.config.shares.Len()), Groups: make([]*controlpb.AgentGroup, 0, s.config.groups.Len()),
		Grants: make([]*controlpb.Grant, 0, s.config.grants.Len()), Bindings: make([]*controlpb.Binding, 0, s.config.bindings.Len()),
	}
	out.Unenforced = s.config.unenforced()
	s.config.shares.Scan(func(_ string, sh Share) bool {
		out.Shares = append(out.Shares, s.withRoles(sh.PB, sh.PB.GetRoles()))
		return true
	})
	s.config.groups.Scan(func(_ string, g *controlpb.AgentGroup) bool { out.Groups = append(out.Groups, g); return true })
	s.config.grants.Scan(func(_ string, g *grant) bool { listGrant(out, g); return true })
	s.config.offers.Scan(func(_ string, o *offer) bool { out.Offers = append(out.Offers, o.pb); return true })
	s.config.bindings.Scan(func(_ string, b *Binding) bool { out.Bindings = append(out.Bindings, b.pb); return true })
	s.listRevocations(out, Rights{Admin: true}, func(int) {})
	out.Guests, out.Suspension, out.Pair = s.guests.byGroup.Values(), s.suspension.pb, s.pair.pb
	return out
}

func listGrant(out *controlpb.WallsResponse, g *grant) {
	if out.Grants = append(out.Grants, g.pb); g.unasked {
		out.Unasked = append(out.Unasked, g.name())
	}
}
