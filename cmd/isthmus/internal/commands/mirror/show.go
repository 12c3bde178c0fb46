package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func newList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List mirrors with their lag and progress", Args: cobra.NoArgs, Example: "  isthmus mirror list\n  isthmus mirror list --share for-acme"}
	filter := cli.AddFilters(cmd,
		cli.ByAny("share", func(m mirrortext.Mirror) []string { return []string{m.Share, m.SourceShare} }),
		cli.By("group", func(m mirrortext.Mirror) string { return m.Group }))
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		listed, err := o.Client.ListMirrors(ctx, "")
		if err != nil {
			return err
		}
		all, err := mirrors.WithReaders(o, mirrortext.OfAll(listed.GetMirrors())...)
		if err == nil {
			all, err = filter(ctx, o, all)
		}
		if err != nil {
			return err
		}
		var rows [][]any
		heading := "MIRROR\tSHARE\tSOURCE\tGROUP\tSTATE\tLAG\tPROGRESS"
		filters := slices.ContainsFunc(all, func(m mirrortext.Mirror) bool { return m.Filter != nil || m.Unreadable > 0 })
		if filters {
			heading += "\tUNREADABLE\tGETS"
		}
		for _, m := range all {
			row := []any{m.Topic, m.Share, words.OrDash(m.Source), words.OrDash(m.Group), m.Stage(), m.Lag(), m.Progress()}
			if filters && m.Group == "" { // a reader isn't told of unreadable records
				row = append(row, "-", m.Filter)
			} else if filters {
				row = append(row, m.Unreadable, m.Filter)
			}
			rows = append(rows, row)
		}
		return o.Print(all, heading, rows)
	})
}

func newDescribe() *cobra.Command {
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show a mirror's source, filter, readers and partitions", Args: cobra.ExactArgs(1),
		Long: `describe shows how far each partition of a mirror has been copied, and why its filter has withheld records. It names the source's
fields that the filter doesn't name, and whether they pass.

For a week after a promotion or a failover, it also reports records that only the source has,
with the command that appends them. After a failover, it shows each partition's gap, and warns if the gap was too small.`,
		Example: "  isthmus mirror describe copy\n  isthmus mirror describe copy --wait 1h",
	}
	at := mirrors.AddBrokerFlags(cmd.Flags(), "a filter on plain JSON, to find the source's other fields")
	units.DurationVar(cmd.Flags(), &wait, "wait", 0, "first show progress until the mirror has what its source has now, and fail after this time")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if wait > 0 {
			if _, err := mirrors.AwaitBackfill(o, wait, args); err != nil {
				return err
			}
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(o.Life, cli.Timeout)
			defer cancel()
		}
		s, err := mirrors.Find(ctx, o, args[0])
		if err != nil {
			return err
		}
		shown, err := mirrors.WithReaders(o, mirrortext.Of(s))
		if err != nil {
			return err
		}
		comparing, cancel := context.WithTimeout(o.Life, cli.Timeout) // a wait may have come in between
		defer cancel()
		overview.AddNewFields(comparing, o.Client, shown)
		overview.AddLeaks(comparing, o.Client, shown)
		m := shown[0]
		m.Others = mirrors.Others(o, cmd.Flags(), at, s)
		if wait > 0 && m.State == mirrortext.Stopped {
			err = fmt.Errorf("mirror %s has stopped, so it won't catch up", m.Topic)
		}
		return errors.Join(describe(o, m), err)
	})
}

