package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Planner makes plans for one command.
type Planner struct {
	O     *cli.Operator
	Cloud *setup.Flags
}

// Plan is what a wish still needs.
type Plan struct {
	Before, After partners.Terms
	Result        Result // filled by Apply

	// What a script must allow.
	DeletesRecords bool   // of a mirror that the partner may have begun to read
	LosesForGood   bool   // and the mirror or its table stays without them
	CopiesAgain    bool   // such a mirror. Its readers skip the old records that no longer pass
	Widens         string // how the partner will learn more of a topic than now
	DropsFilter    bool   // it will get all of its rows, or all of its fields
	NeedsYes       bool   // a role is sure to be created, which released commands have always asked about

	Mirrors []Mirror // that are new, or get another filter

	Planner
	wish    Wish
	was     *mirrors.Cluster
	next    *mirrors.Cluster              // as the steps so far leave it
	seen    map[string]client.AccessGrant // the group's grants, as Apply expects them before its next step
	phases  [phases][]setup.Step
	batches batches
	wanted  []wantedGrant
	touched map[roleUse]bool // roles that may no longer be needed
	changed []string         // names of the grants and mirrors that the steps change

	newTopics, newTables []string
	losses               []loss // that are yet to be counted

	invitation *invitation
	roleFacts  map[string]client.BucketRoleFacts // by group
	roles      int                               // that the plan creates or updates at a cloud
	rewritten  int                               // those of roles that a share names already
	where      string                            // it creates them
	first      []string                          // warnings that defeat the wish
	warnings   []string
	finished   bool
}

// Mirror is a mirror whose filter a plan sets.
type Mirror struct {
	Name, Source string
	Filter       *mirrorpb.Filter
	Created      bool

	was *mirrorpb.Filter
}

// Result is what a plan has made.
type Result struct {
	mirrors.Made
	Grants     []client.AccessGrant   // for the wish's topics, in their order
	Role       mirrors.Role           // the partner's
	Invitation client.Invitation      // zero: there is no new one
	Code       invite.Code            // for a guest, only the route to the control plane
	Bucket     client.BucketRoleFacts // of that invitation
}

// Printed reports whether a role was only printed, so that somebody must still create it.
func (r Result) Printed() bool {
	return r.Role.Printed != "" || slices.ContainsFunc(r.Roles, func(x mirrors.Role) bool { return x.Printed != "" })
}

// The phases of a plan, in their order.
const (
	preparing = iota
	removingGrants
	replacing // a grant that takes the place of others, so that an interruption doesn't lose the topic's end
	removingMirrors
	closingRoles
	refiltering
	creatingMirrors
	creatingTables
	inviting // first, because it may found the group, or end its revocation
	giving
	openingRoles
	tidying
	phases
)

func (p *Plan) add(phase int, steps ...setup.Step) {
	p.phases[phase] = append(p.phases[phase], steps...)
}

// Steps returns the steps in their order.
func (p *Plan) Steps() []setup.Step { return slices.Concat(p.phases[:]...) }

// Texts describes the steps. Plans with equal texts do the same.
func (p *Plan) Texts() []string {
	all := []string{}
	for _, s := range p.Steps() {
		all = append(all, strings.Split(s.Text, "\n")...)
	}
	return all
}

// Identity is equal for plans that do the same, and that start from the same access.
func (p *Plan) Identity() []string {
	was := seenIn(p.was.AccessConfig, p.wish.Group, seenGrants(p.was.AccessConfig, p.was.Rights, p.wish.Group))
	all := append(p.Texts(), fmt.Sprintf("%x %d", was.Digest(), was.Revoked.UnixMilli()))
	for _, i := range p.was.Invitations { // repeating a plan would replace the code that it has shown
		if i.Grant.Group == p.wish.Group {
			all = append(all, i.Created.String())
		}
	}
	return all
}

// IsFinal reports whether the plan takes something away, or shows more of a topic. Neither can be undone.
func (p *Plan) IsFinal() bool {
	return p.Widens != "" || len(p.phases[removingGrants])+len(p.phases[replacing])+len(p.phases[removingMirrors])+len(p.phases[refiltering]) > 0
}

// Changes returns the names of the partner's grants and mirrors that the plan changes or deletes.
func (p *Plan) Changes() []string { return p.changed }

// NewTopics returns the missing topics to write that the plan creates.
func (p *Plan) NewTopics() []string { return p.newTopics }

// Facts returns the facts about access after the plan.
func (p *Plan) Facts() reach.Facts { return p.next.Reach.Facts }

// Invites reports whether the plan makes a new line.
func (p *Plan) Invites() bool { return p.invitation != nil }

// CreatesRoles reports whether the plan creates something at a cloud.
func (p *Plan) CreatesRoles() bool { return p.roles > 0 }

// assume continues planning with other facts.
func (p *Plan) assume(f reach.Facts) { p.next = p.next.With(f) }

