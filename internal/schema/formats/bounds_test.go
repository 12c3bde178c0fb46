package formats

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// series repeats a text with @ as 1 to n, and with ~ as one less.
func series(n int, text, separator string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(text, "@", fmt.Sprint(i+1)), "~", fmt.Sprint(i))
	}
	return strings.Join(parts, separator)
}

func allocatesAtMost(t *testing.T, mib uint64, f func()) {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	used := (after.TotalAlloc - before.TotalAlloc) >> 20
	if t.Logf("%d MiB", used); used > mib {
		t.Errorf("allocated more than %d MiB", mib)
	}
}

// flat takes the references from a bundle's imports.
func flat(b *schemapb.Bundle) *schemapb.Bundle {
	for _, s := range b.Imports {
		s.References = nil
	}
	return b
}

// wide returns a Protobuf text that imports n files with one message each.
func wide(n int, text string) *schemapb.Bundle {
	imports := strings.Split(series(n, "f@|package shop; message M@ { optional int32 n = 1; }", "|"), "|")
	return flat(bundle(schema.Protobuf, series(n, `import "f@";`, "\n")+text, imports...))
}

func TestAMessageMayHaveAFieldForEachOfTheMostImports(t *testing.T) {
	parts, root, err := Canonical(wide(schema.MaxReferences, "message All {"+series(schema.MaxReferences, "optional shop.M@ f@ = @;", "\n")+"}"), true)
	if err != nil || len(parts) != schema.MaxReferences+1 || len(root.Fields()) != 2*schema.MaxReferences {
		t.Fatal(len(parts), err)
	}
}

// diamonds returns a Protobuf text with 2^n paths of public imports to the message A.
func diamonds(n int, text string) *schemapb.Bundle {
	files := series(n, `a@|import public "a~"; import public "b~";|b@|import public "a~"; import public "b~";`, "|")
	return bundle(schema.Protobuf, fmt.Sprintf(`import "a%d"; %s`, n, text), strings.Split(`a0|message A {}|b0|message B {}|`+files, "|")...)
}

func TestManyImportsMayShareAFileOfPublicImports(t *testing.T) {
	files := series(12, "t@|message T@ {}|", "") + "common|" + series(12, `import public "t@";`, "") + series(60, `|e@|import public "common";`, "")
	text := series(60, `import "e@";`, "\n") + series(500, "message M@ { optional T12 t = 1; }", "\n")
	if _, _, err := Canonical(bundle(schema.Protobuf, text, strings.Split(files, "|")...), false); err != nil {
		t.Error(err)
	}
}

