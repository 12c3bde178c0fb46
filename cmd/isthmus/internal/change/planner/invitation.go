package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
)

// invitation is the one that a plan makes.
type invitation struct {
	grant   client.AccessGrant
	account client.Account
	guest   *client.InvitedGuest // in place of account
}

func (i *invitation) request() client.InviteRequest {
	return client.InviteRequest{Grant: i.grant, Account: i.account, Guest: i.guest}
}

// planInvitation plans a new line if one is wanted or needed. It is for all of the partner's grants, and puts one of them.
func (p *Plan) planInvitation(ctx context.Context) error {
	if p.onServers() && !p.wish.Invite {
		p.warnOfServersRoles()
		return nil
	}
	i := &invitation{account: cmp.Or(p.wish.Account, p.Before.Account)}
	invites := i.account.ID != "" && !p.wish.Uninvited && (p.wish.Invite || p.needsLine() || p.lacksAgents())
	if p.wish.Guest != nil {
		invites = p.invitesGuest()
	}
	if !invites || len(p.wanted) == 0 {
		return nil
	}
	if p.lacksAgents() {
		p.warn("It needs agents for this, so it must join with the new invitation code.")
	}
	i.grant = p.grantOfInvitation()
	who := i.account.String()
	if p.invitation = i; p.wish.Guest != nil {
		i.guest, who = p.invitedGuest(i.grant.Share), "the guest at "+p.wish.Guest.Address
	}
	p.assume(p.Facts().WithGrants(i.grant))
	p.changed = append(p.changed, i.grant.Name)
	text := fmt.Sprintf("invite %s with the grant %s", who, describeGrant(i.grant))
	p.add(inviting, p.checked(setup.Step{Text: text, Commands: setup.ChangesAccess(i.grant.Put()), Run: p.invite}))
	if p.wish.Sketch {
		return nil
	}
	return p.previewInvitation(ctx)
}

// grantOfInvitation chooses and names the grant that the invitation puts.
func (p *Plan) grantOfInvitation() client.AccessGrant {
	rank := func(w wantedGrant) int {
		isEarliers := !w.named && slices.ContainsFunc(p.grantsFor(w.AccessGrant), p.hasInvitation)
		needsAgents := w.Access == grants.Fetch || w.Access == controlpb.RoleProduce
		// Only an invitation gives the group the prefix of the topics that it may create.
		return slices.Index([]bool{w.Create && w.named, isEarliers, needsAgents, w.Access == grants.Table, true}, true)
	}
	first := slices.MinFunc(p.wanted, func(a, b wantedGrant) int { return cmp.Compare(rank(a), rank(b)) })
	name := cmp.Or(p.wish.Name, invite.Name(first.AccessGrant))
	own := slices.DeleteFunc(p.grantsFor(first.AccessGrant), func(g client.AccessGrant) bool { return p.mayChange(g) != nil || g.CopyOf != "" })
	switch old := grants.ByName(p.next.AccessConfig)[name]; {
	case !first.named && len(own) > 0 && p.wish.Name == "":
		name = own[max(0, slices.IndexFunc(own, p.hasInvitation))].Name
	case sameUse(old, first.AccessGrant) && !grants.HasEnded(old) && !first.Create && p.mayChange(old) == nil: // the earlier topic keeps its grant
		old.Waits, old.Unasked = false, false
		if !p.wants(old) {
			return old
		}
		first.AccessGrant = old
	case p.wish.Name != "":
	case len(own) > 0:
		name = own[0].Name
	default:
		name = p.freeName(first.AccessGrant)
	}
	w := &p.wanted[slices.IndexFunc(p.wanted, func(w wantedGrant) bool { return sameScope(w.AccessGrant, first.AccessGrant) })]
	w.Name, w.changes = name, true
	w.Create = w.Create || slices.ContainsFunc(own, func(g client.AccessGrant) bool { return g.Name == name && g.Create })
	return w.AccessGrant
}

func (p *Plan) hasInvitation(g client.AccessGrant) bool {
	return slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool { return i.Name == g.Name })
}

