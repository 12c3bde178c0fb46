package protobuf

import (
	"encoding/binary"
	"encoding/hex"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Select appends a payload that has only what passes of a vetted one. It stops soon after out has more than field.MaxBytes.
func (s *Schema) Select(out, payload []byte, passes *field.Selection, hash field.Hasher, layout *field.Layout) ([]byte, error) {
	w := selector{output: output{out}, hash: hash, layout: layout}
	err := w.payload(s, payload, passes)
	return w.out, err
}

// DropsZeros reports whether all that a selection drops of a vetted payload is absent, or required and zero.
func (s *Schema) DropsZeros(payload []byte, passes *field.Selection) (bool, error) {
	w := selector{hash: func([]byte) (none field.Digest) { return none }, zeros: true}
	err := w.payload(s, payload, passes)
	return w.zeros, err
}

// Declared returns the names of the fields of all messages that a record can have.
func (s *Schema) Declared() map[string]bool {
	names := map[string]bool{}
	for _, p := range s.plans {
		for i := range p.slots {
			names[p.slots[i].name] = true
		}
	}
	return names
}

type selector struct {
	output
	hash   field.Hasher
	layout *field.Layout
	zeros  bool // all that was dropped so far is zero. If it begins as false, nothing is checked
	steps  int  // left, for named fields. Each message costs them all, however short it is
}

func (w *selector) payload(s *Schema, payload []byte, passes *field.Selection) error {
	m, body, err := s.Message(payload)
	if err != nil {
		return err
	}
	p, indexes := s.planOf(m), payload[:len(payload)-len(body)]
	if w.layout != nil && w.layout.Indexes[p.index] != nil {
		indexes = w.layout.Indexes[p.index]
	}
	w.out, w.steps = append(w.out, indexes...), 4096+64*len(payload)
	return w.fields(p, body, passes)
}

// fields writes the content of a message that is printed by its fields.
func (w *selector) fields(p *plan, body []byte, passes *field.Selection) error {
	if passes.Action != field.Open {
		return passes.Unexpected("an object")
	}
	if w.steps -= len(passes.Fields); w.steps < 0 {
		return bounded.Costly
	}
	var misfit error
	for name, inner := range passes.Fields {
		if s := p.named(name); s != nil {
			if err := s.suits(inner); err != nil && (misfit == nil || err.Error() < misfit.Error()) { // the same one each time
				misfit = err
			}
		}
	}
	if misfit != nil {
		return misfit
	}
	var written []bool // by place, if the message may need zeros
	if w.layout.Rewrites(p.index) {
		if w.steps -= len(p.slots) / 4; w.steps < 0 {
			return bounded.Costly
		}
		var few [64]bool
		if written = few[:]; len(p.slots) > len(few) {
			written = make([]bool, len(p.slots))
		}
	}
	for it := range p.items(body) {
		switch inner := passes.Of(it.slot.name); {
		case inner == nil:
			w.zeros = w.zeros && it.isRequiredZero()
		case inner.Action == field.Hash && it.wire != protowire.BytesType && it.slot.implicit() && it.bits() == 0: // as if it were absent
		default:
			if err := w.field(it, inner); err != nil {
				return err
			}
			if written != nil {
				written[it.slot.place] = true
			}
		}
	}
	return w.addZeros(p, passes, written)
}

// addZeros writes the zeros that the source has left out. In a field that has become optional, they would look dropped.
func (w *selector) addZeros(p *plan, passes *field.Selection, written []bool) error {
	for i := 0; written != nil && i < len(p.slots); i++ {
		if s := &p.slots[i]; w.layout.MakesOptional(s.index) && !written[s.place] && passes.Of(s.name) != nil {
			w.write(s.zero())
		}
	}
	if len(w.out) > field.MaxBytes {
		return field.TooLarge
	}
	return nil
}

// implicit reports whether readers can't tell a field's zero from its absence.
func (s *slot) implicit() bool { return !s.list && s.message == nil && !s.of.HasPresence() }

// suits judges the fields that are printed even if they are absent. Otherwise only the records with a zero there would pass.
func (s *slot) suits(passes *field.Selection) error {
	switch {
	case s.list && passes.Numbered:
		return passes.Unexpected("a list")
	case s.of.IsMap() && passes.Action != field.Open:
		return passes.Unexpected("an object")
	case s.implicit():
		return s.scalarSuits(passes)
	}
	return nil
}

func (s *slot) scalarSuits(passes *field.Selection) error {
	called, hashable := "a number", false
	switch s.of.Kind() {
	case protoreflect.StringKind:
		called, hashable = "a string", true
	case protoreflect.BytesKind:
		called, hashable = "bytes", true
	case protoreflect.Int64Kind, protoreflect.Uint64Kind, protoreflect.Sint64Kind, protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind:
		hashable = true
	case protoreflect.BoolKind:
		called = "a boolean"
	case protoreflect.EnumKind:
		called = "an enum"
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		called = "a float"
	default:
		if passes.Action == field.Hash {
			called = bounded.Narrow
		}
	}
	replaced := passes.Action == field.Replace && s.of.Kind() == protoreflect.StringKind
	if passes.Whole() || passes.Action == field.Keep || replaced || (passes.Action == field.Hash && hashable) {
		return nil
	}
	return passes.Unexpected(called)
}

// field writes a value, some items of a list, or an entry of a map.
func (w *selector) field(it item, passes *field.Selection) error {
	switch s := it.slot; {
	case len(w.out) > field.MaxBytes:
		return field.TooLarge
	case s.message == nil && (passes.Action == field.Keep || passes.Whole()), passes.Whole() && !w.layout.Rewrites(s.message.index):
		w.write(it)
		return nil
	case passes.Action == field.Replace && s.of.Kind() == protoreflect.StringKind:
		w.write(item{s, it.wire, []byte(passes.With)})
		return nil
	case s.of.IsMap():
		key, value := it.entry()
		inner := passes.Of(key.name())
		if inner == nil {
			w.zeros = false
			return nil
		}
		defer w.end(s, w.begin(s))
		w.write(key)
		return w.field(value, inner)
	case s.message != nil:
		defer w.end(s, w.begin(s))
		return w.message(s.message, it.value, passes)
	}
	for one := range it.unpacked {
		if err := one.slot.scalarSuits(passes); err != nil {
			return err
		} else if len(w.out) > field.MaxBytes {
			return field.TooLarge
		}
		w.hashed(one)
	}
	return nil
}

// message writes the content of a message as what it is printed as.
func (w *selector) message(p *plan, body []byte, passes *field.Selection) error {
	switch {
	case p.notation == asFields, passes.Whole():
		return w.fields(p, body, passes)
	case p.notation == asWrapped:
		it, _ := p.single(body, &p.slots[0])
		return w.field(it, passes)
	case p.notation == asJSON:
		return w.dynamic(p, body, passes)
	case passes.Action == field.Keep:
		w.out = append(w.out, body...)
		return nil
	case p.notation == asDecimal:
		return passes.Unexpected("a decimal")
	}
	return passes.Unexpected("a date or time")
}

// dynamic writes the content of a Struct, ListValue or Value. They stand for JSON, so their own fields are in no path.
func (w *selector) dynamic(p *plan, body []byte, passes *field.Selection) error {
	if p.isCollection() {
		if err := p.slots[0].suits(passes); err != nil {
			return err
		}
	}
	for it := range p.items(body) {
		if it.slot.of.Kind() == protoreflect.EnumKind { // null
			w.write(it.slot.zero())
		} else if err := w.field(it, passes); err != nil {
			return err
		}
	}
	return nil
}

// hashed leaves an empty string empty. Protobuf has no null, and one hash for all missing values would join them.
func (w *selector) hashed(it item) {
	var room [32]byte
	if it.wire == protowire.BytesType {
		if len(it.value) > 0 {
			digest := w.hash(it.value)
			it.value = hex.AppendEncode(room[:0], digest[:])
		}
		w.write(it)
		return
	}
	digest := w.hash([]byte(it.scalar().String()))
	switch n := binary.BigEndian.Uint64(digest[:]); {
	case it.wire == protowire.Fixed64Type:
		it.value = protowire.AppendFixed64(room[:0], n)
	case it.slot.of.Kind() == protoreflect.Sint64Kind:
		it.value = protowire.AppendVarint(room[:0], protowire.EncodeZigZag(int64(n)))
	default:
		it.value = protowire.AppendVarint(room[:0], n)
	}
	w.write(it)
}

// isRequiredZero reports whether an item is what a filter of version 0.6 has written for a dropped field.
func (it item) isRequiredZero() bool { return it.slot.required >= 0 && it.isZero() }

func (it item) isZero() bool {
	switch s := it.slot; {
	case s.message != nil:
		for inner := range s.message.items(it.value) {
			digits := s.message.notation == asDecimal && inner.slot == &s.message.slots[0] && string(inner.value) == "\x00"
			if !digits && !inner.isRequiredZero() {
				return false
			}
		}
		return true
	case s.of.Kind() == protoreflect.EnumKind:
		return protoreflect.EnumNumber(it.bits()) == s.of.Enum().Values().Get(0).Number()
	case it.wire == protowire.BytesType:
		return len(it.value) == 0
	}
	return it.bits() == 0
}
