package protobuf

import (
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// typeKey names the message in JSON, unless it is the first of the file.
const typeKey = "@type"

// messageValues is how many values a decoded message counts as.
const messageValues = 4

// notation is how JSON shows a message.
type notation int

const (
	asFields  notation = iota
	asWrapped          // its only field
	asGoogle           // as protojson does
	asDecimal
	asDate
)

func notationOf(m protoreflect.MessageDescriptor) notation {
	switch m.ParentFile().Path() { // no reference can replace these files
	case "google/protobuf/wrappers.proto":
		return asWrapped
	case "google/protobuf/timestamp.proto", "google/protobuf/duration.proto", "google/protobuf/struct.proto":
		return asGoogle
	}
	switch {
	case m.FullName() == "confluent.type.Decimal" && consistsOf(m, "bytes uint32 int32"):
		return asDecimal
	case m.FullName() == "google.type.Date" && consistsOf(m, "int32 int32 int32"):
		return asDate
	}
	return asFields
}

func consistsOf(m protoreflect.MessageDescriptor, types string) bool {
	var has []string
	for f := range each(m.Fields()) {
		if has = append(has, describe(f)); int(f.Number()) != len(has) || len(has) > 3 {
			return false
		}
	}
	return strings.Join(has, " ") == types
}

// ToJSON converts a payload to plain JSON, with the names that the schema has.
func (s *Schema) ToJSON(payload []byte) ([]byte, error) {
	d, body, err := s.Message(payload)
	if err != nil {
		return nil, err
	}
	var w walker
	if err := w.message(s.plans[d], body, 0); err != nil {
		return nil, err
	} else if w.values+messageValues*w.messages > bounded.MaxValues {
		return nil, bounded.ErrLarge
	}
	m := dynamicpb.NewMessage(d)
	if err := (proto.UnmarshalOptions{AllowPartial: true, DiscardUnknown: true, Resolver: new(protoregistry.Types)}).Unmarshal(body, m); err != nil {
		return nil, err
	}
	out := []byte{'{'}
	if d != s.file.Messages().Get(0) {
		out = jsontree.AppendString(jsontree.AppendKey(out, typeKey), string(d.FullName()))
	}
	return new(writer).fields(out, m)
}

type writer struct{ work bounded.Work }

// fields appends to an open object, and closes it.
func (w *writer) fields(b []byte, m protoreflect.Message) (_ []byte, err error) {
	if !w.work.Spend(m.Descriptor().Fields().Len()) {
		return nil, bounded.ErrLarge
	}
	for f := range each(m.Descriptor().Fields()) {
		if !f.HasPresence() || m.Has(f) {
			if b, err = w.field(jsontree.AppendKey(b, string(f.Name())), f, m.Get(f)); err != nil {
				return nil, bounded.At(string(f.Name()), err)
			}
		}
	}
	return append(b, '}'), nil
}

func (w *writer) field(b []byte, f protoreflect.FieldDescriptor, value protoreflect.Value) (_ []byte, err error) {
	if len(b) > bounded.MaxOutput {
		return nil, bounded.ErrLarge
	}
	switch v := value.Interface().(type) {
	case protoreflect.Map:
		b = append(b, '{')
		for _, key := range sortedKeys(v) {
			if b, err = w.field(jsontree.AppendKey(b, key.String()), f.MapValue(), v.Get(key)); err != nil {
				return nil, bounded.At(key.String(), err)
			}
		}
		return append(b, '}'), nil
	case protoreflect.List:
		b = append(b, '[')
		for i := range v.Len() {
			if b, err = w.field(jsontree.Comma(b), f, v.Get(i)); err != nil {
				return nil, bounded.AtIndex(i, err)
			}
		}
		return append(b, ']'), nil
	case protoreflect.Message:
		return w.message(b, v)
	case string:
		return jsontree.AppendString(b, v), nil
	case []byte:
		return jsontree.AppendBytes(b, v), nil
	case float32:
		return jsontree.AppendFloat(b, float64(v), 32), nil
	case float64:
		return jsontree.AppendFloat(b, v, 64), nil
	case protoreflect.EnumNumber:
		if symbol := f.Enum().Values().ByNumber(v); symbol != nil {
			return jsontree.AppendString(b, string(symbol.Name())), nil
		}
	}
	return append(b, value.String()...), nil
}

// message shows a value that its notation can't express, such as a date without a year, by its fields.
func (w *writer) message(b []byte, m protoreflect.Message) ([]byte, error) {
	fields := m.Descriptor().Fields()
	get := func(i int) protoreflect.Value { return m.Get(fields.Get(i)) }
	switch notationOf(m.Descriptor()) {
	case asWrapped:
		return w.field(b, fields.Get(0), get(0))
	case asDecimal:
		return jsontree.AppendDecimal(b, get(0).Bytes(), int(get(2).Int()))
	case asDate:
		year, month, day := int(get(0).Int()), time.Month(get(1).Int()), int(get(2).Int())
		if t := time.Date(year, month, day, 0, 0, 0, 0, time.UTC); 0 < year && year <= 9999 && t.Month() == month && t.Day() == day {
			return jsontree.AppendString(b, t.Format(time.DateOnly)), nil
		}
	case asGoogle:
		if text, err := protojson.Marshal(m.Interface()); err == nil {
			v, err := jsontree.Parse(string(text), nil) // to drop its random spaces
			return v.Append(b, false), err
		} else if isStruct(m.Descriptor()) {
			return nil, err
		}
	}
	return w.fields(append(b, '{'), m)
}

func isStruct(m protoreflect.MessageDescriptor) bool {
	return m.ParentFile().Path() == "google/protobuf/struct.proto"
}
