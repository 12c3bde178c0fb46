package strictjson

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"strings"
	"testing"
)

func FuzzLooseJSON(f *testing.F) {
	for _, seed := range []string{
		``, ` `, `{"a":[1,-0.5e+3,true,null,"\u00e9\n"]} `, `{"a":-}`, `{"a":01}`, `{"a":1.}`, `{"a":1e}`, `{"a":"\u12"}`, `{"a":"\x"}`,
		"{\"a\":\"\t\"}", `{"a":1,}`, `[1,]`, `{} {}`, `{"a":NaN}`, "{}\x00", `{"a":"\ud800"}`, `{ "a" : {"b":"}"} , "\u0061\"" : [ ] }`, `[ [], {}, 1 ]`, `[ ]`, `[1}`, `[1 2]`, `{a":1}`, `{"a" 1}`, `{"a":1`, `[`, `[] 1`, "[\"\xff\"]",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		valid := Valid(text)
		if valid != json.Valid(text) {
			t.Fatalf("%q: valid is %t, unlike for the standard library", text, valid)
		}
		if text = bytes.TrimLeft(text, " \t\r\n"); len(text) == 0 || (text[0] != '{' && text[0] != '[') {
			return
		}
		if wholeByNext(text) != valid {
			t.Fatalf("%q: valid is %t, but not for Next", text, valid)
		} else if !valid {
			return
		}
		library := jsontext.NewDecoder(bytes.NewReader(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
		if _, err := library.ReadToken(); err != nil {
			t.Fatal(err)
		}
		expect := func(got []byte) {
			if want, err := library.ReadValue(); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%q: got %q, want %q, %v", text, got, want, err)
			}
		}
		for name, value, at := Next(text, 0); at > 0; name, value, at = Next(text, at) {
			if text[0] == '{' {
				expect(name)
			}
			expect(value)
		}
		if kind := library.PeekKind(); kind != '}' && kind != ']' {
			t.Fatalf("%q has more", text)
		}
	})
}

func wholeByNext(text []byte) bool {
	_, _, at := Next(text, 0)
	for at > 0 {
		_, _, at = Next(text, at)
	}
	return at == 0
}

func TestTheDepthOfLooseJSONHasALimit(t *testing.T) {
	for depth, want := range map[int]bool{MaxLooseDepth: true, MaxLooseDepth + 1: false, 20_000_000: false} {
		if text := []byte(strings.Repeat("[", depth) + strings.Repeat("]", depth)); Valid(text) != want || wholeByNext(text) != want {
			t.Errorf("depth %d: valid isn't %t", depth, want)
		}
	}
}
