package columns

import (
	"encoding/json"
	"strings"
	"testing"
)

func FuzzValidJSON(f *testing.F) {
	for _, seed := range []string{
		``, ` `, `{"a":[1,-0.5e+3,true,null,"\u00e9\n"]} `, `{"a":-}`, `{"a":01}`, `{"a":1.}`, `{"a":1e}`, `{"a":"\u12"}`, `{"a":"\x"}`,
		"{\"a\":\"\t\"}", `{"a":1,}`, `[1,]`, `{} {}`, `{"a":NaN}`, "{}\x00", `{"a":"\ud800"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		if got, want := validJSON(value), json.Valid(value); got != want {
			t.Fatalf("%q: valid is %t, and for the standard library %t", value, got, want)
		}
	})
}

func TestTheDepthOfJSONHasALimit(t *testing.T) {
	for depth, want := range map[int]bool{maxJSONDepth: true, maxJSONDepth + 1: false, 20_000_000: false} {
		if got := validJSON([]byte(strings.Repeat("[", depth) + strings.Repeat("]", depth))); got != want {
			t.Errorf("depth %d: valid is %t", depth, got)
		}
	}
}
