package columns

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

func TestOrdinaryRowsAllocateNothing(t *testing.T) {
	for kind, text := range map[string]string{
		schema.JSON:     "{}",
		schema.Avro:     recordOf("Order", "id", `"long"`, "total", `["null","double"]`, "lines", `{"type":"array","items":`+recordOf("Line", "sku", `"string"`)+"}"),
		schema.Protobuf: `syntax = "proto3"; message Order { int64 id = 1; double total = 2; repeated Line lines = 3; } message Line { string sku = 1; }`,
	} {
		b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}}
		value := framed(1, string(must(must(formats.Parse(b)).FromJSON([]byte(`{"id":1000,"total":1.5,"lines":[{"sku":"a"},{"sku":"b"}]}`)))))
		c, rows := ofBundle(b), slices.Repeat([]iceberg.Row{{Value: []byte(value)}}, 1000)
		c.layout = table.Nested
		expect(t, convert(t, c, value), "id=1000 total=1.5 lines=((sku=a) (sku=b))")
		if n := testing.AllocsPerRun(1, func() { must(0, c.Convert(t.Context(), rows, func(*iceberg.Row, bool) error { return nil })) }); n > 100 {
			t.Errorf("%s: %v allocations for %d rows", kind, n, len(rows))
		}
	}
}
