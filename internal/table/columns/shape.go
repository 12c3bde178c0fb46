package columns

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// shape is the type that a schema gives a field, or that values suggest. Shapes of schemas share parts, and never change.
type shape struct {
	kind    iceberg.Type // empty: the values were null, so it is unknown
	members []member     // of a struct
	item    *shape       // of a list or a map
	bytes   bool         // Avro's bytes, which may or may not be text
	large   bool         // a value was a whole number that is too large for a double
	union   bool         // a struct whose members are the branches of a union
	dynamic bool         // one of Protobuf's messages for JSON, whose own fields are in no path of a filter

	// Only for structs that values suggest.
	positions map[string]int // in members
	widest    int            // the most members of one value
}

type member struct {
	source string
	*shape
}

// leaves returns how many primitive columns a shape needs. It stops counting above a limit.
func (s *shape) leaves(limit int) int { return s.leavesWithin(limit, maxDepth) }

// leavesWithin counts what is below some levels as one column of text, because named types can form chains of any length.
func (s *shape) leavesWithin(limit, levels int) (n int) {
	if levels == 0 && s.kind != "" {
		return 1
	}
	switch s.kind {
	case "":
		return 0
	case iceberg.List:
		return s.item.leavesWithin(limit, levels-1)
	case iceberg.Map:
		if n = s.item.leavesWithin(limit, levels-1); n > 0 {
			n++
		}
	case iceberg.Struct:
		for i := 0; i < len(s.members) && n <= limit; i++ {
			n += s.members[i].leavesWithin(limit-n, levels-1)
		}
	default:
		return 1
	}
	return n
}

// empty reports whether values have suggested the shape, and none of them has shown a type.
func (s *shape) empty() bool { return s != nil && s.leaves(0) == 0 }

// merge changes a shape that values have suggested, so that it fits further values too. It uses up the other shape.
func (s *shape) merge(o *shape) {
	s.large = s.large || o.large
	switch {
	case o.kind == "":
	case s.kind == "":
		*s = *o
	case s.kind == iceberg.Struct && o.kind == iceberg.Struct:
		for _, m := range o.members {
			s.add(m)
		}
		if s.widest = max(s.widest, o.widest); s.crowded() || unstable(len(s.members), s.widest) {
			*s = *s.asMap()
		}
	case s.kind == iceberg.Struct && o.kind == iceberg.Map, s.kind == iceberg.Map && o.kind == iceberg.Struct:
		*s = *s.asMap()
		s.item.merge(o.asMap().item)
	case s.kind == o.kind && s.item != nil:
		s.item.merge(o.item)
	case s.kind == o.kind:
	case s.kind == iceberg.Double && o.kind.Numeric(), s.kind.Numeric() && o.kind == iceberg.Long:
	case s.kind.Numeric() && o.kind.Numeric():
		s.kind = o.kind
	default:
		*s = shape{kind: iceberg.String}
	}
}

// add gives a struct a member, or merges the member that has the same name.
func (s *shape) add(m member) {
	if i, known := s.positions[m.source]; known {
		s.members[i].merge(m.shape)
		return
	}
	s.positions[m.source] = len(s.members)
	s.members = append(s.members, m)
}

// asMap returns a struct as a map whose values fit all members. It uses up the struct.
func (s *shape) asMap() *shape {
	if s.kind != iceberg.Struct {
		return s
	}
	m := &shape{kind: iceberg.Map, item: &shape{}}
	for _, part := range s.members {
		m.item.merge(part.shape)
	}
	return m
}

// keepLongIDs makes the items of one list or map text if they mix fractions and long ids, because no type for numbers holds both.
func (s *shape) keepLongIDs() {
	if s.item != nil {
		s.item.keepLongIDs()
	} else if s.kind == iceberg.Double && s.large {
		*s = shape{kind: iceberg.String}
	}
}

// unstable reports whether some objects have so many keys in all, compared with the widest object, that their keys are probably data.
func unstable(keys, widest int) bool { return keys > manyKeys && keys > 4*widest }

const manyKeys = 50

// crowded reports whether a struct has many members and would take most of a table's columns, as quotes by their ticker would.
func (s *shape) crowded() bool {
	const half = table.MaxColumns / 2
	return len(s.members) > table.MaxColumns || (len(s.members) > manyKeys && s.leaves(half) > half)
}

// holds reports whether a primitive column holds each value of another type exactly.
func holds(column, t iceberg.Type) bool {
	precision, scale, decimal := column.Digits()
	p, s, other := t.Digits()
	switch t {
	case iceberg.Int:
		p, other = 10, true
	case iceberg.Long:
		p, other = 19, true
	}
	return column == t || t.Widens(column) || (decimal && other && scale >= s && precision-scale >= p-s) ||
		(column == iceberg.Double && t == iceberg.Int) || (column == iceberg.Binary && t == iceberg.String)
}

// roomier returns the type for a further column of numbers. If it can, it holds the values of the field's first column too.
func roomier(first, t iceberg.Type) iceberg.Type {
	precision, scale, decimal := t.Digits()
	p, s, _ := first.Digits()
	both := iceberg.Decimal(max(precision-scale, p-s)+max(scale, s), max(scale, s))
	switch {
	case decimal && both.Valid():
		return both
	case t == iceberg.Float && slices.Contains([]iceberg.Type{iceberg.Int, iceberg.Long}, first):
		return iceberg.Double
	}
	return t
}

// keptIn returns what a filter has kept of a part of a value, and whether that is anything. A nil selection has all fields.
func (s *shape) keptIn(kept *field.Selection, name string) (_ *field.Selection, passed bool) {
	switch {
	case kept == nil || kept.Rest || kept.Action != field.Open || s.dynamic:
		return nil, true
	case s.union || s.kind == iceberg.List: // paths name neither branches nor items
		return kept, true
	}
	return kept.Fields[name], kept.Fields[name] != nil
}

// only returns a schema's shape without dropped fields. Inside a map, and if the steps run out, those get columns that stay null.
func (s *shape) only(kept *field.Selection, steps *int) *shape {
	if *steps -= 1 + len(s.members); *steps < 0 || kept == nil || s.kind == iceberg.Map {
		return s
	}
	part := *s
	if part.members = nil; s.item != nil {
		part.item = s.item.only(kept, steps)
	}
	for _, m := range s.members {
		if inner, passed := s.keptIn(kept, m.source); passed {
			part.members = append(part.members, member{m.source, m.only(inner, steps)})
		}
	}
	return &part
}
