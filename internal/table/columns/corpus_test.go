package columns

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// These functions make schemas and records byte by byte, so that they include what no encoder writes. Any change here changes the golden files.

// origin is a schema, and returns its records without their tags.
type origin struct {
	schema *schemapb.Schema
	next   func() []byte
}

// fewNames makes schemas share fields, also with the columns in chosen.
var fewNames = []string{"a", "b", "f", "n", "at", "day", "sum", "value", "Long"}

func (g *generator) seldom() bool { return g.IntN(25) == 0 }

func (g *generator) whole() int64 {
	if g.IntN(4) > 0 {
		return pick[int64](g, 0, 0, 1, -1, 7, 300, 86_400_000, math.MinInt32)
	}
	return pick[int64](g, math.MaxInt32, 1<<31, 1_800_000_000_000, 1<<53+1, math.MaxInt64, math.MinInt64, int64(g.Uint64())>>g.IntN(64))
}

func (g *generator) fraction() float64 {
	return pick(g, 0, math.Copysign(0, -1), 1, 0.1, -12.25, 1e21, 1e300, math.NaN(), math.Inf(-1), g.Float64())
}

func (g *generator) words() string {
	if g.seldom() {
		return "\xff"
	}
	return pick(g, "", "", "a", "b", "é\"<\n", "7", "1.5", "true", "2027-01-31", "2027-01-31T01:02:03.5Z", "aGk=", strings.Repeat("long ", 30))
}

func (g *generator) unscaled() []byte {
	return []byte(pick(g, "", "\x00", "\x7b", "\x85", "\x00\x80", "\x27\x10", "\x80\x00\x00\x00\x00\x00\x00\x00", "\x00\xff\xff\xff\xff\xff\xff\xff\xff",
		"\xf1234567890123", strings.Repeat("\x7f", 17), strings.Repeat("\xff", 70)))
}

// damaged returns some records with a fault.
func (g *generator) damaged(b []byte) []byte {
	if len(b) == 0 || g.IntN(6) > 0 {
		return b
	}
	switch at := g.IntN(len(b)); g.IntN(4) {
	case 0:
		return b[:at]
	case 1:
		return slices.Insert(b, at, pick[byte](g, 0, 1, 0x80, 0xff, '"', ','))
	case 2:
		return append(b, 0)
	default:
		b[at] = byte(g.Uint32())
		return b
	}
}

func (g *generator) jsonOrigin() origin {
	text := `{"title":"T","properties":{"a":{"type":"integer"},"b":{"type":"array","items":{"type":"number"}},"n":{"type":"object","additionalProperties":{"type":"string"}}}}`
	kinds := map[string]int{} // a field mostly keeps its kind
	var value func(path string, kind int) string
	space := func() string { return pick(g, "", "", "", "", " ", "\r\n\t") }
	value = func(path string, kind int) string {
		var parts []string
		part := func(path string) string {
			if _, known := kinds[path]; !known {
				kinds[path] = g.IntN(10)
			}
			if g.IntN(12) == 0 {
				return space() + value(path, g.IntN(11)) + space()
			}
			return space() + value(path, kinds[path]) + space()
		}
		switch deep := strings.Count(path, ".") > 3; {
		case kind < 2 && !deep:
			for _, i := range g.Perm(len(fewNames))[:g.IntN(5)] {
				name := fewNames[i]
				if g.seldom() {
					name = pick(g, "a", `\u0061`, "", "12345", `\ud800`, "kafka_error")
				}
				parts = append(parts, space()+`"`+name+`"`+space()+":"+part(path+"."+name))
			}
			return "{" + strings.Join(parts, ",") + space() + "}"
		case kind == 2 && !deep:
			for range g.IntN(4) {
				parts = append(parts, fmt.Sprintf(`"%d":%s`, g.IntN(9), part(path+".*")))
			}
			return "{" + strings.Join(parts, ",") + "}"
		case kind == 3 && !deep:
			for range g.IntN(4) {
				parts = append(parts, part(path+".*"))
			}
			return "[" + strings.Join(parts, ",") + space() + "]"
		case kind < 6:
			return fmt.Sprint(g.whole())
		case kind == 6:
			return pick(g, "-0", "0.0", "-0.0", "1.50", "3.0", "1E2", "1e-2", "0.1", "0.10000000000000001", "0.12345678901234567891", "1e999", "1800000000.5", "999999999999999999",
				"9223372036854775808", "-9223372036854775809", strings.Repeat("9", 40), fmt.Sprintf("%.*f", g.IntN(18), g.Float64()*1000))
		case kind == 7:
			return pick(g, "true", "false")
		case kind == 10:
			return "null"
		}
		return `"` + pick(g, "", "a", "é", `\"\\\/\b\f\n\r\t`, `\\`, `\u00e9\u0000`, `\ud83d\ude00`, `\ud83d\u0061`, `\ude00x`, "7", "007", " 7", "7 ", "-", "1.5", "1e2", "true", "[1]",
			"2027-01-31", "2027-01-31 01:02", "aGk=", `\u0037`) + `"`
	}
	return origin{&schemapb.Schema{Type: schema.JSON, Text: text}, func() []byte {
		if g.seldom() {
			return []byte(pick(g, "", "\ufeff{}", value("", g.IntN(11))))
		}
		return []byte(space() + value("", 0) + space())
	}}
}

