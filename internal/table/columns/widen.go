package columns

import (
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// A column of numbers gets a wider type at the first value that needs one, if that type holds all earlier values. Only the order of the
// values decides, and not which of them are converted together.

// columnOf returns the position of the column that takes a field's new values, or -1.
func columnOf(columns iceberg.Schema, source string) int {
	return current(columns, columnsOf(columns, source))
}

// current returns the last successor among the columns of a field, or else the first column.
func current(columns iceberg.Schema, own []int) int {
	if len(own) == 0 {
		return -1
	}
	for _, i := range slices.Backward(own[1:]) {
		if strings.HasPrefix(columns[i].Name, columns[own[0]].Name+table.SuccessorSuffix) {
			return i
		}
	}
	return own[0]
}

// addSuccessor appends a column that will replace the column of its field.
func addSuccessor(columns *iceberg.Schema, c iceberg.Column) {
	first := (*columns)[columnsOf(*columns, c.Source)[0]]
	c.Name = numbered(first.Name+table.SuccessorSuffix, *columns)
	*columns = append(*columns, c)
}

// wider returns a type for all values of a column and for numbers of another type, or "". A double holds only some longs.
func wider(column, t iceberg.Type) iceberg.Type {
	precision, scale, decimal := digitsOf(column)
	p, s, other := digitsOf(t)
	switch {
	case !column.Numeric() || !t.Numeric() || column == t || t.Widens(column):
	case column.Widens(t):
		return t
	case decimal && other:
		both := iceberg.Decimal(max(precision-scale, p-s)+max(scale, s), max(scale, s))
		if both.Valid() && both != column {
			return both
		}
	case column == iceberg.Int || column == iceberg.Long || column == iceberg.Float:
		return iceberg.Double
	}
	return ""
}

// digitsOf is Type.Digits, but also for the types of whole numbers.
func digitsOf(t iceberg.Type) (precision, scale int, ok bool) {
	switch t {
	case iceberg.Int:
		return 10, 0, true
	case iceberg.Long:
		return 19, 0, true
	}
	return t.Digits()
}

// widening asks for a wider type for a primitive column.
type widening struct {
	id       int
	from, to iceberg.Type
}

// askToWiden notes the first column of a row that would hold its value with a wider type.
func askToWiden[D datum[D]](c *Converter, column *iceberg.Column, d D) {
	if c.row.wanting || c.row.widening.to != "" {
		return
	}
	to := wider(column.Type, d.numberType())
	if to == "" || (to == iceberg.Double && c.large[column.ID]) {
		return
	}
	if d.fit(trial(to)) != unfit {
		c.row.widening = widening{column.ID, column.Type, to}
	}
}

// widenFor widens the columns that the row in c.row has asked for, and fills it again.
func (c *Converter) widenFor(r *iceberg.Row, s *registered) error {
	for w := c.row.widening; w.to != ""; w = c.row.widening {
		if w.from == iceberg.Long && w.to == iceberg.Double && c.Files != nil {
			files, err := c.Files()
			if err != nil {
				return err
			}
			c.large[w.id] = slices.ContainsFunc(files, func(f iceberg.DataFile) bool {
				lower, upper, _ := f.Bounds(w.id)
				return isLarge(lower) || isLarge(upper)
			})
		}
		if w.to != iceberg.Double || !c.large[w.id] {
			if !c.widen(&c.schema, w) {
				return nil
			}
			c.reindex()
		}
		c.fill(r, s)
	}
	return nil
}

// widen reports whether it has found the column, and whether the table had room. Iceberg can change only a few types in place.
func (g *growth) widen(columns *iceberg.Schema, w widening) bool {
	for i := range *columns {
		switch item := innermost(&(*columns)[i]); {
		case item.ID != w.id:
			if g.widen(&item.Parts, w) {
				return true
			}
		case w.from.Widens(w.to):
			item.Type = w.to
			g.changed()
			return true
		case g.leaves+leavesOf((*columns)[i:i+1]) <= table.MaxColumns:
			successor := (*columns)[i : i+1].Clone()
			innermost(&successor[0]).Type = w.to
			g.renumber(successor)
			g.leaves += leavesOf(successor)
			addSuccessor(columns, successor[0])
			return true
		}
	}
	return false
}

// innermost returns a column itself, or what its lists and maps contain.
func innermost(c *iceberg.Column) *iceberg.Column {
	for c.Type == iceberg.List || c.Type == iceberg.Map {
		c = c.Item()
	}
	return c
}

func (g *growth) renumber(columns iceberg.Schema) {
	for i := range columns {
		columns[i].ID = g.newID()
		g.renumber(columns[i].Parts)
	}
}

// isLarge reports whether a double may round a whole number.
func isLarge(n int64) bool { return n < -exactDouble || exactDouble < n }

func isLargeLong(v *iceberg.Value, column *iceberg.Column) bool {
	return column.Type == iceberg.Long && v.Kind() == parquet.Int64 && isLarge(v.Int64())
}

// noteLarge remembers the columns in which a row has whole numbers that a double would round.
func (c *Converter) noteLarge(columns iceberg.Schema, values []iceberg.Value) {
	for i := range values {
		v, column := &values[i], &columns[i%len(columns)]
		if c.noteLarge(column.Parts, v.Parts); isLargeLong(v, column) {
			c.large[column.ID] = true
		}
	}
}
