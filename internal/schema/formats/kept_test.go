package formats

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
)

func keptPaths(paths []string, at field.Path, s *field.Selection) []string {
	if s.Action != field.Open {
		return append(paths, at.String())
	} else if s.Rest {
		return append(paths, append(at, "*").String())
	}
	for name, inner := range s.Fields {
		paths = keptPaths(paths, append(at, name), inner)
	}
	return paths
}

func TestTheHeaderOfAFilterIsBelieved(t *testing.T) {
	for _, j := range []filterJudge{avroJudge(t), protobufJudge(t)} {
		believed := 0
		for seed := range uint64(300) {
			d, _ := twins(seed)
			s := j.selection(d)
			out, header := j.check(t, must(j.FromJSON([]byte(j.example))), s), must(json.Marshal(keptPaths([]string{}, nil, s)))
			if new(Kept).Of(header, j.Schema, out) != nil {
				believed++
			} else if !hasEmptyObject(s) {
				t.Errorf("seed %d: %s for %q", seed, header, out)
			}
		}
		if believed < 20 {
			t.Errorf("%d headers were believed", believed)
		}
	}
}

// hasEmptyObject reports whether a selection opens a field and names nothing in it, which no list of paths does.
func hasEmptyObject(s *field.Selection) bool {
	for _, inner := range s.Fields {
		if (inner.Action == field.Open && !inner.Rest && len(inner.Fields) == 0) || hasEmptyObject(inner) {
			return true
		}
	}
	return false
}

func TestHeadersOfProducersHideNothingAndCostLittle(t *testing.T) {
	s := parsed(t, schema.Avro, `{"type":"record","name":"R","fields":[{"name":"id","type":"int"},{"name":"n","type":"int"}]}`)
	var k Kept
	first := k.Of([]byte(`["id"]`), s, []byte{2, 0})
	if first == nil || k.Of([]byte(`["id"]`), s, []byte{2, 2}) != nil {
		t.Error("a header counts only if the other fields are zero")
	}
	for _, header := range []string{"", "id", `["id","` + strings.Repeat("a.", 30_000) + `a"]`} {
		if k.Of([]byte(header), s, []byte{2, 0}) != nil {
			t.Errorf("%.20q is believed", header)
		}
	}
	for i := range 5000 {
		k.Of(fmt.Appendf(nil, `["id","f%d"]`, i), s, []byte{2, 0})
	}
	if len(k.parsed) > maxKeptBytes/keptOverhead || k.Of([]byte(`["id"]`), s, []byte{2, 0}) != first {
		t.Errorf("%d headers are cached", len(k.parsed))
	}
}