func describe(o *cli.Operator, m mirrortext.Mirror) error {
	rows := [][]any{{"mirror", m.Topic}, {"share", m.Share}, {"source", m.Origin()}, {"state", m.Stage()}, {"progress", m.Progress()}, {"lag", m.Lag()}, {"size", overview.Size(m.Bytes)}}
	if m.FailedOver { // it copies nothing, and has a retention of its own
		rows = append(rows, []any{"readers", words.List(m.Readers)})
	} else if m.Group != "" {
		retention := "as the source"
		if m.RetentionMs > 0 {
			retention += ", and at most " + overview.Duration(time.Duration(m.RetentionMs)*time.Millisecond) + " after a record was copied, however old the record is"
		}
		rows = append(rows, [][]any{{"group", m.Group}, {"freshness", time.Duration(m.FreshnessMs) * time.Millisecond}, {"retention", retention}, {"readers", words.List(m.Readers)}}...)
	}
	if !m.Start.IsZero() {
		rows = append(rows, []any{"start", "the source's first record from " + m.Start.Format(time.RFC3339) + " or later"})
	}
	if f := m.Filter; f != nil {
		rows = append(rows, [][]any{{"gets", f}, {"format", words.OrDash(f.Format)}}...)
		if m.Others != nil {
			rows = append(rows, []any{"other fields", m.Others})
		}
		if f.SecretFingerprint != "" {
			rows = append(rows, []any{"secret", f.SecretFingerprint})
		}
	}
	if m.Filter != nil && m.Group != "" {
		rows = append(rows, []any{"records", m.Counts})
	}
	if m.SchemaProblem != "" {
		rows = append(rows, []any{"problem", m.SchemaProblem})
	}
	for _, text := range m.FilterProblems {
		rows = append(rows, []any{"problem", text})
	}
	if text := m.NothingPassed(); text != "" {
		rows = append(rows, []any{"warning", text})
	}
	for _, text := range m.FilterWarnings {
		rows = append(rows, []any{"warning", text})
	}
	if m.NewFields != "" {
		rows = append(rows, []any{"warning", m.NewFields})
	}
	if m.Unreadable > 0 || (m.Filter != nil && m.Group != "") {
		rows = append(rows, []any{"withheld", words.CountOf(m.Unreadable, "unreadable record") + ", which the filter couldn't evaluate"})
	}
	if m.Missed > 0 {
		rows = append(rows, []any{"missed", words.CountOf(m.Missed, "offset") + " of the source"})
	}
	rows = append(rows, failoverRows(m)...)
	if err := o.Print(m, "", rows); err != nil || o.JSON {
		return err
	}
	if err := printUnreadable(o, m); err != nil {
		return err
	}
	rows = nil
	for _, p := range m.Partitions {
		end, lag := "-", "-"
		if p.SourceEnd != nil {
			end, lag = fmt.Sprint(*p.SourceEnd), mirrortext.Seconds(p.LagMs)
		}
		if m.FailedOver {
			lag = "-"
		}
		row := []any{p.Index, p.Start, p.End, end, lag, p.Missed}
		if m.Filter != nil { // it ends at its last record, which may be long before the source's end
			row = slices.Insert(row, 3, any(p.Next))
		}
		if m.FailedOver {
			row = append(row, gapOf(p), p.Late)
		}
		rows = append(rows, row)
	}
	heading := "\nPARTITION\tSTART\tEND\tSOURCE END\tLAG\tMISSED"
	if m.Filter != nil {
		heading = strings.Replace(heading, "SOURCE END", "EXAMINED\tSOURCE END", 1)
	}
	cause := "Records have reached %s after the promotion. Stop their producer."
	if m.FailedOver {
		heading, cause = heading+"\tGAP\tLACKS", "%s has records that this topic lacks since its failover. Stop its producers."
	}
	if err := o.Print(nil, heading, rows); err != nil || m.Recover == "" {
		return err
	}
	fmt.Fprintf(play.Advising(o.Out), "\n"+cause+" Then run this where the source's\n"+
		"file is. It appends the records at new offsets.\n  %s\nThis then ends the report and the watch, and keeps the topic:\n  isthmus mirror delete %s\n",
		m.Origin(), printable.Line(m.Recover), m.Topic)
	return nil
}

// failoverRows says what a failover has led to.
func failoverRows(m mirrortext.Mirror) (rows [][]any) {
	if !m.FailedOver {
		return nil
	}
	rows = [][]any{{"gap", "up to " + words.CountOf(m.WidestGap, "offset") + " without records in a partition"}}
	if m.Fault != "" {
		rows = append(rows, []any{"watch", m.Fault})
	}
	if m.Reason != "" {
		rows = append(rows, []any{"had stopped", m.Reason})
	}
	if len(m.MissingSchemas) > 0 {
		rows = append(rows, []any{"problem", "records need schemas that never arrived: " + words.Some(m.MissingSchemas)})
	}
	if m.SourceMoves {
		rows = append(rows, []any{"problem", "the source still gets records: stop its producers"})
	}
	if m.BeyondGap > 0 {
		rows = append(rows, []any{"problem", "the gap was too small by " + words.CountOf(m.BeyondGap, "offset") +
			": a reader with a checkpoint from the source may have missed new records. Let it read again from the end of the gap"})
	}
	return rows
}

// gapOf returns the first and the last offset that a failover has skipped.
func gapOf(p mirrortext.Partition) string {
	if p.Resumed <= p.Next {
		return "-"
	}
	return fmt.Sprintf("%d-%d", p.Next, p.Resumed-1)
}

func printUnreadable(o *cli.Operator, m mirrortext.Mirror) error {
	var rows [][]any
	for _, p := range m.Partitions {
		if x := p.Unreadable; x != nil {
			rows = append(rows, []any{p.Index, x.Count, x.LastOffset, words.TimeOrDash(x.LastAt), x.LastReason})
		}
	}
	if len(rows) == 0 {
		return nil
	}
	return o.Print(nil, "\nPARTITION\tUNREADABLE\tLAST OFFSET\tWITHHELD AT\tWHY", rows)
}
