package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// onServers reports whether the group's agents join with codes. They need no invitation, and use their own credentials for the bucket.
func (p *Plan) onServers() bool {
	return p.wish.OnServers || slices.ContainsFunc(p.was.Bindings, func(b client.Binding) bool { return b.Group == p.wish.Group && b.Host != "" })
}

// checkServers takes the place of the checks of a partner, for a wish with servers.
func (p *Plan) checkServers() error {
	group, t := p.wish.Group, p.Before
	switch {
	case !p.was.Rights.Admin && !p.wish.Sketch:
		return errors.New("only an admin can admit a server, because its code gives a binding and a certificate for its host")
	case !agentsGroup.MatchString(group):
		return usage.Error{Err: fmt.Errorf("no agent can run in a group called %s: use lower-case letters and digits, with dots or dashes between them", group)}
	case t.Guest != "":
		return fmt.Errorf("%s is a guest, whose agents log in as isthmus invite create --agents says", group)
	case !t.Revoked.IsZero():
		return fmt.Errorf("%s was revoked on %s. Give its access back first: isthmus revoke %[1]s --undo", group, words.ShortDay(t.Revoked))
	case len(p.wish.Put) == 0 && len(ServerRoles(p.was.Grants, group)) == 0:
		return usage.Error{Err: fmt.Errorf("%s has no access yet: name a partner's topics with --topic, or for a group of your own add "+
			"--share '*' --access read,write,jobs", group)}
	}
	return nil
}

// ServerRoles returns the sorted roles that a group's agents need for its valid grants.
func ServerRoles(all []client.AccessGrant, group string) (roles []string) {
	for _, role := range []string{controlpb.RoleFetch, controlpb.RoleJobs, controlpb.RoleProduce} {
		if slices.ContainsFunc(all, func(g client.AccessGrant) bool { return g.Group == group && g.Access == role && !grants.HasEnded(g) }) {
			roles = append(roles, role)
		}
	}
	return roles
}

// IsOwn reports whether a group has a grant for all shares, which no partner has.
func IsOwn(all []client.AccessGrant, group string) bool {
	return slices.ContainsFunc(all, func(g client.AccessGrant) bool { return g.Group == group && g.Share == controlpb.AllShares })
}

// warnOfServersRoles names the servers whose codes lacked a role that the wish needs.
func (p *Plan) warnOfServersRoles() {
	for _, b := range p.was.Bindings {
		lacks := func(w wantedGrant) bool { return w.Access != grants.Table && !slices.Contains(b.Roles, w.Access) }
		if at := slices.IndexFunc(p.wanted, lacks); at >= 0 && b.Group == p.wish.Group && b.Host != "" {
			p.warn("Its server %s can %s topics only with a new code: isthmus invite create %s --server %[1]s", b.Host, words.Verb(p.wanted[at].Access), b.Group)
		}
	}
}

// planServers does for a group on servers what an invitation does for an account. It runs once the grants are planned.
func (p *Plan) planServers(context.Context) error {
	group := p.wish.Group
	if !p.onServers() {
		return nil
	}
	bucketroles.Of(p.O).OnServers(group)
	if IsOwn(p.next.Grants, group) {
		return nil
	}
	for _, g := range p.next.Grants {
		if err := p.checkOwnCredentials(g); err != nil {
			return err
		}
	}
	described := client.AgentGroup{Name: group}
	if at := slices.IndexFunc(p.was.Groups, func(g client.AgentGroup) bool { return g.Name == group }); at >= 0 {
		described = p.was.Groups[at]
	}
	if len(described.TopicPrefixes) == 0 && slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return w.Create }) {
		described.TopicPrefixes = []string{group + "-"}
		p.add(preparing, setup.Step{
			Text: "let " + group + " create only topics that begin with " + group + "-", Commands: setup.ChangesAccess(described.Put()),
			Run: func() error {
				return p.O.Within(func(ctx context.Context) error { return p.O.Client.PutGroup(ctx, described) })
			},
		})
	}
	return nil
}

// checkOwnCredentials refuses a grant for which a partner's servers would need credentials for the bucket of meta/. A new code counts for
// all of the group's grants, and any other wish for those that it changes.
func (p *Plan) checkOwnCredentials(g client.AccessGrant) error {
	concerned := p.wish.OnServers || slices.Contains(p.changed, g.Name)
	if g.Group != p.wish.Group || !concerned || grants.HasEnded(g) || g.Access == grants.Table || !p.next.Reach.BesideMeta(g.Share) {
		return nil
	}
	if arn, _ := p.next.Reach.Role(g.Group, g.Share, g.Access); arn != "" {
		return nil
	}
	return fmt.Errorf("the servers of %s would use the bucket of share %s with their own credentials, and so read the keys of all topics in meta/. "+
		"Give it topics of a share in another bucket than the control plane's: isthmus share create NAME --bucket URL", g.Group, g.Share)
}
