package columns

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// WithChosen returns a schema in which fields have the types that the table's owner has chosen. If a field has a column whose type can't
// change to that, it gets a second one for further rows. A column that has been widened since stays so.
func WithChosen(schema iceberg.Schema, chosen []table.Column) iceberg.Schema {
	schema = slices.Clone(schema)
	for _, c := range chosen {
		t, current := iceberg.Type(c.Type), -1
		for i := range schema {
			if schema[i].Source == c.Source {
				current = i
			}
		}
		switch {
		case current >= 0 && (schema[current].Type == t || t.Widens(schema[current].Type)):
		case current >= 0 && schema[current].Type.Widens(t):
			schema[current].Type = t
		case len(schema) < table.MaxColumns:
			schema = append(schema, iceberg.Column{Name: Name(c.Source, schema), Type: t, Source: c.Source})
		}
	}
	return schema
}
