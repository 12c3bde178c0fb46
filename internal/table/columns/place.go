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
	// next returns a member, element or entry of a nested value. at is 0 for the first, and then what the last call has returned. That is 0
	// if there was no further one, and negative if the value is damaged there. A callback would be allocated for each value.
	next(at int) (key string, part D, null bool, after int)
	// inStruct returns the value whose members belong in those of a struct.
	inStruct(x *index) (D, fitness)
	// numberType returns the type that the value needs if it is a number, also one in quotes.
	numberType() iceberg.Type
	// fit sets the value of a primitive column, unless it returns unfit.
	fit(to target) fitness
	// shape returns the shape of the columns that the value needs, or nil if its schema has asked for them.
	shape(g *growth) *shape
	// describe names the value in a message.
	describe() string
}

// target is a primitive column that a value may go to.
type target struct {
	iceberg.Type
	chosen bool           // the owner has asked for the type, so text and numbers may be times or bytes
	into   *iceberg.Value // returning a value from call to call would take longer than finding it
}

// trial returns a target that only tells whether a value would fit.
func trial(t iceberg.Type) target { return target{Type: t, into: new(iceberg.Value)} }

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
	usual    []int          // the positions of the last value's members, in their order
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
	x.usual = make([]int, len(columns))
	for i := range columns {
		x.usual[i] = -1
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

// find returns the position of the column for the nth member of a value, or -1. Most values have their members in the same order.
func (x *index) find(source string, n int) int {
	if n < len(x.usual) && x.usual[n] >= 0 && x.columns[x.usual[n]].Source == source {
		return x.usual[n]
	}
	i, known := x.bySource[source]
	if !known {
		return -1
	}
	if n < len(x.usual) {
		x.usual[n] = i
	}
	return i
}

// placeMembers fills the values of an index's columns from the members of a record or an object. It reports whether it has read all.
func placeMembers[D datum[D]](c *Converter, x *index, d D, values []iceberg.Value) bool {
	for n, at := 0, 0; ; n++ {
		source, member, null, after := d.next(at)
		if at = after; at <= 0 {
			return at == 0
		}
		if i := x.find(source, n); !null {
			place(c, x, i, source, member, values)
		} else if i >= 0 && !values[i].IsNull() {
			c.misfit("field %.40q appears twice", x.path+source) // most consumers would take the null
		}
	}
}

// place puts the value of a field into its column, whose position is i.
func place[D datum[D]](c *Converter, x *index, i int, source string, d D, values []iceberg.Value) {
	if i < 0 {
		lackColumn(c, x, source, d)
		return
	}
	if !values[i].IsNull() {
		c.misfit("field %.40q appears twice", x.path+source)
		values[i] = iceberg.Value{}
	}
	switch how := fit(c, x, i, d, &values[i]); {
	case how != unfit:
		c.row.kept = c.row.kept || how == near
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

// fit sets v, which is null, for the column at a position. It stays null if the result is unfit.
func fit[D datum[D]](c *Converter, x *index, position int, d D, v *iceberg.Value) (how fitness) {
	column, parts := &x.columns[position], x.parts[position]
	switch {
	case parts == nil:
		how = d.fit(target{column.Type, x.chosen[position], v})
		if how == unfit && !x.chosen[position] {
			askToWiden(c, column, d)
		} else if isLargeLong(v, column) && !c.large[column.ID] {
			c.row.large = true
		}
		return how
	case !d.is(column.Type):
		return unfit
	case column.Type != iceberg.Struct:
		return fitItems(c, column.Type, parts, d, v)
	}
	if d, how = d.inStruct(parts); how != unfit {
		v.Parts = c.values.Take(len(column.Parts))
		placeMembers(c, parts, d, v.Parts)
	}
	return how
}

// fitItems sets a list or a map, which fits as well as its worst item.
func fitItems[D datum[D]](c *Converter, kind iceberg.Type, x *index, d D, v *iceberg.Value) fitness {
	items, how, last := c.values.Take(0), exact, len(x.columns)-1
	keys := make([]string, 0, 16)
	for key, part, null, at := d.next(0); at > 0 && how != unfit; key, part, null, at = d.next(at) {
		if c.row.items++; x.columns[last].Type == iceberg.Struct {
			c.row.structs++
		}
		items = c.values.Extend(items, len(x.columns))
		item, f := items[len(items)-len(x.columns):], exact
		if c.row.tooLarge() {
			c.misfit("%s", errTooLarge)
			f = unfit
		} else if !null {
			f = fit(c, x, last, part, &item[last])
		}
		if how = min(how, f); kind == iceberg.Map {
			keys, how = append(keys, key), min(how, fitText(key, target{into: &item[0]}))
		}
	}
	if slices.Sort(keys); len(slices.Compact(keys)) < len(keys) { // engines fail on a map that has a key twice
		return unfit
	}
	if how != unfit {
		v.Parts = items
	}
	return how
}

var errTooLarge = fmt.Errorf("the lists and maps of the value have more than %d items, or more than %d that are structs", maxItems, maxStructs)
