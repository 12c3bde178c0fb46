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
	chosen  bool // the owner has asked for the type, so text and numbers are parsed
	further bool // the field has an earlier column, so this column takes only values that have no better type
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
	path     string           // of the fields around them, for messages
	bySource map[string][]int // positions of the columns that a field may fill
	parts    []*index         // by position; nil for primitive columns
	chosen   []bool           // by position
	wanted   wants
}

func (c *Converter) reindex() {
	c.root = newIndex(c.schema, "")
	for source := range c.chosen {
		if i := c.chosenColumn(source); i >= 0 {
			c.root.bySource[source], c.root.chosen[i] = []int{i}, true
		}
	}
}

func newIndex(columns iceberg.Schema, path string) *index {
	x := &index{columns: columns, path: path, bySource: map[string][]int{}, parts: make([]*index, len(columns)), chosen: make([]bool, len(columns))}
	for i := range columns {
		column := &columns[i]
		if !column.Own() {
			x.bySource[column.Source] = append(x.bySource[column.Source], i)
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
		} else if slices.ContainsFunc(x.bySource[source], func(i int) bool { return !values[i].IsNull() }) {
			c.misfit("field %.40q appears twice", x.path+source) // most consumers would take the null
		}
		return true
	})
}

// place puts the value of a field into the first column that holds it exactly, or else into the first that holds a value near it.
func place[D datum[D]](c *Converter, x *index, source string, d D, values []iceberg.Value) {
	positions := x.bySource[source]
	for _, i := range positions {
		if !values[i].IsNull() {
			c.misfit("field %.40q appears twice", x.path+source)
			values[i] = iceberg.Value{}
		}
	}
	var best iceberg.Value
	at, how := -1, unfit
	for n := 0; n < len(positions) && how != exact; n++ {
		if v, f := fit(c, x, positions[n], n > 0, d); f > how {
			best, at, how = v, positions[n], f
		}
	}
	switch {
	case how != unfit:
		values[at], c.row.kept = best, c.row.kept || how == near
		return
	case len(positions) > 0 && !x.chosen[positions[0]] && !c.row.tooLarge() && d.shape(&c.growth).empty():
		c.row.kept = true // such as [] for an object without members, as PHP writes it
		return
	case len(positions) > 0:
		c.misfit("field %.40q is %.40s, and its column has the type %.100s", x.path+source, d.describe(), x.columns[positions[0]].TypeText())
		if x.chosen[positions[0]] || c.row.tooLarge() {
			return
		}
	case !c.classic() && isID(source):
		c.row.kept = true
		return
	case len(source) > table.MaxSource:
		c.misfit("field %.40q has a name of more than %d bytes", x.path+source, table.MaxSource)
		return
	case c.leaves >= table.MaxColumns:
		c.misfit("field %.40q has no column: a table has at most %d", x.path+source, table.MaxColumns)
	}
	if c.row.kept, c.row.lacks = true, c.leaves < table.MaxColumns; c.row.wanting {
		x.want(source, d.shape(&c.growth), c.row.number)
	}
}

// Each item that is a struct takes memory for all its members, also for those that the table gets later. So a row has fewer of these.
const (
	maxItems   = 1_000_000
	maxStructs = 10_000
)

func (f *filling) tooLarge() bool { return f.items > maxItems || f.structs > maxStructs }

// fit returns a value for the column at a position.
func fit[D datum[D]](c *Converter, x *index, position int, further bool, d D) (v iceberg.Value, how fitness) {
	column, parts := &x.columns[position], x.parts[position]
	switch {
	case parts == nil:
		return d.fit(target{column.Type, x.chosen[position], further})
	case !d.is(column.Type):
		return v, unfit
	case column.Type != iceberg.Struct:
		return fitItems(c, column.Type, parts, d)
	}
	v.Parts = make([]iceberg.Value, len(column.Parts))
	placeMembers(c, parts, d, v.Parts)
	return v, exact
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
			v, f = fit(c, x, last, false, part)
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
