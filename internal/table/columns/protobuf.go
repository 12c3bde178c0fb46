package columns

import (
	"math/big"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// A message becomes an Avro record with the same fields, so both formats fill columns by the same rules.

// protoTypes are the messages of one schema that records have used.
type protoTypes map[protoreflect.FullName]*avroType

// The messages that stand for one value.
const (
	protoTimestamp = "google/protobuf/timestamp.proto"
	protoWrappers  = "google/protobuf/wrappers.proto"
	protoDecimal   = "confluent/type/decimal.proto"
)

// wellKnown returns the file of a message that stands for one value, or "". A schema may bring its own file of that name.
func wellKnown(m protoreflect.MessageDescriptor) string {
	has := func(number protowire.Number, kind protoreflect.Kind) bool {
		f := m.Fields().ByNumber(number)
		return f != nil && f.Kind() == kind && !f.IsList()
	}
	switch file, n := m.ParentFile().Path(), m.Fields().Len(); {
	case file == protoTimestamp && n == 2 && has(1, protoreflect.Int64Kind) && has(2, protoreflect.Int32Kind),
		file == protoDecimal && n == 3 && has(1, protoreflect.BytesKind) && has(3, protoreflect.Int32Kind),
		file == protoWrappers && n == 1 && m.Fields().Get(0).Message() == nil && !m.Fields().Get(0).IsList():
		return file
	}
	return ""
}

func (ts protoTypes) record(m protoreflect.MessageDescriptor) *avroType {
	if t := ts[m.FullName()]; t != nil {
		return t
	}
	t := &avroType{kind: "record", name: string(m.FullName()), shape: anyJSON} // text, where a message contains itself
	ts[m.FullName()] = t
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		t.fields, t.text = append(t.fields, avroField{string(f.Name()), ts.field(f)}), t.text+int64(len(f.Name()))
	}
	if t.shape = structOf(t.fields); m.ParentFile().Path() == "google/protobuf/struct.proto" && len(t.fields) > 0 {
		t.shape.dynamic = true
	}
	return t
}

func (ts protoTypes) field(f protoreflect.FieldDescriptor) *avroType {
	switch {
	case f.IsMap():
		item := ts.item(f.MapValue())
		return &avroType{kind: "map", name: "map", item: item, shape: &shape{kind: iceberg.Map, item: item.shape}}
	case f.IsList():
		item := ts.item(f)
		return &avroType{kind: "array", name: "repeated", item: item, shape: &shape{kind: iceberg.List, item: item.shape}}
	}
	return ts.item(f)
}

func (ts protoTypes) item(f protoreflect.FieldDescriptor) *avroType {
	kind := iceberg.String
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		switch wellKnown(f.Message()) {
		case protoTimestamp:
			kind = iceberg.Timestamptz
		case protoWrappers:
			return ts.item(f.Message().Fields().Get(0))
		case "":
			return ts.record(f.Message())
		}
	case protoreflect.BoolKind:
		kind = iceberg.Boolean
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		kind = iceberg.Int
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind, protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		kind = iceberg.Long
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		kind = iceberg.Decimal(20, 0)
	case protoreflect.FloatKind:
		kind = iceberg.Float
	case protoreflect.DoubleKind:
		kind = iceberg.Double
	case protoreflect.BytesKind:
		kind = iceberg.Binary
	case protoreflect.StringKind, protoreflect.EnumKind:
	}
	return &avroType{name: f.Kind().String(), shape: &shape{kind: kind, bytes: kind == iceberg.Binary}}
}

// fromProtobuf fills the row from a value without its schema's id.
func (c *Converter) fromProtobuf(s *registered, payload []byte) {
	d, body, err := s.protobuf.Message(payload)
	if err == nil { // the decoder takes a value of another type for a zero, and panics if it is the key of a map
		err = s.protobuf.Check(payload)
	}
	if err != nil {
		c.misfit("the value doesn't match schema %d: %v", s.id, err)
		return
	}
	// Absent fields take no bytes, so a message gets more room than an Avro record.
	counter := avroCounter{left: min(4*baseData+dataPerByte*int64(len(body)), maxItems)}
	if c.types[s].count(&counter, d, body, 0); counter.left < 0 {
		c.misfit("the value has too many fields and items")
		return
	}
	m := dynamicpb.NewMessage(d)
	if err := (proto.UnmarshalOptions{RecursionLimit: maxProtoDepth}).Unmarshal(body, m); err != nil {
		c.misfit("the value doesn't match schema %d: %v", s.id, err)
		return
	}
	c.row.kept = s.protobuf.Doubtful(payload)
	c.set(c.owned.recordName, iceberg.Text(string(d.FullName())))
	placeMembers(c, c.root, avroValueOf(c.types[s].record(d), c.protoRecord(m), c.keptOf(&c.row.Row, s, payload)), c.row.Fields)
}

