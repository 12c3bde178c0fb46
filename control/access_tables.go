package control

import "github.com/isthmusdata/isthmus/control/controlpb"

// AccessTable lets a group's query engines read the tables of topics from the bucket. It gives the group's agents nothing. It is also the
// name of the role with which a share gives such a group its identity at the bucket.
const AccessTable = "table"

// TableGrant returns the grant that lets a group read the table of a topic for longest, at a time of the clock, or nil. Tables need a
// grant even in an open cluster. Callers must not change it.
func (s *State) TableGrant(group, share, topic string, now int64) (longest *controlpb.Grant) {
	l := s.access.grantsOf[group].lists(share, AccessTable)
	if l == nil {
		return nil
	}
	for list := range l.topics.matching(topic) {
		for _, g := range list {
			if g.lives(s.timeAt(now)) && (longest == nil || endOf(g.pb) > endOf(longest)) {
				longest = g.pb
			}
		}
	}
	return longest
}

// TableRole returns a share, and the role with which a group reads its tables. Either is nil if there is none. Callers must not change them.
func (s *State) TableRole(group, share string) (*controlpb.Share, *controlpb.ShareRole) {
	sh, _ := s.access.shares.Get(share)
	for _, r := range sh.pb.GetRoles() {
		if r.GetGroup() == group && r.GetRole() == AccessTable {
			return sh.pb, r
		}
	}
	return sh.pb, nil
}

// lists returns the grants for an access in a share that have not expired, or nil.
func (x *grantIndex) lists(share, access string) *grantLists {
	if x == nil || x.shares[share] == nil {
		return nil
	}
	return x.shares[share].accesses[access]
}

// findAny is find for every access, including that to tables. It is for what people see.
func (x *grantIndex) findAny(share, topic string, now int64) *grant {
	if g := x.find(share, topic, "", false, now); g != nil {
		return g
	}
	return x.find(share, topic, AccessTable, false, now)
}

// forAgents reports whether a group has a grant that agents use, valid or ended: in a share or, without a name, in any.
func (x *grantIndex) forAgents(share string) bool {
	if x == nil {
		return false
	}
	if share != "" {
		in := x.shares[share]
		return in != nil && in.n > in.tables
	}
	for name := range x.shares {
		if x.forAgents(name) {
			return true
		}
	}
	return false
}

// namesTables reports whether a change has the access to tables, which rules before 9 refuse.
func namesTables(c *controlpb.WallChange) bool {
	for _, r := range c.GetPutShare().GetRoles() {
		if r.GetRole() == AccessTable {
			return true
		}
	}
	return c.GetPutGrant().GetAccess() == AccessTable || c.GetRevokeRole().GetRole() == AccessTable
}
