package columns

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// BenchmarkToParquet converts orders and writes them to a file.
func BenchmarkToParquet(b *testing.B) {
	schema := recordOf("Order", "id", `"long"`, "price", `"double"`, "note", `"string"`, "to", recordOf("Place", "city", `"string"`, "zip", `"int"`))
	for _, format := range []string{table.JSON, table.Registry} {
		rows := make([]iceberg.Row, 4096)
		for i := range rows {
			value := fmt.Sprintf(`{"id": %d, "price": %d.5, "note": "order %[1]d", "to": {"city": "Oslo", "zip": %[2]d}}`, 1<<60+i, i%100)
			if format == table.Registry {
				value = encoded(b, 1, schema, map[string]any{"id": 1<<60 + i, "price": float64(i%100) + 0.5, "note": fmt.Sprint("order ", i), "to": map[string]any{"city": "Oslo", "zip": i % 100}})
			}
			rows[i] = iceberg.Row{Offset: int64(i), Value: []byte(value)}
		}
		b.Run(format, func(b *testing.B) {
			c := newConverter(format, table.Nested, registryOf(b, schema))
			must(0, c.Convert(b.Context(), rows, func(*iceberg.Row, bool) error { return nil }))
			for b.Loop() {
				w := must(iceberg.New(newPlace(), [16]byte{}).NewWriter(c.Schema(), 1<<30))
				must(0, c.Convert(b.Context(), rows, func(r *iceberg.Row, _ bool) error { return w.Write(b.Context(), r) }))
				must(w.Flush(b.Context()))
			}
		})
	}
}
