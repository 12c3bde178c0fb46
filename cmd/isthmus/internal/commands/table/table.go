package table

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newTable() *cobra.Command {
	cmd := cli.Parent("table", "Keep topics as Apache Iceberg tables, for SQL", "  isthmus table create orders --format json\n  isthmus table list",
		newTableCreate(), newTableList(), newTableDescribe(), newTableAlter(), newTableSchema(), newTableDelete(), newTableLogin(), newTableLogins(), newTableLogout())
	cmd.Long = `A table has one row for each record of its topic. Agents with the role jobs write it to the topic's bucket, and SQL engines read it from there.`
	return cmd
}

// tableFlags are the flags for the settings of a table.
type tableFlags struct {
	flags                     *pflag.FlagSet
	format, retention, layout string
	freshness                 time.Duration
}

// add adds the flags, with the defaults in f.
func (f *tableFlags) add(cmd *cobra.Command) {
	f.flags = cmd.Flags()
	cli.AddOnlyTyped(f.flags, func(flags *pflag.FlagSet) {
		flags.StringVar(&f.format, "format", f.format, "what the values are: raw keeps them in one column, json gives each field of an object a column, and registry does so for Avro, Protobuf and JSON Schema")
		units.DurationVar(flags, &f.freshness, "freshness", f.freshness, "how long a record may wait for its row, 1m to 1d")
		flags.StringVar(&f.retention, "retention", f.retention, "how long rows stay after their timestamp, even if the topic no longer has them: a duration such as 90d, forever, or topic")
		flags.StringVar(&f.layout, "layout", f.layout, "the names and types of new columns: standard nests what a schema nests, nested also nests JSON without a schema, and classic nests nothing and numbers names that clash")
	})
	cli.CompleteWith(cmd, "format", cli.OneOf(table.Raw, table.JSON, table.Registry))
	cli.CompleteWith(cmd, "layout", cli.OneOf(table.Standard, table.Nested, table.Classic))
	cli.CompleteWith(cmd, "retention", cli.OneOf("topic", "forever", "30d", "365d"))
}

// apply changes the settings whose flags were given.
func (f *tableFlags) apply(s *table.Settings) (err error) {
	if f.flags.Changed("format") {
		if s.Format, err = table.ParseFormat(f.format); err != nil {
			return usage.Error{Err: fmt.Errorf("--format: %w", err)}
		}
	}
	if f.flags.Changed("retention") {
		if s.Retention, err = table.ParseRetention(f.retention); err != nil {
			return usage.Error{Err: fmt.Errorf("--retention: %w", err)}
		}
	}
	if f.flags.Changed("layout") {
		if s.Layout, err = table.ParseLayout(f.layout); err != nil {
			return usage.Error{Err: fmt.Errorf("--layout: %w", err)}
		}
	}
	if f.flags.Changed("freshness") {
		s.Freshness = f.freshness
	}
	return nil
}

// chooseTypes returns the chosen columns of a table with further FIELD=TYPE pairs, which replace earlier ones of their fields.
func chooseTypes(chosen, columns []table.Column, pairs []string) ([]table.Column, error) {
	for _, pair := range pairs {
		c, err := table.ParseColumn(pair)
		if err == nil {
			c.Source, err = fieldFor(c.Source, columns)
		}
		if err != nil {
			return nil, usage.Error{Err: err}
		}
		c.Converts = len(columns) > 0
		if i := slices.IndexFunc(chosen, func(have table.Column) bool { return have.Source == c.Source }); i < 0 {
			chosen = append(chosen, c)
		} else if chosen[i].Type != c.Type {
			chosen[i] = c
		}
	}
	return chosen, nil
}

