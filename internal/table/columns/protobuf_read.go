package columns

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/table/arena"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// protoSchema has the messages of one schema that records have used.
type protoSchema struct {
	types    protoTypes
	messages map[protoreflect.MessageDescriptor]*protoMessage
}

func newProtoSchema() *protoSchema {
	return &protoSchema{protoTypes{}, map[protoreflect.MessageDescriptor]*protoMessage{}}
}

// protoMessage has what reading needs of a descriptor, whose methods are too slow for each record.
type protoMessage struct {
	*avroType
	of        protoreflect.MessageDescriptor
	fields    []protoField // as they are declared
	wellKnown string

	cost      int64 // the data that the message counts as, without its content
	costliest int64 // no field of it counts as more, at any depth. Each field takes two bytes or more
	levels    int   // of messages inside it, at most
}

type protoField struct {
	of                            protoreflect.FieldDescriptor
	kind                          protoreflect.Kind
	list, isMap, nullable, needed bool
	message                       *protoMessage // of a map: its entry
	cost                          int64         // each time that it is written, without its content
}

// maxProtoDepth is as deep as Protobuf's libraries for Java and C++ go.
const maxProtoDepth = 100

func (s *protoSchema) message(d protoreflect.MessageDescriptor) *protoMessage {
	if m := s.messages[d]; m != nil || d == nil {
		return m
	}
	t := s.types.record(d)
	m := &protoMessage{avroType: t, of: d, wellKnown: wellKnown(d), levels: maxProtoDepth} // if it contains itself
	m.cost, s.messages[d] = int64(len(t.fields))+(t.text+int64(len(t.name)))/textPerDatum, m
	levels := 0
	for i := range d.Fields().Len() {
		of := d.Fields().Get(i)
		f := protoField{of, of.Kind(), of.IsList(), of.IsMap(), of.HasPresence(), of.Cardinality() == protoreflect.Required, s.message(of.Message()), 0}
		if oneof := of.ContainingOneof(); oneof != nil {
			f.cost = int64(oneof.Fields().Len() / 4)
		}
		most := f.cost + 2 // the field, and the end of a group or a second packed number
		if f.message != nil {
			most, levels = max(most+f.message.cost, f.message.costliest), max(levels, f.message.levels+1)
			if d.IsMapEntry() { // an entry has its value even if the bytes lack it
				m.cost += f.message.cost
			}
		}
		m.fields, m.costliest = append(m.fields, f), max(m.costliest, most)
	}
	m.levels = levels
	return m
}

var errProtoDepth = errors.New("proto: exceeded maximum recursion depth")

// vet refuses a valid message that is too large or too deep. Most are too short to be either.
func (m *protoMessage) vet(body []byte) error {
	left := allowanceFor(4*baseData, body) // absent fields take no bytes, so a message gets more room than an Avro record
	if m.levels < maxProtoDepth && m.cost+max(m.costliest, 2)*int64(len(body)/2+1) <= int64(left) {
		return nil
	}
	switch levels := m.count(&left, body); {
	case left < 0:
		return errTooManyData
	case levels >= maxProtoDepth:
		return errProtoDepth
	}
	return nil
}

// count takes the data of a valid message from an allowance, and returns the levels of messages inside it.
func (m *protoMessage) count(left *allowance, b []byte) (levels int) {
	for left.take(m.cost); len(b) > 0 && left.take(1); {
		number, wire, n := protowire.ConsumeField(b)
		if n < 0 { // the end of a group
			break
		}
		_, _, tag := protowire.ConsumeTag(b)
		value := b[tag:n]
		if wire == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		if of := m.of.Fields().ByNumber(number); of != nil {
			f := &m.fields[of.Index()]
			if left.take(f.cost); f.message != nil {
				levels = max(levels, 1+f.message.count(left, value))
			} else if f.list && f.kind != protoreflect.StringKind && f.kind != protoreflect.BytesKind {
				left.take(int64(len(value)))
			}
		}
		b = b[n:]
	}
	return levels
}

// protoReader turns a message into nodes, as those of an Avro record.
type protoReader struct {
	nodes      *arena.Arena[node]
	unknown    bool              // a message has fields that its schema doesn't know
	outOfRange protoreflect.Name // the first such field, which is null
	err        error
}