// needsLine reports whether the partner has yet to join, and has no line that works.
func (p *Plan) needsLine() bool {
	if !p.Before.Invited {
		// Only admins see bindings. For others, a group that has topics has joined.
		return p.wish.Account.ID != "" && !p.isBound() && (len(p.Before.Topics) == 0 || p.was.Rights.SeesAll())
	}
	return !slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool {
		return i.Grant.Group == p.wish.Group && i.Expires.After(p.was.Reach.Now)
	})
}

// lacksAgents reports whether the partner has joined only for tables, and now gets something for agents. Only joining binds those.
func (p *Plan) lacksAgents() bool {
	if !p.was.Rights.SeesAll() || !p.isBound() || slices.ContainsFunc(p.was.Bindings, func(b client.Binding) bool { return b.Group == p.wish.Group }) {
		return false
	}
	return slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return w.Access != grants.Table && len(p.grantsFor(w.AccessGrant)) == 0 })
}

// previewInvitation has the leader check the invitation.
func (p *Plan) previewInvitation(ctx context.Context) error {
	r := p.invitation.request()
	_, exists := p.was.Share(r.Grant.Share)
	if !exists { // the source shows whether the account can be invited at all
		m, _ := p.next.Reach.Mirror(r.Grant.Topic)
		r.Grant.Share = cmp.Or(m.SourceShare, r.Grant.Share)
	}
	draft, err := invite.Preview(ctx, p.O.Client, r)
	if err != nil {
		return err
	}
	if p.roleFacts[p.wish.Group] = draft.Bucket; exists {
		for _, text := range draft.Cautions() {
			p.warn("%s", text)
		}
	}
	if draft.Replaces && p.Before.Invited {
		p.warn("The earlier invitation code stops working.")
	}
	_, err = p.wish.Route(draft)
	return err
}

// invite creates the partner's role at the bucket, and then the invitation that names it.
func (p *Plan) invite() error {
	var draft *invite.Draft
	r, g := p.invitation.request(), p.invitation.grant
	r.Was = p.expected()
	err := p.O.Within(func(ctx context.Context) (err error) {
		draft, err = invite.Preview(ctx, p.O.Client, r)
		return err
	})
	if err != nil {
		return err
	}
	route, err := p.wish.Route(draft)
	if err != nil {
		return err
	}
	for _, w := range p.wanted {
		if g.Access == grants.Table && sameUse(w.AccessGrant, g) && w.Name != g.Name {
			draft.Bucket.Tables = append(draft.Bucket.Tables, iam.TableScope{Topic: w.Topic, Prefix: w.Prefix, Until: w.Until})
		}
	}
	cloud := p.Cloud.AsStep()
	plan, err := cloud.PlanBucketRole(p.O, draft.Bucket)
	if err != nil {
		return err
	}
	form, err := cloud.Decide(p.O, plan, "Invite it now?")
	if err != nil {
		return err
	}
	role, result, err := cloud.CarryOut(p.O, plan, form, draft.Bucket)
	keeper, use := bucketroles.Of(p.O), bucketroles.Use{Share: g.Share, Group: g.Group, Access: g.Access}
	switch {
	case cloud.Unattended && (err != nil || plan.Waits): // a file's changes go on, and the command fails at its end if the role is still missing
		role = client.ShareRole{}
		keeper.Plan(use, p.Cloud)
	case err != nil:
		return fmt.Errorf("nobody was invited: %w", err)
	}
	keeper.Made(use, result)
	line, invited, err := draft.Create(p.O.Life, p.O.Client, route, role)
	if err != nil && result.Created {
		return errors.Join(err, keeper.Orphan(g.Share, role))
	} else if err != nil {
		return err
	}
	if result.Role = role.ARN; plan.Waits {
		result.Missing = plan.Note
	}
	p.Result.Code, p.Result.Invitation, p.Result.Bucket, p.seen[g.Name] = line, invited, draft.Bucket, g
	p.Result.Role = mirrors.Role{Share: g.Share, Group: g.Group, Access: g.Access, BucketRoleResult: result}
	return nil
}