// avroWriter appends a value of some type. depth ends values that contain themselves.
type avroWriter func(b []byte, depth int) []byte

func (g *generator) avroOrigin() origin {
	text, write := g.rawAvro(pick(g, 0, 0, 0, 0, 0, 0, 0, 5, 5, g.IntN(20)), 0)
	return origin{&schemapb.Schema{Type: schema.Avro, Text: text}, func() []byte { return write(nil, 0) }}
}

// varint seldom uses more bytes than it needs.
func (g *generator) varint(b []byte, n int64) []byte {
	if b = binary.AppendVarint(b, n); g.IntN(60) == 0 {
		b[len(b)-1] |= 0x80
		b = append(append(b, strings.Repeat("\x80", g.IntN(5))...), 0)
	}
	return b
}

func (g *generator) sized(b, content []byte) []byte {
	return append(g.varint(b, int64(len(content))), content...)
}

func (g *generator) rawAvro(kind, level int) (string, avroWriter) {
	inner := func(from int) (string, avroWriter) {
		if level >= 3 {
			from = 8
		}
		return g.rawAvro(from+g.IntN(20-from), level+1)
	}
	switch {
	case kind < 2:
		g.named++
		name, self := fmt.Sprint("s", g.named, ".", pick(g, "R", "S", "Long")), new(avroWriter)
		var fields []string
		var writers []avroWriter
		for _, i := range g.Perm(len(fewNames))[:pick(g, 0, 1, 2, 3, 3, 4, 5, 6)] {
			text, write := inner(0)
			switch g.IntN(16) {
			case 0:
				text, write = `["null","`+name+`"]`, func(b []byte, depth int) []byte {
					if depth > 3 || g.IntN(2) == 0 {
						return append(b, 0)
					}
					return (*self)(append(b, 2), depth+1)
				}
			case 1:
				text += pick(g, `,"logicalType":"date"`, `,"logicalType":"timestamp-millis"`, `,"logicalType":"decimal","precision":4,"scale":2`, `,"default":7`)
			}
			fields, writers = append(fields, fewNames[i], text), append(writers, write)
		}
		*self = func(b []byte, depth int) []byte {
			for _, write := range writers {
				b = write(b, depth)
			}
			return b
		}
		return recordOf(name, fields...), *self
	case kind < 5:
		text, write := inner(0)
		return fmt.Sprintf(`{"type":%s:%s}`, either(kind == 4, `"map","values"`, `"array","items"`), text), func(b []byte, depth int) []byte {
			for range pick(g, 0, 1, 1, 2) {
				var block []byte
				n := int64(1 + g.IntN(3))
				for range n {
					if kind == 4 {
						block = g.sized(block, []byte(g.words()))
					}
					block = write(block, depth+1)
				}
				if g.IntN(4) == 0 {
					b = g.varint(g.varint(b, -n), pick(g, int64(len(block)), int64(len(block)), -1))
				} else {
					b = g.varint(b, n)
				}
				b = append(b, block...)
			}
			return g.varint(b, 0)
		}
	case kind < 8:
		texts, writers := []string{`"null"`}, []avroWriter{func(b []byte, _ int) []byte { return b }}
		for _, kinds := range [][]int{{0}, {0}, {2}, {4}, {8}, {9}, {10}, {11, 12}, {13}, {14}, {15}, {16}, {17}} {
			if g.IntN(either(kind == 5, 4, 12)) == 0 && (level < 3 || kinds[0] >= 8) {
				text, write := g.rawAvro(pick(g, kinds...), level+1)
				at := g.IntN(len(texts) + 1)
				texts, writers = slices.Insert(texts, at, text), slices.Insert(writers, at, write)
			}
		}
		if at := slices.Index(texts, `"null"`); len(texts) > 1 && g.IntN(4) == 0 {
			texts, writers = slices.Delete(texts, at, at+1), slices.Delete(writers, at, at+1)
		}
		return "[" + strings.Join(texts, ",") + "]", func(b []byte, depth int) []byte {
			i := g.IntN(len(writers))
			return writers[i](g.varint(b, int64(i)), depth)
		}
	}
	text, write := g.rawPrimitive(kind)
	return text, func(b []byte, _ int) []byte { return write(b) }
}

