package formats

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

var kinds = []string{schema.Avro, schema.Protobuf, schema.JSON}

// bundle takes a name and a text for each import. Each schema refers to all before it.
func bundle(kind, text string, imports ...string) *schemapb.Bundle {
	b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}}
	for i := 0; i < len(imports); i += 2 {
		b.Imports = append(b.Imports, &schemapb.Schema{Id: int32(i + 1), Type: kind, Text: imports[i+1], References: b.Schema.References})
		b.Schema.References = append(b.Schema.References, &schemapb.Reference{Name: imports[i], Id: int32(i + 1)})
	}
	return b
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func parsed(t testing.TB, kind, text string) *Schema {
	t.Helper()
	s, err := Parse(bundle(kind, text))
	if err != nil {
		t.Fatalf("%v in %.2000s", err, text)
	}
	return s
}

func stored(t testing.TB, b *schemapb.Bundle, normalize bool) Part {
	t.Helper()
	parts, _, err := Canonical(b, normalize)
	if err != nil {
		t.Fatalf("%v in %s", err, b.Schema.Text)
	}
	return parts[len(parts)-1]
}

// checkSpellings checks that all texts that the registry makes of a schema are the same schema, and are stored as they are.
func checkSpellings(t testing.TB, kind, text string, imports ...string) {
	t.Helper()
	b := bundle(kind, text, imports...)
	s, first := must(Parse(b)), stored(t, b, false)
	spellings := []string{first.Text, stored(t, b, true).Text}
	if kind == schema.Protobuf {
		spellings = append(spellings, must(s.Serialized()))
	}
	for i, text := range spellings {
		b := bundle(kind, text, imports...)
		if again := stored(t, b, false); again.Normal != first.Normal || (i < 2 && again.Text != text) {
			t.Fatalf("spelling %d:\n%s\nis stored as\n%s\nand its normal form is\n%s\nand not\n%s", i, text, again.Text, again.Normal, first.Normal)
		}
		if other := must(Parse(b)); Breaks(s, other) != nil {
			t.Fatalf("spelling %d of %s breaks: %q", i, first.Text, Breaks(s, other))
		}
	}
}

// TestScripts runs testdata/*.txt. Ids hash what "text" prints, so that output must never change.
func TestScripts(t *testing.T) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			var imports []string
			var text string
			with := func(text string) *schemapb.Bundle { return bundle(kind, text, imports...) }
			datadriven.RunTest(t, "testdata/"+strings.ToLower(kind)+".txt", func(t *testing.T, d *datadriven.TestData) (out string) {
				switch d.Cmd {
				case "import":
					imports = append(imports, d.CmdArgs[0].Key, d.Input)
				case "schema":
					text = d.Input
					checkSpellings(t, kind, text, imports...)
					s := must(Parse(with(text)))
					out = s.Record() + "\n"
					for _, f := range s.Fields() {
						out += strings.TrimSpace(fmt.Sprintln(f.Path, f.Type, f.Number, f.Doc)) + "\n"
					}
				case "text":
					b := with(text)
					if d.HasArg("descriptor") {
						b = with(must(must(Parse(b)).Serialized()))
					}
					return stored(t, b, d.HasArg("normalize")).Text
				default:
					for line := range strings.SplitSeq(d.Input, "\n") {
						out += scriptLine(t, d.Cmd, line, text, with) + "\n"
					}
				}
				return out
			})
		})
	}
}

func scriptLine(t *testing.T, command, line, text string, with func(string) *schemapb.Bundle) string {
	s := must(Parse(with(text)))
	switch command {
	case "refuse":
		_, err := Parse(with(line))
		return fmt.Sprint(schema.CodeOf(err), " ", err)
	case "decode":
		var payload []byte
		must(fmt.Sscanf(line, "%x", &payload))
		if err := s.Check(payload); err != nil {
			return err.Error()
		}
		return string(must(s.ToJSON(payload)))
	case "encode":
		payload, err := s.FromJSON([]byte(line))
		if err != nil {
			return err.Error()
		}
		plain := must(s.ToJSON(payload))
		if again := must(s.ToJSON(must(s.FromJSON(plain)))); string(again) != string(plain) {
			t.Errorf("%s comes back as %s", plain, again)
		}
		return string(plain)
	}
	from, to, _ := strings.Cut(line, " =>")
	if command != "change" || !strings.Contains(text, from) {
		t.Fatalf("can't %s %s", command, line)
	}
	b := with(strings.Replace(text, from, strings.TrimSpace(to), 1))
	next := must(Parse(b))
	if stored(t, b, false).Normal == stored(t, with(text), false).Normal {
		line += "\n  the same schema"
	}
	for i, sentences := range [][]string{conflicts(next, s), conflicts(s, next), Breaks(s, next)} {
		for _, sentence := range sentences {
			line += "\n  " + []string{"backward", "forward", "break"}[i] + ": " + sentence
		}
	}
	return line
}

