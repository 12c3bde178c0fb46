package strictjson

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/field"
)

func plainHash(text []byte) field.Digest { sum := sha256.Sum256(text); return field.Digest(sum[:]) }

func selection(t testing.TB) *field.Selection {
	s := &field.Selection{}
	for path, action := range map[string]field.Action{"a": field.Keep, "b.a": field.Keep, "b.b": field.Hash, "c.*": field.Keep, "d.*": field.Keep, "d.a": field.Hash} {
		if err := s.Add(strings.Split(path, "."), action); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func decode(text []byte) (v any, _ error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err := d.Decode(&v)
	return v, err
}

// doubtful reports whether valid JSON has an object with a name twice.
func doubtful(text []byte) bool {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var value func() bool
	value = func() bool {
		opening, _ := d.Token()
		if _, composite := opening.(json.Delim); !composite {
			return false
		}
		for seen := map[json.Token]bool{}; d.More(); {
			if opening == json.Delim('{') {
				name, _ := d.Token()
				if seen[name] {
					return true
				}
				seen[name] = true
			}
			if value() {
				return true
			}
		}
		d.Token()
		return false
	}
	return value()
}

// project is Select for decoded JSON.
func project(v any, s *field.Selection) (_ any, fits bool) {
	if v == nil || s.Whole() {
		return v, true
	}
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i := range v {
			if out[i], fits = project(v[i], s); !fits {
				return nil, false
			}
		}
		return out, true
	case map[string]any:
		out := map[string]any{}
		for name := range v {
			if inner := s.Of(name); inner != nil {
				if out[name], fits = project(v[name], inner); !fits {
					return nil, false
				}
			}
		}
		return out, s.Action == field.Open
	case bool:
		return v, s.Action == field.Keep
	}
	if digest := plainHash(fmt.Append(nil, v)); s.Action == field.Hash {
		return hex.EncodeToString(digest[:]), true
	}
	return v, s.Action == field.Keep
}

// agrees compares the package with encoding/json.
func agrees(t interface{ Fatalf(string, ...any) }, s *field.Selection, text []byte) {
	var d Document
	err := d.Parse(text)
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if want := json.Valid(text) && utf8.Valid(text) && !doubtful(text); (err == nil) != want && !errors.Is(err, errLarge) {
		t.Fatalf("%q: %v", text, err)
	}
	if err != nil {
		return
	}
	decoded, _ := decode(text)
	want, fits := project(decoded, s)
	out, err := d.Select(nil, s, plainHash, plainHash)
	if got, _ := decode(out); fits != (err == nil) || (fits && (!json.Valid(out) || !reflect.DeepEqual(got, want))) {
		t.Fatalf("%q became %q, %v; want %v, %t", text, out, err, want, fits)
	}
	found, err := d.Find(field.Path{"b", "1", "a"})
	for _, part := range []string{"b", "1", "a"} {
		list, isList := decoded.([]any)
		object, _ := decoded.(map[string]any)
		inner, has := object[part]
		switch {
		case isList && part != "1":
		case len(list) > 1:
			decoded = list[1]
			continue
		case has:
			decoded = inner
			continue
		default:
			decoded = field.Missing
		}
		break
	}
	kinds := map[string]field.Kind{"field.Kind": field.Missing, "<nil>": field.Null, "bool": field.Bool, "json.Number": field.Number, "string": field.String}
	kind, scalar := kinds[fmt.Sprintf("%T", decoded)]
	if err != nil || (scalar && found.Kind != kind) || (!scalar && found.Kind != field.Composite) || (scalar && kind > field.Null && string(found.Text) != fmt.Sprint(decoded)) {
		t.Fatalf("%q has %v, %v; want %v", text, found, err, decoded)
	}
}

func FuzzI17JSON(f *testing.F) {
	for _, seed := range []string{
		`{"a":1,"b":[{"b":"x\u00e4\n"},{"a":"y\"","b":-1.5e+3}],"c":{"x":[]},"d":{"a":null,"z":true},"e":"hidden, and longer than a word"}`,
		"\ufeff [ {\"a\" : [1 ,[2]] } ]\r\n", `{"a":1,"a":2}`, `{"\u0061":1}`, `{"a":1,"\u0061":2}`, `{"\u0062":[{"\u0062":"x","\/":1}]}`, `{"\ud800":1,"\udc00":2}`, `{"\x":1}`, `{"a\"`, `{"a":{}}`, `{"a":1,}`, `{"a":01}`, `{"a":"x`, `{} {}`, "{\"a\":\"\xff\"}", "\"\t\"", "",
	} {
		f.Add([]byte(seed))
	}
	s := selection(f)
	f.Fuzz(func(t *testing.T, text []byte) { agrees(t, s, text) })
}

func drawJSON(t *rapid.T, depth int) string {
	shape := rapid.IntRange(0, 5).Draw(t, "shape")
	if depth == 4 || shape < min(depth, 3) {
		return rapid.SampledFrom([]string{"null", "true", "-0.5E1", "7", `""`, `"a long text with \"é\" and \\"`, `"\ud83d"`}).Draw(t, "scalar")
	}
	var members []string
	for _, name := range rapid.Permutation([]string{"a", "b", "c", "d", "1", "e", `\u0062`, `\"`}).Draw(t, "names")[:rapid.IntRange(0, 4).Draw(t, "count")] {
		if members = append(members, drawJSON(t, depth+1)); shape < 5 {
			members[len(members)-1] = fmt.Sprintf(`"%s": %s`, name, members[len(members)-1])
		}
	}
	if shape < 5 {
		return "{" + strings.Join(members, ",") + "}"
	}
	return "[ " + strings.Join(members, ", ") + "]"
}

func TestI17AsTheStandardLibrary(t *testing.T) {
	s := selection(t)
	rapid.Check(t, func(t *rapid.T) {
		text := []byte(drawJSON(t, 0))
		agrees(t, s, text)
		for range 20 {
			damaged, at := bytes.Clone(text), rapid.IntRange(0, len(text)-1).Draw(t, "at")
			damaged[at] = rapid.SampledFrom([]byte("ab\\\"{}[],:0.e \x00\x1f\x80")).Draw(t, "byte")
			agrees(t, s, damaged)
			agrees(t, s, text[:at])
		}
	})
}

func TestLimits(t *testing.T) {
	var many strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&many, `"n%d":1,`, i)
	}
	for text, want := range map[string]error{
		"{" + many.String() + `"last":1}`: nil, "{" + many.String() + `"n7":1}`: errTwice,
		strings.Repeat("[", 100_000): errLarge, "[" + strings.Repeat("1,", maxValues) + "1]": errLarge,
	} {
		if err := new(Document).Parse([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%.20s: %v, want %v", text, err, want)
		}
	}
	var d Document
	if err := d.Parse([]byte(`{"b":{"b":[` + strings.Repeat("1,", 1_000_000) + "1]}}")); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Select(nil, selection(t), plainHash, plainHash); !errors.Is(err, field.TooLarge) {
		t.Error(err)
	}
}
