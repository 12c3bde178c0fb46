package access

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newShareRole() *cobra.Command {
	var group, access string
	cmd := &cobra.Command{
		Use: "role [NAME]", Short: "Create, repair or close the roles with which a group uses the bucket", Args: cobra.MaximumNArgs(1),
		Long: `role makes a group's roles at the bucket match its valid grants: it creates, rewrites and opens those that they need, and closes the
others. Every command that changes grants does that too, so you need this one after a command that had no credentials of the bucket's account.
A role allows only one share and access, and trusts only the group's agents. Terraform's roles are not rewritten.

With a share, it does only the role for --access, and creates it also for a group that has used the bucket with its own credentials.

With --access table, the role is for the group's query engines. It may read the tables of the group's grants, each until it expires. It
trusts isthmus catalog, and the account that was invited or those of --principal. Without --principal, a role that exists keeps whom it trusts.

It uses this machine's credentials: those of AWS, or gcloud or az. With --print it prints commands or Terraform instead.`,
		Example: `  isthmus share role --group analytics
  isthmus share role orders --group analytics --access read --print terraform > role.tf
  isthmus share role orders --group lake --access table --principal 333333333333
  isthmus share role orders --group analytics --access read --bucket-role arn:aws:iam::222222222222:role/readers`,
	}
	cmd.Flags().StringVar(&group, "group", "", "group of agents")
	cmd.Flags().StringVar(&access, "access", grants.Fetch, "read (or fetch), write (or produce), jobs or table")
	flags := setup.AddFlags(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if group == "" {
			return usage.Error{Err: errors.New("--group is missing: name the group whose agents use the role")}
		}
		access, err := grants.AccessFlag(access, grants.NamedRoles)
		if err != nil {
			return err
		}
		if err := flags.Check(); err != nil {
			return err
		}
		keeper, use := bucketroles.Of(o), bucketroles.Use{Group: group}
		if keeper.Flags = flags; len(args) > 0 {
			use.Share, use.Access, flags.Repair = args[0], access, true
			_, err = o.Client.BucketRoleFacts(ctx, use.Share, group, access) // it says if the share, the grant or a right is missing
		} else {
			err = checkWholeGroup(ctx, o, group)
		}
		if err == nil {
			err = keeper.Repair(use)
		}
		switch {
		case err != nil:
			return err
		case o.JSON && len(args) > 0:
			return o.Print(keeper.Result(use), "", nil)
		case o.JSON:
			return o.Print(keeper.Results(), "", nil)
		case len(args) == 0 && flags.Acts(o):
			fmt.Fprintf(o.Out, "✓ The roles of %s match its grants, in the shares about which you decide.\n", group)
		}
		return nil
	})
}

// checkWholeGroup refuses what makes no sense for all of a group's roles.
func checkWholeGroup(ctx context.Context, o *cli.Operator, group string) error {
	for _, name := range []string{"access", "bucket-role", "principal", "external-id"} {
		if cli.Typed(o.Flags(), name) {
			return usage.Error{Err: fmt.Errorf("--%s is for one role: name its share, as in isthmus share role default --group %s", name, group)}
		}
	}
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return err
	}
	if !rights.Admin && !rights.Open && len(rights.Own) == 0 {
		return errors.New("setting roles at the bucket needs a binding with admin or own")
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	known, err := o.Groups(ctx, w)
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			known = append(known, r.Group)
		}
	}
	if err == nil && !slices.Contains(known, group) {
		err = errors.New(o.Sight(ctx).Missing("group", group, known))
	}
	return err
}
