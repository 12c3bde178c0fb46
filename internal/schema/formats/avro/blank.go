package avro

import (
	"slices"

	fields "github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

const zeroUUID = "00000000-0000-0000-0000-000000000000"

// zero returns the content of a dropped string or bytes. Readers fail at an empty one for some logical types.
func (s *Schema) zero() string {
	switch {
	case s.kind == kindString && (s.logical == "uuid" || s.logical == "io.debezium.data.Uuid"):
		return zeroUUID
	case s.kind == kindBytes && (s.logical == "decimal" || s.logical == "org.apache.kafka.connect.data.Decimal"):
		return "\x00"
	case s.kind == kindBytes && s.logical == "big-decimal":
		return "\x02\x00\x00"
	}
	return ""
}

// blank writes what a dropped value becomes. That depends only on the type, since even a union's branch tells something.
func (w *selector) blank(s *Schema, depth int) error {
	if w.steps -= 1 + s.size/16; w.steps < 0 || depth > bounded.MaxDepth {
		return bounded.Costly
	} else if len(w.out)+s.size > fields.MaxBytes {
		return fields.TooLarge
	}
	switch s.kind {
	case kindNull:
	case kindFloat:
		w.out = append(w.out, 0, 0, 0, 0)
	case kindDouble:
		w.out = append(w.out, 0, 0, 0, 0, 0, 0, 0, 0)
	case kindFixed:
		w.out = append(w.out, make([]byte, s.size)...)
	case kindString, kindBytes:
		w.long(int64(len(s.zero())))
		w.out = append(w.out, s.zero()...)
	case kindRecord:
		for i := range s.fields {
			if err := w.blank(s.fields[i].schema, depth+1); err != nil {
				return err
			}
		}
	case kindUnion:
		w.long(int64(s.blank))
		return w.blank(s.branches[s.blank], depth)
	default: // 0, except for an enum with a default
		w.long(int64(s.blank))
	}
	return nil
}

// chooseBlanks gives each union a branch for dropped values: null, or else one that is nested least. So a blank of a recursive type ends.
func chooseBlanks(root *Schema) {
	type use struct {
		by    *Schema
		place int
	}
	var ready []*Schema
	uses, lacks := map[*Schema][]use{root: nil}, map[*Schema]int{} // lacks: how many more parts need a blank before the type has one
	for all := []*Schema{root}; len(all) > 0; all = all[1:] {
		s := all[0]
		parts := slices.Clone(s.branches)
		for i := range s.fields {
			parts = append(parts, s.fields[i].schema)
		}
		if s.item != nil {
			parts = append(parts, s.item)
		}
		for i, part := range parts {
			if _, seen := uses[part]; !seen {
				all = append(all, part)
			}
			uses[part] = append(uses[part], use{s, i})
		}
		if lacks[s] = len(s.fields); s.kind == kindUnion {
			lacks[s] = 1
		} else if lacks[s] == 0 && (s.kind != kindEnum || len(s.symbols) > 0) && (s.kind != kindFixed || s.size > 0 || s.precision == 0) {
			ready = append(ready, s)
		}
	}
	slices.SortStableFunc(ready, func(a, b *Schema) int { return int(a.kind) - int(b.kind) }) // null first, and fixed late
	for ; len(ready) > 0; ready = ready[1:] {
		for _, u := range uses[ready[0]] {
			if lacks[u.by]--; lacks[u.by] == 0 {
				if ready = append(ready, u.by); u.by.kind == kindUnion {
					u.by.blank = u.place
				}
			}
		}
	}
}