func TestOnlyAStoredSchemaMayExceedTheLimitOfSearches(t *testing.T) {
	b, guid := diamonds(10, series(2000, "message M@ {}", "\n")), make([]byte, len(schema.GUID{}))
	for _, c := range []struct {
		id     int32
		guid   []byte
		parses bool
	}{{schema.FirstID, guid, true}, {schema.FirstID, nil, false}, {1, guid, false}} {
		b.Schema.Id, b.Schema.Guid = c.id, c.guid
		if _, err := Parse(b); (err == nil) != c.parses {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestCostlySchemasAreRefused(t *testing.T) {
	repeat := strings.Repeat
	circle, dangling := bundle("", `"int"`, "a", `"int"`), bundle("", `"int"`, "a", `"int"`)
	circle.Imports[0].References, dangling.Imports = circle.Schema.References, nil
	for want, b := range map[string]*schemapb.Bundle{
		"is empty":                 nil,
		`"a" leads back`:           circle,
		"doesn't exist":            dangling,
		"no type of schema":        bundle("XML", "<a/>"),
		"more than 250 schemas":    flat(bundle("", `"int"`, strings.Fields(series(251, `r@ "int"`, " "))...)),
		"references together":      bundle("", `"int"`, strings.Fields(series(150, `r@ "int"`, " "))...),
		"paths of public":          diamonds(40, "message M { optional Gone g = 1; }"),
		"for its 250 imports":      wide(250, series(3000, "message N@ { optional shop.M1 m = 1; }", "\n")),
		"the limit is":             bundle("", repeat(" ", schema.MaxBytes)+`"int"`),
		"column 201: it is nested": bundle("", repeat("[", 1<<20)),
		"line 33: it is nested":    bundle(schema.Protobuf, repeat("message M {\n", 20_000)),
		"line 1: it is nested":     bundle(schema.Protobuf, "option "+repeat("(a).", 20_000)),
		"words and signs":          bundle(schema.Protobuf, repeat(";\n", 400_000)),
		"add line breaks":          bundle(schema.Protobuf, repeat("; ", 90_000)),
		"fields and oneofs":        bundle(schema.Protobuf, "message M {"+series(4001, "optional M f@ = @;", "\n")),
		"a full name":              bundle(schema.Protobuf, repeat("message "+repeat("M", 200)+"{", 5)),
		"descriptors have more":    bundle(schema.Protobuf, base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{0x22, 0}, 300_000))),
		"subschemas":               bundle(schema.JSON, `{"allOf":[`+series(40_000, "{}", ",")+`]}`),
		"patterns are too large":   bundle(schema.JSON, `{"allOf":[`+series(2000, `{"pattern":"@.{1000}"}`, ",")+`]}`),
		"at #/pattern":             bundle(schema.JSON, `{"pattern":"`+repeat(`\\pL`, 20_000)+`"}`),
		"200 levels":               bundle(schema.JSON, `{"$defs":{"0":{},`+series(9000, `"@":{"$ref":"#/$defs/~"}`, ",")+`}}`),
	} {
		t.Run(want, func(t *testing.T) {
			allocatesAtMost(t, 100, func() {
				if _, _, err := Canonical(b, false); schema.CodeOf(err) == 0 || !strings.Contains(err.Error(), want) || len(err.Error()) > 500 {
					t.Errorf("got %.600v", err)
				}
			})
		})
	}
}

// doubling returns a schema with 2^50 paths to its leaf.
func doubling(kind, leaf string) string {
	switch kind {
	case schema.Avro:
		text := `{"type":"record","name":"R0","fields":[{"name":"leaf","type":"` + leaf + `"}]}`
		for i := range 50 {
			text = fmt.Sprintf(`{"type":"record","name":"R%d","fields":[{"name":"a","type":%s,"default":{}},{"name":"b","type":"R%d","default":{}}]}`, i+1, text, i)
		}
		return text
	case schema.Protobuf:
		return series(50, "message M~ { optional M@ a = 1; optional M@ b = 2; }", "\n") + "message M50 { optional " + leaf + " leaf = 1; }"
	}
	return `{"$ref":"#/$defs/50","$defs":{"0":{"properties":{"leaf":{"type":"` + leaf + `"}}},` +
		series(50, `"@":{"properties":{"a":{"$ref":"#/$defs/~"},"b":{"$ref":"#/$defs/~"}}}`, ",") + "}}"
}

func TestChangesBeyondTheListOfFieldsAreFound(t *testing.T) {
	for kind, other := range map[string]string{schema.Avro: "int", schema.Protobuf: "int32", schema.JSON: "integer"} {
		wide := map[string]string{
			schema.Avro:     `{"type":"record","name":"R","fields":[` + series(3000, `{"name":"f@","type":"int"},`, "") + `{"name":"leaf","type":"string"}]}`,
			schema.Protobuf: "message M {" + series(3000, "optional int32 f@ = @;", "\n") + "optional string leaf = 9999; }",
			schema.JSON:     `{"properties":{` + series(3000, `"f@":{},`, "") + `"leaf":{"type":"string"}}}`,
		}[kind]
		for _, text := range []string{doubling(kind, "string"), wide} {
			a, same, b := parsed(t, kind, text), parsed(t, kind, text), parsed(t, kind, strings.Replace(text, "string", other, 1))
			if fields := a.Fields(); len(fields) > shape.MaxFields+1 || fields[len(fields)-1].Path != shape.More {
				t.Errorf("%s: %d fields", kind, len(fields))
			}
			if found := slices.Concat(Breaks(a, same), conflicts(a, same)); found != nil {
				t.Errorf("%s differs from itself: %q", kind, found)
			}
			for _, found := range [][]string{Breaks(a, b), conflicts(a, b)} {
				if len(found) == 0 || len(found) > bounded.MaxSentences || !strings.Contains(found[0], "leaf") {
					t.Errorf("%s: %q", kind, found)
				}
			}
		}
	}
}

func TestComparisonsThatGiveUpDontPass(t *testing.T) {
	ring := func(n int) *Schema { // two rings meet in the product of their lengths
		return parsed(t, schema.JSON, fmt.Sprintf(`{"$ref":"#/$defs/0","$defs":{%s,"%d":{"$ref":"#"}}}`, series(n, `"~":{"items":{"$ref":"#/$defs/@"}}`, ","), n))
	}
	a, b := ring(1000), ring(1001)
	for _, found := range [][]string{conflicts(a, b), Breaks(a, b)} {
		if !slices.Contains(found, bounded.TooComplex) {
			t.Errorf("got %q", found)
		}
	}
}

func TestCostlyRecordsAreRefused(t *testing.T) {
	repeat := strings.Repeat
	for _, c := range []struct{ kind, text, payload, want string }{
		{schema.Avro, `{"type":"array","items":"null"}`, string(binary.AppendVarint(nil, 1<<62)), "take no bytes"},
		{schema.Avro, doubling(schema.Avro, "null"), "", "take no bytes"},
		{schema.Avro, `{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}`, "", "nested"},
		{schema.Avro, `"bytes"`, string(binary.AppendVarint(nil, 1<<62)), "ends too early"},
		{schema.Protobuf, `message M {}`, "\x00" + repeat("\x0b", 1<<20), "nested"},
		{schema.Protobuf, `message M {}`, string(binary.AppendVarint(nil, 1<<62)), "indexes"},
		{schema.JSON, `{}`, repeat("[", 1<<20), "nested"},
		{schema.JSON, `{"multipleOf":3}`, "1e999999999", "exponent"},
		{schema.JSON, `{"not":{"pattern":".{1000}x"}}`, `"` + repeat("a", 1<<20) + `"`, "too many steps"},
		{schema.JSON, `{"items":{"allOf":[{"$ref":"#"},{"$ref":"#"}]}}`, repeat("[", 60) + repeat("]", 60), "too many steps"},
	} {
		s := parsed(t, c.kind, c.text)
		allocatesAtMost(t, 32, func() {
			if err := s.Check([]byte(c.payload)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%.80s: got %v, want %s", c.text, err, c.want)
			}
			if _, err := s.ToJSON([]byte(c.payload)); err == nil && c.kind != schema.JSON {
				t.Errorf("%.80s: it became JSON", c.text)
			}
		})
	}
	defaults := parsed(t, schema.Avro, doubling(schema.Avro, `null","default":null,"doc":"`))
	if _, err := defaults.FromJSON([]byte("{}")); err == nil {
		t.Error("2^50 defaults were written")
	}
}

func TestAValidRecordWithTooManyValuesIsRefusedUnread(t *testing.T) {
	s, payload := parsed(t, schema.Protobuf, `message M { repeated string s = 1; }`), []byte("\x00"+strings.Repeat("\x0a\x00", 4<<20))
	allocatesAtMost(t, 1, func() {
		_, asJSON := s.ToJSON(payload)
		_, opened := s.Read(new(protobuf.Reader), payload)
		if fmt.Sprint(asJSON) != bounded.ErrLarge.Error() || !errors.Is(opened, bounded.ErrLarge) {
			t.Errorf("got %v and %v", asJSON, opened)
		}
	})
}

// The decoder goes through all fields of a oneof whenever one is set.
func TestAWideOneofIsntSetWithoutEnd(t *testing.T) {
	s := parsed(t, schema.Protobuf, "message M { oneof o {"+series(2000, "bool f@ = @;", "\n")+"} }")
	for times, fits := range map[int]bool{2: true, 10_000: false} {
		if _, err := s.ToJSON([]byte("\x00" + strings.Repeat("\x08\x01", times))); (err == nil) != fits {
			t.Errorf("%d times: %v", times, err)
		}
	}
}

// order returns a schema, and a record of about 1 KB with 50 values.
func order(t testing.TB, kind string) (*Schema, []byte) {
	s := parsed(t, kind, map[string]string{
		schema.Avro: `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]},{"name":"items","type":
			{"type":"array","items":{"type":"record","name":"Item","fields":[{"name":"sku","type":"string"},{"name":"title","type":"string"},
			{"name":"count","type":"int"},{"name":"price","type":"double"}]}}}]}`,
		schema.Protobuf: `syntax = "proto3"; message Order { int64 id = 1; string note = 2; repeated Item items = 3; }
			message Item { string sku = 1; string title = 2; int32 count = 3; double price = 4; }`,
		schema.JSON: `{"type":"object","required":["id"],"properties":{"id":{"type":"integer"},"note":{"oneOf":[{"type":"null"},{"type":"string"}]},
			"items":{"type":"array","items":{"$ref":"#/$defs/item"}}},"$defs":{"item":{"type":"object","additionalProperties":false,"properties":{
			"sku":{"type":"string","maxLength":20},"title":{"type":"string"},"count":{"type":"integer","minimum":1},"price":{"type":"number"}}}}}`,
	}[kind])
	title := strings.Repeat("x", map[string]int{schema.Avro: 64, schema.Protobuf: 58, schema.JSON: 26}[kind])
	return s, must(s.FromJSON([]byte(`{"id":123456789,"note":"at the door","items":[` + series(12, `{"sku":"SKU-1000@","title":"`+title+`","count":@,"price":@.99}`, ",") + `]}`)))
}

func TestCheckDoesntAllocate(t *testing.T) {
	for _, kind := range kinds[:2] {
		s, payload := order(t, kind)
		if n := testing.AllocsPerRun(100, func() { s.Check(payload) }); n > 0 {
			t.Errorf("%s: %v allocations", kind, n)
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	for _, kind := range kinds {
		b.Run(kind, func(b *testing.B) {
			s, payload := order(b, kind)
			b.SetBytes(int64(len(payload)))
			for b.Loop() {
				must(0, s.Check(payload))
			}
		})
	}
}

// BenchmarkLargest does the leader's work for the costliest schemas that we know.
func BenchmarkLargest(b *testing.B) {
	for _, c := range [][3]string{
		{schema.Avro, "fields", `{"type":"record","name":"R","fields":[` + series(26_000, `{"name":"f@","type":["null","int"]}`, ",") + `]}`},
		{schema.Avro, "union", "[" + series(15_000, `{"type":"enum","name":"n@.E","symbols":["S@"]}`, ",") + "]"},
		{schema.Avro, "values", `{"type":"int","x":[` + series(500_000, "1", ",") + "]}"},
		{schema.Protobuf, "fields", `syntax = "proto3"; message M {` + series(18_000, "M f@ = @;", "\n") + "}"},
		{schema.Protobuf, "messages", "package " + series(60, "abcdef", ".") + ";" + series(9000, "message M@ { optional M1 f = 1; }", "\n")},
		{schema.Protobuf, "symbols", "enum E {" + series(24_000, "S@ = @;", "\n") + "}"},
		{schema.Protobuf, "oneofs", `syntax = "proto3";` + series(4, "message M@ {"+series(4000, "optional M1 f@ = @;", "\n")+"}", "\n")},
		{schema.Protobuf, "maps", `message M {` + series(9000, "map<int32,M> f@ = @;", "\n") + "}"},
		{schema.Protobuf, "reserved", `message M {` + series(4000, "optional M f@ = @; reserved @00002; extensions @00001;", "\n") + "}"},
		{schema.Protobuf, "options", `import "confluent/meta.proto";` + series(9000, `option (confluent.file_meta).tags = "@";`, "\n")},
		{schema.JSON, "properties", `{"properties":{` + series(29_000, `"f@":{"type":"string"}`, ",") + "}}"},
		{schema.JSON, "choices", `{"oneOf":[` + series(29_000, `{"const":@}`, ",") + "]}"},
		{schema.JSON, "doubling", `{"$ref":"#/$defs/50","$defs":{"0":{"type":"string"},` + series(50, `"@":{"anyOf":[{"$ref":"#/$defs/~"},{"$ref":"#/$defs/~"}]}`, ",") + "}}"},
	} {
		b.Run(c[0]+"/"+c[1], func(b *testing.B) {
			before := parsed(b, c[0], c[2])
			for b.Loop() {
				_, s, err := Canonical(bundle(c[0], c[2]), false)
				must(s, err).Fields()
				b.ReportMetric(float64(len(conflicts(s, before))+len(Breaks(before, s))), "sentences")
			}
		})
	}
}

func BenchmarkConversions(b *testing.B) {
	for _, kind := range kinds[:2] {
		s, payload := order(b, kind)
		line := must(s.ToJSON(payload))
		b.Run(kind+"/from JSON", func(b *testing.B) {
			for b.Loop() {
				must(s.FromJSON(line))
			}
		})
		b.Run(kind+"/to JSON", func(b *testing.B) {
			for b.Loop() {
				must(s.ToJSON(payload))
			}
		})
	}
}
