package formats

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// importing parses a text that refers to one file.
func importing(kind, text, name, imported string) *Schema {
	b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}}
	if name != "" {
		b.Schema.References, b.Imports = []*schemapb.Reference{{Name: name, Id: 7}}, []*schemapb.Schema{{Id: 7, Type: kind, Text: imported}}
	}
	return must(Parse(b))
}

// filtered returns a value after a filter as JSON, and the texts of its schema on one line.
func filtered(t *testing.T, s *Schema, paths, value string) (_ Derived, passed, texts string) {
	t.Helper()
	payload := must(s.FromJSON([]byte(value)))
	must(0, s.Vet(payload))
	d := must(s.Derive([]*field.Selection{selection(paths)}, s.IsPart(payload)))
	if _, _, err := Canonical(d.Schema.Bundle(), false); err != nil {
		t.Errorf("the leader would refuse the schema: %v", err)
	}
	out := must(s.Select(nil, payload, selection(paths), testHash, d.Layout))
	must(0, d.Schema.Vet(out))
	for _, part := range append(d.Schema.Bundle().GetImports(), d.Schema.Bundle().GetSchema()) {
		texts += strings.Join(strings.Fields(part.GetText()), " ") + " "
	}
	return d, string(must(d.Schema.ToJSON(out))), texts
}

func TestDerivedAvroSchemas(t *testing.T) {
	const address = `{"type":"record","name":"x.A","fields":[{"name":"city","type":"string"},{"name":"zip","type":"int"}]}`
	for _, c := range []struct{ fields, paths, value, want, text string }{
		{`{"name":"a","type":["int","null"]},{"name":"b","type":"null"}`, "c", `{"a":1,"b":null}`, `{"a":null,"b":null}`, ""},
		{`{"name":"a","type":["null","int"],"default":null},{"name":"b","type":"int"}`, "b", `{"a":1,"b":2}`, `{"a":null,"b":2}`, ""},
		{`{"name":"a","type":"int"}`, "*", `{"a":1}`, `{"a":1}`, ""},
		{`{"name":"a","type":"int","default":5,"doc":"d"}`, "c", `{"a":1}`, `{"a":null}`, `{"name":"a","type":["null","int"],"default":null,"doc":"d"}`},
		{`{"name":"a","type":["int","string"]}`, "c", `{"a":"s"}`, `{"a":null}`, `"type":["null","int","string"],"default":null`},
		{
			`{"name":"a","type":[{"type":"string","connect.default":"PAID"},"null"],"default":"PAID"}`, "c", `{"a":"s"}`, `{"a":null}`,
			`{"name":"a","type":[{"type":"string"},"null"]}`,
		},
		{
			`{"name":"a","type":"x.A","default":{"city":"Ulm","zip":1}},{"name":"b","type":{"type":"map","values":["int","x.A"]},"default":{}}`, "a.city b.*",
			`{"a":{"city":"Oslo","zip":1},"b":{"k":{"city":"Rome","zip":2},"n":3}}`, `{"a":{"city":"Oslo","zip":null},"b":{"k":{"city":"Rome","zip":2},"n":3}}`,
			`{"name":"zip","type":["null","int"],"default":null}]} {"type":"record","name":"R","fields":[{"name":"a","type":"x.A"},` +
				`{"name":"b","type":{"type":"map","values":["int","x.A"]},"default":{}}]}`,
		},
		{
			`{"name":"a","type":["int","string"]},{"name":"next","type":["null","R"]}`, "next.*", `{"a":1,"next":{"a":"s","next":{"a":2,"next":null}}}`,
			`{"a":null,"next":{"a":"s","next":{"a":2,"next":null}}}`, `["null","int","string"]`,
		},
		{
			`{"name":"a","type":"E"},{"name":"b","type":{"type":"enum","name":"E","symbols":["X","Y"]}}`, "b", `{"a":"Y","b":"Y"}`, `{"a":null,"b":"Y"}`,
			`["null",{"type":"enum","name":"E","symbols":["X","Y"]}],"default":null},{"name":"b","type":"E"}`,
		},
	} {
		s := importing(schema.Avro, `{"type":"record","name":"R","fields":[`+c.fields+`]}`, "x.A", address)
		d, got, texts := filtered(t, s, c.paths, c.value)
		if stays := d.Layout == nil && d.Schema == s; got != c.want || stays != (c.text == "") || !strings.Contains(texts, c.text) {
			t.Errorf("%s with %q: %s in %s", c.fields, c.paths, got, texts)
		}
	}
}

