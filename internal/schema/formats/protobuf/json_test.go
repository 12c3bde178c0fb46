package protobuf

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

const scalarTypes = "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string"

// declare repeats a declaration for each type, with falling numbers.
func declare(first int, declaration, types string) (text string) {
	for i, name := range strings.Fields(types) {
		text += fmt.Sprintf("%s f_%d = %[2]d;\n", strings.ReplaceAll(declaration, "T", name), first-i)
	}
	return text
}

// testSchemas have every kind of field in each syntax.
func testSchemas(t testing.TB) (all []*Schema) {
	const (
		plain = scalarTypes + " float double bytes E M"
		known = "google.protobuf.Timestamp google.protobuf.Duration google.protobuf.Struct google.protobuf.Value google.protobuf.ListValue " +
			"google.protobuf.NullValue google.protobuf.Int64Value google.protobuf.FloatValue google.protobuf.StringValue google.protobuf.BytesValue " +
			"google.protobuf.BoolValue google.protobuf.Any google.type.Date confluent.type.Decimal"
		imports = `import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/struct.proto";
			import "google/protobuf/wrappers.proto"; import "google/protobuf/any.proto"; import "google/type/date.proto";
			import "confluent/type/decimal.proto"; import "confluent/meta.proto";`
		others = `enum E { option allow_alias = true; A = 0; B = 1; ALSO_B = 1; C = -1; } message Other { message Inner { oneof o { M m = 1; } } }`
		oneofs = `oneof one { M a = 901; string b = 3; int32 c = 902; } oneof two { M d = 1; E e = 2; }`
	)
	maps := declare(120, "map<T, int32>", scalarTypes) + declare(140, "map<string, T>", plain)
	for _, text := range []string{
		`syntax = "proto3"; message M {` + declare(20, "T", plain) + declare(40, "optional T", plain) + declare(60, "repeated T", plain) + maps + oneofs +
			`repeated int32 loose = 5000 [packed = false]; int32 renamed = 5001 [json_name = "f_20x"]; }`,
		`syntax = "proto3";` + imports + `message M {` + declare(20, "T", known) + declare(40, "repeated T", known) + declare(60, "map<int32, T>", known) +
			`confluent.type.Decimal price = 70 [(confluent.field_meta) = {params: [{key: "precision", value: "6"}, {key: "scale", value: "2"}]}]; }`,
		`syntax = "proto2"; message M {` + declare(20, "optional T", plain) + declare(60, "repeated T", plain) + maps + oneofs +
			`repeated sint32 tight = 70 [packed = true]; optional int32 seven = 71 [default = 7]; extensions 1000 to 2000;
			optional group Part = 72 { optional M m = 1; required int32 n = 2; } repeated group Parts = 73 { optional string s = 1; } }
			extend M { optional int32 more = 1000; }`,
		`edition = "2023"; option features.message_encoding = DELIMITED; message M {` + declare(20, "T", plain) + declare(60, "repeated T", plain) + maps + oneofs +
			`int32 implicit = 70 [features.field_presence = IMPLICIT]; repeated E loose = 71 [features.repeated_field_encoding = EXPANDED]; }`,
		`syntax = "proto2"; package google.type; message M { optional Date date = 1; }
			message Date { optional int32 year = 1 [default = 2026]; optional int32 month = 2 [default = 3]; optional int32 day = 3 [default = 1]; }`,
	} {
		s, _, err := Parse([]*source.File{{Text: text + others}}, false)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s)
	}
	return all
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// randomBody returns a message that may have fields twice, in any order, and packed or not. Few of them are unknown or of the wrong type.
func randomBody(r *rand.Rand, p *plan, depth int) []byte {
	var o output
	var s *slot
	for range r.IntN(max(1, 8-2*depth)) {
		if len(p.slots) == 0 || r.IntN(40) == 0 {
			o.out = append(protowire.AppendTag(o.out, pick[protowire.Number](r, 1000, 4, 7777), protowire.VarintType), 1)
			continue
		}
		if s == nil || r.IntN(3) > 0 {
			s = pick(r, pick(r, p.declared...), &p.slots[r.IntN(min(3, len(p.slots)))])
		}
		switch {
		case s.message != nil:
			o.write(item{s, s.wire, randomBody(r, s.message, depth+1)})
		case s.wire == protowire.BytesType:
			o.write(item{s, s.wire, []byte(pick(r, "", "", "a", "a", "b", "\x00", "é\"\\\n<\u2028", strings.Repeat("x", 130), pick(r, "c", "d", "\xff\xfe")))})
		case s.list && r.IntN(2) == 0:
			var packed []byte
			for range r.IntN(3) {
				packed = append(packed, randomNumber(r, s)...)
			}
			o.write(item{s, protowire.BytesType, packed})
		default:
			o.write(item{s, s.wire, randomNumber(r, s)})
		}
	}
	return o.out
}

