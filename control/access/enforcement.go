package access

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Before base.GuardRules, a cluster without bindings could let every group use the default share. Old logs replay that way. A leader ends
// it as soon as those rules apply.

// enforcement says from when on groups need a grant for the default share. For other shares they always need a grant.
type enforcement uint8

const (
	withBindings   enforcement = iota // grants are needed once a binding exists; for clusters created before version 7 of the log's rules
	withFirstGrant                    // grants are needed once a grant or a binding exists
	enforced                          // grants are always needed, even if all of them are removed
)

func (ac *accessConfig) needsNoGrant(share string) bool {
	return ac.unenforced() && share == topic.DefaultShare
}

func (ac *accessConfig) unenforced() bool { return ac.open() && ac.enforcement != enforced }

// AwaitsEnforcement reports whether the leader has yet to log that grants are always enforced.
func (s *Reader) AwaitsEnforcement() bool {
	return s.rules() >= base.GuardRules && s.config.enforcement != enforced
}

// Enforce makes every group need grants. Those that have logged in without any get grants for what their agents could do.
func (s *State) Enforce(rolesOf map[string][]string) {
	if s.config.unenforced() {
		for _, group := range s.groupsWithAgents() {
			for _, g := range GrantsFor(group, rolesOf[group]) {
				if !s.hasOtherGrantFor(g) {
					g.Name = s.freeGrantName(g, 0)
					s.storeGrant(g, false)
					s.recordChange("", group, g.GetShare(), "put grant %s, because grants are now enforced", DescribeGrant(g))
				}
			}
		}
	}
	s.config.enforcement = enforced
	s.accessChanged()
}

// GrantsFor returns the grants with which agents of the given roles can use all of the default share. Without roles, it covers every one.
func GrantsFor(group string, roles []string) (all []*controlpb.Grant) {
	has := func(some ...string) bool {
		return len(roles) == 0 || slices.ContainsFunc(some, func(role string) bool { return slices.Contains(roles, role) })
	}
	add := func(g *controlpb.Grant) {
		g.Name, g.Group, g.Share = fmt.Sprintf("%s-%s", group, g.GetAccess()), group, topic.DefaultShare
		all = append(all, g)
	}
	if has(controlpb.RoleProduce, controlpb.RoleMirror) {
		add(&controlpb.Grant{Access: controlpb.RoleProduce, Create: true})
	}
	if has(controlpb.RoleFetch, controlpb.RoleMirror) {
		add(&controlpb.Grant{Access: controlpb.RoleFetch})
	} else if has(controlpb.RoleProduce) { // its transactions commit the offsets of a group that reads
		add(&controlpb.Grant{Access: controlpb.AccessOffsets, ConsumerGroup: "*"})
	}
	if has(controlpb.RoleJobs) {
		add(&controlpb.Grant{Access: controlpb.RoleJobs})
	}
	return all
}
