package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/topic"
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

// planInvitation plans a new line if one is wanted or needed. An invitation works only as long as the grant with its name does.
func (p *Plan) planInvitation(ctx context.Context) error {
	if p.onServers() && !p.wish.Invite {
		p.warnOfServersRoles()
		return nil
	}
	i := &invitation{account: cmp.Or(p.wish.Account, p.Before.Account)}
	lacking := slices.IndexFunc(p.wanted, p.lacksRole)
	if lacking >= 0 && i.account.ID == "" && p.wish.Guest == nil {
		return fmt.Errorf("no binding lets the agents of %s %s topics: an admin adds that role with isthmus binding alter", p.wish.Group, words.Verb(p.wanted[lacking].Access))
	}
	invites := len(p.wanted) > 0 && i.account.ID != "" && (p.wish.Invite || lacking >= 0 || (!p.wish.OnlyAdds && p.needsLine()))
	if p.wish.Guest != nil {
		invites, lacking = len(p.wanted) > 0 && p.invitesGuest(), -1
	}
	if p.endInvitations(invites); !invites {
		return nil
	}
	if lacking >= 0 {
		p.wanted[0], p.wanted[lacking] = p.wanted[lacking], p.wanted[0]
		p.warn("Its agents can %s topics only after it has joined with the new invitation code.", words.Verb(p.wanted[0].Access))
	}
	isFirst := !p.Before.Invited && p.needsLine()
	for _, w := range p.wanted { // a line gives the agents one role
		switch {
		case !w.named || w.Access == p.wanted[0].Access || w.Access == grants.Table || (!isFirst && !p.lacksRole(w)):
		case p.wish.Declared && p.was.Rights.SeesAll():
			p.LacksLine = true
		default:
			p.warn("To %s topics, it needs a second invitation code: isthmus invite create %s --account %s --share %s --topic %s --access %s --until %s",
				words.Verb(w.Access), w.Group, i.account.ID, w.Share, w.Topic, topic.AccessWord(w.Access), untilFlag(w.Until))
		}
	}
	if !p.wanted[0].named { // a new line for the same terms
		at := slices.IndexFunc(p.wanted, func(w wantedGrant) bool { return slices.ContainsFunc(p.grantsFor(w.AccessGrant), p.hasInvitation) })
		p.wanted[0], p.wanted[max(at, 0)] = p.wanted[max(at, 0)], p.wanted[0]
	}
	i.grant = p.wanted[0].AccessGrant
	i.grant.Name = p.nameOfInvitation(p.wanted[0])
	who := i.account.String()
	if p.invitation = i; p.wish.Guest != nil {
		i.guest, who = p.invitedGuest(i.grant.Share), "the guest at "+p.wish.Guest.Address
	}
	if err := p.makeRoom(ctx, i.grant); err != nil {
		return err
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

func untilFlag(end time.Time) string {
	if end.IsZero() {
		return "never"
	}
	return end.UTC().Format(time.RFC3339)
}

// lacksRole reports whether the partner's agents couldn't use a wanted grant, because only an invitation gives their binding that role.
// Others than admins see no bindings, but their grants wait until the group accepts them, which gives the role too.
func (p *Plan) lacksRole(w wantedGrant) bool {
	if p.wish.OnlyAdds || !w.named || w.Access == grants.Table || !p.was.Rights.SeesAll() || (!p.isBound() && !p.Before.Invited) {
		return false
	}
	have := grants.ByName(p.next.AccessConfig)
	return !slices.ContainsFunc(p.was.Bindings, func(b client.Binding) bool { return b.Group == w.Group && slices.Contains(b.Roles, w.Access) }) &&
		!slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool {
			return have[i.Name].Group == w.Group && i.Grant.Access == w.Access && i.Stage != client.StageEnded && i.Stage != client.StageExpired
		})
}

func (p *Plan) hasInvitation(g client.AccessGrant) bool {
	return slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool { return i.Name == g.Name })
}

// needsLine reports whether the partner has yet to join, and will have no line that works.
func (p *Plan) needsLine() bool {
	if !p.Before.Invited {
		// Only admins see bindings. For others, a group that has topics has joined.
		return p.wish.Account.ID != "" && !p.isBound() && (len(p.Before.Topics) == 0 || p.was.Rights.SeesAll())
	}
	have := grants.ByName(p.next.AccessConfig)
	return !slices.ContainsFunc(p.was.Invitations, func(i client.Invitation) bool {
		return have[i.Name].Group == p.wish.Group && i.Stage != client.StageEnded && i.Stage != client.StageExpired
	})
}

