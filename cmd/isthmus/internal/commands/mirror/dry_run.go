package mirror

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// maxTried bounds --last, because the records stay in memory with their batches.
const maxTried = 10_000

// dryRun holds --dry-run and its options.
type dryRun struct {
	on      bool
	last    int64
	brokers *brokers.Config
}

func addDryRun(cmd *cobra.Command) *dryRun {
	d := &dryRun{brokers: mirrors.AddBrokerFlags(cmd.Flags(), "--dry-run or a filter")}
	cmd.Flags().BoolVar(&d.on, "dry-run", false, "change nothing, and show the source's newest records before and after the filter; it reads them from --brokers")
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.Int64Var(&d.last, "last", 20, "with --dry-run: how many records")
	})
	cmd.Flags().Lookup("brokers").Usage += "; Kafka's for a source there"
	return d
}

func (d *dryRun) check(cmd *cobra.Command) (err error) {
	switch {
	case !d.on && cmd.Flags().Changed("last"):
		err = errors.New("--last needs --dry-run")
	case !d.on:
	case cli.ConsoleClient(cmd.Context()) != nil: // it would connect as the console's process
		err = errors.New("--dry-run reads records, so it works only on the command line")
	case d.last < 1 || d.last > maxTried:
		err = fmt.Errorf("--last %d: write a number from 1 to %d", d.last, maxTried)
	default:
		err = d.brokers.Validate()
	}
	if err != nil {
		return usage.Error{Err: err}
	}
	return nil
}

// triedSource is what --dry-run prints as JSON, for each source.
type triedSource struct {
	Source string             `json:"source"`
	Filter *mirrortext.Filter `json:"filter"`
	records.Tried
}

func (d *dryRun) run(o *cli.Operator, plan *mirrors.Plan) error {
	if slices.ContainsFunc(plan.Trials(), func(t mirrors.Trial) bool { return t.Filter == nil }) {
		return usage.Error{Err: errors.New("--dry-run tries a filter, and without one everything passes: add --where, --keep or --hash")}
	}
	plan.Note(o)
	var all []triedSource
	for _, t := range plan.Trials() {
		x := triedSource{Source: mirroring.Name(t.Source), Filter: mirrortext.FilterOf(t.Filter)}
		var err error
		x.Tried, err = records.Trial{Brokers: *d.brokers, Source: t.Source, Filter: t.Filter, Compacted: t.Compacted, Last: d.last, Notes: o.Err}.Run(o.Life)
		if err != nil {
			return fmt.Errorf("try the filter on %s: %w", x.Source, err)
		}
		if all = append(all, x); !o.JSON {
			printTried(o, x)
		}
		for _, u := range x.Unmatched {
			fmt.Fprintln(o.Err, printable.Line(fmt.Sprintf("warning: --%s %s matches nothing in these records of %s: check its spelling and letter case", u.In, u.Path, x.Source)))
		}
		if len(x.Filter.Hash) > 0 {
			o.Note("these hashes are examples: the mirror's come from the agents' secret")
		}
	}
	o.Note("nothing was changed")
	return o.Print(map[string]any{"sources": all}, "", nil)
}

func printTried(o *cli.Operator, x triedSource) {
	fmt.Fprintf(o.Out, "filter of %s: %s\n", x.Source, printable.Line(x.Filter.String()))
	for _, r := range x.Records {
		fmt.Fprintf(o.Out, "\npartition %d, offset %d\n  before    %s\n", r.Partition, r.Offset, r.Before)
		if r.Unreadable {
			r.Withheld = "unreadable: " + r.Withheld
		}
		if r.Withheld != "" {
			fmt.Fprintf(o.Out, "  withheld  %s\n", printable.Line(r.Withheld))
		}
		if r.After != nil {
			fmt.Fprintf(o.Out, "  after     %s\n", r.After)
		}
	}
	fmt.Fprintf(o.Out, "\n%s: %d passed, %d failed a condition, %s unreadable\n",
		words.CountOf(int64(len(x.Records)), "record"), x.Passed, x.Unmet, humanize.Comma(x.Unreadable))
}
