package formats

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	library "github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// dice make random texts. Two with one seed make similar texts if one has noise.
type dice struct {
	seeded, noise *rand.Rand
}

func twins(seed uint64) (a, b dice) {
	return dice{seeded: rand.New(rand.NewPCG(seed, 1))}, dice{rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))}
}

func (d dice) roll(n int) int {
	result := d.seeded.Uint64()
	if d.noise != nil && d.noise.IntN(10) == 0 {
		result = d.noise.Uint64()
	}
	return int(result % uint64(n))
}

func (d dice) pick(choices ...string) string { return choices[d.roll(len(choices))] }

// fork returns dice for a part, so that noise in it doesn't shift the rest.
func (d dice) fork() dice { return dice{rand.New(rand.NewPCG(d.seeded.Uint64(), 1)), d.noise} }

// some joins the texts for about two thirds of the names.
func (d dice) some(names, separator string, text func(d dice, name string) string) string {
	var parts []string
	for name := range strings.FieldsSeq(names) {
		if part := d.fork(); d.roll(3) > 0 {
			parts = append(parts, text(part, name))
		}
	}
	return strings.Join(parts, separator)
}

// avro may return an invalid schema, such as a union with a branch twice.
func (d dice) avro(name, outer string, depth int, inUnion bool) string {
	full := d.pick("x.", "x.", "y.") + name + d.pick("", "", "", "2")
	head := fmt.Sprintf(`"name":%q%s`, full, d.pick("", "", `,"aliases":["`+name+`"]`, `,"aliases":["x.`+name+`2"]`))
	switch n := d.roll(12); {
	case depth == 0 || (n < 2 && depth < 3):
		return `{"type":"record",` + head + `,"fields":[` + d.some("a b c", ",", func(d dice, field string) string {
			return fmt.Sprintf(`{"name":%q,"type":%s%s%s}`, field+d.pick("", "", "", "2"), d.fork().avro(name+field, full, depth+1, false),
				d.pick("", `,"default":null`, `,"default":1`), d.pick("", "", "", `,"aliases":["`+field+`2"]`, `,"aliases":["a"]`))
		}) + "]}"
	case n < 4 && !inUnion:
		return "[" + d.some("u v w", ",", func(d dice, branch string) string { return d.avro(name+branch, outer, depth+1, true) }) + "]"
	case n == 4:
		return `{"type":` + d.pick(`"array","items":`, `"map","values":`) + d.fork().avro(name, outer, depth+1, false) + "}"
	case n == 5:
		return `{"type":"enum",` + head + `,"symbols":["A"` + d.pick("", `,"B"`, `,"C","B"`) + "]" + d.pick("", `,"default":"A"`) + "}"
	case n == 6:
		return `{"type":"fixed",` + head + `,"size":` + d.pick("1", "2") + "}"
	}
	return d.pick(`"null"`, `"boolean"`, `"int"`, `"long"`, `"float"`, `"double"`, `"bytes"`, `{"type":"string"}`, `"`+outer+`"`,
		`{"type":"int","logicalType":"date"}`, `{"type":"bytes","logicalType":"decimal","precision":9,"scale":`+d.pick("1", "2")+"}")
}

func (d dice) document(depth int) string {
	switch n := d.roll(5); {
	case n < 2 && depth < 2:
		return "{" + d.some("a b ab", ",", func(d dice, name string) string { return `"` + name + `":` + d.document(depth+1) }) + "}"
	case n == 2 && depth < 2:
		return "[" + d.some("1 2 3", ",", func(d dice, _ string) string { return d.document(depth + 1) }) + "]"
	}
	return d.pick("null", "true", "0", "1", "1.0", "1.5", "2", "3e0", "2.00000000000000000001", `""`, `"a"`, `"\u00e9b"`, `"abc"`, "{}", "[]")
}

