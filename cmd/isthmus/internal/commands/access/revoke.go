package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// revokeCommand is one run of isthmus revoke.
type revokeCommand struct {
	cmd            *cobra.Command
	cloud          *setup.Flags
	undo           bool
	topics, shares []string
}

func newRevoke() *cobra.Command {
	cmd := &cobra.Command{
		Use: "revoke GROUP", Short: "Revoke all or part of a group's access, at the control plane and the bucket", Args: cobra.ExactArgs(1),
		Long: `revoke deletes a group's grants, the bindings of its agents, its members and its logins for tables, and closes its roles at the bucket.
Its records, users and committed offsets stay. It asks once, on a terminal. You can run it again if a part has failed.

--undo restores the grants, bindings and members, and opens the roles that those grants need. Logins for tables must be created again.
A guest's old passwords work again.

With --topic or --share, the group keeps its other topics. revoke deletes only those grants, permanently deletes the group's own mirrors
of them, and closes the roles that no grant needs. isthmus invite create adds a topic again.

It needs admin rights or, with --topic and --share, share ownership. To close roles, it needs AWS credentials with iam:GetRole, iam:PutRolePolicy
and iam:DeleteRolePolicy in the bucket's account. To revoke one role, or to see the changes first, use isthmus iam revoke.`,
		Example: "  isthmus revoke analytics --topic refunds\n  isthmus revoke analytics\n  isthmus revoke analytics --undo",
	}
	c := &revokeCommand{cmd: cmd, cloud: setup.NewFlags()}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringArrayVar(&c.topics, "topic", nil, "revoke only the access to this topic, and delete the group's own mirror of it; can be repeated")
		f.StringArrayVar(&c.shares, "share", nil, "revoke only the access to this share; can be repeated")
	})
	cli.AddVerboseFlag(cmd, "each grant, binding and role")
	cmd.Flags().BoolVar(&c.undo, "undo", false, "restore what the group's last revocation removed")
	cmd.Flags().BoolVarP(&c.cloud.Yes, "yes", "y", false, "do not ask for confirmation, as when there is no terminal")
	cmd.Flags().StringVar(&c.cloud.IAMEndpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		group := strings.TrimSpace(args[0])
		if len(c.topics)+len(c.shares) > 0 {
			return c.removeTopics(o, group)
		}
		rights, err := o.Client.Rights(ctx)
		if err != nil {
			return err
		}
		if !rights.Admin && !rights.Open {
			return errors.New("revoking a group needs a binding with admin, because it removes access in all shares. An owner gives --topic or --share")
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if w.Open {
			defer grants.NoteUnenforced(o)
		}
		if !o.Verbose {
			o.ShowsAccessItself()
		}
		if c.undo && !c.cloud.Acts(o) {
			return errors.New("--undo opens roles at the bucket, so it works only on the command line")
		}
		if c.undo {
			return c.giveBack(ctx, o, w, group)
		}
		return c.revoke(ctx, o, w, group)
	})
}

func (c *revokeCommand) revoke(ctx context.Context, o *cli.Operator, w client.AccessConfig, group string) error {
	if w.Open && w.Unenforced {
		return errors.New("nothing was revoked: this cluster has no bindings and doesn't enforce grants, so the group's agents would go on working. isthmus grant enforce ends that")
	}
	r, incomplete := revocation.Plan(w, group, "", "")
	known, err := o.Groups(ctx, w)
	if err != nil {
		return err
	}
	_, again := revocationOf(w, group)
	if !again && len(r.Roles)+len(r.Manual)+len(r.Members) == 0 && !slices.Contains(known, group) {
		hasLogins, err := hasTableLogins(ctx, o, group)
		if err != nil {
			return err
		}
		if !hasLogins {
			return errors.New("nothing was revoked: " + o.Sight(ctx).Missing("group", group, known))
		}
	}
	status, err := o.Client.Status(ctx)
	if err != nil {
		return err
	}
	terms := termsOf(ctx, o, w, group)
	fmt.Fprintln(o.Err, describeLoss(ctx, o, terms))
	if err := o.ConfirmOnTerminal(c.cmd, c.cloud.Yes, "Revoke "+group); err != nil {
		return err
	}
	r.Mark = revocation.Marker(o, w)
	if c.cloud.Acts(o) {
		err = errors.Join(incomplete, r.Apply(o.Life, o, o.Client, revocation.UnnamedRoles(w, status.Cluster, r, ""), c.cloud.IAMEndpoint, false))
	} else if err = errors.Join(incomplete, r.AtPlane(o.Life, o.Client)); len(r.Roles) > 0 {
		err = errors.Join(err, errors.New("its roles at the bucket are still open, because the console has no credentials of yours for the bucket's account"))
	}
	err = errors.Join(err, r.LeftByHand())
	if r.Applied = err == nil; !r.Applied {
		err = fmt.Errorf("%w\ngroup %s is not wholly revoked: isthmus revoke %[2]s tries the rest again", err, group)
	}
	if !isRemembered(o, group) { // the long output is then the only way back
		return errors.Join(err, printRevocation(o, r, false, "tried (the error says what is left)"))
	}
	if err != nil {
		return err
	}
	if len(r.Roles) == 0 {
		o.Note("no share names a role of the group: if its agents have credentials of their own for a bucket, revoke that access where you gave it")
	}
	if o.Verbose && terms.Guest != "" {
		o.Note("%s is a guest. %s", group, guestsCost)
	}
	if o.Verbose {
		return o.Print(r, "", summaryOf("revoked group "+group, r, "closed roles", "to undo this: "+play.Pasted("isthmus revoke "+group+" --undo")))
	}
	return o.Print(r, "", revokedRows(r, terms))
}

