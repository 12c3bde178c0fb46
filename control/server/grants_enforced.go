package server

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// enforceGrants makes every group need grants, unless that is so already or some control node is too old.
func (s *service) enforceGrants(ctx context.Context) error {
	due := false
	if s.node.Peek(func(st *control.State) { due = st.AwaitsEnforcement() }); !due {
		return nil
	}
	if _, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Enforce{Enforce: &controlpb.EnforceCommand{}}}); err != nil {
		return fmt.Errorf("enforce grants: %w", err)
	}
	return nil
}

// trustedPrefix begins the names of the grants of Config.TrustAgents.
const trustedPrefix = "trusted-"

// trustGroup gives an agent's group the default share, if Config.TrustAgents applies to it.
func (s *service) trustGroup(ctx context.Context, who access.Caller) error {
	if !s.config.TrustAgents || !who.Open {
		return nil
	}
	var have []*controlpb.Grant
	var revoked, needsNone bool
	s.node.Peek(func(st *control.State) {
		config := st.DescribeAccessConfig()
		have, revoked = config.GetGrants(), len(config.GetRevocations()) > 0
		needsNone = config.GetUnenforced() && !st.AwaitsEnforcement()
	})
	if needsNone { // under the rules of version 0.6, a first grant would shut out all other groups
		return nil
	}
	if revoked || slices.ContainsFunc(have, func(g *controlpb.Grant) bool { return !strings.HasPrefix(g.GetName(), trustedPrefix) }) {
		return nil // somebody manages access now
	}
	for _, g := range access.GrantsFor(who.Group, who.Roles) {
		g.Name = trustedPrefix + g.GetName()
		if slices.ContainsFunc(have, func(x *controlpb.Grant) bool { return x.GetName() == g.GetName() }) {
			continue
		}
		change := &controlpb.ChangeWallsCommand{Identity: "--trust-agents", Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}}}
		results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: change}})
		if err != nil {
			return fmt.Errorf("give group %q a grant: %w", who.Group, err)
		}
		if results[0].Code != 0 { // the login may have the same fault, and says it better
			s.log.Warn("a trusted group gets no grant", "group", who.Group, "reason", results[0].Reason)
		}
	}
	return nil
}
