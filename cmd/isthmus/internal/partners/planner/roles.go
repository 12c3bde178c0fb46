package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/shares"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
)

// roleUse is the partner's use of a share, for which it has one role at the bucket.
type roleUse struct{ share, access string }

func (p *Plan) describeRole(u roleUse) string {
	return fmt.Sprintf("the role %s/%s at the bucket of %s", p.wish.Group, u.access, u.share)
}

// planRoles closes the partner's roles that the plan leaves without a grant, and creates or opens those that the wanted grants need.
func (p *Plan) planRoles(ctx context.Context) error {
	touched := slices.SortedFunc(maps.Keys(p.touched), func(a, b roleUse) int { return cmp.Or(cmp.Compare(a.share, b.share), cmp.Compare(a.access, b.access)) })
	for _, u := range touched {
		if err := p.closeRole(u); err != nil {
			return err
		}
	}
	if p.wish.Give != nil {
		return nil
	}
	planned := map[roleUse]bool{}
	for _, w := range p.wanted {
		if u := (roleUse{w.Share, w.Access}); !planned[u] {
			if err := p.needRole(ctx, u); err != nil {
				return err
			}
			planned[u] = true
		}
	}
	return nil
}

// hasGrantIn reports whether the partner has a valid grant or offer for a use.
func (p *Plan) hasGrantIn(w client.AccessConfig, u roleUse) bool {
	return slices.ContainsFunc(slices.Concat(w.Grants, w.Offers), func(g client.AccessGrant) bool {
		return g.Group == p.wish.Group && g.Share == u.share && g.Access == u.access && !grants.HasEnded(g)
	})
}

func (p *Plan) closeRole(u roleUse) error {
	group := p.wish.Group
	arn, _ := p.next.Reach.Role(group, u.share, u.access)
	if arn == "" || p.next.Reach.Obstacle(group, u.share, u.access) == reach.Closed || !p.was.Rights.Decides(u.share) {
		return nil
	}
	if p.hasGrantIn(p.next.AccessConfig, u) {
		lost := func(x partners.Topic) bool {
			return x.Grant.Share == u.share && x.Grant.Access == u.access && len(p.grantsFor(x.Grant)) == 0
		}
		if u.access == grants.Table && slices.ContainsFunc(p.Before.Topics, lost) { // the role's policy names each table
			p.add(closingRoles, p.putRole(u))
		} else if u.access == grants.Table {
			p.repairRole(u)
		}
		return nil
	}
	// A role to read that opens nothing is only tidied up, so a command that can't close it has nothing left to do.
	_, cannotClose := revocation.Plan(p.next.AccessConfig, group, u.access, u.share)
	harmless := u.access == grants.Fetch && p.next.Reach.Encrypts && p.next.Reach.Opens(group, u.share) == ""
	closes := func() bool { return cannotClose == nil && p.Cloud.Acts(p.O) }
	if harmless && !closes() {
		return nil
	}
	// Ending access goes as far as it can. A plan that gives a filter must be able to keep its promise.
	if cannotClose != nil && len(p.wanted) > 0 {
		return Defeated{cannotClose}
	}
	p.assume(p.Facts().WithClosed(client.ClosedRole{Share: u.share, Group: group, Role: u.access, ARN: arn}))
	p.changeRole(closingRoles, u, false)
	return nil
}

// changeRole closes or opens a role. If the command can't do that, the other steps go on, and Apply fails at the end.
func (p *Plan) changeRole(phase int, u roleUse, open bool) {
	verb, stays, command := "close", "is still open", reach.CloseCommand(u.share, p.wish.Group, u.access)
	if open {
		verb, stays, command = "open", "is still closed", reach.OpenCommand(u.share, p.wish.Group, u.access)
	}
	p.add(phase, setup.Step{Text: verb + " " + p.describeRole(u), Run: func() error {
		w, err := p.currentConfig()
		if err != nil {
			return err
		}
		if open && p.Cloud.Acts(p.O) {
			s, _ := p.was.Share(u.share)
			p.opened[u] = s.Roles[slices.IndexFunc(s.Roles, func(r client.ShareRole) bool { return r.Group == p.wish.Group && r.Role == u.access })]
		}
		if !p.Cloud.Acts(p.O) {
			p.undone = append(p.undone, fmt.Errorf("%s %s. With credentials of the bucket's account, run:\n  %s", p.describeRole(u), stays, command))
		} else if err := revocation.ChangeRole(p.O, w, u.share, p.wish.Group, u.access, p.Cloud.IAMEndpoint, open); err != nil {
			p.undone = append(p.undone, fmt.Errorf("%s %s: %w", p.describeRole(u), stays, err))
		}
		return nil
	}})
}

