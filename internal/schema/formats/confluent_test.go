package formats

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/isthmusdata/isthmus/internal/schema"
)

const metaImport = "\nimport \"confluent/meta.proto\";\n"

func TestConfluentsOptionsGetTheirImport(t *testing.T) {
	for _, text := range []string{
		`message M { int32 a = 1 [(confluent.field_meta) = { params: [{ value: "int8", key: "connect.type" }] }]; } // no line break`,
		`message M { int32 confluent = 1 [(.confluent.field_meta).tags = "PII"]; }`,
		`message M { option (confluent.message_meta).doc = "d"; }`,
		`option (confluent.file_meta).doc = "d";`,
		`enum E { option (confluent.enum_meta).doc = "d"; A = 0; }`,
		`enum E { A = 0 [(confluent.enum_value_meta).doc = "d"]; }`,
		`package io.confluent.shop; message M { int32 a = 1 [(confluent.field_meta).doc = "d"]; }`,
	} {
		text = `syntax = "proto3"; ` + text
		checkSpellings(t, schema.Protobuf, text)
		want := text + metaImport
		if strings.Contains(text, "package") {
			want = strings.Replace(want, "(confluent", "(.confluent", 1)
		}
		if got := stored(t, bundle(schema.Protobuf, text), false).Text; got != want {
			t.Errorf("stored as %s", got)
		}
		if parts, _, err := Canonical(bundle(schema.Protobuf, `import "a";`, "a", text), false); err != nil || parts[0].Text != want || parts[1].Text != `import "a";` {
			t.Errorf("as an import: %v, %v", parts, err)
		}
	}
}

