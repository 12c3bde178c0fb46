package formats

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// The zeros are what version 0.6 has written for these headers.
func TestTheHeaderOfAnOlderFilterIsBelieved(t *testing.T) {
	const avroZeros = `{"id":42,"n":0,"mail":null,"uuid":"00000000-0000-0000-0000-000000000000","at":"1970-01-01T00:00:00Z","total":0.00,"state":"OTHER",` +
		`"items":[{"sku":"x","note":"","kg":0}],"tags":{"b":"2"},"next":{"sku":"","note":"","kg":0}}`
	for _, c := range []struct {
		kind, text, header, zeros string
		data                      []string // pairs of a zero and something else
	}{
		{schema.Avro, filteredAvro, `["id","items.sku","tags.b"]`, avroZeros, []string{
			`"n":0`, `"n":1`, "null", `""`, `"00000000-`, `"10000000-`, "0.00", "0.01", "OTHER", "NEW", `"kg":0}]`, `"kg":1}]`, `"b"`, `"a"`, `"sku":""`, `"sku":"y"`,
		}},
		{schema.Protobuf, filteredProtobuf, `["id","items.sku","tags.b"]`, `{"id":42,"items":[{"sku":"x"}],"tags":{"b":"2"}}`, []string{
			`"id"`, `"big"`, `"sku":"x"`, `"kg":1`, `"b"`, `"a"`,
		}},
		{schema.Protobuf, filteredProto2, `["id"]`, `{"name":"","level":"LOW","id":9,"part":{"n":0}}`, []string{
			`""`, `"n"`, "LOW", "HIGH", `"n":0`, `"n":1`, `"n":0`, `"n":0,"note":""`,
		}},
	} {
		s := parsed(t, c.kind, c.text)
		if new(Kept).Of([]byte(c.header), s, must(s.FromJSON([]byte(c.zeros)))) == nil {
			t.Errorf("%s is not believed for %s", c.header, c.zeros)
		}
		for pair := range slices.Chunk(c.data, 2) {
			if value := strings.Replace(c.zeros, pair[0], pair[1], 1); new(Kept).Of([]byte(c.header), s, must(s.FromJSON([]byte(value)))) != nil {
				t.Errorf("%s is believed for %s", c.header, value)
			}
		}
	}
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
