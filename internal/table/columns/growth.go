package columns

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const (
	// maxDepth is how deep columns nest. What is deeper becomes JSON text.
	maxDepth = 10
	// maxStructColumns keeps the text of a table's types, which has the name of each member, within what the control plane accepts.
	maxStructColumns = 500
	// maxSteps limits the work for one schema, whose named types may repeat each other without end.
	maxSteps = 20_000
)

// growth adds and widens the columns of a schema.
type growth struct {
	layout  string
	schema  iceberg.Schema
	chosen  map[string]iceberg.Type // by field
	leaves  int                     // primitive columns for fields, including nested ones
	structs int                     // including nested ones
	lastID  int

	grown   bool // since the owner of the growth has cleared it
	changes int
	steps   int // that are left
}

func newGrowth(layout string, schema iceberg.Schema) growth {
	return growth{layout: layout, schema: schema.Clone(), chosen: map[string]iceberg.Type{}, leaves: leavesOf(schema), structs: structsOf(schema), lastID: schema.LastID()}
}

func leavesOf(columns iceberg.Schema) (n int) {
	for i := range columns {
		if !columns[i].Own() {
			n += max(1, leavesOf(columns[i].Parts))
		}
	}
	return n
}

func structsOf(columns iceberg.Schema) (n int) {
	for i := range columns {
		if n += structsOf(columns[i].Parts); columns[i].Type == iceberg.Struct {
			n++
		}
	}
	return n
}

func (g *growth) classic() bool { return g.layout != table.Standard && g.layout != table.Nested }

// newID returns the id of a new column.
func (g *growth) newID() int {
	g.changed()
	g.lastID++
	return g.lastID
}

func (g *growth) changed() { g.grown, g.changes = true, g.changes+1 }

// own returns the position of a column that describes the record, or -1. It adds the column if the table needs it.
func (g *growth) own(name string, t iceberg.Type, needed bool) int {
	i := slices.IndexFunc(g.schema, func(c iceberg.Column) bool { return c.Own() && strings.HasPrefix(c.Name, name) })
	if i >= 0 || !needed {
		return i
	}
	g.schema = append(g.schema, iceberg.Column{ID: g.newID(), Name: numbered(name, g.schema), Type: t})
	return len(g.schema) - 1
}

// choose gives a field the type that the table's owner has chosen. If no column of the field has that type or can be widened to it, the
// field gets a further column.
func (g *growth) choose(source string, t iceberg.Type) {
	if g.chosen[source] = t; g.chosenColumn(source) >= 0 {
		return
	}
	own := columnsOf(g.schema, source)
	if n := len(own); n > 0 && g.schema[own[n-1]].Type.Widens(t) {
		g.schema[own[n-1]].Type = t
		g.changed()
	} else if g.leaves < table.MaxColumns {
		g.add(&g.schema, member{source, &shape{kind: t}}, false, 0)
	}
}

// chosenColumn returns the position of the column that has a field's chosen type, or has been widened from that type. -1: there is none.
func (g *growth) chosenColumn(source string) int {
	t, chosen := g.chosen[source]
	for _, i := range slices.Backward(columnsOf(g.schema, source)) {
		if has := g.schema[i].Type; chosen && (has == t || t.Widens(has)) {
			return i
		}
	}
	return -1
}

// columnsOf returns the positions of a field's columns.
func columnsOf(columns iceberg.Schema, source string) (positions []int) {
	for i := range columns {
		if columns[i].Source == source && !columns[i].Own() {
			positions = append(positions, i)
		}
	}
	return positions
}

// needAll gives fields columns that hold their shapes, as far as there is room.
func (g *growth) needAll(columns *iceberg.Schema, members []member, depth int) {
	if depth == 0 {
		g.steps = maxSteps
	}
	var contested map[string]bool
	for i, m := range members {
		if g.steps--; g.steps < 0 {
			return
		}
		if len(m.source) > table.MaxSource || g.extendField(*columns, m, depth) || g.leaves >= table.MaxColumns {
			continue
		}
		room := max(1, table.MaxColumns-g.leaves-(len(members)-1-i)) // each later field gets at least one column
		switch n := m.leaves(room); {
		case n == 0:
			continue
		case n > room:
			m.shape = &shape{kind: iceberg.String}
		}
		if contested == nil {
			contested = contestedNames(members)
		}
		g.add(columns, m, contested[plainName(m.source)], depth)
	}
}

// extendField reports whether a field needs no new column for a shape, if need be after one of its columns was extended.
func (g *growth) extendField(columns iceberg.Schema, m member, depth int) bool {
	if depth == 0 {
		if i := g.chosenColumn(m.source); i >= 0 {
			g.extend(&columns[i], m.shape, false, depth)
			return true
		}
	}
	for n, i := range columnsOf(columns, m.source) {
		if g.extend(&columns[i], m.shape, n > 0, depth) {
			return true
		}
	}
	return false
}

// extend widens a column or adds members to it, and reports whether it then holds a shape.
func (g *growth) extend(c *iceberg.Column, s *shape, further bool, depth int) bool {
	switch {
	case s.kind == "":
	case c.Type == iceberg.String:
		return s.kind == iceberg.String || s.kind.Nested() || (!further && !s.bytes)
	case c.Type.Widens(s.kind):
		c.Type = s.kind
		g.changed()
	case !c.Type.Nested() || c.Type != s.kind:
		return holds(c.Type, s.kind)
	case c.Type == iceberg.Struct:
		g.needAll(&c.Parts, s.members, depth+1)
	default:
		return g.extend(c.Item(), s.item, false, depth+1)
	}
	return true
}

// add appends a column for a field. contested says that another new field would get the same name.
func (g *growth) add(columns *iceberg.Schema, m member, contested bool, depth int) {
	c, own := g.column(m.shape, depth), columnsOf(*columns, m.source)
	c.Source = strings.Clone(m.source) // so that the schema doesn't keep the record
	if _, chosen := g.chosen[m.source]; len(own) > 0 && (depth > 0 || !chosen) {
		c.Type = roomier((*columns)[own[0]].Type, c.Type)
	}
	switch {
	case g.classic():
		c.Name = numbered(classicName(c.Source), *columns)
	case len(own) > 0:
		c.Name = furtherName((*columns)[own[0]].Name, &c, *columns)
	default:
		c.Name = firstName(c.Source, contested, *columns)
	}
	*columns = append(*columns, c)
}

// column returns a new column without a name, for a shape that has at least one leaf.
func (g *growth) column(s *shape, depth int) iceberg.Column {
	c := iceberg.Column{ID: g.newID(), Type: s.kind}
	nest := s.kind.Nested() && !g.classic() && depth < maxDepth && (s.kind != iceberg.Struct || g.structs < maxStructColumns)
	switch {
	case nest && s.kind == iceberg.Struct:
		g.structs++
		g.needAll(&c.Parts, s.members, depth+1)
	case nest && s.kind == iceberg.Map:
		c.Parts = iceberg.Schema{g.column(&shape{kind: iceberg.String}, depth+1), g.column(s.item, depth+1)}
	case nest:
		c.Parts = iceberg.Schema{g.column(s.item, depth+1)}
	}
	if len(c.Parts) == 0 {
		if g.leaves++; s.kind.Nested() { // also a struct that got no member, because Parquet can't store such a struct
			c.Type = iceberg.String
		}
	}
	return c
}
