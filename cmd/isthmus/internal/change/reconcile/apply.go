package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Apply makes the changes of a plan. If it fails, the changes so far stay, and a new plan has the rest.
func (p *Plan) Apply(ctx context.Context, o *cli.Operator) error {
	bucketroles.ShowsAccessItself(o)
	for _, c := range p.named { // so that another run finishes the roles of the last
		switch x := c.wanted.(type) {
		case *grant:
			bucketroles.Of(o).Name(x.Group)
		case *partnerTopic:
			bucketroles.Of(o).Name(x.group)
		}
	}
	task := progress.Begin(ctx, "applying")
	defer task.End()
	t := newTally(p.Changes, task)
	err := p.apply(ctx, o, t)
	if err == nil {
		err = p.createWorkersRoles(o)
	}
	if err == nil {
		err = p.applyPartners(o, t)
		err = errors.Join(err, p.applyToGuests(ctx, o, t))
	}
	if err != nil && (t.made < len(p.Changes) || len(p.Partners) == 0) {
		return fmt.Errorf("%w\n%s: apply the files again to make the rest", err, t)
	}
	return err
}

// createWorkersRoles creates the roles that grants ask for. The roles of other groups depend on whether the workers have some.
func (p *Plan) createWorkersRoles(o *cli.Operator) error {
	keeper := bucketroles.Of(o)
	home, _ := p.after[id{shareKind, topic.DefaultShare}].(*share)
	var groups []string
	for _, g := range p.withRoles {
		if g.Share == controlpb.AllShares && p.after[roleID(topic.DefaultShare, g.Group, g.Access)] != nil {
			continue // the cluster shows that it uses roles, and a share without one may be meant so
		}
		for _, s := range allOf[*share](p.after) {
			isBeside := home != nil && s.Bucket == home.Bucket && !slices.Contains(g.Except, s.Name)
			isCovered := g.Share == s.Name || (g.Share == controlpb.AllShares && isBeside)
			if isCovered && p.after[roleID(s.Name, g.Group, g.Access)] == nil {
				keeper.Plan(bucketroles.Use{Share: s.Name, Group: g.Group, Access: g.Access}, keeper.Flags)
				groups = append(groups, g.Group)
			}
		}
	}
	if len(groups) == 0 {
		return nil
	}
	return keeper.Match(groups...)
}

// runLate makes the late changes. It closes the roles that have lost their grants before it removes any, because nothing finds them then.
func runLate(ctx context.Context, o *cli.Operator, now world, late []*Change, t *tally) error {
	first, groups := len(late), []string(nil)
	for i, c := range late {
		if r, is := c.old.(*role); is && c.Action == Delete {
			first, groups = min(first, i), append(groups, r.Group)
		}
	}
	if err := newScript(now, now, late[:first]).run(ctx, o, t); err != nil || len(groups) == 0 {
		return err
	}
	if err := bucketroles.Of(o).Match(groups...); err != nil {
		return err
	}
	bucketroles.Of(o).Again(groups...)
	return newScript(now, now, late[first:]).run(ctx, o, t)
}

func (p *Plan) apply(ctx context.Context, o *cli.Operator, t *tally) error {
	early, late := p.split()
	late = those(late, func(c *Change) bool { return c.stage() != forNewGuests })
	failed := newScript(p.cluster.objects, p.after, early).run(ctx, o, t)
	// Even after an interrupt, because what has no label is never pruned.
	now, err := p.label(context.WithoutCancel(ctx), o, t, failed == nil)
	if err != nil {
		err = fmt.Errorf("%w (--prune won't remove what was just created, unless you apply the files once with --adopt)", err)
	}
	if failed = errors.Join(failed, err); failed != nil {
		return failed
	}
	if failed = p.recheckRemovals(now); failed == nil {
		failed = runLate(ctx, o, now.cluster.objects, late, t)
	}
	unused, deleted := labelChanges{}, map[id]bool{}
	for _, c := range late {
		deleted[c.object().id()] = c.Action == Delete && t.done[c.object().id()]
	}
	for _, c := range late {
		i, key := c.object().id(), now.keyOf(c.object())
		notPut := i.kind == bindingKind && c.Action == Create && !t.done[i] // its label would withhold it
		if notPut || (deleted[i] && !deleted[id{shareKind, key.share}]) {   // a share takes its labels along
			unused.drop(key)
		}
	}
	if err := unused.send(context.WithoutCancel(ctx), o.Client); err != nil { // the caller may have just lost access
		o.Note("the cluster still has the labels of the deleted objects, until the next apply: %v", err)
	}
	return failed
}

