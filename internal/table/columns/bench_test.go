package columns

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// BenchmarkToParquet converts records of three shapes, and writes them to a file.
func BenchmarkToParquet(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	joined := func(n int, part func(i int) string) string {
		all := make([]string, n)
		for i := range all {
			all[i] = part(i)
		}
		return strings.Join(all, ",")
	}
	for _, shape := range []struct {
		name, avro, protobuf string
		rows                 int
		value                func(id int) string
	}{
		{
			"orders",
			recordOf("Order", "id", `"long"`, "tenant", `"string"`, "total", `"double"`, "customer", recordOf("Customer", "id", `"long"`, "email", `"string"`),
				"region", `"string"`, "ref", `"string"`, "note", `"string"`, "paid", `"boolean"`),
			`message Order { int64 id = 1; string tenant = 2; double total = 3; Customer customer = 4; string region = 5; string ref = 6; string note = 7; bool paid = 8; }
			message Customer { int64 id = 1; string email = 2; }`,
			50_000, func(id int) string {
				return fmt.Sprintf(`{"id":%d,"tenant":"t%d","total":%.2f,"customer":{"id":%d,"email":"user%[4]d@example.com"},"region":"eu","ref":"%016x",`+
					`"note":"note about order %[1]d which was placed","paid":true}`, id, id%100, rng.Float64()*1000, rng.IntN(1e6), rng.Uint64())
			},
		},
		{
			"wide",
			`{"type":"record","name":"Wide","fields":[` + joined(400, func(i int) string {
				return fmt.Sprintf(`{"name":"f%d","type":["null",%q]}`, i, either(i%2 == 0, "long", "string"))
			}) + "]}",
			"message Wide {" + strings.ReplaceAll(joined(400, func(i int) string { return fmt.Sprintf("%s f%d = %d;", either(i%2 == 0, "int64", "string"), i, i+1) }), ",", "\n") + "}",
			2000, func(int) string {
				return "{" + joined(400, func(i int) string { return fmt.Sprintf(either(i%2 == 0, `"f%d":%d`, `"f%d":"v%d"`), i, rng.IntN(1000)) }) + "}"
			},
		},
		{
			"lists",
			recordOf("Series", "samples", `{"type":"array","items":"double"}`, "lines", `{"type":"array","items":`+recordOf("Line", "sku", `"string"`, "n", `"long"`)+"}"),
			"message Series { repeated double samples = 1; repeated Line lines = 2; } message Line { string sku = 1; int64 n = 2; }",
			500, func(int) string {
				return `{"samples":[` + joined(1000, func(int) string { return fmt.Sprintf("%.3f", rng.Float64()*100) }) + `],"lines":[` +
					joined(200, func(int) string { return fmt.Sprintf(`{"sku":"s%d","n":%d}`, rng.IntN(1000), rng.IntN(10)) }) + "]}"
			},
		},
	} {
		for _, s := range []*schemapb.Schema{{Type: schema.JSON, Text: "{}"}, {Type: schema.Avro, Text: shape.avro}, {Type: schema.Protobuf, Text: `syntax = "proto3";` + shape.protobuf}} {
			b.Run(shape.name+"/"+s.GetType(), func(b *testing.B) {
				bundle := &schemapb.Bundle{Schema: s}
				parsed, rows := must(formats.Parse(bundle)), make([]iceberg.Row, shape.rows)
				for i := range rows {
					rows[i] = iceberg.Row{Offset: int64(i), Value: []byte(framed(1, string(must(parsed.FromJSON([]byte(shape.value(i)))))))}
				}
				c := ofBundle(bundle)
				c.layout = table.Nested
				must(0, c.Convert(b.Context(), rows, func(*iceberg.Row, bool) error { return nil }))
				for b.Loop() {
					w := must(iceberg.New(newPlace(), [16]byte{}).NewWriter(c.Schema(), 1<<30))
					must(0, c.Convert(b.Context(), rows, func(r *iceberg.Row, _ bool) error { return w.Write(b.Context(), r) }))
					if files := must(w.Flush(b.Context())); files[0].Errors() > 0 {
						b.Fatalf("%d rows have an error", files[0].Errors())
					}
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(rows)), "ns/row")
			})
		}
	}
}
