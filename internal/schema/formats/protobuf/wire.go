package protobuf

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// item is a field as it is written once in a message that has passed Check.
type item struct {
	slot  *slot // nil: it is unknown
	wire  protowire.Type
	value []byte // without its tag, its length and the end of a group
}

func (p *plan) items(body []byte) iter.Seq[item] {
	return func(yield func(item) bool) {
		for len(body) > 0 {
			number, wire, n := protowire.ConsumeTag(body)
			if n < 0 {
				return
			}
			it := item{slot: p.slot(number), wire: wire}
			switch body = body[n:]; wire {
			case protowire.BytesType:
				it.value, n = protowire.ConsumeBytes(body)
			case protowire.StartGroupType:
				it.value, n = protowire.ConsumeGroup(number, body)
			default:
				n = protowire.ConsumeFieldValue(number, wire, body)
				it.value = body[:max(n, 0)]
			}
			if n < 0 || !yield(it) {
				return
			}
			body = body[n:]
		}
	}
}

// unpacked yields the numbers of a packed item, or else the item itself.
func (it item) unpacked(yield func(item) bool) {
	if it.wire == it.slot.wire {
		yield(it)
		return
	}
	for rest := it.value; len(rest) > 0; {
		n := protowire.ConsumeFieldValue(0, it.slot.wire, rest)
		if n < 0 || !yield(item{it.slot, it.slot.wire, rest[:n]}) {
			return
		}
		rest = rest[n:]
	}
}

var zeros = map[protowire.Type][]byte{protowire.VarintType: {0}, protowire.Fixed32Type: make([]byte, 4), protowire.Fixed64Type: make([]byte, 8)}

func (s *slot) zero() item { return item{s, s.wire, zeros[s.wire]} }

// single returns a field that is no list. If it is absent, that is its zero.
func (p *plan) single(body []byte, s *slot) (_ item, present bool) {
	for it := range p.items(body) {
		if it.slot == s {
			return it, true
		}
	}
	return s.zero(), false
}

// entry returns the parts of a map's entry.
func (it item) entry() (key, value item) {
	p := it.slot.message
	key, _ = p.single(it.value, &p.slots[0])
	value, _ = p.single(it.value, &p.slots[1])
	return key, value
}

// name returns a map's key as it is printed. All ways to write one number have one name.
func (it item) name() string {
	if it.wire == protowire.BytesType {
		return string(it.value)
	}
	return string(it.appendInteger(nil))
}

// appendInteger appends a whole number, the number of a symbol, or a boolean as text.
func (it item) appendInteger(b []byte) []byte {
	switch v := it.scalar(); it.slot.kind {
	case protoreflect.BoolKind:
		return strconv.AppendBool(b, v.Bool())
	case protoreflect.EnumKind:
		return strconv.AppendInt(b, int64(v.Enum()), 10)
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return strconv.AppendUint(b, v.Uint(), 10)
	default:
		return strconv.AppendInt(b, v.Int(), 10)
	}
}

func (p *plan) named(name string) *slot {
	if f := p.of.Fields().ByName(protoreflect.Name(name)); f != nil {
		return p.slot(f.Number())
	}
	return nil
}

// bits returns a number as it is written.
func (it item) bits() (n uint64) {
	switch it.wire {
	case protowire.Fixed32Type:
		short, _ := protowire.ConsumeFixed32(it.value)
		n = uint64(short)
	case protowire.Fixed64Type:
		n, _ = protowire.ConsumeFixed64(it.value)
	case protowire.VarintType:
		n, _ = protowire.ConsumeVarint(it.value)
	}
	return n
}

// scalar decodes what is neither a string nor a message.
func (it item) scalar() protoreflect.Value {
	switch n := it.bits(); it.slot.kind {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(n != 0)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(n))
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind:
		return protoreflect.ValueOfInt32(int32(n))
	case protoreflect.Sint32Kind:
		return protoreflect.ValueOfInt32(int32(protowire.DecodeZigZag(n & math.MaxUint32)))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return protoreflect.ValueOfUint32(uint32(n))
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		return protoreflect.ValueOfInt64(int64(n))
	case protoreflect.Sint64Kind:
		return protoreflect.ValueOfInt64(protowire.DecodeZigZag(n))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return protoreflect.ValueOfUint64(n)
	case protoreflect.FloatKind:
		return protoreflect.ValueOfFloat32(math.Float32frombits(uint32(n)))
	case protoreflect.DoubleKind:
		return protoreflect.ValueOfFloat64(math.Float64frombits(n))
	}
	return protoreflect.ValueOfBytes(it.value)
}

// appendScalar appends the value of an item that is no message.
func (s *slot) appendScalar(b []byte, v protoreflect.Value) []byte {
	var n uint64
	switch s.kind {
	case protoreflect.StringKind:
		return append(b, v.String()...)
	case protoreflect.BytesKind:
		return append(b, v.Bytes()...)
	case protoreflect.BoolKind:
		n = protowire.EncodeBool(v.Bool())
	case protoreflect.EnumKind:
		n = uint64(v.Enum())
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		n = protowire.EncodeZigZag(v.Int())
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		n = v.Uint()
	case protoreflect.FloatKind:
		n = uint64(math.Float32bits(float32(v.Float())))
	case protoreflect.DoubleKind:
		n = math.Float64bits(v.Float())
	default:
		n = uint64(v.Int())
	}
	switch s.wire {
	case protowire.Fixed32Type:
		return protowire.AppendFixed32(b, uint32(n))
	case protowire.Fixed64Type:
		return protowire.AppendFixed64(b, n)
	}
	return protowire.AppendVarint(b, n)
}

// output writes items.
type output struct{ out []byte }

func (w *output) write(it item) {
	number := it.slot.number
	if w.out = protowire.AppendTag(w.out, number, it.wire); it.wire == protowire.BytesType {
		w.out = protowire.AppendVarint(w.out, uint64(len(it.value)))
	}
	if w.out = append(w.out, it.value...); it.wire == protowire.StartGroupType {
		w.out = protowire.AppendTag(w.out, number, protowire.EndGroupType)
	}
}

// begin opens a message or group, and returns where its content starts.
func (w *output) begin(s *slot) int {
	w.out = protowire.AppendTag(w.out, s.number, s.wire)
	return len(w.out)
}

func (w *output) end(s *slot, start int) {
	if s.wire == protowire.StartGroupType {
		w.out = protowire.AppendTag(w.out, s.number, protowire.EndGroupType)
		return
	}
	var room [binary.MaxVarintLen64]byte
	w.out = slices.Insert(w.out, start, protowire.AppendVarint(room[:0], uint64(len(w.out)-start))...)
}