func newTableCreate() *cobra.Command {
	flags := tableFlags{format: table.Raw, freshness: table.DefaultFreshness, retention: "topic", layout: table.Standard}
	var columns []string
	cmd := &cobra.Command{
		Use: "create TOPIC", Short: "Give a topic a table, from its first kept record on",
		Long: `create gives a topic a table with all records that the topic still has. Each record gets exactly one row. If a value doesn't fit the
columns, its row has the value in kafka_value and the reason in kafka_error.

If the topic has schemas or an outside registry, the format is registry unless you give another.

With --format json, the values of a field decide its type. Use --column for a type that JSON lacks, such as a decimal or a time. Spell the
field as the records do.`,
		Example: `  isthmus table create orders --format json
  isthmus table create orders --format json --layout nested --column placed=timestamptz
  isthmus table create payments --format registry --freshness 1m --retention forever`,
	}
	flags.add(cmd)
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringArrayVar(&columns, "column", nil, "FIELD=TYPE fixes the type of a field; can be repeated. The types are "+table.Types)
	})
	cli.CompleteWith(cmd, "column", cli.Freely)
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) (err error) {
		settings := table.Settings{Format: table.Raw, Freshness: table.DefaultFreshness}
		if err := flags.apply(&settings); err != nil {
			return err
		}
		if !cmd.Flags().Changed("format") {
			if settings.Format, err = schemas.TableFormat(ctx, o, name, table.Raw); err != nil {
				return err
			}
		}
		if settings.Columns, err = chooseTypes(nil, nil, columns); err != nil {
			return err
		}
		if err := o.Client.CreateTable(ctx, name, &settings); err != nil {
			return err
		}
		t, err := findTable(ctx, o, name)
		if err != nil {
			return err
		}
		if err := o.Print(tableRowOf(&t), "", [][]any{{"created table " + t.Topic + " at " + t.Location}}); err != nil {
			return err
		}
		if !cmd.Flags().Changed("format") && settings.Format == table.Raw {
			o.Note("the values stay in the column kafka_value. If they are JSON objects: isthmus table delete %s, then create it with --format json", t.Topic)
		}
		topics.NoteKeptKeys(ctx, o, t.Topic)
		noteTableFaults(o, t)
		return nil
	})
}

func newTableAlter() *cobra.Command {
	var flags tableFlags
	cmd := &cobra.Command{
		Use: "alter TOPIC", Short: "Change the format, layout, freshness or retention of a table", Args: cobra.ExactArgs(1),
		Long:    "alter changes the settings that its flags name. A new format applies to further rows, and a new layout to further columns. To convert all rows, delete the table and create it again.",
		Example: "  isthmus table alter orders --freshness 1h --retention 365d",
	}
	flags.add(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, cli.YesToLoss)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if !slices.ContainsFunc([]string{"format", "layout", "freshness", "retention"}, cmd.Flags().Changed) {
			return usage.Error{Err: errors.New("nothing to change: give --format, --layout, --freshness or --retention")}
		}
		t, err := findTable(ctx, o, args[0])
		if err != nil {
			return err
		}
		before := t.Settings.Retention
		if err := flags.apply(&t.Settings); err != nil {
			return err
		}
		if err := topics.Confirm(ctx, o, *yes, "alter table "+t.Topic, topics.LossOfTable(t.Topic, before, t.Settings.Retention)); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // a question may have come in between
		defer cancel()
		if t.Settings.Format == table.Raw {
			t.Settings.Columns = nil
		}
		if err := o.Client.AlterTable(ctx, t.Topic, &t.Settings); err != nil {
			return err
		}
		return o.Print(tableRowOf(&t), "", [][]any{{"altered table " + t.Topic}})
	})
}

func newTableDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete TOPIC", Short: "Delete the table of a topic; the topic stays",
		Long: `delete removes a table at once, and its files soon after. A new table can only get the records that the topic still has, so rows that
--retention has kept longer are lost.`,
		Example: "  isthmus table delete orders",
	}
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		if err := o.NeedYes("the table may have rows that its topic no longer has"); err != nil {
			return err
		}
		if err := o.Client.DeleteTable(ctx, name); err != nil {
			return err
		}
		return o.Print(map[string]string{"topic": name}, "", [][]any{{"deleted table " + name}})
	})
}

// findTable returns the table of a topic, in full.
func findTable(ctx context.Context, o *cli.Operator, topic string) (client.Table, error) {
	t, ok, err := o.Client.Table(ctx, topic)
	if err != nil || ok {
		return t, err
	}
	known, err := tableNames.Control(ctx, o)
	if err != nil {
		return t, err
	}
	return t, fmt.Errorf("%s (isthmus table list shows the tables, and isthmus table create gives a topic one)", o.Sight(ctx).Missing("table", topic, known))
}

var tableNames = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	tables, err := o.Client.Tables(ctx)
	for i := range tables {
		names = append(names, tables[i].Topic)
	}
	return names, err
}}
