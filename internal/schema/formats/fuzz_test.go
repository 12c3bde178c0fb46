package formats

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// examples returns the inputs of a command in the script of a type.
func examples(kind, command string) (inputs []string) {
	for _, block := range strings.Split("\n"+string(must(os.ReadFile("testdata/"+strings.ToLower(kind)+".txt"))), "\n"+command)[1:] {
		input, _, _ := strings.Cut(block, "\n----")
		inputs = append(inputs, strings.TrimSpace(input))
	}
	return inputs
}

func exampleImport(kind string) []string {
	return strings.SplitN(examples(kind, "import ")[0], "\n", 2)
}

// FuzzSchema takes a fourth type, for descriptors.
func FuzzSchema(f *testing.F) {
	imports, others := map[string][]string{}, map[string]*Schema{}
	for i, kind := range kinds {
		imports[kind] = exampleImport(kind)
		for _, text := range examples(kind, "schema\n") {
			f.Add(uint8(i), text)
			if others[kind] = must(Parse(bundle(kind, text, imports[kind]...))); kind == schema.Protobuf {
				f.Add(uint8(3), string(must(base64.StdEncoding.DecodeString(must(others[kind].Serialized())))))
			}
		}
	}
	f.Fuzz(func(t *testing.T, i uint8, text string) {
		if i %= 4; i == 3 {
			i, text = 1, base64.StdEncoding.EncodeToString([]byte(text))
		}
		kind := kinds[i]
		_, s, err := Canonical(bundle(kind, text, imports[kind]...), true)
		if err != nil {
			if schema.CodeOf(err) == 0 || (kind != schema.Protobuf && strings.Contains(err.Error(), "the parser failed")) {
				t.Fatal(err)
			}
			return
		}
		checkSpellings(t, kind, text, imports[kind]...)
		for _, field := range s.Fields() {
			if !utf8.ValidString(field.Path + field.Type + field.Doc) {
				t.Fatalf("%q can't be sent", field)
			}
		}
		if other := others[kind]; max(len(conflicts(s, other)), len(conflicts(other, s)), len(Breaks(s, other))) > 20 {
			t.Fatal("too many sentences")
		}
		convert(t, s, []byte(`{"id":1}`))
	})
}

func convert(t *testing.T, s *Schema, data []byte) {
	if payload, err := s.FromJSON(data); err == nil {
		data = payload
	}
	fault := s.Check(data)
	if line, err := s.ToJSON(data); err == nil && (!json.Valid(line) || (fault != nil && s.Type() != schema.JSON)) {
		t.Fatalf("%x becomes %s, and Check says %v", data, line, fault)
	}
}

func FuzzPayload(f *testing.F) {
	var schemas []*Schema
	for _, kind := range kinds {
		for _, text := range examples(kind, "schema\n") {
			s := must(Parse(bundle(kind, text, exampleImport(kind)...)))
			for line := range strings.Lines(strings.Join(examples(kind, "encode\n"), "\n")) {
				if payload, err := s.FromJSON([]byte(line)); err == nil {
					f.Add(uint8(len(schemas)), []byte(line))
					f.Add(uint8(len(schemas)), payload)
				}
			}
			schemas = append(schemas, s)
		}
	}
	f.Fuzz(func(t *testing.T, i uint8, data []byte) {
		convert(t, schemas[int(i)%len(schemas)], data)
		_, err := jsontree.Parse(string(data), nil)
		limited := err != nil && (strings.Contains(err.Error(), "exponent") || strings.Contains(err.Error(), "nested"))
		if !limited && (err == nil) != (json.Valid(data) && utf8.Valid(data)) {
			t.Fatalf("%q: %v, unlike in package json", data, err)
		}
	})
}
