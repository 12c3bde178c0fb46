package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// giveBack undoes a revocation. The control plane forgets the revocation last, so that a second run can finish the first.
func (c *revokeCommand) giveBack(ctx context.Context, o *cli.Operator, w client.AccessConfig, group string) error {
	taken, found := revocationOf(w, group)
	if !found || c.accesses[0] != "" {
		return c.giveBackTerraforms(ctx, o, group)
	}
	owned, err := reading.Of(ctx, o.Client, reading.Terraform)
	if err != nil {
		return err
	}
	back, err := grantsBack(o, w, taken, owned.Files.GetAccessFile())
	if err != nil {
		return err
	}
	bindings := bindingsBack(o, w, taken, owned.Files.GetAccessFile())
	if _, isGuest := w.Guest(group); isGuest {
		o.Note("this makes the guest's old passwords work again. If one has leaked, replace it first: %s", invite.PasswordCommand(group))
	}
	if err := o.ConfirmOnTerminal(c.cloud.Yes, fmt.Sprintf("give group %s back the access that it lost on %s,", group, words.ShortDay(taken.At))); err != nil {
		return err
	}
	r, away, err := restore(o, taken, bindings, back)
	if err != nil {
		return fmt.Errorf("%w\ngroup %s is not wholly restored: isthmus revoke %[2]s --undo tries the rest again", err, group)
	}
	next := "Its agents log in again by themselves."
	if hosts := hostsOf(taken); len(hosts) > 0 {
		// A revocation may be the answer to a stolen server, and the undo is the only way to a new code.
		next = "Its servers need new codes, because their certificates stay invalid: " + invite.ServersCommand(group, hosts...)
	}
	if o.Verbose {
		return o.Print(r, "", summaryOf("restored group "+group+", which now has", r, "open roles", next))
	}
	except := ""
	if len(away) > 0 {
		except = ", except " + words.List(away)
	}
	return o.Print(r, "", [][]any{{"✓ " + group + " has its access back" + except + ". " + next}})
}

// hostsOf returns the sorted hosts of a revoked group's servers.
func hostsOf(taken client.Revocation) (hosts []string) {
	for _, b := range taken.Bindings {
		if b.Host != "" {
			hosts = append(hosts, b.Host)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(hosts)))
}

// giveBackTerraforms ends a revocation of which the cluster remembers only that it limits what Terraform gives.
func (c *revokeCommand) giveBackTerraforms(ctx context.Context, o *cli.Operator, group string) error {
	for _, kind := range c.accesses {
		err := o.Client.RestoreGroup(ctx, group, kind)
		if err != nil && revocation.UnlessNotFound(err) == nil {
			return fmt.Errorf("the cluster knows nothing that a revocation has taken from group %s: create the grants and bindings again", group)
		} else if err != nil {
			return err
		}
	}
	if err := bucketroles.Of(o).Match(group); err != nil {
		return err
	}
	r := revocation.Revocation{Group: group, Applied: true}
	return o.Print(r, "", [][]any{{"✓ " + group + " has what Terraform gives it again. isthmus status lists what else was taken away."}})
}

// restore returns what the group has afterwards, and the grants that stay away because they would bypass one of its filters.
func restore(o *cli.Operator, taken client.Revocation, bindings []*controlpb.WallChange, back []client.AccessGrant) (r revocation.Revocation, away []string, err error) {
	ctx, cancel := context.WithTimeout(o.Life, 4*cli.Timeout)
	defer cancel()
	f, err := reading.Of(ctx, o.Client, reading.Reach)
	if err != nil {
		return r, nil, err
	}
	// Of a filter and a grant that bypasses it, the control plane refuses the later. That must not be the filter.
	known := f.Reach
	var filtered, others []client.AccessGrant
	for _, g := range back {
		if slices.ContainsFunc(known.Mirrors, func(m mirrortext.Mirror) bool {
			return m.Filter != nil && m.Share == g.Share && reach.Covers(g, m.Topic)
		}) {
			filtered = append(filtered, g)
		} else {
			others = append(others, g)
		}
	}
	// This lets the group get grants again, even if some of Terraform's are refused.
	faults := []error{revocation.UnlessNotFound(o.Client.RestoreGroupButRoles(ctx, taken.Group))}
	var restored []client.AccessGrant
	back = append(filtered, others...)
	changes := make([]*controlpb.WallChange, len(back))
	for i, g := range back {
		changes[i] = g.Put()
	}
	answers, err := o.Client.PutAll(ctx, changes)
	faults = append(faults, err)
	for i, err := range answers {
		switch why, refused := errors.AsType[*client.Refused](err); {
		case err == nil:
			restored = append(restored, back[i])
		case refused && why.Code == access.BypassesFilter:
			away = append(away, "grant "+back[i].Name)
			o.Note("grant %s stays away: %v", back[i].Name, err)
		default:
			faults = append(faults, fmt.Errorf("put grant %s: %w", back[i].Name, err))
		}
	}
	refusals, err := o.Client.PutAll(ctx, bindings)
	faults = append(append(faults, refusals...), err, dropNewCopies(ctx, o, taken), reconcile.Relabel(ctx, o.Client, restored), bucketroles.Of(o).Reopen(taken.Group))
	if err := errors.Join(faults...); err != nil {
		return r, away, err
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return r, away, err
	}
	r, _ = revocation.Plan(w, taken.Group, "") // only as a list: its error is about closing roles
	r.Roles = slices.DeleteFunc(r.Roles, func(arn string) bool {
		return slices.ContainsFunc(w.ClosedRoles, func(c client.ClosedRole) bool { return c.ARN == arn })
	})
	r.Applied, r.Manual = true, nil
	return r, away, o.Client.ForgetRevocation(ctx, taken.Group)
}

