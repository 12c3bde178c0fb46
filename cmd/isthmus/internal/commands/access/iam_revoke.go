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
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/revocation"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// IAMRevoke returns isthmus iam revoke. It belongs to this family because it removes grants and bindings, and writes an access file
// that restores them.
func IAMRevoke() *cobra.Command {
	var group, role, share, endpoint string
	var apply, restore bool
	cmd := &cobra.Command{
		Use: "revoke", Short: "Revoke a group's access at the bucket and at the control plane",
		Long: `isthmus revoke GROUP is the short way. This command also shows the changes first, and can be limited to a role or a share.

revoke removes a group's access in two places. The control plane deletes its bindings and grants, which ends streams and sessions at
once. Its IAM roles get a policy that denies everything, so that stolen credentials are useless, too. Without --apply the command only
prints these changes. It also prints a file for isthmus binding apply that restores the bindings and grants: save it.
With --share, it only closes the roles in that share, which must have no valid grant of the group left.
It covers the roles that shares name. With --apply it also looks at AWS for the other roles that isthmus or Terraform would have created.

--restore removes the policy from the roles, and gives back the bindings and grants that Terraform owns. The credentials of this machine
need iam:GetRole, iam:PutRolePolicy and iam:DeleteRolePolicy on the roles.`,
		Example: "  isthmus iam revoke --group analytics\n  isthmus iam revoke --group analytics --role fetch --apply\n  isthmus iam revoke --group analytics --restore --apply",
	}
	f := cmd.Flags()
	f.StringVar(&group, "group", "", "group of agents")
	f.StringVar(&role, "role", "", "produce, fetch, jobs, mirror or table (default: all of the group's)")
	f.StringVar(&endpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	f.BoolVar(&apply, "apply", false, "make the changes instead of only printing them")
	f.BoolVar(&restore, "restore", false, "remove the policy that denies everything from the roles")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.StringVar(&share, "share", "", "only the bucket roles of this share (default: those of all shares)")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if group == "" {
			return usage.Error{Err: errors.New("--group is missing: name the group whose access to revoke (isthmus group list shows all groups)")}
		}
		if role == controlpb.RoleMirror {
			defer o.Note("the role mirror uses the group's grants and bucket roles of fetch and produce, which stay as they are: leave out --role to include them")
		} else if role != "" {
			if err := cli.CheckOneOf(grants.NamedRoles, role); err != nil {
				return usage.Error{Err: fmt.Errorf("--role %w", err)}
			}
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if w.Open {
			defer grants.NoteUnenforced(o)
		}
		if f.Changed("share") { // an empty name must not open all shares
			if _, err := shareObject.find(ctx, o, w, share); err != nil {
				return err
			}
		}
		r, incomplete := revocation.Plan(w, group, role, share)
		if share != "" && !restore && len(r.Grants) > 0 {
			return fmt.Errorf("--share closes only roles that have no valid grant: first run isthmus grant delete %s", strings.Join(r.Grants, " "))
		}
		if incomplete == nil && len(r.Roles)+len(r.Manual)+len(r.Bindings)+len(r.Grants) == 0 {
			known, err := o.Groups(ctx, w)
			if err != nil {
				return err
			}
			hasLogins, err := hasTableLogins(ctx, o, group)
			if err != nil {
				return err
			}
			if hasLogins {
				known = append(known, group)
			}
			if !slices.Contains(known, group) && units.Nearest(group, known) != "" {
				did := "revoked"
				if restore {
					did = "restored"
				}
				return fmt.Errorf("nothing was %s: %s", did, o.Sight(ctx).Missing("group", group, known))
			}
			o.NoteMissing(ctx, "group", group, known)
		}
		status, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		unnamed := revocation.UnnamedRoles(w, status.Cluster, r, share)
		if !apply {
			for _, x := range unnamed {
				r.Unchecked = append(r.Unchecked, x.Name)
			}
			return errors.Join(incomplete, printRevocation(o, r, restore, "to do (--apply does it)"))
		}
		if restore {
			if err := confirmRestoring(ctx, o, cmd, r); err != nil {
				return err
			}
		}
		r.Mark = revocation.Marker(o, w)
		err = errors.Join(incomplete, r.Apply(o.Life, o, o.Client, unnamed, endpoint, restore))
		if restore {
			err = errors.Join(err, endRevocation(o, r))
		} else if r.ByHand {
			err = errors.Join(err, r.LeftByHand())
		}
		r.Applied = err == nil
		return errors.Join(err, printRevocation(o, r, restore, "tried (the error says what is left)")) // even after an error, because the user may need to undo part of it
	})
}

// confirmRestoring asks if the roles that --restore opens, or the grants that Terraform gets back, undo a filter.
func confirmRestoring(ctx context.Context, o *cli.Operator, cmd *cobra.Command, r revocation.Revocation) error {
	back, err := terraformsGrants(ctx, o, func(g client.AccessGrant) bool {
		return r.Share == "" && g.Group == r.Group && (r.Role == "" || g.Access == r.Role)
	})
	if err != nil {
		return err
	}
	return o.ConfirmAccess(cmd, cmd.Flags().Changed("yes"), func(f reach.Facts) reach.Facts { return f.WithOpened(r.Roles).WithGrants(back...) })
}

// hasTableLogins reports whether a group has logins for tables that the caller may see.
func hasTableLogins(ctx context.Context, o *cli.Operator, group string) (bool, error) {
	logins, _, err := o.Client.TableLogins(ctx, group)
	if errors.Is(err, client.ErrDenied) {
		return false, nil
	}
	return len(logins) > 0, err
}

// endRevocation gives a group the bindings and grants that Terraform owns. A revocation holds for all shares, so --share doesn't end it.
func endRevocation(o *cli.Operator, r revocation.Revocation) error {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	owned, err := grants.TerraformsObjects(ctx, o)
	if err != nil || owned == nil || r.Share != "" {
		return err
	}
	if err = o.Client.RestoreGroup(ctx, r.Group, r.Role); err == nil {
		o.Note("this revocation no longer limits what Terraform gives group %s; isthmus status lists what else was taken away", r.Group)
	}
	return revocation.UnlessNotFound(err)
}
