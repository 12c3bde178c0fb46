package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

var errChoices = errors.New("it has too many unions and defaults to try")

// FromJSON encodes plain JSON. A missing field gets its default, or else null if it may be null.
func (s *Schema) FromJSON(v jsontree.Value) ([]byte, error) {
	e := encoder{out: []byte{}, steps: 1<<20 + 64*len(v)}
	if err := e.value(s, v, 0); err != nil {
		return nil, err
	}
	return e.out, nil
}

type encoder struct {
	out       []byte
	steps     int  // left
	inDefault bool // defaults spell bytes with one character each
}

func (e *encoder) long(n int) { e.out = binary.AppendVarint(e.out, int64(n)) }

func (e *encoder) text(s string) {
	e.long(len(s))
	e.out = append(e.out, s...)
}

func (e *encoder) value(s *Schema, v jsontree.Value, depth int) error {
	e.steps -= 1 + len(s.fields) + len(s.branches) + v.Len() + (len(v.Text())+min(s.size, bounded.MaxOutput))/256
	switch kind := v.Kind(); {
	case e.steps < 0:
		return errChoices
	case depth > bounded.MaxDepth:
		return bounded.ErrDeep
	case len(e.out)+s.size > bounded.MaxOutput:
		return bounded.ErrLarge
	case s.kind == kindUnion:
		return e.union(s, v, depth)
	case s.kind == kindNull && kind == jsontree.Null:
	case s.kind == kindBoolean && kind == jsontree.Bool && v.Text() == "true":
		e.out = append(e.out, 1)
	case s.kind == kindBoolean && kind == jsontree.Bool:
		e.out = append(e.out, 0)
	case kindInt <= s.kind && s.kind <= kindDouble:
		return e.number(s, v)
	case s.kind == kindString && kind == jsontree.String:
		e.text(v.Text())
	case s.kind == kindBytes || s.kind == kindFixed:
		return e.bytes(s, v)
	case s.kind == kindEnum:
		i, ok := s.places[v.Str()]
		if !ok {
			if len(s.symbols) > 10 {
				return v.Want("a symbol of " + s.name)
			}
			return v.Want("one of " + strings.Join(s.symbols, ", "))
		}
		e.long(i)
	case s.kind == kindRecord && kind == jsontree.Object:
		return e.record(s, v, depth+1)
	case s.kind == kindArray && kind == jsontree.Array, s.kind == kindMap && kind == jsontree.Object:
		return e.block(s, v, depth+1)
	default:
		return v.Want(s.shape.String())
	}
	return nil
}

func (e *encoder) number(s *Schema, v jsontree.Value) (err error) {
	var n int64
	switch {
	case s.kind == kindFloat:
		f, err := v.Float(32)
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(f)))
		return err
	case s.kind == kindDouble:
		f, err := v.Float(64)
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(f))
		return err
	case s.clock != nil && v.Kind() != jsontree.Number:
		n, err = s.clock.parse(v)
	case s.kind == kindInt:
		n, err = v.Int(32)
	default:
		n, err = v.Int(64)
	}
	e.out = binary.AppendVarint(e.out, n)
	return err
}

func (e *encoder) bytes(s *Schema, v jsontree.Value) (err error) {
	var b []byte
	switch {
	case e.inDefault && v.Kind() == jsontree.String:
		for _, r := range v.Text() {
			if r > 0xff {
				return v.Want("characters up to U+00FF")
			}
			b = append(b, byte(r))
		}
	case s.precision > 0:
		if b, err = v.Decimal(s.precision, s.scale); err == nil && len(b) < s.size {
			b = append(bytes.Repeat([]byte{byte(int8(b[0]) >> 7)}, s.size-len(b)), b...)
		}
	default:
		b, err = v.Bytes()
	}
	if s.kind == kindBytes {
		e.long(len(b))
	} else if err == nil && len(b) != s.size {
		return fmt.Errorf("expected %d bytes, found %d", s.size, len(b))
	}
	e.out = append(e.out, b...)
	return err
}