func either[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func (g *generator) rawPrimitive(kind int) (string, func([]byte) []byte) {
	logical := func(base string, names ...string) string {
		if g.IntN(2) == 0 {
			return `"` + base + `"`
		}
		return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, base, pick(g, append(names, "other", "date")...))
	}
	g.named++
	switch kind {
	case 8:
		return `"boolean"`, func(b []byte) []byte { return append(b, pick[byte](g, 0, 0, 1, 1, 2)) }
	case 9:
		return logical("int", "date", "time-millis"), func(b []byte) []byte { return g.varint(b, either(g.seldom(), 1<<31, int64(int32(g.whole())))) }
	case 10, 18:
		return logical("long", "time-micros", "timestamp-millis", "timestamp-micros", "timestamp-nanos", "local-timestamp-millis", "local-timestamp-micros", "local-timestamp-nanos"),
			func(b []byte) []byte { return g.varint(b, g.whole()) }
	case 11:
		return `"float"`, func(b []byte) []byte {
			return binary.LittleEndian.AppendUint32(b, math.Float32bits(float32(g.fraction())))
		}
	case 12:
		return `"double"`, func(b []byte) []byte { return binary.LittleEndian.AppendUint64(b, math.Float64bits(g.fraction())) }
	case 14:
		if g.IntN(5) == 0 {
			return `{"type":"bytes","logicalType":"big-decimal"}`, func(b []byte) []byte {
				return g.sized(b, g.damaged(g.varint(g.sized(nil, g.unscaled()), pick[int64](g, 0, 2, 2, -3, 40, 1<<14+1))))
			}
		}
		return pick(g, `"bytes"`, `"bytes"`, money(6, 2), money(18, 0), money(20, 2), money(38, 10), money(50, 3), money(2, 3)),
			func(b []byte) []byte { return g.sized(b, pick(g, g.unscaled(), []byte(g.words()))) }
	case 15:
		return fmt.Sprintf(`{"type":"enum","name":"E%d","symbols":["A","B","true"],"default":"B"}`, g.named),
			func(b []byte) []byte { return g.varint(b, int64(g.IntN(either(g.seldom(), 4, 3)))) }
	case 16, 17:
		size := pick(g, 0, 2, 8, 12, 12, 16, 16)
		return fmt.Sprintf(`{"type":"fixed","name":"F%d","size":%d,"precision":%d,"scale":2,"logicalType":%q}`, g.named, size, pick(g, 4, 20), pick(g, "", "uuid", "duration", "decimal")),
			func(b []byte) []byte {
				padded := append(slices.Repeat([]byte{pick[byte](g, 0, 0xff)}, size), g.unscaled()...)
				return append(b, padded[len(padded)-size:]...)
			}
	}
	return logical("string", "uuid"), func(b []byte) []byte { return g.sized(b, []byte(g.words())) }
}

var protoScalars = strings.Fields("int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string string float double bytes E")

