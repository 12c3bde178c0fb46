package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// clusterCheck is the result of comparing all buckets with the index.
type clusterCheck struct {
	Percent int                 `json:"percent"` // of the objects that were compared
	Shares  []shares.Comparison `json:"shares"`
}

func newControlCheck() *cobra.Command {
	percent := 100
	cmd := &cobra.Command{
		Use: "check", Short: "Compare the index with the objects in all buckets", Args: cobra.NoArgs,
		Long: `check lists the objects of all shares with your credentials, and compares them with the index of the control plane. It reports
objects that the index refers to and that are missing, and objects that the control plane doesn't know. It exits with 1 if an object
is missing.

Listing a million objects costs half a cent and takes a few seconds. With --sample 5, check looks at 5 % of the objects.`,
		Example: "  isthmus control check\n  isthmus control check --sample 5 -o json",
	}
	cmd.Flags().IntVar(&percent, "sample", percent, "percentage of the objects to compare")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if percent < 1 || percent > 100 {
			return usage.Error{Err: fmt.Errorf("--sample %d: write a percentage from 1 to 100", percent)}
		}
		var folders map[int]bool
		if percent < 100 {
			folders = shares.SampleFolders(percent)
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		found := clusterCheck{Percent: percent}
		missing := 0
		var rows [][]any
		for _, s := range w.Shares {
			one, err := checkShare(ctx, o, s.Name, folders)
			if err != nil {
				return fmt.Errorf("%w (check needs credentials that may list and read the buckets of all shares)", err)
			}
			found.Shares = append(found.Shares, one)
			missing += len(one.Missing)
			rows = append(rows, []any{s.Name, one.Live, one.Garbage, len(one.Missing), len(one.Unknown), s.Bucket})
		}
		if err := o.Print(found, "SHARE\tWITH RECORDS\tWAITING FOR DELETION\tMISSING\tUNKNOWN\tBUCKET", rows); err != nil {
			return err
		}
		if missing > 0 {
			return fmt.Errorf("%d objects with records are missing: isthmus share check SHARE lists them", missing)
		}
		return nil
	})
}

func checkShare(ctx context.Context, o *cli.Operator, name string, folders map[int]bool) (found shares.Comparison, err error) {
	b, err := shares.Open(ctx, o, name)
	if err != nil {
		return found, err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	return shares.Compare(o.Life, o, b, folders)
}