func TestDerivedProtobufSchemas(t *testing.T) {
	const (
		proto3  = `syntax = "proto3"; `
		address = proto3 + `package x; message A { string city = 1; int32 zip = 2; } message Unused { int32 n = 1; }`
	)
	for _, c := range []struct{ text, paths, value, want, has string }{
		{proto3 + `message M { int32 a = 1; map<string, int32> m = 2; }`, "a m.k", `{"m":{"k":1,"l":2}}`, `{"a":0,"m":{"k":1}}`, ""},
		{
			proto3 + "message M {\n// Of b.\nint32 b = 2;\n// Of a.\nint32 a = 1; oneof o { int32 c = 3; P d = 4; } } message P { string ssn = 1; }", "a", `{"a":1,"b":2,"c":3}`,
			`{"a":1}`, `message M { // Of a. int32 a = 1; reserved 2; reserved 3; reserved 4; } message P { reserved 1; }`,
		},
		{
			proto3 + `import "a.proto"; message M { x.A home = 1; map<string, x.A> old = 2; }`, "home.city old.*", `{"home":{"zip":5},"old":{"k":{"city":"Ulm"},"l":{}}}`,
			`{"home":{"city":""},"old":{"k":{"city":"Ulm","zip":0},"l":{"city":"","zip":0}}}`, `message A { string city = 1; optional int32 zip = 2; } message Unused { int32 n = 1; }`,
		},
		{
			`syntax = "proto2"; message M { required P a = 1; required P b = 2; } message P { required int32 n = 1; required int32 o = 2; }`, "a.n b.o",
			`{"a":{"n":1,"o":2},"b":{"n":3,"o":4}}`, `{"a":{"n":1},"b":{"o":4}}`, `optional int32 n = 1; optional int32 o = 2;`,
		},
		{
			`edition = "2023"; option features.field_presence = IMPLICIT; message M { P a = 1; P b = 2; } message P { int32 n = 1; int32 o = 2; }`, "a.n b.*",
			`{"a":{"o":2},"b":{}}`, `{"a":{"n":0},"b":{"n":0,"o":0}}`, `EXPLICIT`,
		},
		{
			proto3 + `message M { map<string, int32> m = 1; message Inner { int32 a = 1; int32 b = 2; } }`, "a", `{"@type":"M.Inner","a":1,"b":2}`,
			`{"@type":"M.Inner","a":1}`, `message M { reserved 1; message Inner { int32 a = 1; reserved 2; } }`,
		},
		{
			proto3 + `message M { map<string, int32> m = 1; message Inner { int32 a = 1; int32 b = 2; } }`, "a m.*", `{"@type":"M.Inner","a":1,"b":2}`,
			`{"@type":"M.Inner","a":1}`, `reserved 2; } map<string, int32> m = 1; }`,
		},
		{
			proto3 + `import "google/type/money.proto"; message M { google.type.Money net = 1; map<int32, google.type.Money> tax = 2; }`, "net.currency_code tax.1.units",
			`{"net":{"currency_code":"EUR","units":9},"tax":{"1":{"nanos":5}}}`, `{"net":{"currency_code":"EUR"},"tax":{"1":{"units":0}}}`,
			`message google_type_Money { optional string currency_code = 1; optional int64 units = 2; reserved 3; }`,
		},
		{
			proto3 + `import "google/type/datetime.proto"; message M { google.type.DateTime at = 1; }`, "at.year at.utc_offset at.time_zone.id",
			`{"at":{"year":2027,"day":8,"time_zone":{"id":"UTC","version":"1"}}}`, `{"at":{"year":2027,"time_zone":{"id":"UTC"}}}`, `.isthmus.filtered1.google_type_TimeZone time_zone = 9;`,
		},
		{
			proto3 + `import "confluent/meta.proto"; message M { int32 a = 1 [(confluent.field_meta) = {doc: "kept"}]; int32 b = 2; }`, "a", `{"a":1,"b":2}`, `{"a":1}`, `"kept"`,
		},
	} {
		s := importing(schema.Protobuf, c.text, "a.proto", address)
		d, got, texts := filtered(t, s, c.paths, c.value)
		if got != c.want || (d.Layout == nil) != (c.has == "") || !strings.Contains(texts, c.has) {
			t.Errorf("%s with %q: %s in %s", c.text, c.paths, got, texts)
		}
		if _, again, _ := filtered(t, d.Schema, c.paths, got); again != got { // as in a mirror of the mirror
			t.Errorf("%s with %q twice: %s", c.text, c.paths, again)
		}
	}
}

func TestDerivingIsBounded(t *testing.T) {
	var fields, paths []string
	for i := range 1500 {
		fields, paths = append(fields, fmt.Sprintf(`{"name":"f%d","type":["null","R"]}`, i)), append(paths, fmt.Sprintf("f%d.f0", i))
	}
	s := importing(schema.Avro, `{"type":"record","name":"R","fields":[`+strings.Join(fields, ",")+`]}`, "", "")
	if _, err := s.Derive([]*field.Selection{selection(strings.Join(paths, " "))}, false); !strings.Contains(fmt.Sprint(err), "name fewer paths") {
		t.Error(err)
	}
}