func randomNumber(r *rand.Rand, s *slot) []byte {
	f := pick(r, 0, math.Copysign(0, -1), 1.5, 1e-7, -1e-10, 1e21, 0.1, math.NaN(), math.Inf(-1), r.NormFloat64())
	n := pick(r, 0, 0, 1, 1, 2, 10, 31, -1, -1000, 5e6, maxNanos, maxNanos+1, minTimestamp, minTimestamp-1, maxTimestamp, maxTimestamp+1,
		maxDuration, -maxDuration, -maxDuration-1, 1<<32, math.MinInt64, r.Int64())
	switch {
	case s.kind == protoreflect.FloatKind || s.kind == protoreflect.DoubleKind:
		return s.appendScalar(nil, protoreflect.ValueOfFloat64(f))
	case s.wire == protowire.Fixed32Type:
		return protowire.AppendFixed32(nil, uint32(n))
	case s.wire == protowire.Fixed64Type:
		return protowire.AppendFixed64(nil, uint64(n))
	}
	return pick(r, protowire.AppendVarint(nil, uint64(n)), protowire.AppendVarint(nil, uint64(n)), []byte{0x81, 0})
}

var oddValues = strings.Fields(`null true "true" 0 -0 -0.0 1 "1" 1.0 1e2 1.5 -1 2147483648 18446744073709551615 1e400 "NaN" "" "a" "B" "ALSO_B" "YQ==" {} [] [null]
	[1,"2"] "2026-03-01" "0000-01-01" "1970-01-01T00:00:00Z" "2026-03-01T12:00:00.5+01:00" "1.5s" "-0.001s" "0s" "1h" 1234.567 "12.30" {"seconds":1} {"value":"1"}
	{"1":1,"01":2} {"1":1,"1.0":2,"-5":3} {"b":1e400,"a":[{}],"b":null} {"true":1,"false":2} {"@type":"M"} {"@type":"Other"} {"@type":"Other.Inner","m":{}}`)

// vary prints JSON with its members in another order, some of them twice or in camel case, and a few values replaced.
func vary(r *rand.Rand, v jsontree.Value) string {
	var parts []string
	for _, part := range v.All() {
		if v.Kind() == jsontree.Array {
			parts = append(parts, vary(r, part))
			continue
		}
		if part.Len() == 0 && strings.Contains(`0 false A`, part.Text()) && r.IntN(10) > 0 { // most zeros would only hide the rest
			continue
		}
		for range 1 + r.IntN(30)/29 {
			name := pick(r, part.Key(), strings.ReplaceAll(part.Key(), "_", ""))
			parts = append(parts, string(jsontree.AppendString(nil, name))+":"+vary(r, part))
		}
	}
	if r.IntN(2) == 0 {
		r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	}
	switch {
	case r.IntN(30) == 0:
		return pick(r, oddValues...)
	case v.Kind() == jsontree.Array:
		return "[" + strings.Join(parts, ",") + "]"
	case v.Kind() == jsontree.Object:
		return "{" + strings.Join(parts, ",") + "}"
	}
	return string(v.Append(nil, false))
}

