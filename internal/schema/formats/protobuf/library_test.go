package protobuf

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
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

// library converts records through the dynamic messages of Google's library. That is slow, and tests compare with it.
type library struct{ *Schema }

// ToJSON converts a payload to plain JSON, with the names that the schema has.
func (s library) ToJSON(payload []byte) ([]byte, error) {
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
	return new(libraryWriter).fields(out, m)
}

type libraryWriter struct{ work bounded.Work }

// fields appends to an open object, and closes it.
func (w *libraryWriter) fields(b []byte, m protoreflect.Message) (_ []byte, err error) {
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

func (w *libraryWriter) field(b []byte, f protoreflect.FieldDescriptor, value protoreflect.Value) (_ []byte, err error) {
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
func (w *libraryWriter) message(b []byte, m protoreflect.Message) ([]byte, error) {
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
	case asTimestamp, asDuration, asJSON:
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

// FromJSON encodes what ToJSON returns, and also Protobuf's own JSON with names in camel case and numbers in strings.
func (s library) FromJSON(v jsontree.Value) ([]byte, error) {
	if s.file.Messages().Len() == 0 {
		return nil, errors.New("the schema has no message")
	}
	d := s.file.Messages().Get(0)
	if name := v.Get(typeKey); name != nil {
		if d = s.byName()[protoreflect.FullName(name.Str())]; d == nil {
			return nil, bounded.At(typeKey, name.Want("the full name of a message of the schema"))
		}
	}
	m := dynamicpb.NewMessage(d)
	if err := s.setFields(m, v); err != nil {
		return nil, err
	}
	return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.MarshalAppend(indexesOf(d), m)
}

func (s library) setFields(m protoreflect.Message, v jsontree.Value) (err error) {
	if v.Kind() != jsontree.Object {
		return v.Want("an object")
	}
	d, given := m.Descriptor(), map[protoreflect.Descriptor]bool{}
	for _, member := range v.All() {
		f := d.Fields().ByName(protoreflect.Name(member.Key()))
		if f == nil {
			f = d.Fields().ByJSONName(member.Key())
		}
		switch {
		case member.Key() == typeKey && member.Str() == string(d.FullName()):
		case f == nil:
			err = fmt.Errorf("%s has no such field", d.FullName())
		case member.Kind() == jsontree.Null && describe(f) != "google.protobuf.Value":
		case given[f]:
			err = errors.New("it is given twice")
		case oneofOf(f) != "" && given[f.ContainingOneof()]:
			err = fmt.Errorf("another field of the oneof %s is given too", oneofOf(f))
		default:
			given[f], given[f.ContainingOneof()] = true, true
			err = s.setField(m, f, member)
		}
		if err != nil {
			return bounded.At(member.Key(), err)
		}
	}
	return nil
}

func (s library) setField(m protoreflect.Message, f protoreflect.FieldDescriptor, v jsontree.Value) error {
	switch {
	case f.IsMap() && v.Kind() != jsontree.Object:
		return v.Want("an object")
	case f.IsList() && v.Kind() != jsontree.Array:
		return v.Want("an array")
	case f.IsMap():
		for _, entry := range v.All() {
			key, err := s.value(f.MapKey(), jsontree.Text(entry.Key()))
			if err != nil {
				return err
			}
			value, err := s.value(f.MapValue(), entry)
			if err != nil {
				return bounded.At(entry.Key(), err)
			}
			m.Mutable(f).Map().Set(protoreflect.ValueOf(key).MapKey(), protoreflect.ValueOf(value))
		}
	case f.IsList():
		for i, item := range v.All() {
			value, err := s.value(f, item)
			if err != nil {
				return bounded.AtIndex(i, err)
			}
			m.Mutable(f).List().Append(protoreflect.ValueOf(value))
		}
	default:
		value, err := s.value(f, v)
		if err != nil {
			return err
		}
		m.Set(f, protoreflect.ValueOf(value))
	}
	return nil
}

func (s library) value(f protoreflect.FieldDescriptor, v jsontree.Value) (any, error) {
	switch f.Kind() {
	case protoreflect.BoolKind:
		if v.Text() != "true" && v.Text() != "false" {
			return nil, v.Want("true or false")
		}
		return v.Text() == "true", nil
	case protoreflect.StringKind:
		if v.Kind() != jsontree.String {
			return nil, v.Want("a string")
		}
		return v.Text(), nil
	case protoreflect.BytesKind:
		return v.Bytes()
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		n, err := v.Int(32)
		return int32(n), err
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return v.Int(64)
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		n, err := v.Uint(32)
		return uint32(n), err
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return v.Uint(64)
	case protoreflect.FloatKind:
		n, err := v.Float(32)
		return float32(n), err
	case protoreflect.DoubleKind:
		return v.Float(64)
	case protoreflect.EnumKind:
		if symbol := f.Enum().Values().ByName(protoreflect.Name(v.Str())); symbol != nil {
			return symbol.Number(), nil
		} else if n, err := v.Int(32); err == nil {
			return protoreflect.EnumNumber(n), nil
		}
		return nil, v.Want("a symbol of " + string(f.Enum().FullName()))
	}
	m := dynamicpb.NewMessage(f.Message())
	return m, s.setMessage(m, f, v)
}

func (s library) setMessage(m protoreflect.Message, f protoreflect.FieldDescriptor, v jsontree.Value) error {
	d := m.Descriptor()
	set := func(values ...any) {
		for i, value := range values {
			m.Set(d.Fields().Get(i), protoreflect.ValueOf(value))
		}
	}
	switch how := notationOf(d); {
	case how == asFields || (v.Kind() == jsontree.Object && !isStruct(d)):
		return s.setFields(m, v)
	case how == asWrapped:
		return s.setField(m, d.Fields().Get(0), v)
	case how == asDecimal:
		if !v.Numeric() {
			return v.Want("a decimal number")
		}
		precision, scale := s.digits(f, v.Text())
		unscaled, err := v.Decimal(cmp.Or(precision, jsontree.MaxDigits), scale)
		set(unscaled, uint32(precision), int32(scale))
		return err
	case how == asDate:
		t, err := time.Parse(time.DateOnly, v.Str())
		if err != nil {
			return v.Want(`a date such as "2026-03-01"`)
		}
		set(int32(t.Year()), int32(t.Month()), int32(t.Day()))
	case d.Name() == "Timestamp":
		t, err := v.Time()
		set(t.Unix(), int32(t.Nanosecond()))
		return err
	case protojson.Unmarshal(v.Append(nil, false), m.Interface()) != nil:
		return v.Want("a " + string(d.FullName()))
	}
	return nil
}

// digits returns the precision and scale that a field declares, or else 0 and the scale that the number is written with.
func (s library) digits(f protoreflect.FieldDescriptor, number string) (precision, scale int) {
	_, exponent := jsontree.Split(number)
	if _, fraction, _ := strings.Cut(number, "."); !strings.ContainsAny(number, "eE") {
		exponent = -len(fraction)
	}
	_, params := s.meta(f)
	declared := func(name string, otherwise int) int {
		if n, err := strconv.Atoi(params[name]); err == nil && 0 <= n && n <= jsontree.MaxDigits {
			return n
		}
		return otherwise
	}
	return declared("precision", 0), declared("scale", max(0, -exponent))
}