// isRemembered reports whether the cluster is known to have what --undo needs.
func isRemembered(o *cli.Operator, group string) bool {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	w, err := o.Client.AccessConfig(ctx)
	_, found := revocationOf(w, group)
	return err == nil && found
}

func summaryOf(first string, r revocation.Revocation, roles string, last ...string) (rows [][]any) {
	lines := []string{first}
	for i, names := range [][]string{r.Grants, r.Bindings, r.Members, r.Roles} {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("  %s: %s", []string{"grants", "bindings", "members", roles}[i], words.List(names)))
		}
	}
	for _, line := range append(lines, last...) {
		rows = append(rows, []any{line})
	}
	return rows
}

func revocationOf(w client.AccessConfig, group string) (client.Revocation, bool) {
	i := slices.IndexFunc(w.Revocations, func(r client.Revocation) bool { return r.Group == group })
	if i < 0 {
		return client.Revocation{}, false
	}
	return w.Revocations[i], true
}

// giveBack undoes a revocation. The control plane forgets the revocation last, so that a second run can finish the first.
func (c *revokeCommand) giveBack(ctx context.Context, o *cli.Operator, w client.AccessConfig, group string) error {
	taken, found := revocationOf(w, group)
	if !found {
		return fmt.Errorf("the cluster knows nothing that a revocation has taken from group %s. For a revocation by an earlier version, or of a single role, see --restore in isthmus iam revoke --help", group)
	}
	owned, err := grants.TerraformsObjects(ctx, o)
	if err != nil {
		return err
	}
	back, err := terraformsGrants(ctx, o, func(g client.AccessGrant) bool { return g.Group == group })
	if err != nil {
		return err
	}
	changes, own := takeBack(o, w, taken, owned)
	// On a terminal this only warns, because a question follows.
	err = o.ConfirmAccess(c.cmd, c.cloud.Yes || cli.CanAsk(c.cmd), func(f reach.Facts) reach.Facts {
		f = f.WithGrants(append(back, own...)...)
		r, _ := planRestoring(f.AccessConfig, taken) // restore reports the error
		return f.WithOpened(r.Roles)
	})
	if err != nil {
		return err
	}
	if _, isGuest := w.Guest(group); isGuest {
		o.Note("this makes the guest's old passwords work again. If one has leaked, replace it first: %s", invite.PasswordCommand(group))
	}
	if err := o.ConfirmOnTerminal(c.cmd, c.cloud.Yes, fmt.Sprintf("give group %s back the access that it lost on %s,", group, words.ShortDay(taken.At))); err != nil {
		return err
	}
	r, err := c.restore(o, taken, changes)
	if err != nil {
		return fmt.Errorf("%w\ngroup %s is not wholly restored: isthmus revoke %[2]s --undo tries the rest again", err, group)
	}
	r.Retag = c.restoreTables(o, w, r)
	for _, command := range r.Retag {
		o.Note("a role gets its access again when you run: %s", command)
	}
	r.Applied, r.Undo = true, ""
	if !o.Verbose {
		return o.Print(r, "", [][]any{{"✓ " + group + " has its access back. Its agents log in again by themselves."}})
	}
	return o.Print(r, "", summaryOf("restored group "+group+", which now has", r, "open roles"))
}

