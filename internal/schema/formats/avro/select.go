package avro

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"

	fields "github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Select appends a payload that has only what passes of a vetted one. It stops soon after out has more than field.MaxBytes.
func (s *Schema) Select(out, payload []byte, passes *fields.Selection, hash fields.Hasher, layout *fields.Layout) ([]byte, error) {
	w := selector{from: decoder{in: payload, steps: stepsFor(payload)}, out: out, hash: hash, layout: layout}
	err := w.value(s, passes)
	return w.out, err
}

// DropsZeros reports whether all that a selection drops of a vetted payload is null or zero.
func (s *Schema) DropsZeros(payload []byte, passes *fields.Selection) (bool, error) {
	w := selector{from: decoder{in: payload, steps: stepsFor(payload)}, hash: func([]byte) (none fields.Digest) { return none }, zeros: true}
	err := w.value(s, passes)
	return w.zeros, err
}

// Declared returns the names of the fields of all records in the schema.
func (s *Schema) Declared() map[string]bool {
	names := map[string]bool{}
	seen := map[*Schema]bool{}
	for left := []*Schema{s}; len(left) > 0; left = left[1:] {
		if next := left[0]; !seen[next] {
			seen[next], left = true, append(left, next.parts()...)
			for _, f := range next.fields {
				names[f.name] = true
			}
		}
	}
	return names
}

type selector struct {
	from   decoder
	out    []byte
	hash   fields.Hasher
	layout *fields.Layout
	zeros  bool // all that was dropped so far is zero. If it begins as false, nothing is checked
}

func (w *selector) long(n int64) { w.out = binary.AppendVarint(w.out, n) }

func (w *selector) value(s *Schema, passes *fields.Selection) error {
	switch {
	case len(w.out) > fields.MaxBytes:
		return fields.TooLarge
	case s.kind == kindNull, passes.Whole() && !w.layout.Rewrites(s.index):
		return w.keep(s)
	case s.kind == kindUnion:
		return w.union(s, passes, 0)
	case s.kind == kindArray && !passes.Numbered, s.kind == kindMap && passes.Action == fields.Open:
		return w.items(s, passes)
	case s.kind == kindRecord && passes.Action == fields.Open:
		return w.record(s, passes)
	case passes.Action == fields.Replace && s.kind == kindString:
		w.long(int64(len(passes.With)))
		w.out = append(w.out, passes.With...)
		return w.from.skip(s)
	case passes.Action == fields.Keep && s.kind != kindRecord && s.item == nil:
		return w.keep(s)
	case passes.Action == fields.Hash && s.hashable():
		return w.hashed(s)
	}
	return passes.Unexpected(s.called(passes.Action))
}

// union writes a value of a union that has got some more branches before its own.
func (w *selector) union(s *Schema, passes *fields.Selection, more int64) error {
	branch, n, err := w.from.branch(s)
	if err != nil {
		return err
	}
	w.long(n + more)
	return w.value(branch, passes)
}

func (w *selector) record(s *Schema, passes *fields.Selection) error {
	for i := range s.fields {
		if err := w.field(&s.fields[i], passes.Of(s.fields[i].name)); err != nil {
			return err
		}
	}
	return nil
}

// field writes a field of a record. If the layout makes it optional, its type is a union that begins with null.
func (w *selector) field(f *field, passes *fields.Selection) error {
	switch s, optional := f.schema, w.layout.MakesOptional(f.index); {
	case passes == nil:
		if s.kind != kindNull {
			w.long(int64(s.null))
		}
		if w.zeros {
			ahead := w.from
			w.zeros = ahead.isZero(s)
		}
		return w.from.skip(s)
	case optional && s.kind == kindUnion:
		return w.union(s, passes, 1)
	case optional:
		w.long(1)
	}
	return w.value(f.schema, passes)
}

func (w *selector) keep(s *Schema) error {
	start := w.from.at
	err := w.from.skip(s)
	w.out = append(w.out, w.from.in[start:w.from.at]...)
	return err
}

func (w *selector) items(s *Schema, passes *fields.Selection) error {
	for {
		count, err := w.from.block()
		if count == 0 || err != nil {
			w.long(0)
			return err
		}
		if s.kind == kindArray {
			w.long(count)
		}
		for range count {
			if s.kind == kindArray {
				err = w.value(s.item, passes)
			} else {
				err = w.entry(s.item, passes)
			}
			if err != nil {
				return err
			}
		}
	}
}

// entry gives each entry that passes a block of its own, because their number isn't known before.
func (w *selector) entry(s *Schema, ofMap *fields.Selection) error {
	key, err := w.from.sized()
	if err != nil {
		return err
	}
	passes := ofMap.Of(string(key))
	if passes == nil {
		w.zeros = false
		return w.from.skip(s)
	}
	w.long(1)
	w.long(int64(len(key)))
	w.out = append(w.out, key...)
	return w.value(s, passes)
}

func (s *Schema) hashable() bool {
	return s.kind == kindString || (s.kind == kindBytes && s.zero() == "") || (s.kind == kindLong && s.logical == "")
}

func (w *selector) hashed(s *Schema) error {
	if s.kind == kindLong {
		n, err := w.from.long()
		digest := w.hash(strconv.AppendInt(nil, n, 10))
		w.long(int64(binary.BigEndian.Uint64(digest[:])))
		return err
	}
	text, err := w.from.sized()
	digest := w.hash(text)
	if s.zero() != zeroUUID {
		w.long(32)
		w.out = hex.AppendEncode(w.out, digest[:])
		return err
	}
	w.long(int64(len(zeroUUID)))
	for _, group := range [][]byte{digest[:4], digest[4:6], digest[6:8], digest[8:10]} {
		w.out = append(hex.AppendEncode(w.out, group), '-')
	}
	w.out = hex.AppendEncode(w.out, digest[10:])
	return err
}

var called = [...]string{
	kindBoolean: "a boolean", kindInt: "a number", kindLong: "a number", kindFloat: "a float", kindDouble: "a float", kindBytes: "bytes",
	kindString: "a string", kindRecord: "an object", kindEnum: "an enum", kindFixed: "of a fixed size", kindArray: "a list", kindMap: "an object",
}

// called names a type that doesn't suit an action.
func (s *Schema) called(action fields.Action) string {
	switch {
	case s.clock != nil:
		return "a date or time"
	case s.precision > 0, s.kind == kindBytes && s.zero() != "":
		return "a decimal"
	case s.kind == kindLong && s.logical != "":
		return "a number with a logical type"
	case s.kind == kindInt && action == fields.Hash:
		return bounded.Narrow
	}
	return called[s.kind]
}