// maxProtoDepth is as deep as Protobuf's libraries for Java and C++ go.
const maxProtoDepth = 100

// count goes through a message without decoding it.
func (ts protoTypes) count(c *avroCounter, m protoreflect.MessageDescriptor, b []byte, depth int) {
	t := ts.record(m)
	c.take(int64(len(t.fields)) + (t.text+int64(len(t.name)))/textPerDatum)
	if m.IsMapEntry() && m.Fields().ByNumber(2).Message() != nil { // an entry has its value even if the bytes lack it
		ts.count(c, m.Fields().ByNumber(2).Message(), nil, depth+1)
	}
	for len(b) > 0 && depth <= 2*maxProtoDepth && c.take(1) {
		number, wire, n := protowire.ConsumeField(b)
		if n < 0 {
			return
		}
		_, _, tag := protowire.ConsumeTag(b)
		value := b[tag:n]
		if wire == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		f := m.Fields().ByNumber(number)
		if f != nil && f.ContainingOneof() != nil { // the decoder clears each of the others
			c.take(int64(f.ContainingOneof().Fields().Len() / 4))
		}
		switch {
		case f == nil:
		case f.Message() != nil:
			ts.count(c, f.Message(), value, depth+1)
		case f.IsList() && f.Kind() != protoreflect.StringKind && f.Kind() != protoreflect.BytesKind:
			c.take(int64(len(value)))
		}
		b = b[n:]
	}
}

// protoRecord returns a message as Avro's decoder would. A field that is not set is null if Protobuf can tell, and else has its zero.
func (c *Converter) protoRecord(m protoreflect.Message) map[string]any {
	c.row.kept = c.row.kept || len(m.GetUnknown()) > 0
	fields := m.Descriptor().Fields()
	record := make(map[string]any, fields.Len())
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case f.HasPresence() && !m.Has(f):
		case f.IsMap():
			entries := map[string]any{}
			for key, v := range m.Get(f).Map().Range {
				entries[key.String()] = c.protoItem(f.MapValue(), v)
			}
			record[string(f.Name())] = entries
		case f.IsList():
			list := m.Get(f).List()
			items := make([]any, list.Len())
			for j := range items {
				items[j] = c.protoItem(f, list.Get(j))
			}
			record[string(f.Name())] = items
		default:
			record[string(f.Name())] = c.protoItem(f, m.Get(f))
		}
	}
	return record
}

// maxSymbol bounds the text that one byte of a value can become.
const maxSymbol = 256

func (c *Converter) protoItem(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch v := v.Interface().(type) {
	case uint32:
		return int64(v)
	case uint64:
		return new(big.Rat).SetUint64(v)
	case protoreflect.EnumNumber:
		if symbol := f.Enum().Values().ByNumber(v); symbol != nil && len(symbol.Name()) <= maxSymbol {
			return string(symbol.Name())
		}
		return strconv.Itoa(int(v))
	case protoreflect.Message:
		return c.protoMessage(f, v)
	default:
		return v
	}
}

func (c *Converter) protoMessage(f protoreflect.FieldDescriptor, m protoreflect.Message) any {
	c.row.kept = c.row.kept || len(m.GetUnknown()) > 0
	fields := m.Descriptor().Fields()
	part := func(number protowire.Number) protoreflect.Value { return m.Get(fields.ByNumber(number)) }
	switch wellKnown(m.Descriptor()) {
	case protoWrappers:
		return c.protoItem(fields.Get(0), m.Get(fields.Get(0)))
	case protoTimestamp:
		seconds, nanos := part(1).Int(), part(2).Int()
		if iceberg.MinTime/1000 <= seconds && seconds <= iceberg.MaxTime/1000 && 0 <= nanos && nanos < 1e9 {
			return time.Unix(seconds, nanos).UTC()
		}
	case protoDecimal:
		if digits, scale := part(1).Bytes(), part(3).Int(); len(digits) <= maxSymbol/4 && max(scale, -scale) <= maxSymbol/4 {
			text, _ := jsontree.AppendDecimal(nil, digits, int(scale)) // it fails only for far more digits
			n, _ := new(big.Rat).SetString(string(text))
			return n
		}
	default:
		return c.protoRecord(m)
	}
	c.misfit("field %.40q is out of range", f.Name())
	return nil
}
