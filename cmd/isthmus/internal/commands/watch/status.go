package watch

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// statusTimeout bounds isthmus status and each refresh of isthmus top. It is longer than an election.
const statusTimeout = 10 * time.Second

// maxShown is the maximum number of topics and consumer groups fetched for one screen.
const maxShown = 1000

func newStatus() *cobra.Command {
	timeout, maxLag, strict := statusTimeout, 5*time.Minute, false
	cmd := &cobra.Command{
		Use: "status", Short: "Show the health of the whole cluster on one screen",
		Long: `status shows the state of the whole cluster on one screen: what is wrong and how to fix it, control nodes, groups of agents, shares and their
buckets, topics, throughput, and consumer groups. The worst comes first. --output json has everything.

A problem means that something has stopped working, or can't work. A warning means that everything works, but something needs attention, such as a grant
that ends within 14 days, or a missed access review.

Exit codes: 0 healthy, or only warnings; 1 a problem, or the control plane can't be reached; 2 wrong command line. With --strict, warnings
count as problems.

To see the control plane alone, run isthmus control status. For probes, see isthmus health.`,
		Example: "  isthmus status\n  isthmus status --strict --max-lag 1m --output json",
	}
	units.DurationVar(cmd.Flags(), &maxLag, "max-lag", maxLag, "warn when a consumer group with members is this far behind")
	cmd.Flags().BoolVar(&strict, "strict", false, "exit with 1 for warnings, too")
	return cli.AsOperatorWithin(cmd, &timeout, func(ctx context.Context, o *cli.Operator, _ []string) error {
		most := int32(maxShown)
		if o.JSON {
			most = 0
		}
		r, err := overview.Gather(ctx, o.Client, most)
		if err != nil {
			return err
		}
		r.Judge(maxLag)
		if o.JSON {
			err = o.Print(r, "", nil)
		} else {
			_, err = fmt.Fprint(o.Out, play.Advice(r.Screen()))
		}
		if err != nil {
			return err
		}
		for _, text := range r.Notes() {
			o.Note("%s", text)
		}
		if r.Open() {
			grants.NoteUnenforced(o)
		}
		if r.State == overview.Problem || (strict && r.State == overview.Warning) {
			return fmt.Errorf("the cluster is not healthy: %s", r.Sum())
		}
		return nil
	})
}