// printed returns a payload as JSON, or nil.
func printed(t *testing.T, s *Schema, payload []byte) []byte {
	got, err := s.ToJSON(payload)
	want, refusal := library{s}.ToJSON(payload)
	ownWords := err != nil && refusal != nil && strings.Contains(refusal.Error(), "google.protobuf.Value") // the library's messages vary on purpose
	if !bytes.Equal(got, want) || (fmt.Sprint(err) != fmt.Sprint(refusal) && !ownWords) {
		t.Fatalf("%x becomes\n%s, %v, and with the library\n%s, %v", payload, got, err, want, refusal)
	}
	return got
}

// encodes reports whether a text is encoded.
func encodes(t *testing.T, s *Schema, text string) bool {
	v, err := jsontree.Parse(text, nil)
	if err != nil {
		return false
	}
	got, err := s.FromJSON(v)
	want, refusal := library{s}.FromJSON(v)
	if !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(refusal) {
		t.Fatalf("%s becomes\n%x, %v, and with the library\n%x, %v", text, got, err, want, refusal)
	}
	return err == nil
}

func TestRandomRecordsAreConvertedAsByTheLibrary(t *testing.T) {
	const rounds = 2000
	for i, s := range testSchemas(t) {
		r, read, written := rand.New(rand.NewPCG(1, uint64(i))), 0, 0
		for range rounds {
			payload := append([]byte{0}, randomBody(r, s.first, 0)...)
			if r.IntN(10) == 0 {
				payload[r.IntN(len(payload))] = byte(r.IntN(256))
			}
			line := printed(t, s, payload)
			if line == nil {
				continue
			}
			v, err := jsontree.Parse(string(line), nil)
			if err != nil { // a decimal can have more digits than a number may
				continue
			}
			encodes(t, s, string(line))
			if read++; encodes(t, s, vary(r, v)) {
				written++
			}
		}
		if t.Log(read, "read,", written, "written"); written < rounds/4 || written == read || read == rounds {
			t.Errorf("schema %d: too few records pass or fail", i)
		}
	}
}

func TestOddValuesAreEncodedAsByTheLibrary(t *testing.T) {
	for _, s := range testSchemas(t) {
		for _, value := range oddValues {
			encodes(t, s, value)
			for _, f := range s.first.declared {
				for _, form := range []string{"%s", "[%s]", `{"1":%s}`} {
					encodes(t, s, "{"+strconv.Quote(f.name)+":"+fmt.Sprintf(form, value)+"}")
				}
			}
		}
	}
}

func FuzzConversions(f *testing.F) {
	schemas, r := testSchemas(f), rand.New(rand.NewPCG(1, 2))
	for i, s := range schemas {
		for range 5 {
			payload := append([]byte{0}, randomBody(r, s.first, 0)...)
			if line, err := s.ToJSON(payload); err == nil {
				f.Add(uint8(i), payload)
				f.Add(uint8(i), line)
			}
		}
	}
	f.Fuzz(func(t *testing.T, i uint8, data []byte) {
		s := schemas[int(i)%len(schemas)]
		printed(t, s, data)
		encodes(t, s, string(data))
	})
}

func TestAReaderUsesItsMemoryAgain(t *testing.T) {
	s, r := testSchemas(t)[0], new(Reader)
	v, err := jsontree.Parse(`{"f_20":4,"f_17":2,"f_10":true,"f_5":"B","f_60":[1,2],"a":{"f_20":30}}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	payload, err := s.FromJSON(v)
	if err != nil {
		t.Fatal(err)
	}
	allocations := testing.AllocsPerRun(10, func() {
		m, err := s.Read(r, payload)
		if err != nil {
			t.Fatal(err)
		}
		named := func(name string) Field { return m.Field(s.first.named(name).of.Index()) }
		sum := named("f_20").Value().Int() + named("a").Value().Message().Field(0).Value().Int()
		sum += int64(named("f_17").Value().Uint()) + named("f_5").Value().Int()
		for v := range named("f_60").Items {
			sum += v.Int()
		}
		if sum != 40 || !named("f_10").Value().Bool() || m.Unknown() {
			t.Errorf("the sum is %d, unknown fields: %v", sum, m.Unknown())
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}
