package avro

import (
	"slices"

	fields "github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

// Derive changes the texts of files, so that each field that one of the selections drops can be null, and has no other default. A record
// has one definition, so that holds at all paths with its type. The result is nil if the texts can stay.
func Derive(files []*source.File, selections []*fields.Selection) (*fields.Layout, error) {
	parsed, err := parseFiles(files)
	if err != nil {
		return nil, err
	}
	root := parsed[len(parsed)-1].root
	types, fieldCount := root.number()
	d := &derivation{&fields.Layout{Rewritten: make([]bool, len(types)), Optional: make([]bool, fieldCount)}, map[*field]bool{}, map[*Schema]bool{}}
	var reach bounded.Reach[*Schema]
	for _, passes := range selections {
		reach.Add(root, passes)
	}
	if err := reach.Visit(func(s *Schema, passes *fields.Selection) { d.visit(&reach, s, passes) }); err != nil || len(d.nulled) == 0 {
		return nil, err
	}
	containers := make([][]int, len(types))
	for _, s := range types {
		for _, part := range s.parts() {
			containers[part.index] = append(containers[part.index], s.index)
		}
	}
	d.layout.Spread(containers)
	for _, s := range types {
		d.changed[s] = d.layout.Rewrites(s.index)
	}
	for i, f := range parsed {
		files[i].Text = string(printer{moved: f.moved, derived: d}.schema(nil, f.root, f.json, ""))
	}
	return d.layout, nil
}

type derivation struct {
	layout  *fields.Layout
	nulled  map[*field]bool  // dropped fields that need another type or default
	changed map[*Schema]bool // the types with such a field inside. An import may have types that the layout lacks
}

func (d *derivation) visit(reach *bounded.Reach[*Schema], s *Schema, passes *fields.Selection) {
	switch {
	case passes.Action != fields.Open || passes.Whole():
	case s.kind == kindMap:
		reach.AddEntries(s.item, passes)
	case s.kind == kindRecord:
		for i := range s.fields {
			f := &s.fields[i]
			inner := passes.Of(f.name)
			reach.Add(f.schema, inner)
			// Kafka Connect shows a field's default in place of null.
			if inner == nil && (!f.schema.nullable() || f.fallback.Kind() > jsontree.Null) {
				d.nulled[f], d.layout.Rewritten[s.index], d.layout.Optional[f.index] = true, true, !f.schema.nullable()
			}
		}
	default:
		for _, part := range s.parts() {
			reach.Add(part, passes)
		}
	}
}

// field completes the type of a field that was printed from start on, and returns the field's default.
func (d *derivation) field(b []byte, start int, f *field) ([]byte, jsontree.Value) {
	switch {
	case d.nulled[f] && f.schema.nullable():
		return b, nil
	case d.nulled[f] && f.schema.kind != kindUnion:
		b = append(slices.Insert(b, start, []byte(`["null",`)...), ']')
	case d.nulled[f] && len(f.schema.branches) == 0:
		b = slices.Insert(b, start+1, []byte(`"null"`)...)
	case d.nulled[f]:
		b = slices.Insert(b, start+1, []byte(`"null",`)...)
	case d.changed[f.schema] && (f.fallback.Len() > 0 || (f.fallback.Kind() == jsontree.Object && f.schema.kind != kindMap)):
		return b, nil // the records in the default may no longer fit their type
	default:
		return b, f.fallback
	}
	return append(jsontree.AppendKey(b, "default"), "null"...), nil
}

func (s *Schema) nullable() bool {
	return s.kind == kindNull || (s.kind == kindUnion && s.branches != nil && s.branches[s.null].kind == kindNull)
}

// parts returns the types directly inside a type.
func (s *Schema) parts() []*Schema {
	parts := slices.Clone(s.branches)
	for i := range s.fields {
		parts = append(parts, s.fields[i].schema)
	}
	if s.item != nil {
		parts = append(parts, s.item)
	}
	return parts
}

// number gives all types and fields that a value can have their indexes, and returns the types.
func (s *Schema) number() (types []*Schema, fieldCount int) {
	types = []*Schema{s}
	seen := map[*Schema]bool{s: true}
	for i := 0; i < len(types); i++ {
		types[i].index = i
		for j := range types[i].fields {
			types[i].fields[j].index = fieldCount
			fieldCount++
		}
		for _, part := range types[i].parts() {
			if !seen[part] {
				seen[part], types = true, append(types, part)
			}
		}
	}
	return types, fieldCount
}