func (g *generator) protobufOrigin() origin {
	old := g.IntN(3) == 0
	text := fmt.Sprintf(`syntax = %q; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
		import "google/protobuf/duration.proto"; import "confluent/type/decimal.proto"; enum E { A = %d; B = 1; %s = 7; }`,
		either(old, "proto2", "proto3"), either(old && g.seldom(), 2, 0), strings.Repeat("C", pick(g, 1, maxSymbol+1)))
	for _, name := range []string{"M", "N", "O"} {
		var fields, oneof string
		numbers := g.Perm(12)
		for k, i := range g.Perm(len(fewNames))[:pick(g, 0, 2, 3, 4, 5, 7, 7)] {
			kind, number := pick(g, protoScalars...), either(g.seldom(), 2000, 1)+numbers[k]
			if g.IntN(3) == 0 {
				kind = pick(g, "M", "N", "N", "O", "O", "O", "confluent.type.Decimal", "google.protobuf."+pick(g, "Timestamp", "Timestamp", "Duration", "Struct", "UInt64Value", "StringValue", "FloatValue", "BytesValue"))
			}
			field := fmt.Sprintf("%s %s = %d", kind, fewNames[i], number)
			switch choice := g.IntN(12); {
			case choice < 2:
				oneof += field + "; "
			case choice < 4:
				fields += "repeated " + field + "; "
			case choice == 4:
				fields += fmt.Sprintf("map<%s, %s> %s = %d; ", pick(g, "string", "string", "sint32", "uint64", "bool"), kind, fewNames[i], number)
			case choice == 5 && old:
				fields += fmt.Sprintf("%s group G%d = %d { optional int32 a = 1 [default = 5]; repeated string b = 2; } ", pick(g, "optional", "repeated"), k, number)
			case choice == 6 && old && slices.Contains(protoScalars, kind):
				fields += "required " + field + "; "
			default:
				fields += either(old || choice == 7, "optional ", "") + field + "; "
			}
		}
		text += fmt.Sprintf("\nmessage %s { %s%s}", name, fields, either(oneof == "", "", "oneof o { "+oneof+"} "))
	}
	s := &schemapb.Schema{Type: schema.Protobuf, Text: text}
	parsed, err := formats.Parse(&schemapb.Bundle{Schema: s})
	return origin{s, func() []byte {
		indexes := []byte(pick(g, "\x00", "\x00", "\x00", "\x00", "\x02\x02"))
		if err != nil {
			return indexes
		}
		m, _, _ := parsed.Message(indexes)
		return g.message(indexes, m, 0)
	}}
}

// message writes fields in any order and any number of times.
func (g *generator) message(b []byte, m protoreflect.MessageDescriptor, depth int) []byte {
	for _, i := range append(g.Perm(m.Fields().Len()), g.Perm(m.Fields().Len())[:pick(g, 0, 0, m.Fields().Len()/2)]...) {
		f := m.Fields().Get(i)
		if f.Cardinality() != protoreflect.Required && (g.IntN(4) == 0 || (f.Message() != nil && g.IntN(5) < depth)) {
			continue
		}
		for range either(f.Cardinality() == protoreflect.Repeated, 1+g.IntN(3), 1) {
			wire, value := g.protoValue(f, depth)
			if f.IsList() && wire != protowire.BytesType && wire != protowire.StartGroupType && g.IntN(2) == 0 {
				_, more := g.protoValue(f, depth)
				wire, value = protowire.BytesType, protowire.AppendBytes(nil, pick(g, nil, value, append(more, value...)))
			}
			b = append(protowire.AppendTag(b, f.Number(), wire), value...)
		}
	}
	if g.IntN(40) == 0 {
		b = append(b, pick(g, "\xa0\x06\x01", "\xa2\x06\x01x", "\xa3\x06\x08\x01\xa4\x06")...) // the field 100
	}
	return b
}

func (g *generator) protoValue(f protoreflect.FieldDescriptor, depth int) (protowire.Type, []byte) {
	switch f.Kind() {
	case protoreflect.GroupKind:
		return protowire.StartGroupType, protowire.AppendTag(g.message(nil, f.Message(), depth+1), f.Number(), protowire.EndGroupType)
	case protoreflect.MessageKind:
		return protowire.BytesType, protowire.AppendBytes(nil, g.message(nil, f.Message(), depth+1))
	case protoreflect.StringKind:
		return protowire.BytesType, protowire.AppendString(nil, cmp.Or(g.words(), pick(g, "", "k")))
	case protoreflect.BytesKind:
		return protowire.BytesType, protowire.AppendBytes(nil, pick(g, g.unscaled(), []byte(g.words())))
	case protoreflect.FloatKind:
		return protowire.Fixed32Type, protowire.AppendFixed32(nil, math.Float32bits(float32(g.fraction())))
	case protoreflect.DoubleKind:
		return protowire.Fixed64Type, protowire.AppendFixed64(nil, math.Float64bits(g.fraction()))
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind:
		return protowire.Fixed32Type, protowire.AppendFixed32(nil, uint32(g.whole()))
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind:
		return protowire.Fixed64Type, protowire.AppendFixed64(nil, uint64(g.whole()))
	}
	return protowire.VarintType, protowire.AppendVarint(nil, uint64(g.whole()))
}
