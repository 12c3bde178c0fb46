package columns

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// datum is a decoded value that is not null, in one format.
type datum[D any] interface {
	// is reports whether the value can fill a column of a nested type.
	is(kind iceberg.Type) bool
	// each calls f with the members, elements or entries of a nested value, until f returns false.
	each(f func(key string, part D, null bool) bool)
	// inStruct returns the value whose members belong in those of a struct.
	inStruct(x *index) (D, fitness)
	// numberType returns the type that the value needs if it is a number, also one in quotes.
	numberType() iceberg.Type
	// fit returns the value for a primitive column.
	fit(to target) (iceberg.Value, fitness)
	// shape returns the shape of the columns that the value needs, or nil if its schema has asked for them.
	shape(g *growth) *shape
	// describe names the value in a message.
	describe() string
}

// target is a primitive column that a value may go to.
type target struct {
	iceberg.Type
	chosen bool // the owner has asked for the type, so text and numbers may be times or bytes
}

// fitness says how well a column holds a value.
type fitness int8

const (
	unfit fitness = iota
	near          // rounded, or in a unit that was guessed
	exact
)

// index finds the columns of the table, or the parts of a nested column.
type index struct {
	columns  iceberg.Schema
	path     string         // of the fields around them, for messages
	bySource map[string]int // position of the column that takes a field's values
	parts    []*index       // by position; nil for primitive columns
	chosen   []bool         // by position
	wanted   wants
}

func (c *Converter) reindex() {
	c.root = newIndex(c.schema, "")
	for source := range c.chosen {
		if i := c.chosenColumn(source); i >= 0 {
			c.root.bySource[source], c.root.chosen[i] = i, true
		}
	}
}

func newIndex(columns iceberg.Schema, path string) *index {
	x := &index{columns: columns, path: path, bySource: map[string]int{}, parts: make([]*index, len(columns)), chosen: make([]bool, len(columns))}
	for i := range columns {
		column := &columns[i]
		if _, known := x.bySource[column.Source]; known && !column.Own() {
			x.bySource[column.Source] = columnOf(columns, column.Source)
		} else if !column.Own() {
			x.bySource[column.Source] = i
		}
		if column.Type.Nested() && column.Name == "" {
			x.parts[i] = newIndex(column.Parts, path)
		} else if column.Type.Nested() {
			x.parts[i] = newIndex(column.Parts, path+column.Source+".")
		}
	}
	return x
}

// placeMembers fills the values of an index's columns from the members of a record or an object.
func placeMembers[D datum[D]](c *Converter, x *index, d D, values []iceberg.Value) {
	d.each(func(source string, member D, null bool) bool {
		if !null {
			place(c, x, source, member, values)
		} else if i, known := x.bySource[source]; known && !values[i].IsNull() {
			c.misfit("field %.40q appears twice", x.path+source) // most consumers would take the null
		}
		return true
	})
}

// place puts the value of a field into its column.
func place[D datum[D]](c *Converter, x *index, source string, d D, values []iceberg.Value) {
	i, known := x.bySource[source]
	if !known {
		lackColumn(c, x, source, d)
		return
	}
	if !values[i].IsNull() {
		c.misfit("field %.40q appears twice", x.path+source)
		values[i] = iceberg.Value{}
	}
	switch v, how := fit(c, x, i, d); {
	case how != unfit:
		values[i], c.row.kept = v, c.row.kept || how == near
	case !x.chosen[i] && !c.row.tooLarge() && d.shape(&c.growth).empty():
		c.row.kept = true // such as [] for an object without members, as PHP writes it
	default:
		c.misfit("field %.40q is %.40s, and its column has the type %.100s", x.path+source, d.describe(), x.columns[i].TypeText())
	}
}

// lackColumn handles the value of a field that has no column.
func lackColumn[D datum[D]](c *Converter, x *index, source string, d D) {
	switch c.row.kept = true; {
	case !c.classic() && isID(source):
	case len(source) > table.MaxSource:
		c.misfit("field %.40q has a name of more than %d bytes", x.path+source, table.MaxSource)
	case c.leaves >= table.MaxColumns:
		c.misfit("field %.40q has no column: a table has at most %d", x.path+source, table.MaxColumns)
	default:
		s := d.shape(&c.growth)
		if c.row.lacks = true; !s.empty() { // if the field gets a column later, it has null in this row
			c.misfit("field %.40q has no column: the records have too many different fields", x.path+source)
		}
		if c.row.wanting {
			x.want(source, s, c.row.number)
		}
	}
}

// Each item that is a struct takes memory for all its members, also for those that the table gets later. So a row has fewer of these.
const (
	maxItems   = 1_000_000
	maxStructs = 10_000
)

func (f *filling) tooLarge() bool { return f.items > maxItems || f.structs > maxStructs }

// fit returns a value for the column at a position.
func fit[D datum[D]](c *Converter, x *index, position int, d D) (v iceberg.Value, how fitness) {
	column, parts := &x.columns[position], x.parts[position]
	switch {
	case parts == nil:
		v, how = d.fit(target{column.Type, x.chosen[position]})
		if how == unfit && !x.chosen[position] {
			askToWiden(c, column, d)
		} else if isLargeLong(v, column) && !c.large[column.ID] {
			c.row.large = true
		}
		return v, how
	case !d.is(column.Type):
		return v, unfit
	case column.Type != iceberg.Struct:
		return fitItems(c, column.Type, parts, d)
	}
	if d, how = d.inStruct(parts); how != unfit {
		v.Parts = make([]iceberg.Value, len(column.Parts))
		placeMembers(c, parts, d, v.Parts)
	}
	return v, how
}

// fitItems returns a list or a map, which fits as well as its worst item.
func fitItems[D datum[D]](c *Converter, kind iceberg.Type, x *index, d D) (iceberg.Value, fitness) {
	items, how, last := []iceberg.Value{}, exact, len(x.columns)-1
	var keys []string
	d.each(func(key string, part D, null bool) bool {
		if c.row.items++; x.columns[last].Type == iceberg.Struct {
			c.row.structs++
		}
		v, f := iceberg.Value{}, exact
		if c.row.tooLarge() {
			c.misfit("%s", errTooLarge)
			f = unfit
		} else if !null {
			v, f = fit(c, x, last, part)
		}
		if kind == iceberg.Map {
			k, valid := text(key)
			items, keys, f = append(items, k), append(keys, key), min(f, valid)
		}
		items, how = append(items, v), min(how, f)
		return how != unfit
	})
	if slices.Sort(keys); len(slices.Compact(keys)) < len(keys) { // engines fail on a map that has a key twice
		how = unfit
	}
	return iceberg.Value{Parts: items}, how
}

var errTooLarge = fmt.Errorf("the lists and maps of the value have more than %d items, or more than %d that are structs", maxItems, maxStructs)
