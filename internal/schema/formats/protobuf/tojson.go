package protobuf

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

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
	asTimestamp
	asDuration
	asJSON // the JSON that a Struct, ListValue or Value stands for
	asDecimal
	asDate
)

func notationOf(m protoreflect.MessageDescriptor) notation {
	switch m.ParentFile().Path() { // no reference can replace these files
	case "google/protobuf/wrappers.proto":
		return asWrapped
	case "google/protobuf/timestamp.proto":
		return asTimestamp
	case "google/protobuf/duration.proto":
		return asDuration
	case "google/protobuf/struct.proto":
		return asJSON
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

// writer prints records as JSON.
type writer struct {
	reader Reader
	work   bounded.Work
	line   []byte
}

var writers = sync.Pool{New: func() any { return new(writer) }}

// ToJSON converts a payload to plain JSON, with the names that the schema has.
func (s *Schema) ToJSON(payload []byte) ([]byte, error) {
	w := writers.Get().(*writer)
	defer writers.Put(w)
	var size walker
	m, err := s.read(&w.reader, payload, &size)
	if err != nil {
		return nil, err
	} else if size.values+messageValues*size.messages > bounded.MaxValues {
		return nil, bounded.ErrLarge
	}
	w.work, w.line = bounded.Work{}, append(w.line[:0], '{')
	if m.plan != s.first {
		w.line = jsontree.AppendString(jsontree.AppendKey(w.line, typeKey), string(m.plan.of.FullName()))
	}
	w.line, err = w.fields(w.line, m)
	return bytes.Clone(w.line), err
}

// fields appends to an open object, and closes it.
func (w *writer) fields(b []byte, m Message) (_ []byte, err error) {
	if !w.work.Spend(len(m.plan.slots)) {
		return nil, bounded.ErrLarge
	}
	for i, s := range m.plan.declared {
		if f := m.Field(i); f.Present() || !s.presence {
			b = append(append(append(jsontree.Comma(b), '"'), s.name...), `":`...) // no name needs escapes
			if b, err = w.field(b, f); err != nil {
				return nil, bounded.At(s.name, err)
			}
		}
	}
	return append(b, '}'), nil
}

func (w *writer) field(b []byte, f Field) ([]byte, error) {
	switch {
	case len(b) > bounded.MaxOutput:
		return nil, bounded.ErrLarge
	case f.slot.isMap:
		return w.entries(b, f)
	case f.slot.list:
		return w.items(b, f)
	}
	return w.value(b, f.Value())
}

func (w *writer) entries(b []byte, f Field) (_ []byte, err error) {
	b = append(b, '{')
	for key, v := range f.Entries {
		if b, err = w.value(jsontree.AppendKey(b, key), v); err != nil {
			return nil, bounded.At(key, err)
		}
	}
	return append(b, '}'), nil
}

func (w *writer) items(b []byte, f Field) (_ []byte, err error) {
	b = append(b, '[')
	i := 0
	for v := range f.Items {
		if b, err = w.value(jsontree.Comma(b), v); err != nil {
			return nil, bounded.AtIndex(i, err)
		}
		i++
	}
	return append(b, ']'), nil
}

func (w *writer) value(b []byte, v Value) ([]byte, error) {
	if len(b) > bounded.MaxOutput {
		return nil, bounded.ErrLarge
	}
	if v.slot.message == nil {
		return v.appendJSON(b), nil
	}
	m := v.Message()
	defer m.Close()
	return w.message(b, m)
}

// appendJSON appends an item that is no message.
func (it item) appendJSON(b []byte) []byte {
	switch it.slot.kind {
	case protoreflect.StringKind:
		return jsontree.AppendString(b, it.value)
	case protoreflect.BytesKind:
		return jsontree.AppendBytes(b, it.value)
	case protoreflect.FloatKind:
		return jsontree.AppendFloat(b, it.scalar().Float(), 32)
	case protoreflect.DoubleKind:
		return jsontree.AppendFloat(b, it.scalar().Float(), 64)
	case protoreflect.EnumKind:
		if symbol := it.slot.of.Enum().Values().ByNumber(it.scalar().Enum()); symbol != nil {
			return jsontree.AppendString(b, string(symbol.Name()))
		}
	}
	return it.appendInteger(b)
}

// The ranges that Protobuf defines for the seconds of a Timestamp and a Duration.
const (
	minTimestamp = -62_135_596_800 // the year 1
	maxTimestamp = 253_402_300_799 // the year 9999
	maxDuration  = 315_576_000_000 // 10,000 years
	maxNanos     = 999_999_999
)

// message shows a value that its notation can't express, such as a date without a year, by its fields.
func (w *writer) message(b []byte, m Message) ([]byte, error) {
	number := func(i int) int64 { return m.Field(i).Value().Int() }
	switch m.plan.notation {
	case asWrapped:
		return w.field(b, m.Field(0))
	case asJSON:
		return w.dynamic(b, m)
	case asDecimal:
		return jsontree.AppendDecimal(b, m.Field(0).Value().Bytes(), int(number(2)))
	case asDate:
		year, month, day := int(number(0)), time.Month(number(1)), int(number(2))
		if t := time.Date(year, month, day, 0, 0, 0, 0, time.UTC); 0 < year && year <= 9999 && t.Month() == month && t.Day() == day {
			return append(t.AppendFormat(append(b, '"'), time.DateOnly), '"'), nil
		}
	case asTimestamp:
		if seconds, nanos := number(0), number(1); minTimestamp <= seconds && seconds <= maxTimestamp && 0 <= nanos && nanos <= maxNanos {
			b = time.Unix(seconds, 0).UTC().AppendFormat(append(b, '"'), time.RFC3339)
			return append(appendFraction(b[:len(b)-len("Z")], nanos), `Z"`...), nil
		}
	case asDuration:
		switch seconds, nanos := number(0), number(1); {
		case 0 <= seconds && seconds <= maxDuration && 0 <= nanos && nanos <= maxNanos:
			return append(appendFraction(strconv.AppendInt(append(b, '"'), seconds, 10), nanos), `s"`...), nil
		case -maxDuration <= seconds && seconds <= 0 && -maxNanos <= nanos && nanos <= 0:
			return append(appendFraction(strconv.AppendInt(append(b, `"-`...), -seconds, 10), -nanos), `s"`...), nil
		}
	}
	return w.fields(append(b, '{'), m)
}

// appendFraction appends a fraction of a second with 0, 3, 6 or 9 digits.
func appendFraction(b []byte, nanos int64) []byte {
	if nanos == 0 {
		return b
	}
	point := len(b)
	b = strconv.AppendInt(b, 1e9+nanos, 10) // the 1 keeps the zeros after it
	for b[point] = '.'; nanos%1000 == 0; nanos /= 1000 {
		b = b[:len(b)-3]
	}
	return b
}

var (
	errNoKind   = errors.New("a google.protobuf.Value has none of its fields")
	errInfinite = errors.New("a google.protobuf.Value has a number that JSON can't express")
)

// dynamic appends a Struct, ListValue or Value.
func (w *writer) dynamic(b []byte, m Message) ([]byte, error) {
	if m.plan.isCollection() {
		return w.field(b, m.Field(0))
	}
	for i, s := range m.plan.declared {
		switch f := m.Field(i); {
		case !f.Present():
		case s.kind == protoreflect.EnumKind:
			return append(b, "null"...), nil
		case s.kind == protoreflect.DoubleKind:
			n := f.Value().Float()
			if math.IsNaN(n) || math.IsInf(n, 0) {
				return nil, errInfinite
			}
			b = jsontree.AppendFloat(b, n, 64)
			if end := len(b) - 1; bytes.HasSuffix(b[:end], []byte("e-0")) { // Protobuf's JSON has 1e-7, not 1e-07
				b = append(b[:end-1], b[end])
			}
			return b, nil
		default:
			return w.field(b, f)
		}
	}
	return nil, errNoKind
}
