package columns

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Converter fills the columns of one table's rows, and adds columns for new fields. Only one goroutine may use it.
type Converter struct {
	format   string
	schema   iceberg.Schema
	bySource map[string]int // positions in schema
	grown    bool

	registry *RegistryClient
	schemas  map[int]*registered // by id; each is merged into schema when it is first used
	misses   int                 // ids that the registry didn't know
	// WithoutRegistry makes records misfits if the registry doesn't answer. Otherwise Convert fails with ErrRegistry.
	WithoutRegistry bool
	unreachable     error // why the registry is no longer asked
}

// NewConverter returns a converter for a table with a schema. The registry may be nil.
func NewConverter(format string, schema iceberg.Schema, registry *RegistryClient) *Converter {
	c := &Converter{format: format, schema: slices.Clone(schema), bySource: map[string]int{}, registry: registry, schemas: map[int]*registered{}}
	for i, column := range schema {
		c.bySource[column.Source] = i
	}
	return c
}

// Schema returns the schema that fits all rows so far.
func (c *Converter) Schema() iceberg.Schema { return slices.Clone(c.schema) }

// Unreachable returns why records have become misfits without the registry being asked, or nil.
func (c *Converter) Unreachable() error { return c.unreachable }

// Convert sets the Fields and the Error of rows from their Value, and reports whether the schema has changed. The fields may share memory
// with the value. To choose the type of a new column it looks at all the rows, so pass many. If it fails, the converter can't be used.
func (c *Converter) Convert(ctx context.Context, rows []iceberg.Row) (grown bool, err error) {
	c.grown = false
	inferred := false
	for i := range rows {
		r := &rows[i]
		if r.Fields = r.Fields[:0]; r.Value == nil || c.format == table.Raw {
			continue
		}
		if c.format == table.Registry {
			err = c.fromRegistered(ctx, r)
		} else if unknown := c.fromJSON(r, r.Value); unknown && !inferred {
			inferred = true
			c.infer(rows[i:])
			r.Fields, r.Error = r.Fields[:0], ""
			c.fromJSON(r, r.Value)
		}
		if err != nil {
			return false, err
		}
		if r.Error == "" {
			r.Value = nil
		}
	}
	return c.grown, nil
}

// need gives a field a column that can hold a type, as far as the rules allow.
func (c *Converter) need(source string, t iceberg.Type) {
	i, known := c.bySource[source]
	switch {
	case known && c.schema[i].Type.Widens(t):
		c.schema[i].Type, c.grown = t, true
	case !known && c.hasRoomFor(source):
		c.bySource[source], c.grown = len(c.schema), true
		c.schema = append(c.schema, iceberg.Column{Name: Name(source, c.schema), Type: t, Source: source})
	}
}

func (c *Converter) hasRoomFor(source string) bool {
	return len(c.schema) < table.MaxColumns && len(source) <= table.MaxSource
}

// column returns the position of a field's column. If there is none, the row becomes a misfit.
func (c *Converter) column(r *iceberg.Row, source string) (i int, ok bool) {
	i, ok = c.bySource[source]
	switch {
	case ok:
		if missing := len(c.schema) - len(r.Fields); missing > 0 {
			r.Fields = append(r.Fields, make([]iceberg.Value, missing)...)
		}
	case len(source) > table.MaxSource:
		misfit(r, "field %.40q has a name of more than %d bytes", source, table.MaxSource)
	default:
		misfit(r, "field %.40q has no column: a table has at most %d", source, table.MaxColumns)
	}
	return i, ok
}

// maxReason limits a kafka_error, in bytes.
const maxReason = 300

// misfit notes why a row doesn't fit, unless it has a reason already.
func misfit(r *iceberg.Row, format string, args ...any) {
	if r.Error == "" {
		reason := fmt.Sprintf(format, args...)
		r.Error = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
	}
}
