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
	notLong bool         // a value was a number that a long doesn't hold
	settled bool         // a value was no number, so later numbers don't widen the type
	record  string       // the name that an Avro record has as the branch of a union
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

// has reports whether a struct has a member.
func (s *shape) has(source string) bool {
	return slices.ContainsFunc(s.members, func(m member) bool { return m.source == source })
}

// follow changes the shape of a field's first values for a later value, as the field's column would change if it existed already. It uses
// up the other shape.
func (s *shape) follow(o *shape) {
	switch {
	case o.kind == "" || (o.empty() && !s.empty()):
	case s.empty():
		*s = *o
	case s.kind == iceberg.Struct && o.kind == iceberg.Struct:
		s.addAll(o, (*shape).follow)
	case s.kind == iceberg.Struct && o.kind == iceberg.Map, s.kind == iceberg.Map && o.kind == iceberg.Struct:
		*s = *s.asMap()
		s.item.follow(o.asMap().item)
	case s.kind == o.kind && s.item != nil:
		s.item.follow(o.item)
	case s.kind != iceberg.Long || s.settled:
	case !o.kind.Numeric(): // it may be a number in quotes, which widens the column when its row is filled
		s.settled = true
	case !o.notLong:
		s.large = s.large || o.large
	case o.kind != iceberg.Double || !s.large:
		s.kind = o.kind
	}
}

// merge changes the shape of some items of one value, so that it fits a further item too. It uses up the other shape.
func (s *shape) merge(o *shape) {
	s.large, s.notLong = s.large || o.large, s.notLong || o.notLong
	switch {
	case o.kind == "":
	case s.kind == "":
		*s = *o
	case s.kind == iceberg.Struct && o.kind == iceberg.Struct:
		s.addAll(o, (*shape).merge)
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

// addAll adds the members of another struct, and makes the struct a map if its keys look like data.
func (s *shape) addAll(o *shape, combine func(s, o *shape)) {
	for _, m := range o.members {
		s.add(m, combine)
	}
	if s.widest = max(s.widest, o.widest); s.crowded() || unstable(len(s.members), s.widest) {
		*s = *s.asMap()
	}
}

// add gives a struct a member, or combines it with the member that has the same name.
func (s *shape) add(m member, combine func(s, o *shape)) {
	if i, known := s.positions[m.source]; known {
		combine(s.members[i].shape, m.shape)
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