// dropNewCopies deletes the copies that a restored grant for all shares has brought, and that the group didn't have. Somebody may have
// deleted them on purpose.
func dropNewCopies(ctx context.Context, o *cli.Operator, taken client.Revocation) error {
	had := map[string]bool{}
	for _, g := range taken.Grants {
		had[g.Name] = true
	}
	w, err := o.Client.AccessConfig(ctx)
	for _, g := range w.Grants {
		if g.Group == taken.Group && had[g.CopyOf] && !had[g.Name] {
			o.Note("grant %s doesn't cover share %s, as before the revocation", g.CopyOf, g.Share)
			err = errors.Join(err, o.Client.RemoveGrant(ctx, g.Name))
		}
	}
	return err
}

// grantsBack returns the grants of a revocation that come back. One whose name now means other access gets a new name.
func grantsBack(o *cli.Operator, w client.AccessConfig, taken client.Revocation, owned *controlpb.AccessFile) (back []client.AccessGrant, _ error) {
	have := grants.ByName(w)
	for _, x := range owned.GetGrants() {
		have[x.GetName()] = client.AccessGrant{
			Name: x.GetName(), Group: x.GetGroup(), Share: x.GetShare(), Access: x.GetAccess(),
			Topic: x.GetTopic(), Prefix: x.GetPrefix(), ConsumerGroup: x.GetConsumerGroup(),
		}
	}
	present := slices.Collect(maps.Values(have))
	for _, g := range taken.Grants {
		if _, exists := have[g.Name]; !exists {
			have[g.Name] = g
		}
	}
	for _, g := range taken.Grants {
		givesSame := func(x client.AccessGrant) bool {
			sameUse := x.Group == g.Group && x.Share == g.Share && x.Access == g.Access && x.ConsumerGroup == g.ConsumerGroup
			return sameUse && x.Topic == g.Topic && x.Prefix == g.Prefix && !x.Waits && !grants.HasEnded(x)
		}
		switch {
		case g.CopyOf != "": // its original brings it back
		case grants.HasEnded(g):
			o.Note("grant %s has expired, and stays away", g.Name)
		case !slices.ContainsFunc(present, func(x client.AccessGrant) bool { return x.Name == g.Name }):
			back = append(back, g)
		case slices.ContainsFunc(present, givesSame):
			o.Note("a newer grant gives what grant %s gave, and stays as it is", g.Name)
		case g.Share == controlpb.AllShares: // only its name tells which of its copies were deleted
			return nil, fmt.Errorf("nothing was restored, because another grant is now called %s: delete that first", g.Name)
		default:
			name := freeName(g.Name, func(name string) bool { _, exists := have[name]; return exists })
			o.Note("another grant is now called %s, so the earlier one comes back as %s", g.Name, name)
			g.Name, have[name] = name, g
			back = append(back, g)
		}
	}
	return back, nil
}

// freeName adds the first number to a name with which it isn't taken.
func freeName(base string, isTaken func(string) bool) string {
	base = base[:min(len(base), segment.MaxName-len("-1000"))]
	for n := 2; ; n++ {
		if name := fmt.Sprintf("%s-%d", base, n); !isTaken(name) {
			return name
		}
	}
}

// bindingsBack returns the bindings of a revocation that come back. A newer binding of the group's agents with the same name stays.
func bindingsBack(o *cli.Operator, w client.AccessConfig, taken client.Revocation, owned *controlpb.AccessFile) (bindings []*controlpb.WallChange) {
	isTaken := func(name string) bool {
		return slices.ContainsFunc(slices.Concat(w.Bindings, taken.Bindings), func(x client.Binding) bool { return x.Name == name })
	}
	for _, b := range taken.Bindings {
		now := slices.IndexFunc(w.Bindings, func(x client.Binding) bool { return x.Name == b.Name })
		hadMore := b.Group == "" && (b.Admin || b.View || len(b.Own) > 0 || len(b.Member) > 1)
		switch {
		case slices.ContainsFunc(owned.GetBindings(), func(x *controlpb.Binding) bool { return x.GetName() == b.Name }):
			o.Note("Terraform now owns binding %s, which stays as Terraform says", b.Name)
		case now >= 0 && b.Group == "" && w.Bindings[now].Group == "" && w.Bindings[now].Match == b.Match:
			b = w.Bindings[now]
			b.Member = append(slices.DeleteFunc(slices.Clone(b.Member), func(group string) bool { return group == taken.Group }), taken.Group)
			bindings = append(bindings, b.Put())
		case now >= 0 && b.Group != "" && w.Bindings[now].Group != b.Group:
			if !slices.ContainsFunc(w.Bindings, func(x client.Binding) bool { return x.Group == b.Group && x.Match == b.Match }) {
				b.Name = freeName(b.Name, isTaken)
				bindings = append(bindings, b.Put())
			}
		case now >= 0:
			o.Note("there is a binding %s already, which stays as it is", b.Name)
		case hadMore: // the revocation has left that binding, so somebody else has deleted it
			o.Note("binding %s was deleted since, and stays away", b.Name)
		default:
			bindings = append(bindings, b.Put())
		}
	}
	return bindings
}
