package planner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
)

// roleUse is the partner's use of a share, for which it has one role at the bucket.
type roleUse struct{ share, access string }

func (p *Plan) describeRole(u roleUse) string {
	return fmt.Sprintf("the role %s/%s at the bucket of %s", p.wish.Group, u.access, u.share)
}

// planRoles says which of the partner's roles the plan leaves without a grant, and which ones the wanted grants need. Package bucketroles
// changes them, after all steps.
func (p *Plan) planRoles(ctx context.Context) error {
	touched := slices.SortedFunc(maps.Keys(p.touched), func(a, b roleUse) int { return cmp.Or(cmp.Compare(a.share, b.share), cmp.Compare(a.access, b.access)) })
	for _, u := range touched {
		if err := p.closeRole(u); err != nil {
			return err
		}
	}
	planned := map[roleUse]bool{}
	for _, w := range p.wanted {
		if u := (roleUse{w.Share, w.Access}); !planned[u] {
			if err := cmp.Or(p.checkWorkers(w), p.needRole(ctx, u)); err != nil {
				return err
			}
			planned[u] = true
		}
	}
	return nil
}

// checkWorkers refuses to put a share to its first use without workers. The plan of a mirror has checked its share itself.
func (p *Plan) checkWorkers(w wantedGrant) error {
	if !w.changes || w.source != "" || len(p.was.TopicsIn(w.Share)) > 0 {
		return nil
	}
	if w.Share == controlpb.AllShares {
		return nil
	}
	return p.was.CheckWorkers(w.Share)
}

// roleStep returns the step that adds a role to those that Apply has matched at its end.
func (p *Plan) roleStep(verb string, u roleUse) setup.Step {
	return setup.Step{Text: verb + " " + p.describeRole(u), Run: func() error {
		bucketroles.Of(p.O).Plan(bucketroles.Use{Share: u.share, Group: p.wish.Group, Access: u.access}, p.Cloud)
		return nil
	}}
}

// matchRoles makes the partner's roles match its grants. A file leaves that to the end of its command, which does all partners at once.
func (p *Plan) matchRoles() error {
	k, role := bucketroles.Of(p.O), &p.Result.Role
	k.Flags = p.Cloud
	if k.Name(p.wish.Group); p.wish.Declared {
		return nil
	}
	err := k.Match(p.wish.Group)
	if result := k.Result(role.Use()); result != (setup.BucketRoleResult{}) && p.Result.Invitation.Name == "" {
		role.BucketRoleResult = result
	}
	return err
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
	if arn == "" || p.next.Reach.Obstacle(group, u.share, u.access) == reach.Closed || !p.was.Rights.Decides(u.share) || p.hasGrantIn(p.next.AccessConfig, u) {
		return nil
	}
	isShared := slices.ContainsFunc(p.next.Shares, func(s client.Share) bool {
		return slices.ContainsFunc(s.Roles, func(r client.ShareRole) bool {
			return r.ARN == arn && (r.Group != group || p.hasGrantIn(p.next.AccessConfig, roleUse{s.Name, r.Role}))
		})
	})
	harmless := u.access == grants.Fetch && p.next.Reach.Encrypts && p.next.Reach.Opens(group, u.share) == ""
	switch {
	case harmless && isShared:
		return nil
	case isShared && len(p.wanted) > 0: // ending access goes as far as it can, but a plan that gives a filter must keep its promise
		return Defeated{fmt.Errorf("%s can't be closed, because it has other uses too: give each its own role (isthmus iam policy)", p.describeRole(u))}
	}
	p.assume(p.Facts().WithClosed(client.ClosedRole{Share: u.share, Group: group, Role: u.access, ARN: arn}))
	p.add(closingRoles, p.roleStep("close", u))
	return nil
}

func (p *Plan) needRole(ctx context.Context, u roleUse) error {
	group, given := p.wish.Group, strings.TrimSpace(p.Cloud.Role) != ""
	s, _ := p.next.Share(u.share)
	arn, named := p.next.Reach.Role(group, u.share, u.access)
	if p.Result.Role.Group == "" && !p.was.Open {
		p.Result.Role = mirrors.Role{Share: u.share, Group: group, Access: u.access, BucketRoleResult: setup.BucketRoleResult{Role: arn}}
	}
	ownCredentials := p.onServers() && !named && u.access != grants.Table
	if p.was.Open || ((!shares.AtCloud(s) || ownCredentials) && !given) {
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
			p.add(openingRoles, p.roleStep("put", u))
		}
		if plan != nil && given {
			p.assume(p.Facts().WithRole(u.share, plan.Role))
		} else if strings.EqualFold(strings.TrimSpace(p.Cloud.Role), "none") {
			p.assume(p.Facts().WithRole(u.share, client.ShareRole{Group: group, Role: u.access}))
		} else if !named || given {
			p.assume(p.Facts().WithNewRole(u.share, group, u.access))
		}
	}
	if p.next.Reach.Obstacle(group, u.share, u.access) == reach.Closed {
		p.assume(p.Facts().WithOpened([]string{arn}))
		p.add(openingRoles, p.roleStep("open", u))
	}
	return nil
}

// previewRole plans a role before its grant exists, from what another grant tells about the group's agents. So missing credentials and
// wrong flags stop a plan before its first step. The result is nil if nothing tells that.
func (p *Plan) previewRole(ctx context.Context, cloud *setup.Flags, group string, u roleUse) (*cloudsetup.Plan, error) {
	f, known := p.roleFacts[group]
	at := slices.IndexFunc(p.was.Grants, func(g client.AccessGrant) bool {
		isAlike := (g.Access == grants.Table) == (u.access == grants.Table) && slices.Contains(grants.NamedRoles, g.Access)
		return g.Group == group && isAlike && g.Share != controlpb.AllShares && p.was.Rights.Decides(g.Share)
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
	plan, err := cloud.PlanBucketRole(p.O, f)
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

// previewKeysRole counts the role with which the group that copies a new mirror reads its keys. That role is set after the command.
func (p *Plan) previewKeysRole(ctx context.Context, m mirrortext.Mirror) error {
	_, writesByRole := p.next.Reach.Role(m.Group, m.Share, controlpb.RoleProduce)
	if _, named := p.next.Reach.Role(m.Group, m.Share, grants.Fetch); named || !writesByRole || !m.NeedsKeys() {
		return nil
	}
	p.assume(p.Facts().WithRole(m.Share, client.ShareRole{Group: m.Group, Role: grants.Fetch}))
	_, err := p.previewRole(ctx, p.Cloud.ForWorkers(), m.Group, roleUse{m.Share, grants.Fetch})
	return err
}
