package table

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

func newTableSchema() *cobra.Command {
	cmd := &cobra.Command{
		Use: "schema TOPIC [FIELD=TYPE...]", Short: "Show the columns of a table, or fix the types of fields", Args: cobra.MinimumNArgs(1),
		Long: `schema shows the columns of a table. With FIELD=TYPE it first fixes the type of a field for further rows. The types are ` + table.Types + `.

Iceberg can widen int to long and float to double. For any other change the field gets a second column, and older rows stay in the first.`,
		Example: "  isthmus table schema orders\n  isthmus table schema orders price=double 'total=decimal(12,2)'",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTable(ctx, o, args[0])
		if err != nil {
			return err
		}
		if len(args) > 1 {
			if t.Settings.Columns, err = chooseTypes(t.Settings.Columns, args[1:]); err != nil {
				return err
			}
			if err := o.Client.AlterTable(ctx, t.Topic, &t.Settings); err != nil {
				return err
			}
		}
		data, rows := tableColumns(&t), [][]any{}
		for _, c := range data {
			rows = append(rows, []any{c.Name, c.Type, words.OrDash(c.Source), c.Origin})
		}
		return o.Print(data, "COLUMN\tTYPE\tFIELD\tORIGIN", rows)
	})
}

// columnRow is a column as schema prints it.
type columnRow struct {
	table.Column
	Origin string `json:"origin"`
}

// tableColumns returns the columns that a table has with its next commit.
func tableColumns(t *client.Table) (all []columnRow) {
	for _, c := range iceberg.RecordColumns() {
		all = append(all, columnRow{table.Column{Name: c.Name, Type: string(c.Type)}, "record"})
	}
	var schema iceberg.Schema
	for _, c := range t.Columns {
		schema = append(schema, iceberg.Column{Name: c.Name, Type: iceberg.Type(c.Type), Source: c.Source})
	}
	schema = columns.WithChosen(schema, t.Settings.Columns)
	for i, c := range schema {
		row := columnRow{table.Column{Name: c.Name, Type: string(c.Type), Source: c.Source}, "values"}
		switch {
		case slices.ContainsFunc(schema[i+1:], func(later iceberg.Column) bool { return later.Source == c.Source }):
			row.Origin = "replaced"
		case slices.ContainsFunc(t.Settings.Columns, func(chosen table.Column) bool { return chosen.Source == c.Source }):
			row.Origin = "chosen"
		}
		all = append(all, row)
	}
	return all
}
