package table

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// tableRow is a table as the commands print it.
type tableRow struct {
	Topic       string    `json:"topic"`
	Share       string    `json:"share"`
	Name        string    `json:"sql_name"` // NAMESPACE.TABLE in the catalog
	Format      string    `json:"format"`
	Layout      string    `json:"layout"`
	FreshnessMs int64     `json:"freshness_ms"`
	RetentionMs int64     `json:"retention_ms"`
	Location    string    `json:"location"`
	Metadata    string    `json:"metadata_location,omitempty"`
	Created     time.Time `json:"created"`
	Committed   time.Time `json:"committed,omitzero"`
	Rows        int64     `json:"rows"`
	Errors      int64     `json:"errors"`
	Files       int64     `json:"files"`
	Bytes       int64     `json:"bytes"`
	Waiting     int64     `json:"waiting"`
	BehindMs    int64     `json:"behind_ms"`
	Missed      int64     `json:"missed"`
	Fault       string    `json:"fault,omitempty"`
	HasWorker   bool      `json:"has_worker"`

	Columns    []table.Column    `json:"columns,omitempty"`
	Partitions []table.Partition `json:"partitions,omitempty"`
}

func tableRowOf(t *client.Table) tableRow {
	r := tableRow{
		Topic: t.Topic, Share: t.Share, Name: t.Namespace + "." + t.Name, Format: t.Settings.Format, FreshnessMs: t.Settings.Freshness.Milliseconds(), RetentionMs: t.Settings.Retention.Milliseconds(),
		Layout: cmp.Or(t.Settings.Layout, table.Classic), Location: t.Location, Created: t.Created, Committed: t.Committed, Rows: t.Rows, Errors: t.Errors, Files: t.Files, Bytes: t.Bytes,
		Waiting: t.Waiting, BehindMs: t.Behind.Milliseconds(), Missed: t.Missed, Fault: t.Fault, HasWorker: t.HasWorker, Columns: t.Columns, Partitions: t.Partitions,
	}
	if t.Pointer != "" {
		r.Metadata = t.Location + "/" + t.Pointer
	}
	return r
}

func newTableList() *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the tables with their freshness, rows and errors",
		Long: `list shows each table's progress. WAITING is the number of offsets that it doesn't have yet, and BEHIND how long the oldest of them has
waited. ERRORS are the rows whose value didn't fit the columns.`,
		Example: "  isthmus table list\n  isthmus table list --output json",
	}
	narrow := cli.AddFilters(cmd, cli.By("share", func(t client.Table) string { return t.Share }))
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		tables, err := o.Client.Tables(ctx)
		if err != nil {
			return err
		}
		if tables, err = narrow(ctx, o, tables); err != nil {
			return err
		}
		data, rows := []tableRow{}, [][]any{}
		for i := range tables {
			t := &tables[i]
			data = append(data, tableRowOf(t))
			rows = append(rows, []any{
				t.Topic, t.Share, t.Settings.Format, overview.Duration(t.Settings.Freshness), overview.Duration(t.Behind), t.Waiting, t.Rows, t.Errors, overview.Size(t.Bytes), t.State(),
			})
		}
		if err := o.Print(data, "TOPIC\tSHARE\tFORMAT\tFRESHNESS\tBEHIND\tWAITING\tROWS\tERRORS\tSIZE\tSTATE", rows); err != nil {
			return err
		}
		noteTableFaults(o, tables...)
		return nil
	})
}

// noteTableFaults says why tables aren't written, lack rows, or need care in queries.
func noteTableFaults(o *cli.Operator, tables ...client.Table) {
	var notes []string
	for i := range tables {
		t := &tables[i]
		if idle := fmt.Sprintf("no agent writes the tables of share %s: start one with --roles jobs in the bucket's account", t.Share); !t.HasWorker && !slices.Contains(notes, idle) {
			notes = append(notes, idle)
		}
		if t.Fault != "" {
			notes = append(notes, fmt.Sprintf("table %s is failing, and will be retried: %s", t.Topic, printable.Line(t.Fault)))
		}
		if t.Missed > 0 {
			notes = append(notes, fmt.Sprintf("table %s lacks %s that the topic's retention removed first", t.Topic, words.Plural(t.Missed, "offset")))
		}
		if table.ManyErrors(t.Errors, t.Rows) {
			notes = append(notes, fmt.Sprintf("%d of the %d rows of table %s have an error: its column kafka_error says why", t.Errors, t.Rows, t.Topic))
		}
		notes = append(notes, columnNotes(t)...)
	}
	for _, text := range notes[:min(len(notes), cli.MaxNotes)] {
		o.Note("%s", text)
	}
	if len(notes) > cli.MaxNotes {
		o.Note("and %d more: --output json has them all", len(notes)-cli.MaxNotes)
	}
}

func newTableDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe TOPIC", Short: "Show a table's settings, its location and the offsets that it has", Args: cobra.ExactArgs(1),
		Long: `describe shows a table and its current metadata file, which an engine can read without a catalog. In each partition, the table has one row
for each committed record from FIRST to before NEXT.`,
		Example: "  isthmus table describe orders",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTable(ctx, o, args[0])
		if err != nil {
			return err
		}
		r, retention := tableRowOf(&t), overview.Duration(t.Settings.Retention)
		switch t.Settings.Retention {
		case 0:
			retention = "as the topic"
		case table.Forever:
			retention = "forever"
		}
		if !o.JSON {
			if err := o.Print(nil, "", [][]any{
				{"topic", t.Topic},
				{"share", t.Share},
				{"name in SQL", r.Name},
				{"state", t.State()},
				{"format", r.Format},
				{"layout", r.Layout},
				{"freshness", overview.Duration(t.Settings.Freshness)},
				{"retention", retention},
				{"rows", fmt.Sprintf("%d, %d with an error", t.Rows, t.Errors)},
				{"waiting", fmt.Sprintf("%s, for %s", words.Plural(t.Waiting, "offset"), overview.Duration(t.Behind))},
				{"files", fmt.Sprintf("%d with %s", t.Files, overview.Size(t.Bytes))},
				{"last commit", words.TimeOrDash(t.Committed)},
				{"metadata", words.OrDash(r.Metadata)},
			}); err != nil {
				return err
			}
		}
		var rows [][]any
		for i, p := range t.Partitions {
			rows = append(rows, []any{i, p.First, p.Next, p.Missed})
		}
		if err := o.Print(r, "PARTITION\tFIRST\tNEXT\tMISSED", rows); err != nil {
			return err
		}
		topics.NoteKeptKeys(ctx, o, t.Topic)
		noteTableFaults(o, t)
		return nil
	})
}
