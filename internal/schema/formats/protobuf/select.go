package protobuf

import (
	"encoding/binary"
	"encoding/hex"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Select appends a payload that has only what passes of a vetted one. It stops soon after out has more than field.MaxBytes.
func (s *Schema) Select(out, payload []byte, passes *field.Selection, hash field.Hasher) ([]byte, error) {
	m, body, err := s.Message(payload)
	if err != nil {
		return nil, err
	}
	w := selector{append(out, payload[:len(payload)-len(body)]...), hash, 4096 + 64*len(payload)}
	err = w.fields(s.planOf(m), body, passes)
	return w.out, err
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
	out   []byte
	hash  field.Hasher
	steps int // left, for named fields. Each message costs them all, however short it is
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
	for it := range p.items(body) {
		switch inner := passes.Of(it.slot.name); {
		case inner == nil:
			w.drop(it)
		case inner.Action == field.Hash && it.wire != protowire.BytesType && it.slot.implicit() && it.bits() == 0: // as if it were absent
		default:
			if err := w.field(it, inner); err != nil {
				return err
			}
		}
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
	case passes.Whole(), passes.Action == field.Keep && s.message == nil:
		w.write(it)
		return nil
	case passes.Action == field.Replace && s.of.Kind() == protoreflect.StringKind:
		w.write(item{s, it.wire, []byte(passes.With)})
		return nil
	case s.of.IsMap():
		key, value := it.entry()
		inner := passes.Of(key.name())
		if inner == nil {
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
	case p.notation == asFields:
		return w.fields(p, body, passes)
	case p.notation == asWrapped:
		it, _ := p.single(body, &p.slots[0])
		return w.field(it, passes)
	case isStruct(p.of):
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

// drop writes a zero for a required field, and nothing for others. The record has all required fields, so it bounds what they become.
func (w *selector) drop(it item) {
	switch s := it.slot; {
	case s.required < 0:
	case s.message != nil:
		defer w.end(s, w.begin(s))
		p := s.message
		if p.notation == asDecimal { // Java can't read one without digits
			w.write(item{&p.slots[0], protowire.BytesType, []byte{0}})
		}
		for inner := range p.items(it.value) {
			if p.notation != asDecimal || inner.slot != &p.slots[0] {
				w.drop(inner)
			}
		}
	case s.of.Kind() == protoreflect.EnumKind:
		w.write(item{s, s.wire, protowire.AppendVarint(nil, uint64(s.of.Enum().Values().Get(0).Number()))})
	default:
		w.write(s.zero())
	}
}

func (w *selector) write(it item) {
	number := it.slot.of.Number()
	if w.out = protowire.AppendTag(w.out, number, it.wire); it.wire == protowire.BytesType {
		w.out = protowire.AppendVarint(w.out, uint64(len(it.value)))
	}
	if w.out = append(w.out, it.value...); it.wire == protowire.StartGroupType {
		w.out = protowire.AppendTag(w.out, number, protowire.EndGroupType)
	}
}

// begin opens a message or group, and returns where its content starts.
func (w *selector) begin(s *slot) int {
	w.out = protowire.AppendTag(w.out, s.of.Number(), s.wire)
	return len(w.out)
}

func (w *selector) end(s *slot, start int) {
	if s.wire == protowire.StartGroupType {
		w.out = protowire.AppendTag(w.out, s.of.Number(), protowire.EndGroupType)
		return
	}
	var room [binary.MaxVarintLen64]byte
	w.out = slices.Insert(w.out, start, protowire.AppendVarint(room[:0], uint64(len(w.out)-start))...)
}
