package table

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

func newTableSchema() *cobra.Command {
	cmd := &cobra.Command{
		Use: "schema TOPIC [FIELD=TYPE...]", Short: "Show the columns of a table, or fix the types of fields", Args: cobra.MinimumNArgs(1),
		Long: `schema shows the columns of a table. With FIELD=TYPE it first fixes the type of a top-level field. FIELD is the name of
the field or of its column. The types are ` + table.Types + `.

A worker converts the older rows. If the new type doesn't hold the value of one, that row gets a kafka_error, and the value stays in the
former column, which is named after its type.`,
		Example: "  isthmus table schema orders\n  isthmus table schema orders price=double 'total=decimal(12,2)'",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTable(ctx, o, args[0])
		if err != nil {
			return err
		}
		if len(args) > 1 {
			if t.Settings.Columns, err = chooseTypes(t.Settings.Columns, t.Columns, args[1:]); err != nil {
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
		if err := o.Print(data, "COLUMN\tTYPE\tFIELD\tORIGIN", rows); err != nil {
			return err
		}
		notes := append(waitingNotes(&t), columnNotes(&t)...)
		for _, text := range notes[:min(len(notes), cli.MaxNotes)] {
			o.Note("%s", text)
		}
		return nil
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
		all = append(all, columnRow{table.Column{Name: c.Name, Type: c.TypeText()}, "record"})
	}
	converter := columns.NewConverter(&t.Settings, schemaOf(t.Columns), nil)
	if p := columns.NewPromotion(converter.Schema(), true); p != nil {
		converter = columns.NewConverter(&t.Settings, p.Schema, nil)
	}
	schema := converter.Schema()
	for i, c := range schema {
		row := columnRow{table.Column{Name: c.Name, Type: string(c.Type), Source: c.Source}, "values"}
		switch chosen := converter.Chosen(c.Source); {
		case c.Own():
			row.Origin = "record"
		case chosen == i:
			row.Origin = "chosen"
		case chosen >= 0:
			row.Origin = "replaced"
		}
		all = append(all, row)
	}
	return all
}

// schemaOf returns columns as the control plane describes them: a nested type is only a text.
func schemaOf(all []table.Column) (schema iceberg.Schema) {
	for _, c := range all {
		schema = append(schema, iceberg.Column{Name: c.Name, Type: iceberg.Type(c.Type), Source: c.Source})
	}
	return schema
}

// fieldFor returns the field that a user means: the field with that name, or else the field of the column with that name.
func fieldFor(name string, all []table.Column) (string, error) {
	schema := schemaOf(all)
	if slices.ContainsFunc(schema, func(c iceberg.Column) bool { return c.Source == name }) {
		return name, nil
	}
	outer, _, dotted := strings.Cut(name, ".")
	for _, c := range append(schema, iceberg.RecordColumns()...) {
		switch named := strings.EqualFold(c.Name, strings.TrimSpace(name)); {
		case named && c.Own() && len(all) > 0:
			return "", fmt.Errorf("column %s describes the record, and its type can't change", c.Name)
		case named && !c.Own():
			return c.Source, nil
		case dotted && table.IsNestedType(string(c.Type)) && (c.Source == outer || strings.EqualFold(c.Name, outer)):
			return "", fmt.Errorf("%.60q is inside column %s: only a top-level field can get a type", name, c.Name)
		}
	}
	return name, nil
}

// waitingNotes names the chosen types whose fields have no column, which may be due to a typing error.
func waitingNotes(t *client.Table) (notes []string) {
	for _, c := range t.Settings.Columns {
		if t.Rows > 0 && !slices.ContainsFunc(t.Columns, func(have table.Column) bool { return have.Source == c.Source }) {
			notes = append(notes, fmt.Sprintf("the field %q has no column so far: check its spelling. The next commit adds one, unless the table already has %d columns", c.Source, table.MaxColumns))
		}
	}
	return notes
}

// columnNotes names the fields that have several columns, and the chosen types that probably miss their field.
func columnNotes(t *client.Table) (notes []string) {
	names := map[string][]string{}
	schema := slices.DeleteFunc(schemaOf(t.Columns), func(c iceberg.Column) bool { return c.Own() })
	for _, c := range schema {
		names[c.Source] = append(names[c.Source], c.Name)
	}
	for _, c := range schema {
		if own := names[c.Source]; len(own) > 1 && own[0] == c.Name {
			notes = append(notes, fmt.Sprintf("field %q has the column %s, and from changes of its type also %s (docs/use/tables.md#when-a-fields-type-changes)",
				c.Source, c.Name, strings.Join(own[1:], ", ")))
		}
		chosen := func(same func(a, b string) bool) int {
			return slices.IndexFunc(t.Settings.Columns, func(x table.Column) bool { return same(x.Source, c.Source) })
		}
		if i := chosen(strings.EqualFold); i >= 0 && chosen(func(a, b string) bool { return a == b }) < 0 {
			notes = append(notes, fmt.Sprintf("a type is chosen for the field %q, and not for the field %q of the records", t.Settings.Columns[i].Source, c.Source))
		}
	}
	return notes
}
