package data

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/erasuretext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func newEraseList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the erasures, newest first", Example: "  isthmus erase list"}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		listed, err := o.Client.Erasures(ctx)
		if err != nil {
			return err
		}
		all := erasuretext.OfAll(listed)
		rows := make([][]any, len(all))
		for i, r := range all {
			rows[i] = r.Row()
		}
		return o.Print(all, erasuretext.ListHeading, rows)
	})
}

func newEraseDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe NUMBER", Short: "Show the receipt of an erasure", Args: cobra.ExactArgs(1),
		Long: `describe says for each copy how many records have gone, when readers stopped getting them, and when their bytes were deleted. It also names what the cluster can't erase. JSON has the offsets.

The state is running, done or incomplete. done means that the bytes are deleted from the bucket. incomplete means that some records could not be judged or removed, and gives the exit code 1.`,
		Example: "  isthmus erase describe 12\n  isthmus erase describe 12 --wait 2d --output json",
	}
	var wait time.Duration
	units.DurationVar(cmd.Flags(), &wait, "wait", 0, "first wait until the erasure has ended, and fail after this time")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		number, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil || number == 0 {
			return cli.UsageError(errors.New("describe takes the number of an erasure, as isthmus erase list shows it"))
		}
		got, err := o.Client.Erasure(ctx, number)
		if err != nil {
			return err
		}
		r, waited := awaitErasure(o, erasuretext.Of(got), wait)
		if err := errors.Join(printReceipt(o, r), waited); err != nil {
			return err
		}
		if r.State != erasuretext.Done && r.State != erasuretext.Running {
			return cli.ErrAnswered
		}
		return nil
	})
}

// awaitErasure returns the latest receipt, also with an error. It outlasts a control plane that is away, because it may wait for days.
func awaitErasure(o *cli.Operator, r erasuretext.Receipt, wait time.Duration) (erasuretext.Receipt, error) {
	began, told, again := time.Now(), "", r.Command()+sameCluster(o)+" --wait 2d"
	for wait > 0 && r.State == erasuretext.Running {
		waited := time.Since(began)
		if waited >= wait {
			return r, fmt.Errorf("erasure %d still runs after %v. To wait longer: %s", r.Number, wait, again)
		}
		// A receipt may have millions of offsets, so it is asked for less and less often.
		if !sched.Pause(o.Life, min(max(waited/10, 200*time.Millisecond), time.Minute, wait-waited)) {
			return r, fmt.Errorf("interrupted, but erasure %d goes on. To wait again: %s", r.Number, again)
		}
		err := o.Within(func(ctx context.Context) error {
			got, err := o.Client.Erasure(ctx, r.Number)
			if err == nil {
				r = erasuretext.Of(got)
			}
			return err
		})
		waitsFor := r.WaitsFor()
		switch {
		case o.Life.Err() != nil: // the next pause says so
			continue
		case errors.Is(err, client.ErrUnavailable), errors.Is(err, context.DeadlineExceeded):
			waitsFor = "the control plane, which doesn't answer"
		case err != nil:
			return r, err
		}
		if waitsFor != told && waitsFor != "" {
			told = waitsFor
			fmt.Fprintln(o.Err, printable.Line("waiting for "+waitsFor))
		}
	}
	return r, nil
}

func printReceipt(o *cli.Operator, r erasuretext.Receipt) error {
	for i := range r.Steps {
		r.Steps[i] += sameCluster(o)
	}
	if err := o.Print(r, "", r.Facts()); err != nil || o.JSON {
		return err
	}
	var rows [][]any
	for _, c := range r.Copies {
		rows = append(rows, c.Row())
	}
	if err := o.Print(nil, "\n"+erasuretext.CopyHeading, rows); err != nil {
		return err
	}
	rows = nil
	for _, s := range r.Sections() {
		rows = append(rows, nil, []any{s.Title + ":"})
		for _, line := range s.Lines {
			rows = append(rows, []any{"  " + line})
		}
	}
	return o.Print(nil, "", rows)
}

// sameCluster returns the typed flags that lead to the control plane. Without them, a pasted command could erase in another cluster.
func sameCluster(o *cli.Operator) (flags string) {
	o.Flags().Visit(func(f *pflag.Flag) {
		leads := f.Name == cli.ContextFlag || strings.HasPrefix(f.Name, "control") || strings.HasPrefix(f.Name, "login")
		if leads && cli.Typed(o.Flags(), f.Name) {
			flags += " --" + f.Name + "=" + shell.Quote(cli.FlagValue(f))
		}
	})
	return flags
}