func (e *encoder) record(s *Schema, v jsontree.Value, depth int) error {
	given := make([]jsontree.Value, len(s.fields))
	for _, member := range v.All() {
		i, ok := s.places[member.Key()]
		if !ok {
			return bounded.At(member.Key(), fmt.Errorf("%s has no such field", s.name))
		} else if given[i] != nil {
			return bounded.At(member.Key(), errors.New("it is given twice"))
		}
		given[i] = member
	}
	for i, f := range s.fields {
		if err := e.field(f, given[i], depth); err != nil {
			return bounded.At(f.name, err)
		}
	}
	return nil
}

func (e *encoder) field(f field, v jsontree.Value, depth int) error {
	switch null, nullable := f.schema.places["null"]; {
	case v != nil:
		return e.value(f.schema, v, depth)
	case f.fallback != nil && e.inDefault:
		return e.value(f.schema, f.fallback, depth)
	case f.fallback != nil:
		e.inDefault = true
		err := e.value(f.schema, f.fallback, depth)
		if e.inDefault = false; err != nil {
			return bounded.Fault{Text: "it is missing, and its default doesn't fit: " + err.Error()}
		}
	case nullable && f.schema.kind == kindUnion:
		e.long(null)
	default:
		return errors.New("it is missing, and has no default")
	}
	return nil
}

func (e *encoder) block(s *Schema, v jsontree.Value, depth int) error {
	if v.Len() > 0 {
		e.long(v.Len())
	}
	for i, item := range v.All() {
		if s.kind == kindMap {
			e.text(item.Key())
		}
		if err := e.value(s.item, item, depth); err != nil && s.kind == kindMap {
			return bounded.At(item.Key(), err)
		} else if err != nil {
			return bounded.AtIndex(i, err)
		}
	}
	e.long(0)
	return nil
}

// How well a branch suits a value.
const (
	exactly = iota
	well
	barely
	never
)

// suits ranks a branch, so that "1" stays a string and 0.1 loses no digits where the union allows it.
func (s *Schema) suits(v jsontree.Value) int {
	exact := s.kind == kindInt || s.kind == kindLong || s.precision > 0
	switch k := v.Kind(); {
	case k == jsontree.Null && s.kind == kindNull, k == jsontree.Bool && s.kind == kindBoolean, k == jsontree.Array && s.kind == kindArray,
		k == jsontree.Object && s.kind == kindRecord && len(s.fields) == v.Len(),
		k == jsontree.Number && exact && s.clock == nil, k == jsontree.String && (s.kind == kindString || s.kind == kindEnum):
		return exactly
	case k == jsontree.Object && s.kind == kindMap, k == jsontree.Number && s.kind == kindDouble,
		k == jsontree.String && (s.clock != nil || (!exact && (s.kind == kindBytes || s.kind == kindFixed))):
		return well
	case k == jsontree.Object && s.kind == kindRecord,
		(k == jsontree.Number || k == jsontree.String) && (exact || s.kind == kindFloat || s.kind == kindDouble):
		return barely
	}
	return never
}

// union takes the best branch that fits. Only if none does, {"name": value} names a branch.
func (e *encoder) union(s *Schema, v jsontree.Value, depth int) (first error) {
	from := len(e.out)
	try := func(i int, v jsontree.Value) error {
		e.steps -= 16 + (len(e.out)-from)/256
		e.out = e.out[:from]
		e.long(i)
		return e.value(s.branches[i], v, depth)
	}
	for rank := range never {
		for i, branch := range s.branches {
			if branch.suits(v) != rank {
				continue
			}
			if err := try(i, v); err == nil || e.steps < 0 {
				return err
			} else if first == nil {
				first = err
			}
		}
	}
	if v.Kind() == jsontree.Object && v.Len() == 1 {
		wrapped := v.Members(false)[0]
		if i, ok := s.places[wrapped.Key()]; ok {
			return try(i, wrapped)
		}
		for i, branch := range s.branches {
			if _, short := splitName(branch.name); short == wrapped.Key() {
				return try(i, wrapped)
			}
		}
	}
	if first == nil {
		return v.Want(s.shape.String())
	}
	return first
}