func TestAnotherTypeConflictsAndBreaks(t *testing.T) {
	a, b := parsed(t, "", `"string"`), parsed(t, schema.JSON, `{"type":"string"}`)
	if conflicts(a, b) == nil || Breaks(a, b) == nil || a.Type() != schema.Avro {
		t.Fatal(conflicts(a, b), Breaks(a, b), a.Type())
	}
}

func TestPartsDontDependOnWhoImportsThem(t *testing.T) {
	b := bundle(schema.Protobuf, `import "a"; import "b"; message C { optional B b = 1; }`,
		"a", `message A {}`, "b", `import "a"; message B { optional A a = 1; }`, "unused", `message U {}`)
	b.Imports = append(b.Imports, &schemapb.Schema{Id: 9, Type: schema.Protobuf, Text: `message A { optional int32 newer = 1; }`})
	b.Schema.References = append([]*schemapb.Reference{{Name: "a", Id: 9}}, b.Schema.References[1:]...)
	parts, root, err := Canonical(b, true)
	if err != nil || len(parts) != 5 || parts[4].Source != b.Schema || root.Fields()[2].Path != "b.a.newer" {
		t.Fatal(parts, err)
	}
	for _, part := range parts {
		if alone := stored(t, &schemapb.Bundle{Schema: part.Source, Imports: b.Imports}, true); alone != part {
			t.Errorf("alone %v, imported %v", alone, part)
		}
	}
}

func TestLoad(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"Order.AVSC":                       "\ufeff{\"type\":\"record\",\r\n" + `"name":"shop.Order","fields":[{"name":"a","type":"Item"},{"name":"b","type":"Kind"}]}`,
		"item.avsc":                        `{"type":"record","name":"shop.Item","fields":[{"name":"k","type":{"type":"enum","name":"Kind","symbols":["A"]}}]}`,
		"avro.json":                        `{"type":"record","name":"R","fields":[]}`,
		"shop/order.Proto":                 "import \"common/id.proto\";\r\nimport \"google/type/date.proto\"; message Order { optional ID id = 1; }",
		"common/id.proto":                  `message ID {}`,
		"order.json":                       `{"title":"Order","properties":{"a":{"$ref":"common/id.json#/$defs/id"}}}`,
		"common/id.json":                   `{"$defs":{"id":{"$ref":"text.json"}}}`,
		"common/text.json":                 `{"type":"string"}`,
		"shop/stray.json":                  `{"$ref":"../common/text.json"}`,
		"shop/near.json":                   `{"$ref":"../marked.json"}`,
		"marked.json":                      `{"$schema":"http://json-schema.org/draft-07/schema#"}`,
		"circle.proto":                     `import "circle.proto";`,
		"dangling.json":                    `{"$ref":"gone.json"}`,
		"dangling.avsc":                    `["Gone"]`,
		"Late.avsc":                        `[{"type":"array","items":"Late"}, /* here */ {"type":"fixed","name":"Late","size":1}] // end`,
		"noted.json":                       "// Avro\r\n" + `{"type":"record","name":"R","fields":[]}`,
		"own/any.proto":                    `import "confluent/type/variant.proto";`,
		"own/confluent/type/variant.proto": `package confluent.type; message Variant {}`,
		"any.proto":                        `import "confluent/type/variant.proto"; message V { optional confluent.type.Variant v = 1; }`,
	} {
		os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700)
		os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
	}
	for name, want := range map[string]string{
		"Order.AVSC": "AVRO shop.Order 1", "avro.json": "AVRO R 0", "shop/order.Proto": "PROTOBUF Order 1", "order.json": "JSON Order 2",
		"Late.avsc": "AVRO  0", "noted.json": "AVRO R 0", "any.proto": "PROTOBUF V 0", "own/any.proto": "PROTOBUF  1",
		"shop/stray.json": "outside the schema's folder", "shop/near.json": "JSON  1",
		"circle.proto": "imports itself", "dangling.json": `imports "gone.json"`, "dangling.avsc": `"Gone" is not defined`, "x.yaml": "must end with",
	} {
		b, err := Load(filepath.Join(dir, name))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintln(b.Schema.Type, must(Parse(b)).Record(), len(b.Imports), b.Schema.Text)
		}
		if !strings.Contains(got, want) || strings.ContainsAny(got, "\r\ufeff") {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	if _, err := Parse(bundle(schema.JSON, `{"$ref":"file://`+dir+`/common/text.json"}`)); err == nil {
		t.Error("a $ref opened a file")
	}
}