// endInvitations deals with the invitations whose grants the plan removes. The last one of a partner who hasn't joined stays, because its
// group would go with it, and the cluster would forget that the group's roles are closed.
func (p *Plan) endInvitations(invites bool) {
	had, have := grants.ByName(p.was.AccessConfig), grants.ByName(p.next.AccessConfig)
	for _, i := range p.was.Invitations {
		switch {
		case had[i.Name].Group != p.wish.Group || have[i.Name].Name != "":
		case p.Before.Invited && !invites && p.needsLine():
			if slices.ContainsFunc(slices.Collect(maps.Values(have)), func(g client.AccessGrant) bool { return g.Group == p.wish.Group }) {
				p.warn("The invitation stops working. For a new one: isthmus invite create %s --account %s", p.wish.Group, i.Account.ID)
			}
		default:
			p.add(tidying, setup.Step{Text: "delete the invitation " + i.Name, Run: func() error {
				return revocation.UnlessNotFound(p.within(func(ctx context.Context) error { return p.O.Client.RemoveInvitation(ctx, i.Name) }))
			}})
		}
	}
}

func (p *Plan) nameOfInvitation(w wantedGrant) string {
	name, own := invite.Name(w.AccessGrant), p.grantsFor(w.AccessGrant)
	old, taken := grants.ByName(p.was.AccessConfig)[name]
	// An owner's grant to write under a new name would wait for the group again, so the earlier topic must keep its grant.
	stays := taken && w.Access == controlpb.RoleProduce && !p.was.Rights.ActsFor(w.Group) && !p.Before.Invited && !includes(old, w.AccessGrant)
	switch {
	case p.wish.Name != "":
		return p.wish.Name
	case p.wish.Invite && w.named && !stays:
		return name
	case len(own) > 0:
		return own[max(0, slices.IndexFunc(own, p.hasInvitation))].Name
	}
	return p.freeName(name)
}

// makeRoom deals with the grant that has the invitation's name, and with the numbered grants that the invitation's makes needless.
func (p *Plan) makeRoom(ctx context.Context, g client.AccessGrant) error {
	for _, other := range p.grantsFor(g) {
		if strings.HasPrefix(other.Name, g.Name+"-") && !p.hasInvitation(other) && p.mayChange(other) == nil {
			p.dropGrant(tidying, other)
		}
	}
	old, taken := grants.ByName(p.next.AccessConfig)[g.Name]
	if !taken || old.Group != g.Group || old.Share != g.Share || old.Access != g.Access || includes(g, old) || grants.HasEnded(old) || p.wants(old) {
		return nil // the leader refuses a name that is somebody else's
	}
	if p.wish.Name == "" && !p.Before.Invited && !includes(old, g) {
		old.Name, old.Waits, old.Unasked = p.freeName(g.Name), false, false
		if !slices.ContainsFunc(p.grantsFor(old), func(x client.AccessGrant) bool { return x.Name != g.Name && !reach.EndsBefore(x.Until, old.Until) }) {
			p.putGrant(giving, old)
		}
		return nil
	}
	source, _, isCopy := p.sourceOf(old.Topic)
	p.warnFirst("This replaces %s's earlier invitation to %s.", g.Group, cmp.Or(source, words.Topics(old.Share, old.Topic, old.Prefix)))
	if !isCopy || !p.Before.Invited {
		return nil
	}
	p.assume(p.Facts().WithoutGrant(old.Name))
	return p.deleteMirrors(ctx, source, g.Topic)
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
	err := p.within(func(ctx context.Context) (err error) {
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
	for _, w := range p.wanted[1:] {
		if w.Access == grants.Table && g.Access == grants.Table && w.Share == g.Share {
			draft.Bucket.Tables = append(draft.Bucket.Tables, iam.TableScope{Topic: w.Topic, Prefix: w.Prefix, Until: w.Until})
		}
	}
	cloud := p.Cloud.AsStep()
	plan, err := cloud.PlanBucketRole(p.O, p.Cmd, draft.Bucket)
	if err != nil {
		return err
	}
	form, err := cloud.Decide(p.Cmd, p.O, plan, "Invite it now?")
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
	p.Result.Line, p.Result.Invitation, p.Result.Bucket, p.seen[g.Name] = line, invited, draft.Bucket, g
	p.Result.Role = mirrors.Role{Share: g.Share, Group: g.Group, Access: g.Access, BucketRoleResult: result}
	return nil
}