func (p *Plan) needRole(ctx context.Context, u roleUse) error {
	group, given := p.wish.Group, strings.TrimSpace(p.Cloud.Role) != ""
	s, _ := p.next.Share(u.share)
	arn, named := p.next.Reach.Role(group, u.share, u.access)
	if p.Result.Role.Group == "" && !p.was.Open {
		p.Result.Role = mirrors.Role{Share: u.share, Group: group, Access: u.access, BucketRoleResult: setup.BucketRoleResult{Role: arn}}
	}
	if p.was.Open || (!shares.AtCloud(s) && !given) {
		return nil
	}
	some := func(is func(wantedGrant) bool) bool {
		return slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return w.Share == u.share && w.Access == u.access && is(w) })
	}
	invites := p.invitation != nil && u == roleUse{p.invitation.grant.Share, p.invitation.grant.Access}
	outdated := u.access == grants.Table && some(func(w wantedGrant) bool { return w.changes }) // the role's policy names each table
	if invites || given || outdated || (!named && some(func(w wantedGrant) bool { return w.named })) {
		plan, err := p.previewRole(ctx, p.Cloud, group, u)
		switch {
		case err != nil:
			return err
		case invites:
		case plan != nil && plan.Waits:
			p.warn("%s Then run: %s", plan.Note, cloudsetup.RoleCommand(u.share, group, u.access))
		case plan == nil || !plan.Empty() || plan.Role.Group != "":
			p.add(openingRoles, p.putRole(u))
		}
		if plan != nil && given {
			p.assume(p.Facts().WithRole(u.share, plan.Role))
		} else if strings.EqualFold(strings.TrimSpace(p.Cloud.Role), "none") {
			p.assume(p.Facts().WithRole(u.share, client.ShareRole{Group: group, Role: u.access}))
		} else if !named || given {
			p.assume(p.Facts().WithNewRole(u.share, group, u.access))
		}
	} else if u.access == grants.Table && arn != "" {
		p.repairRole(u)
	}
	switch {
	case p.next.Reach.Obstacle(group, u.share, u.access) != reach.Closed:
	case p.wish.Reopens:
		p.assume(p.Facts().WithOpened([]string{arn}))
		p.warn("This opens %s's closed role at the bucket of %s again.", group, u.share)
		p.changeRole(openingRoles, u, true)
	case p.wish.Invite:
		return fmt.Errorf("%s is closed, so %s couldn't use the invitation. On a terminal, this command offers to open it. A script first runs:\n  %s",
			p.describeRole(u), group, reach.OpenCommand(u.share, group, u.access))
	}
	return nil
}

// repairRole puts a table role again. The cluster doesn't know which tables a role names, so it can't tell whether an earlier run has got that far.
func (p *Plan) repairRole(u roleUse) {
	if !p.wish.Declared && p.Cloud.Acts(p.O) {
		p.repairs = append(p.repairs, p.putRole(u))
	}
}

// putRole creates or repairs the partner's role. The share can name a role only for a group that has a grant there.
func (p *Plan) putRole(u roleUse) setup.Step {
	return p.checked(setup.Step{Text: "put " + p.describeRole(u), Run: func() (err error) {
		role := mirrors.Role{Share: u.share, Group: p.wish.Group, Access: u.access}
		if role.BucketRoleResult, err = setup.BucketRole(p.O, p.Cmd, p.Cloud.AsStep(), role.Share, role.Group, role.Access); role.Created {
			p.opened[u] = role.Named
		}
		if err != nil {
			return fmt.Errorf("the grants are as planned, but the role at the bucket is not: %w", err)
		}
		if p.Result.Invitation.Name == "" {
			p.Result.Role = role
		}
		return nil
	}})
}