// Plan plans a wish, and changes nothing.
func (x Planner) Plan(ctx context.Context, v *mirrors.Cluster, w Wish) (*Plan, error) {
	if err := segment.CheckName("group", w.Group); err != nil {
		return nil, usage.Error{Err: err}
	}
	p := &Plan{
		Planner: x, wish: w, was: v, next: v.With(v.Reach.Facts), Before: partners.Of(v.Partners(), w.Group), seen: seenGrants(v.AccessConfig, v.Rights, w.Group),
		touched: map[roleUse]bool{}, roleFacts: map[string]client.BucketRoleFacts{},
	}
	task := progress.Begin(ctx, "planning")
	defer task.End()
	if err := p.checkGuest(); err != nil {
		return nil, err
	}
	if err := p.checkPartner(ctx); err != nil {
		return nil, err
	}
	for _, r := range w.Remove {
		if err := p.remove(ctx, r); err != nil {
			return nil, err
		}
	}
	// Reading comes first, because it decides which table the partner gets.
	tables := slices.DeleteFunc(slices.Clone(w.Put), func(t Topic) bool { return t.Grant.Access != grants.Table })
	others := slices.DeleteFunc(slices.Clone(w.Put), func(t Topic) bool { return t.Grant.Access == grants.Table })
	for i, t := range append(others, tables...) {
		task.Set("planning topic %d of %d for %s", i+1, len(w.Put), w.Group)
		if err := p.put(ctx, t); err != nil {
			return nil, err
		}
	}
	if len(w.Put)+len(w.Remove) == 0 && (w.Until != nil || w.Invite || p.invitesGuest()) {
		if err := p.renew(); err != nil {
			return nil, err
		}
	}
	for _, plan := range []func(context.Context) error{
		p.warnOfLosses, p.restartMirrors, p.planTopics, p.planTables, p.planInvitation, p.planPasswords, p.planGrants, p.planServers, p.planRoles,
		p.checkTerms, p.checkKeptFilters, p.noteFormerFilters, p.warnOfOwners,
	} {
		if err := plan(ctx); err != nil {
			return nil, err
		}
	}
	p.After = partners.Of(p.next.Partners(), w.Group)
	p.After.Account = cmp.Or(p.After.Account, w.Account)
	p.After.Invited = p.After.Invited || (p.Invites() && !p.knowsPartner() && w.Guest == nil)
	return p, nil
}

// knowsPartner reports whether the group has anything that the caller sees.
func (p *Plan) knowsPartner() bool {
	t := p.Before
	return len(t.Topics)+len(t.OpenRoles) > 0 || t.Account.ID+t.Guest != "" || t.Invited || p.isBound() ||
		slices.ContainsFunc(p.was.ClosedRoles, func(c client.ClosedRole) bool { return c.Group == t.Group })
}

func (p *Plan) isBound() bool {
	return slices.ContainsFunc(p.was.Bindings, func(b client.Binding) bool { return b.Group == p.wish.Group || slices.Contains(b.Member, p.wish.Group) })
}

// LacksInvitation reports whether the partner is sure to have no way to log in afterwards, although its account is known.
func (p *Plan) LacksInvitation() bool {
	return p.was.Rights.SeesAll() && p.After.Account.ID != "" && !p.After.Invited && !p.Invites() && !p.isBound()
}

// ErrNoAccount means that a wish is for a new partner, and doesn't say whose the group is.
var ErrNoAccount = errors.New("--account is missing: name the AWS account, Google Cloud project or Azure tenant that you invite, or give --server for a plain server, or --guest for a partner who runs nothing")

func (p *Plan) checkPartner(ctx context.Context) error {
	w, t := p.wish, p.Before
	gives := len(w.Put) > 0 || w.Until != nil
	switch {
	case w.OnServers:
		return p.checkServers()
	case w.Invite || w.Guest != nil || (w.Uninvited && t.Revoked.IsZero()):
	case !p.knowsPartner() && t.Revoked.IsZero() && w.Account.ID == "":
		known := cli.GroupsOf(p.was.AccessConfig)
		if sight := p.O.Sight(ctx); sight.Misspelt("group", w.Group, known) || (!gives && !slices.Contains(known, w.Group) && !w.Declared && !p.readsUnseen()) {
			return errors.New(sight.Missing("group", w.Group, known))
		}
		if gives {
			return usage.Error{Err: ErrNoAccount}
		}
	case !gives:
	case p.was.Open:
		return errors.New("this cluster has no bindings, so it can't tell accounts apart: first create one with admin (isthmus binding create --help)")
	case !t.Revoked.IsZero():
		return fmt.Errorf("%s was revoked on %s. Invite it again with --account, or give its access back: isthmus revoke %[1]s --undo", w.Group, words.ShortDay(t.Revoked))
	case w.Account.ID != "" && t.Account.ID != "" && (w.Account.Cloud != t.Account.Cloud || w.Account.ID != t.Account.ID):
		return fmt.Errorf("group %s belongs to %s, not to %s", w.Group, t.Account, w.Account)
	}
	return nil
}

// readsUnseen reports whether the group reads a mirror in a share that the caller doesn't see.
func (p *Plan) readsUnseen() bool {
	return slices.ContainsFunc(p.was.Reach.Mirrors, func(m mirrortext.Mirror) bool { return slices.Contains(m.Readers, p.wish.Group) })
}

// Apply makes the steps. If it fails, the steps so far stay. It also fails, after all other steps, if a role is left to close or to open.
func (p *Plan) Apply() error {
	err := setup.Run(p.O, p.Steps())
	p.finished = err == nil
	return errors.Join(err, p.matchRoles())
}

// Finished reports whether Apply has got through all steps. A role may still be left to close or to open.
func (p *Plan) Finished() bool { return p.finished }
