package columns

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema"
	limits "github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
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
	t, v, err := c.readProtobuf(s, payload)
	switch {
	case errors.Is(err, errTooManyData):
		c.misfit("%v", err)
	case err != nil:
		c.misfit("the value doesn't match schema %d: %v", s.id, err)
	default:
		c.set(c.owned.recordName, iceberg.Text(t.name))
		placeMembers(c, c.root, avroValueOf(t, v, c.keptOf(&c.row.Row, s, payload)), c.row.Fields)
	}
}

func (c *Converter) readProtobuf(s *registered, payload []byte) (*avroType, *node, error) {
	m, err := s.protobuf.Read(&c.reader, payload)
	if errors.Is(err, limits.ErrLarge) {
		return nil, nil, errTooManyData
	} else if err != nil {
		return nil, nil, err
	}
	t, indexes := c.types[s].message(m.Descriptor()), schema.IndexesLen(payload)
	if err := t.vet(payload[indexes:]); err != nil {
		return nil, nil, err
	}
	r, v := protoReader{nodes: &c.nodes}, &c.nodes.Take(1)[0]
	if r.record(t, m, v); r.err != nil {
		return nil, nil, r.err
	}
	doubtful := indexes > 1 && s.protobuf.Doubtful(payload) // one byte can only name the first message
	if c.row.kept = r.unknown || doubtful; r.outOfRange != "" {
		c.misfit("field %.40q is out of range", r.outOfRange)
	}
	return t.avroType, v, nil
}