// closeAgain closes the roles that Apply has created or opened while somebody else has ended their access. That command came too early
// to close them.
func (p *Plan) closeAgain() error {
	if len(p.opened) == 0 {
		return nil
	}
	w, conflict := p.currentConfig()
	if conflict == nil || w.Shares == nil {
		return conflict
	}
	faults := []error{conflict}
	revoked := seenIn(w, p.wish.Group, nil).Revoked.After(p.expected().Revoked)
	for u, role := range p.opened {
		granted := p.hasGrantIn(client.AccessConfig{Grants: p.expected().Grants}, u)
		exists := slices.ContainsFunc(w.Shares, func(s client.Share) bool { return s.Name == u.share })
		if p.hasGrantIn(w, u) || (!revoked && !granted) || !exists || role.ARN == "" {
			continue
		}
		// The share must name the role, or nothing would know that it is closed.
		w = reach.Facts{AccessConfig: w}.WithRole(u.share, role).AccessConfig
		err := p.within(func(ctx context.Context) error { return p.O.Client.PutShare(ctx, w.Shares[len(w.Shares)-1]) })
		if err = errors.Join(err, revocation.ChangeRole(p.O, w, u.share, role.Group, u.access, p.Cloud.IAMEndpoint, false)); err != nil {
			faults = append(faults, fmt.Errorf("%s may be open without a grant: %w", p.describeRole(u), err))
		}
	}
	return errors.Join(faults...)
}

// previewRole plans a role before its grant exists, from what another grant tells about the group's agents. So missing credentials and
// wrong flags stop a plan before its first step. The result is nil if nothing tells that.
func (p *Plan) previewRole(ctx context.Context, cloud *setup.Flags, group string, u roleUse) (*cloudsetup.Plan, error) {
	f, known := p.roleFacts[group]
	at := slices.IndexFunc(p.was.Grants, func(g client.AccessGrant) bool {
		return g.Group == group && (g.Access == grants.Table) == (u.access == grants.Table) && slices.Contains(grants.NamedRoles, g.Access) && p.was.Rights.Decides(g.Share)
	})
	if !known && at >= 0 && !p.wish.Sketch {
		var err error
		if f, err = p.O.Client.BucketRoleFacts(ctx, p.was.Grants[at].Share, group, p.was.Grants[at].Access); err != nil {
			return nil, err
		}
		p.roleFacts[group], known = f, true
	}
	s, _ := p.next.Share(u.share)
	if !known || access.BucketKind(f.Share.Bucket) != access.BucketKind(s.Bucket) || (f.Access == grants.Table) != (u.access == grants.Table) {
		if strings.TrimSpace(cloud.Role) == "" {
			p.countRole(group, u)
		}
		return nil, nil
	}
	if f.Share.Name != s.Name || f.Access != u.access {
		if !shares.SameBucket(f.Share, s) {
			f.BucketAccount = ""
		}
		s.Roles = nil
		if arn, named := p.was.Reach.Role(group, u.share, u.access); named {
			s.Roles = []client.ShareRole{{Group: group, Role: u.access, ARN: arn}}
		}
		f.Share, f.Access, f.BucketAccount = s, u.access, cmp.Or(s.Account, f.BucketAccount)
	}
	if u.access == grants.Table && len(f.Tables) == 0 { // its grants have ended, and are about to be renewed
		f.Tables = []iam.TableScope{{}}
	}
	plan, err := cloud.PlanBucketRole(p.O, p.Cmd, f)
	if err == nil && !plan.Empty() {
		p.countRole(group, u)
		p.where, p.NeedsYes = cmp.Or(p.where, plan.Where), p.NeedsYes || !cloud.Yes
	}
	return plan, err
}

func (p *Plan) countRole(group string, u roleUse) {
	p.roles++
	if arn, _ := p.was.Reach.Role(group, u.share, u.access); arn != "" {
		p.rewritten++
	}
}
