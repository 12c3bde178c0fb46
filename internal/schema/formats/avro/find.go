package avro

import (
	"cmp"
	"encoding/base64"
	"slices"

	fields "github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// Vet is Check, and also refuses a map with a key twice.
func (s *Schema) Vet(payload []byte) error {
	d := decoder{in: payload, vets: true}
	if err := d.whole(s); err != nil {
		return cmp.Or(d.doubt, err)
	}
	return nil
}

// Find returns a field of a vetted payload, as ToJSON prints it.
func (s *Schema) Find(payload []byte, path fields.Path) (v fields.Value, err error) {
	d := decoder{in: payload, steps: stepsFor(payload)}
	for {
		if s.kind == kindUnion {
			if s, _, err = d.branch(s); err != nil {
				return v, err
			}
		}
		if len(path) == 0 {
			return d.leaf(s)
		}
		if _, numbered := fields.Index(path[0]); s.kind == kindArray && !numbered {
			return d.leaf(s)
		}
		if s, err = d.enter(s, path[0]); s == nil || err != nil {
			return v, err
		}
		path = path[1:]
	}
}

func (d *decoder) branch(union *Schema) (*Schema, int64, error) {
	n, err := d.long()
	if err != nil || uint64(n) >= uint64(len(union.branches)) {
		return nil, 0, bounded.Unfit
	}
	return union.branches[n], n, nil
}

// block returns the number of items in the next block of an array or map. After the last one it is 0.
func (d *decoder) block() (int64, error) {
	count, err := d.long()
	if count < 0 {
		_, err = d.long()
		return -count, err
	}
	return count, err
}

// skip moves past a value of a vetted payload, whose strings need no second check.
func (d *decoder) skip(s *Schema) error {
	if s.kind != kindString {
		return d.value(s, 0)
	}
	_, err := d.sized()
	return err
}

// enter moves to a part of a value, and returns its type. That is nil if there is no such part.
func (d *decoder) enter(s *Schema, part string) (*Schema, error) {
	if place, ok := s.places[part]; ok && s.kind == kindRecord {
		for i := range place {
			if err := d.skip(s.fields[i].schema); err != nil {
				return nil, err
			}
		}
		return s.fields[place].schema, nil
	}
	if s.item == nil {
		return nil, nil
	}
	for before, _ := fields.Index(part); ; {
		count, err := d.block()
		if count == 0 || err != nil {
			return nil, err
		}
		for range count {
			if s.kind == kindMap {
				if key, err := d.sized(); err != nil || string(key) == part {
					return s.item, err
				}
			} else if before--; before < 0 {
				return s.item, nil
			}
			if err := d.skip(s.item); err != nil {
				return nil, err
			}
		}
	}
}

func (d *decoder) leaf(s *Schema) (fields.Value, error) {
	switch s.kind {
	case kindRecord, kindArray, kindMap:
		return fields.Value{Kind: fields.Composite}, nil
	case kindString:
		text, err := d.sized()
		return fields.Value{Kind: fields.String, Text: text}, err
	}
	d.prints = true
	if err := d.value(s, 0); err != nil {
		return fields.Value{}, err
	}
	return jsontree.Field(d.out), nil
}

// Defaults returns the fields of a record, each with its default or "". The record is a field of this schema.
func (s *Schema) Defaults(name string) map[string]string {
	place, ok := s.places[name]
	if !ok || s.kind != kindRecord {
		return nil
	}
	inner, all := s.fields[place].schema, map[string]string{}
	for _, branch := range append([]*Schema{inner}, inner.branches...) {
		for _, f := range branch.fields {
			if all[f.name] = ""; f.fallback != nil {
				all[f.name] = f.fallback.Text()
			}
			// As text, the bytes of the decimal 48 would be the digit 0. The default of a union is of its first branch.
			if first := append(slices.Clip(f.schema.branches), f.schema)[0]; first.kind == kindBytes || first.kind == kindFixed {
				all[f.name] = base64.StdEncoding.EncodeToString([]byte(all[f.name]))
			}
		}
	}
	return all
}
