package watch

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// statusTimeout bounds isthmus status and each refresh of isthmus top. It is longer than an election.
const statusTimeout = 10 * time.Second

// maxShown is the maximum number of topics and consumer groups fetched for one screen.
const maxShown = 1000

func newStatus() *cobra.Command {
	timeout, maxLag, strict := statusTimeout, overview.DefaultMaxLag, false
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of the whole cluster, and what its partners get",
		Long: `status shows what is wrong and how to fix it, the worst first, and what each partner gets. Findings with one cause are grouped. --verbose has each
finding, and control nodes, groups of agents, shares and their buckets, and consumer groups. --output json has everything.

A problem means that something has stopped working, or can't work. A warning means that everything works, but something needs attention, such as a grant
that expires within 14 days, or a missed access review.

Exit codes: 0 healthy, or only warnings; 1 a problem, or the control plane can't be reached; 2 wrong command line. With --strict, warnings
count as problems.

To see the control plane alone, run isthmus control status. For probes, see isthmus health.`,
		Example: "  isthmus status\n  isthmus status --verbose\n  isthmus status --strict --max-lag 1m --output json",
	}
	units.DurationVar(cmd.Flags(), &maxLag, "max-lag", maxLag, "warn when a consumer group with members is this far behind")
	cmd.Flags().BoolVar(&strict, "strict", false, "exit with 1 for warnings, too")
	cli.AddVerboseFlag(cmd, "control nodes, groups of agents, shares and consumer groups")
	return cli.AsOperatorWithin(cmd, &timeout, func(ctx context.Context, o *cli.Operator, _ []string) error {
		most := int32(maxShown)
		if o.JSON {
			most = 0
		}
		rights, err := o.Client.Rights(ctx)
		if err != nil {
			return err
		}
		r, err := overview.GatherFor(ctx, o.Client, rights, most)
		if err != nil {
			return err
		}
		r.Judge(maxLag)
		if err := printStatus(o, r); err != nil {
			return err
		}
		switch {
		case r.State == overview.OK, r.State == overview.Warning && !strict:
			return nil
		case o.JSON || o.Verbose:
			return fmt.Errorf("the cluster is not healthy: %s", r.Sum())
		}
		return cli.ErrAnswered
	})
}

func printStatus(o *cli.Operator, r *overview.Report) (err error) {
	switch {
	case o.JSON:
		err = o.Print(r, "", nil)
	case o.Verbose:
		_, err = fmt.Fprint(o.Out, r.Screen())
		for _, d := range r.Delays {
			fmt.Fprint(o.Err, overview.Remark{Mark: overview.MarkNote, Text: d.Text, Step: d.Step})
		}
	default:
		_, err = fmt.Fprint(o.Out, r.Short())
		fmt.Fprint(o.Err, overview.Join(r.ShortNotes()))
		return err
	}
	for _, text := range r.Notes() {
		o.Note("%s", text)
	}
	return err
}