func (d dice) keywords(draft string, depth int) string {
	return d.some("0 1 2", ",", func(d dice, group string) string {
		sub := func() string {
			if depth >= 2 {
				return d.pick("{}", `{"type":"string"}`, `{"type":"integer"}`, `{"type":"number"}`)
			}
			return "{" + d.fork().keywords(draft, depth+1) + "}"
		}
		tuple := map[bool]string{false: `"items":[C],"additionalItems":F`, true: `"prefixItems":[C],"items":F`}[strings.Contains(draft, "2020")]
		exclusive := map[bool]string{false: `"exclusiveMaximum":N`, true: `"maximum":N,"exclusiveMaximum":true`}[strings.Contains(draft, "04")]
		form := d.pick(map[string][]string{
			"0": {`"type":T`, `"type":T`, `"type":["null",T]`, `"enum":[N,"a",{"a":1}]`, `"const":N`, `"minimum":N`, exclusive, `"multipleOf":N`, `"maxLength":N`,
				`"pattern":P`, `"minItems":N`, `"uniqueItems":true`, `"maxProperties":N`, `"required":[K]`, `"unevaluatedProperties":F`, `"unevaluatedItems":F`},
			"1": {`"properties":{K:C,"ab":C}`, `"properties":{K:C},"additionalProperties":F`, `"patternProperties":{P:C},"additionalProperties":F`, `"items":C`,
				tuple, `"contains":C,"maxContains":N`, `"propertyNames":S`, `"dependencies":{K:["ab"]}`, `"dependentSchemas":{K:S}`},
			"2": {`"allOf":[S,S]`, `"anyOf":[S,S]`, `"oneOf":[S,S]`, `"not":S`, `"if":S,"then":S,"else":S`, `"title":"t"`, `"title":"t"`},
		}[group]...)
		out, quoted := "", false
		for _, c := range form {
			if quoted = quoted != (c == '"'); quoted || c < 'A' || c > 'Z' {
				out += string(c)
				continue
			}
			choices := map[rune]string{'T': `"string" "integer" "number" "object" "array"`, 'N': "1 2 3", 'P': `"^a" "b"`, 'K': `"a" "b"`,
				'S': "S", 'C': `S S S {"$ref":"#"}`, 'F': "S false true"}
			if choice := d.pick(strings.Fields(choices[c])...); choice == "S" {
				out += sub()
			} else {
				out += choice
			}
		}
		return out
	})
}

// judged is a JSON Schema as we and a library read it.
type judged struct {
	text   string
	ours   *Schema
	theirs *library.Schema
}

func (d dice) judged(t *testing.T, seed uint64) judged {
	draft := []string{"draft-04", "draft-06", "draft-07", "draft/2019-09", "draft/2020-12"}[seed%5]
	text := strings.TrimSuffix(`{"$schema":"http://json-schema.org/`+draft+`/schema",`+d.keywords(draft, 0), ",") + "}"
	c := library.NewCompiler()
	c.UseLoader(library.SchemeURLLoader{})
	must(0, c.AddResource("urn:s", must(library.UnmarshalJSON(strings.NewReader(text)))))
	return judged{text, parsed(t, schema.JSON, text), must(c.Compile("urn:s"))}
}

func (j judged) allows(t *testing.T, document string) bool {
	ours, theirs := j.ours.Check([]byte(document)), j.theirs.Validate(must(library.UnmarshalJSON(strings.NewReader(document))))
	if (ours == nil) != (theirs == nil) {
		t.Fatalf("%s\n%s\nwe: %v\nthe library: %v", j.text, document, ours, theirs)
	}
	return theirs == nil
}

// judgeJSON returns the number of documents that confirm the verdict that two different schemas are compatible.
func judgeJSON(t *testing.T, seed uint64) (confirmed int) {
	a, b := twins(seed)
	writer, reader := a.judged(t, seed), b.judged(t, seed)
	if found := conflicts(parsed(t, schema.JSON, writer.text), writer.ours); found != nil {
		t.Fatalf("%s conflicts with itself: %q", writer.text, found)
	}
	// Confluent's rules don't ask whether the choices of a oneOf overlap.
	compatible := conflicts(reader.ours, writer.ours) == nil && reader.text != writer.text && !strings.Contains(reader.text+writer.text, "oneOf")
	for range 30 {
		if document := a.document(0); writer.allows(t, document) && compatible {
			if confirmed++; !reader.allows(t, document) {
				t.Fatalf("no conflict, but\n%s allows\n%s, unlike\n%s", writer.text, document, reader.text)
			}
		}
	}
	return confirmed
}

func TestJSONVerdictsHoldForRandomDocuments(t *testing.T) {
	confirmed := 0
	for seed := range uint64(2000) {
		confirmed += judgeJSON(t, seed)
	}
	if t.Log(confirmed, "documents"); confirmed < 2000 {
		t.Error("too few pairs were compatible")
	}
}

func FuzzJSONVerdicts(f *testing.F) {
	f.Add(uint64(1), uint64(2))
	f.Fuzz(func(t *testing.T, a, b uint64) { judgeJSON(t, rand.NewPCG(a, b).Uint64()) })
}

func TestAvroRecordsAreThoseOfALibrary(t *testing.T) {
	valid := 0
	for seed := range uint64(500) {
		d, _ := twins(seed)
		text := strings.NewReplacer(`,"default":null`, "", `,"default":1`, "").Replace(d.avro("R", "", 0, false))
		theirs, err := avro.Parse(text)
		if err != nil {
			continue
		}
		checkSpellings(t, schema.Avro, text)
		ours, payload := parsed(t, schema.Avro, text), []byte{}
		for range 30 {
			if payload = append(payload, byte(2*d.roll(2))); ours.Check(payload) != nil {
				continue
			}
			valid++
			for _, payload := range [][]byte{payload, must(ours.FromJSON(must(ours.ToJSON(payload))))} {
				if rest, err := theirs.Decode(payload, new(any)); err != nil || len(rest) > 0 {
					t.Fatalf("%s: %x leaves %x: %v", text, payload, rest, err)
				}
			}
		}
	}
	if valid < 100 {
		t.Errorf("only %d records were valid", valid)
	}
}