// label reads the cluster again, because only the cluster knows the ids of new objects, and labels the objects of the files. Bindings are
// labelled before they are put, because the caller may have no access afterwards.
func (p *Plan) label(ctx context.Context, o *cli.Operator, t *tally, goesOn bool) (_ *labels, err error) {
	now := *p.labels
	if len(p.Changes) > 0 {
		if now.cluster, err = Read(ctx, o.Client); err != nil {
			return nil, err
		}
	}
	changes := now.stale()
	maps.Copy(changes, now.takenOver)
	for _, c := range p.named {
		i := c.wanted.id()
		x, created := now.cluster.objects[i], c.Action == Create && t.done[i]
		if i.kind == bindingKind && goesOn {
			x, created = c.wanted, c.Action == Create
		}
		if x == nil || i.kind == partnerKind {
			continue
		}
		owned := created || (c.old != nil && (p.options.Adopt || p.labels.isOurs(c.old)))
		if from := c.wanted.At().Source; owned && now.nameOf[from] != "" {
			now.claim(changes, x, from)
		} else {
			now.see(changes, x, from)
		}
	}
	p.labelPartners(changes)
	return &now, changes.send(ctx, o.Client)
}

// recheckRemovals returns an error if an object was approved, replaced or put to use while the first changes were made.
func (p *Plan) recheckRemovals(now *labels) error {
	again := &Plan{options: p.options, cluster: now.cluster, labels: now, named: p.named, after: maps.Clone(now.cluster.objects)}
	for _, c := range p.named {
		if i := c.wanted.id(); p.after[i] == c.wanted {
			again.after[i] = c.wanted
		}
	}
	again.prune()
	goes := map[id]bool{}
	for _, c := range again.Changes {
		goes[c.old.id()] = true
	}
	for _, c := range p.Changes {
		if c.Action == Delete && c.stage() != partnerPlans && !goes[c.old.id()] {
			return fmt.Errorf("%s was to be deleted, but somebody has just changed the cluster", c.old.id())
		}
	}
	return nil
}

// Note says what people should know or do about the objects of the files.
func (p *Plan) Note(o *cli.Operator) {
	var notes []func() string
	note := func(format string, args ...any) {
		notes = append(notes, func() string { return fmt.Sprintf(format, args...) })
	}
	var bound []client.Binding
	var granted []client.AccessGrant
	logins, ineffective := p.cluster.AccessConfig, map[string]bool{}
	for _, c := range p.named {
		switch x := c.wanted.(type) {
		case *user:
			if c.Action == Create {
				note("user %s can't log in until you set a password: isthmus user password %s --group %s", x.Name, shell.Quote(x.Name), x.Groups[0])
			}
		case *grant:
			if c.Action == Create {
				granted = append(granted, x.Grant.Grant())
			} else if x.hasEnded() {
				note("grant %s gives no access, because it expired on %s", x.Name, words.LastDay(x.Until.Time))
			}
		case *aclObject:
			if a, has := p.after[authorizerID(x.group)].(*authorizer); c.Action != "" && (!has || a.mode() != acl.On) && !ineffective[x.group] {
				ineffective[x.group] = true
				note("the ACLs of group %s deny nothing until its entry of authorizers has mode: on", x.group)
			}
		case *bindingIssuer:
			if c.Action == Create {
				logins.Logins = nil // they are about to change
			}
		case *binding:
			if c.Action != "" {
				bound = append(bound, x.Binding.Binding())
			}
		}
	}
	for _, g := range p.renewed {
		note("grant %s lasts%s, because %s has approved more than the file says; isthmus grant alter %[1]s --until shortens it",
			g.Name, cmp.Or(reach.Until(g.Until.Time), " forever"), p.cluster.Files.GetGrantOrigins()[g.Name])
	}
	for _, i := range p.deadLines() {
		note("the invitation code of %s no longer works, and nobody has joined; this prints a new one: isthmus invite create %[1]s --account %s",
			i.Grant.Group, i.Account.ID)
	}
	for _, g := range p.groupsWithoutLogin() {
		if !slices.ContainsFunc(p.Partners, func(x *Partner) bool { return x.entry == g }) {
			note("nobody can log in for group %s; this prints an invitation code: isthmus invite create %[1]s --account %s", g.Name, g.Account.ID)
		}
	}
	for _, command := range p.missingServers() {
		note("a server has not joined; this prints its code: %s", command)
	}
	for _, guest := range p.guestsWithoutUsers() {
		note("the guest %s has no password; this generates one, and writes its settings: %s", guest, invite.GuestCommand(guest, p.partners.guests[guest].Address))
	}
	for _, g := range p.offers {
		note("%s", grants.DescribeOffer(g))
	}
	o.NoteAll(notes)
	var all []client.Share
	for _, s := range allOf[*share](p.after) {
		all = append(all, s.Share.Share())
	}
	grants.NoteDirectAccess(o, all, granted...)
	if bindings.NoteLogins(o, logins, bound...); len(bound) > 0 && !p.options.OnlyShow {
		bindings.NoteFirst(o, logins, bound...)
	}
}
