package control

import "github.com/isthmusdata/isthmus/internal/topic"

// enforcement says whether a group needs a grant for the default share while the cluster is open. For other shares it always does.
type enforcement uint8

const (
	withBindings   enforcement = iota // not until the first binding. Clusters that began before rules 7 have this
	withFirstGrant                    // not until the first grant
	enforced                          // it does, also if all grants are removed
)

// Unenforced reports whether every group may use the default share without a grant, and whether the first grant will end that.
func (s *State) Unenforced() (unenforced, untilFirstGrant bool) {
	unenforced = s.Open() && s.enforcement != enforced
	return unenforced, unenforced && s.enforcement == withFirstGrant
}

// GrantsIgnored reports whether there are grants, although every group may use the default share without one.
func (s *State) GrantsIgnored() bool { return s.needsNoGrant(topic.DefaultShare) && s.grants.Len() > 0 }

func (s *State) needsNoGrant(share string) bool {
	unenforced, _ := s.Unenforced()
	return unenforced && share == topic.DefaultShare
}
