package files

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// exitDiffers is the exit code of diff if apply would change something.
const exitDiffers = 3

// planFlags are the flags that diff and apply share.
type planFlags struct {
	paths []string
	reconcile.Options
}

func (p *planFlags) add(cmd *cobra.Command) {
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringArrayVarP(&p.paths, "file", "f", nil, "a file, a folder with YAML files, or - for standard input; can be repeated")
		f.BoolVar(&p.Prune, "prune", false, "delete what these files have created and no longer name")
		f.BoolVar(&p.DeleteRecords, "delete-records", false, "allow a shorter retention and a narrower filter for a partner, and let --prune delete topics, tables, shares and partners' mirrors")
		f.BoolVar(&p.WidenFilters, "widen-filters", false, "allow a mirror to lose its filter, or to get one that tells its readers more")
	})
}

// planner makes a plan for the cluster as it is now.
type planner func() (*reconcile.Plan, error)

// run reads the files before it connects, because standard input may take its time.
func (p *planFlags) run(cmd *cobra.Command, work func(ctx context.Context, o *cli.Operator, plan planner) error) *cobra.Command {
	var file *clusterfile.File
	var sources []*clusterfile.Source
	connect := cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		ctx, err := reach(ctx, o)
		if err != nil {
			return err
		}
		return work(ctx, o, func() (*reconcile.Plan, error) { return reconcile.NewPlan(ctx, o, file, sources, p.Options) })
	}).RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if !cmd.Flags().Changed("print-config") {
			if file, sources, err = clusterfile.Read(append(p.paths, args...), cmd.InOrStdin()); err != nil {
				return err
			}
		}
		return connect(cmd, args)
	}
	return cmd
}

func newDiff() *cobra.Command {
	flags := planFlags{Options: reconcile.Options{OnlyShow: true}}
	cmd := &cobra.Command{
		Use: "diff -f FILE...", Short: "Show what apply would change, and who gains or loses access", Args: cobra.ArbitraryArgs,
		Long: `diff checks files as apply does, and changes nothing. It exits with 0 if the cluster matches the files, with 3 if apply would change
something, and with 1 or 2 after an error. It needs only view rights.`,
		Example: "  isthmus diff -f cluster.yaml\n  isthmus diff -f cluster/ --prune --output json",
	}
	flags.add(cmd)
	return flags.run(cmd, func(_ context.Context, o *cli.Operator, newPlan planner) error {
		plan, err := newPlan()
		if err != nil {
			return err
		}
		if err := printPlan(o, plan); err != nil {
			return err
		}
		warn(o, plan)
		if flags.note(o, plan); len(plan.Changes) == 0 {
			return nil
		}
		return cli.ExitError{Code: exitDiffers, Err: fmt.Errorf("apply would make %s", words.CountOf(int64(len(plan.Changes)), "change"))}
	})
}

func newApply() *cobra.Command {
	var flags planFlags
	var yes bool
	cmd := &cobra.Command{
		Use: "apply -f FILE...", Short: "Make the cluster match files", Args: cobra.ArbitraryArgs,
		Long: `apply creates and changes what the files name. It checks everything before it changes anything, and a second run changes nothing.
isthmus export writes such a file, and isthmus diff shows what apply would do.

  label: checkout
  topics:
    - {name: orders, partitions: 6, config: {retention.ms: 30d}}
  grants:
    - {name: trial, group: analytics, access: read, topic: orders, until: 30d}
  partners:
    - {name: acme, account: "444444444444", until: 90d, topics: [{name: orders, where: [tenant=acme], keep: [id, total]}]}

For partners, apply does what isthmus invite create and isthmus revoke --topic do, and prints a new partner's invitation code. Outside a
playground it only prints the commands for roles at the bucket. If a role must still be closed, it makes the other changes, and exits with 1.
An entry with guest in place of account invites a guest. apply generates no password: it prints the command that does.

The cluster remembers which file has created each object, and --prune deletes only those. It recognizes a file by its machine and path, or by
its label and name. A grant that a request or an invitation has approved is never pruned. A grant, binding or mirror that somebody
has revoked or deleted is not created again.

On a terminal, apply asks before it deletes something, and after a warning.`,
		Example: "  isthmus apply -f cluster.yaml\n  isthmus apply -f cluster/ --prune",
	}
	flags.add(cmd)
	cli.AddVerboseFlag(cmd, "each step for a partner")
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.BoolVar(&flags.Adopt, "adopt", false, "count the existing objects that the files name as created by them, so that --prune may delete them later")
		f.BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation, as when there is no terminal")
	})
	return flags.run(cmd, func(ctx context.Context, o *cli.Operator, newPlan planner) error {
		plan, err := newPlan()
		if err != nil {
			return fmt.Errorf("%w\nnothing was changed", err)
		}
		printsLast := o.JSON && len(plan.Partners) > 0 // their lines don't exist yet
		if !printsLast {
			if err := printPlan(o, plan); err != nil {
				return err
			}
		}
		if warn(o, plan); !yes && isRisky(plan) && cli.IsTerminal(cmd.InOrStdin()) && cli.IsTerminal(cmd.ErrOrStderr()) {
			if plan, err = confirm(cmd, o, plan, newPlan); err != nil {
				return err
			}
		}
		if err = plan.Apply(ctx, o); printsLast {
			err = errors.Join(err, printPlan(o, plan))
		}
		if err != nil {
			return err
		}
		if len(plan.Changes) > 0 && !o.JSON {
			fmt.Fprintf(o.Out, "\nmade %s\n", words.CountOf(int64(len(plan.Changes)), "change"))
		}
		flags.note(o, plan)
		return nil
	})
}

func isRisky(p *reconcile.Plan) bool {
	forPartner := slices.ContainsFunc(p.Partners, func(x *reconcile.Partner) bool { return x.DeletesRecords || x.Widens != "" })
	return len(p.Warnings) > 0 || forPartner || slices.ContainsFunc(p.Changes, func(c *reconcile.Change) bool {
		return c.Action == reconcile.Delete || c.DeletesRecords || c.Widens != ""
	})
}

// confirm asks, and returns a fresh plan with the same changes. The answer may take hours.
func confirm(cmd *cobra.Command, o *cli.Operator, shown *reconcile.Plan, newPlan planner) (*reconcile.Plan, error) {
	if o.JSON || !cli.IsTerminal(cmd.OutOrStdout()) { // the person has not seen the plan in words
		if err := printPlan(&cli.Operator{Out: o.Err}, shown); err != nil {
			return nil, err
		}
	}
	if err := o.ConfirmOnTerminal(false, "make "+words.CountOf(int64(len(shown.Changes)), "change")); err != nil {
		return nil, err
	}
	fresh, err := newPlan()
	if err == nil && !slices.Equal(linesOf(fresh), linesOf(shown)) {
		err = errors.New("the cluster has changed meanwhile: run the command again")
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nnothing was changed", err)
	}
	return fresh, nil
}

func warn(o *cli.Operator, p *reconcile.Plan) {
	for _, text := range p.Warnings {
		fmt.Fprintln(o.Err, "warning:", printable.Line(text))
	}
}

func (p *planFlags) note(o *cli.Operator, plan *reconcile.Plan) {
	if plan.Note(o); plan.Foreign > 0 && (p.Prune || !p.OnlyShow) {
		o.Note("these files name %s that they have not created, and that --prune will never delete; isthmus apply --adopt changes that", words.CountOf(int64(plan.Foreign), "object"))
	}
}