// record closes the message. A field that is not set is null if Protobuf can tell, and else has its zero.
func (r *protoReader) record(t *protoMessage, m protobuf.Message, v *node) {
	r.unknown, v.kind, v.parts = r.unknown || m.Unknown(), nestedNode, r.nodes.Take(len(t.fields))
	for i := range t.fields {
		switch f, in, part := &t.fields[i], m.Field(i), &v.parts[i]; {
		case f.needed && !in.Present(): // in the value that an entry of a map lacks
			r.err = cmp.Or(r.err, fmt.Errorf("proto: required field %s not set", f.of.FullName()))
		case t.wellKnown != "" && f.message != nil: // it plays no part in the value
		case f.isMap:
			r.entries(&f.message.fields[1], in, part)
		case f.list:
			r.items(f, in, part)
		case in.Present() || !f.nullable || t.wellKnown != "":
			r.value(f, in.Value(), part)
		}
	}
	m.Close()
}

func (r *protoReader) entries(f *protoField, in protobuf.Field, v *node) {
	v.kind = nestedNode
	for key, value := range in.Entries {
		v.parts = r.nodes.Extend(v.parts, 1)
		r.value(f, value, v.parts[len(v.parts)-1].setEntry(r.nodes, key))
	}
}

func (r *protoReader) items(f *protoField, in protobuf.Field, v *node) {
	v.kind = nestedNode
	for item := range in.Items {
		v.parts = r.nodes.Extend(v.parts, 1)
		r.value(f, item, &v.parts[len(v.parts)-1])
	}
}

// maxSymbol bounds the text that one byte of a value can become.
const maxSymbol = 256

func (r *protoReader) value(f *protoField, in protobuf.Value, v *node) {
	switch f.kind {
	case protoreflect.StringKind:
		v.kind, v.text = stringNode, shared(in.Bytes())
	case protoreflect.BytesKind:
		v.kind, v.text = bytesNode, shared(in.Bytes())
	case protoreflect.BoolKind:
		if v.kind = boolNode; in.Bool() {
			v.n = 1
		}
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind, protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		v.kind, v.n = wholeNode, in.Int()
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		v.kind, v.n = wholeNode, int64(in.Uint())
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		v.kind, v.n = unsignedNode, int64(in.Uint())
	case protoreflect.FloatKind:
		v.kind, v.n = floatNode, int64(math.Float64bits(in.Float()))
	case protoreflect.DoubleKind:
		v.kind, v.n = doubleNode, int64(math.Float64bits(in.Float()))
	case protoreflect.EnumKind:
		if symbol := f.of.Enum().Values().ByNumber(protoreflect.EnumNumber(in.Int())); symbol != nil && len(symbol.Name()) <= maxSymbol {
			v.kind, v.text = stringNode, string(symbol.Name())
		} else {
			v.kind, v.text = stringNode, strconv.FormatInt(in.Int(), 10)
		}
	case protoreflect.MessageKind, protoreflect.GroupKind:
		if r.record(f.message, in.Message(), v); f.message.wellKnown != "" && !f.message.unwrap(v) && r.outOfRange == "" {
			r.outOfRange = f.of.Name()
		}
	}
}

// unwrap replaces a message that stands for one value with that value. It becomes null if it is out of range.
func (m *protoMessage) unwrap(v *node) (inRange bool) {
	parts := v.parts
	part := func(number protowire.Number) *node { return &parts[m.of.Fields().ByNumber(number).Index()] }
	switch *v = (node{}); m.wellKnown {
	case protoWrappers:
		*v = parts[0]
	case protoTimestamp:
		if seconds, nanos := part(1).n, part(2).n; iceberg.MinTime/1000 <= seconds && seconds <= iceberg.MaxTime/1000 && 0 <= nanos && nanos < 1e9 {
			*v = node{kind: timeNode, n: seconds, nanos: int32(nanos)}
		}
	case protoDecimal:
		if digits, scale := part(1).text, part(3).n; len(digits) <= maxSymbol/4 && max(scale, -scale) <= maxSymbol/4 {
			*v = node{kind: decimalNode, text: digits, n: scale}
		}
	}
	return v.kind != nullNode
}
