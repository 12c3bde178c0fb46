package access

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
)

// enforced is the result of grant enforce.
type enforced struct {
	Enforced bool                `json:"enforced"` // after the command
	Lost     []grants.LostAccess `json:"lost"`
}

func newGrantEnforce() *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "enforce", Short: "Make every group need a grant, in a cluster without bindings",
		Long: `enforce makes every group need a grant for the share default. You can't undo it. Other shares always need one, and so do clusters
with a binding.

A new cluster does this automatically when its first grant is created. A cluster that an earlier version created ignores grants for the share default until
you run enforce or create a binding.

enforce names the groups whose running agents have no grant. Run it with --dry-run first, and create their grants.`,
		Example: "  isthmus grant enforce --dry-run\n  isthmus grant enforce",
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "name the groups that would lose access, but change nothing")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		lost, err := grants.WithoutGrants(ctx, o)
		if err != nil {
			return err
		}
		e, err := o.Client.Enforcement(ctx)
		switch {
		case err != nil:
			return err
		case !e.Off:
			return o.Print(enforced{true, []grants.LostAccess{}}, "", [][]any{{"grants are already enforced"}})
		case dryRun:
			grants.NoteLost(o, lost, "would lose")
			summary := "nothing was changed"
			if len(lost) == 0 {
				summary += "; all running agents have a grant for the share default"
			}
			return o.Print(enforced{false, lost}, "", [][]any{{summary}})
		}
		if err := o.Client.EnforceGrants(ctx); err != nil {
			return err
		}
		grants.NoteLost(o, lost, "has lost")
		return o.Print(enforced{true, lost}, "", [][]any{{"grants are enforced from now on"}})
	})
}