// restoreTables gives the group's table roles at AWS their tables again, which workers have taken from them. It returns the commands that
// are left for the user.
func (c *revokeCommand) restoreTables(o *cli.Operator, w client.AccessConfig, r revocation.Revocation) []string {
	left, cloud := r.Retag, c.cloud.AsStep()
	cloud.Yes = true
	for _, s := range w.Shares {
		command := cloudsetup.RoleCommand(s.Name, r.Group, grants.Table)
		if !slices.Contains(left, command) || !strings.HasPrefix(s.Bucket, "s3://") {
			continue
		}
		if result, err := setup.BucketRole(o, c.cmd, cloud, s.Name, r.Group, grants.Table); err != nil {
			o.Note("the role for the tables of share %s has none yet: %v", s.Name, err)
		} else if result.Created {
			left = slices.DeleteFunc(slices.Clone(left), func(other string) bool { return other == command })
		}
	}
	return left
}

// restore changes the control plane first, because only the control plane knows which of Terraform's grants come back.
func (c *revokeCommand) restore(o *cli.Operator, taken client.Revocation, changes []*controlpb.WallChange) (r revocation.Revocation, err error) {
	ctx, cancel := context.WithTimeout(o.Life, 4*cli.Timeout)
	defer cancel()
	refusals, err := o.Client.PutAll(ctx, changes)
	if err := errors.Join(append(refusals, err, revocation.UnlessNotFound(o.Client.RestoreGroupButRoles(ctx, taken.Group)))...); err != nil {
		return r, err
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return r, err
	}
	restored := slices.DeleteFunc(slices.Clone(taken.Grants), func(g client.AccessGrant) bool { return !slices.Contains(w.Grants, g) })
	if err := reconcile.Relabel(ctx, o.Client, restored); err != nil {
		return r, err
	}
	r, incomplete := planRestoring(w, taken)
	r.Mark = revocation.Marker(o, w)
	if err := errors.Join(incomplete, r.Apply(ctx, o, o.Client, nil, c.cloud.IAMEndpoint, true)); err != nil {
		return r, err
	}
	return r, o.Client.ForgetRevocation(ctx, taken.Group)
}

// planRestoring lists the roles that a group's valid grants need, except those that were closed before the revocation.
func planRestoring(w client.AccessConfig, taken client.Revocation) (revocation.Revocation, error) {
	w.Shares = slices.Clone(w.Shares)
	for i, s := range w.Shares {
		w.Shares[i].Roles = slices.DeleteFunc(slices.Clone(s.Roles), func(x client.ShareRole) bool {
			needed := slices.ContainsFunc(w.Grants, func(g client.AccessGrant) bool {
				return g.Group == x.Group && g.Share == s.Name && g.Access == x.Role && !grants.HasEnded(g)
			})
			wasClosed := slices.ContainsFunc(w.ClosedRoles, func(c client.ClosedRole) bool { return c.ARN == x.ARN && c.At.Before(taken.At) })
			return x.Group == taken.Group && (!needed || wasClosed)
		})
	}
	return revocation.Plan(w, taken.Group, "", "")
}

// takeBack returns the changes that restore a group's bindings and grants, and those grants. What has taken one of the names since stays.
func takeBack(o *cli.Operator, w client.AccessConfig, taken client.Revocation, owned *controlpb.AccessFile) (changes []*controlpb.WallChange, back []client.AccessGrant) {
	have := grants.ByName(w)
	for _, g := range taken.Grants {
		switch _, exists := have[g.Name]; {
		case exists || slices.ContainsFunc(owned.GetGrants(), func(x *controlpb.Grant) bool { return x.GetName() == g.Name }):
			o.Note("there is a grant %s already, which stays as it is", g.Name)
		case grants.HasEnded(g):
			o.Note("grant %s has expired, and stays away", g.Name)
		default:
			changes, back = append(changes, g.Put()), append(back, g)
		}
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
			changes = append(changes, b.Put())
		case now >= 0:
			o.Note("there is a binding %s already, which stays as it is", b.Name)
		case hadMore: // the revocation has left that binding, so somebody else has deleted it
			o.Note("binding %s was deleted since, and stays away", b.Name)
		default:
			changes = append(changes, b.Put())
		}
	}
	return changes, back
}