func TestTextsThatCompileGetNoImport(t *testing.T) {
	const field = `message M { optional int32 a = 1 [(confluent.field_meta).doc = "d"]; }`
	for _, text := range []string{`import "confluent/meta.proto";` + field, `import "all";` + field, "// " + field} {
		if got := stored(t, bundle(schema.Protobuf, text, "all", `import public "confluent/meta.proto";`), false).Text; got != text {
			t.Errorf("stored as %s", got)
		}
	}
	for text, want := range map[string]string{
		field + "\nmessage N { optional Gone g = 1; }":        "line 2, column 22",
		strings.Replace(field, "field_meta", "other_meta", 1): "unknown extension confluent.other_meta",
	} {
		if _, err := Parse(bundle(schema.Protobuf, text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestDescriptorsKeepTheTextsThatTheirIDsHash(t *testing.T) {
	const text = `message M { optional int32 a = 1 [(confluent.field_meta) = { doc: "d", rules: [{ name: "r", expr: "this > 0" }] }]; }`
	if got := stored(t, bundle(schema.Protobuf, text), true).Text; !strings.Contains(got, "this > 0") {
		t.Errorf("the text loses its rule: %s", got)
	}
	var d descriptorpb.FileDescriptorProto
	must(0, proto.Unmarshal(must(base64.StdEncoding.DecodeString(must(parsed(t, schema.Protobuf, text).Serialized()))), &d))
	for _, want := range []string{`a = 1 [(confluent.field_meta) = {doc: "d"}];`, "a = 1;"} {
		if got := stored(t, bundle(schema.Protobuf, base64.StdEncoding.EncodeToString(must(proto.Marshal(&d)))), false).Text; !strings.Contains(got, want) {
			t.Errorf("with the imports %q: %s", d.Dependency, got)
		}
		d.Dependency = nil
	}
}

func TestAllColumnsOfKafkaConnectInProtobuf(t *testing.T) {
	s := parsed(t, schema.Protobuf, `syntax = "proto3"; package db.public.orders;
		import "confluent/type/decimal.proto"; import "confluent/type/variant.proto"; import "google/type/date.proto";
		import "google/type/timeofday.proto"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
		message Value {
			confluent.type.Decimal price = 1 [(confluent.field_meta) = { params: [{ value: "9", key: "precision" }, { value: "2", key: "scale" }] }];
			google.protobuf.Int32Value stars = 2 [(confluent.field_meta) = { params: [{ value: "int8", key: "connect.type" }] }];
			optional int32 google = 3 [(confluent.field_meta) = { params: [{ value: "int16", key: "connect.type" }] }];
			google.type.Date day = 4; google.type.TimeOfDay time = 5; google.protobuf.Timestamp at = 6; confluent.type.Variant any = 7;
			repeated ConnectDefault1Entry notes = 8;
			oneof by { string card = 9; }
			message ConnectDefault1Entry { string key = 1; string value = 2; }
		}`)
	const line = `{"price":1.50,"stars":3,"google":0,"day":"2026-03-01","time":{"hours":12,"minutes":0,"seconds":0,"nanos":0},"at":"2026-03-01T12:00:00Z",` +
		`"any":{"metadata":"AQAA","value":"AA=="},"notes":[{"key":"k","value":"v"}],"card":"c"}`
	payload := must(s.FromJSON([]byte(line)))
	if got := string(must(s.ToJSON(payload))); got != line || s.Vet(payload) != nil {
		t.Error(got, s.Vet(payload))
	}
	// For a key that is no struct, the converter sends Protobuf's own file.
	checkSpellings(t, schema.Protobuf, `syntax = "proto3"; package google.protobuf; message DoubleValue { double value = 1; } message Int64Value { int64 value = 1; }`)
}

func TestAvroIsStoredAsEveryClientParsesIt(t *testing.T) {
	record := func(name string, types ...string) string {
		for i, kind := range types {
			types[i] = fmt.Sprintf(`{"name":"f%d","type":%s}`, i, kind)
		}
		return `{"type":"record","name":` + name + `,"fields":[` + strings.Join(types, ",") + "]}"
	}
	const enum, far = `{"type":"enum","name":"E","symbols":["A"]}`, `{"type":"enum","name":"E","namespace":"x","symbols":["A"]}`
	for text, want := range map[string]string{
		"// \"a\r\n/* b\n * c */ {\"type\" /**/ : \"int\", \"u\": \"http://x/*\\\"*/\"} // d": `{"type":"int","u":"http://x/*\"*/"}`,

		record(`"R"`, `["null","E"]`, `{"type":"E"}`, enum):             record(`"R"`, `["null",`+enum+"]", `"E"`, `"E"`),
		record(`"R"`, `"x.E"`, record(`"x.S"`, enum)):                   record(`"R"`, far, record(`"S","namespace":"x"`, `"E"`)),
		"[" + record(`"A"`, `"B"`) + "," + record(`"B"`, `["A"]`) + "]": "[" + record(`"A"`, record(`"B"`, `["A"]`)) + `,"B"]`,
		// The moved type needs the type around it.
		record(`"R"`, `"I"`, record(`"O"`, record(`"I"`, `["null","O"]`))): record(`"R"`, record(`"I"`, `["null",`+record(`"O"`, `"I"`)+"]"), `"O"`),
		// An earlier definition comes first, as it did before later ones counted.
		"[" + enum + "," + record(`"x.R"`, `"E"`, enum) + "]": "[" + enum + "," + record(`"R","namespace":"x"`, `"E"`, enum) + "]",
	} {
		checkSpellings(t, schema.Avro, text)
		got := stored(t, bundle(schema.Avro, text), false).Text
		if _, err := avro.Parse(got); got != want || err != nil {
			t.Errorf("%s is stored as\n%s, not\n%s: %v", text, got, want, err)
		}
	}
	for text, want := range map[string]string{
		"/* a\né */ {,":                    "line 2, column 7",
		`"int" /*/`:                        "column 7: expected the end",
		`"int" ` + series(9, `/* ""`, " "): "column 7: expected the end",
		record(`"R"`, `"E"`, enum, enum):   "already defined",
		`["E",` + enum + "]":               `has "E" twice`,
	} {
		if _, err := Parse(bundle(schema.Avro, text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestVerdictsOnOneofsAndImports(t *testing.T) {
	imports := []string{
		"a", `package a; message Box { message Size { optional int32 n = 1; } }`,
		"b", `package b.v2; message Box { message Size { optional int64 n = 1; } } message Size { optional int32 n = 1; }`,
		"c", `package c; message Box { message Size { optional string n = 1; } }`,
	}
	parse := func(fields string) *Schema {
		return must(Parse(bundle(schema.Protobuf, `syntax = "proto3"; import "a"; import "b"; import "c"; message M {`+fields+"}", imports...)))
	}
	const pay, size = `oneof pay { string card = 1; bool cash = 2; }`, `a.Box.Size s = 1;`
	for _, c := range []struct{ writer, reader, conflict string }{
		{pay, `oneof pay { string card = 1; } bool cash = 2;`, ""},
		{pay, `oneof pay { string card = 1; } oneof other { bool cash = 2; }`, ""},
		{pay, `oneof by { string card = 1; bool cash = 2; }`, ""},
		{pay, `oneof by { string card = 1; } reserved 2;`, ""},
		{pay, ``, ""},
		{pay, `oneof pay { string card = 1; } double cash = 2;`, "can't be read"},
		{pay, `oneof by { string card = 1; }`, "this choice"},
		{pay, `string card = 1;`, "this choice"},
		{pay, `oneof pay { string iban = 3; }`, "this choice"},
		{size, `b.v2.Box.Size s = 1;`, ""},
		{size, `b.v2.Size s = 1;`, "can't be read as b.v2.Size"},
		{size, `c.Box.Size s = 1;`, "int32 can't be read as string"},
	} {
		reader, writer := parse(c.reader), parse(c.writer)
		if found := conflicts(reader, writer); (found == nil) != (c.conflict == "") || !strings.Contains(fmt.Sprint(found), c.conflict) || Breaks(writer, reader) == nil {
			t.Errorf("%s reads %s: conflicts %q, breaks %q", c.reader, c.writer, found, Breaks(writer, reader))
		}
	}
}

func TestVerdictsOnWhatIsUnevaluated(t *testing.T) {
	parse := func(keywords string) *Schema {
		return parsed(t, schema.JSON, `{"$schema":"https://json-schema.org/draft/2020-12/schema",`+strings.ReplaceAll(keywords, "B", `{"type":"boolean"}`)+"}")
	}
	const items, members = `"unevaluatedItems":B`, `"unevaluatedProperties":B`
	reads := [][2]string{
		{items, items + `,"prefixItems":[B]`}, {items + `,"prefixItems":[B]`, items}, {items, `"items":B`}, {`"items":B`, items},
		{members, members + `,"properties":{"a":B}`}, {members + `,"properties":{"a":B}`, members},
	}
	for i, c := range slices.Concat(reads, [][2]string{
		{items, items + `,"prefixItems":[{}]`}, {items + `,"prefixItems":[{"type":"null"}]`, items},
		{`"items":B`, items + `,"contains":{}`}, {`"items":B`, items + `,"allOf":[{"prefixItems":[{}]}]`}, {members, members + `,"properties":{"a":{}}`},
	}) {
		if found := conflicts(parse(c[0]), parse(c[1])); (found == nil) != (i < len(reads)) {
			t.Errorf("%s reads %s: %q", c[0], c[1], found)
		}
	}
}
