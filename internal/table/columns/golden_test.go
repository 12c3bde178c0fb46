package columns

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Tables that exist must go on as they have begun, so the golden files must change only on purpose. They come from a converter that has
// decoded with twmb/avro, dynamicpb and gjson, and has written row by row.
var update = flag.Bool("update", false, "write the golden files")

// tableOf commits each batch of rows, and describes the schema, the files with their statistics, and the rows that they have.
func tableOf(t *testing.T, settings table.Settings, schemas []*schemapb.Schema, batches ...[]iceberg.Row) string {
	p := newPlace()
	tab := iceberg.New(p, [16]byte{})
	for _, rows := range batches {
		c := NewConverter(&settings, tab.Schema(), nil)
		c.Topic = func(_ context.Context, tag schema.Tag) (*schemapb.Bundle, error) {
			if tag.ID < 1 || int(tag.ID) > len(schemas) {
				return nil, schema.NotFound()
			}
			return &schemapb.Bundle{Schema: schemas[tag.ID-1]}, nil
		}
		tab = appendRows(t, p, tab, c, rows)
	}
	var lines []string
	for _, f := range must(tab.Files(t.Context())) {
		statistics := fmt.Sprintf("file: day %d, %v, %d errors,", f.Day, f.Offsets, f.Errors())
		eachColumn(slices.Concat(iceberg.RecordColumns(), tab.Schema()), func(c *iceberg.Column) {
			if lower, upper, ok := f.Bounds(c.ID); ok {
				statistics += fmt.Sprintf(" %d:%d..%d", c.ID, lower, upper)
			} else if _, values := f.Has(c); values {
				statistics += fmt.Sprint(" ", c.ID)
			}
		})
		lines = append(lines, statistics)
		must(0, p.EachRow(t.Context(), &f, tab.Schema(), func(r *iceberg.Row) error {
			reason := strings.ReplaceAll(r.Error, "\u00a0", " ") // Protobuf's library varies its spaces on purpose
			lines = append(lines, fmt.Sprintf("row %03d: %d %q %q kept=%t %q %s", r.Offset, r.Timestamp, r.Key, r.Headers, r.Value != nil, reason, exactParts(tab.Schema(), r.Fields)))
			return nil
		}))
	}
	slices.Sort(lines)
	columns := "columns:"
	eachColumn(tab.Schema(), func(c *iceberg.Column) { columns += fmt.Sprintf(" %d:%s:%s", c.ID, c.Name, c.Type) })
	return columns + "\n" + strings.Join(lines, "\n") + "\n"
}

func eachColumn(columns iceberg.Schema, f func(*iceberg.Column)) {
	for i := range columns {
		f(&columns[i])
		eachColumn(columns[i].Parts, f)
	}
}

// exactParts shows all bits of values.
func exactParts(columns iceberg.Schema, values []iceberg.Value) string {
	var words []string
	for i, v := range values {
		c := &columns[i%len(columns)]
		word := strings.TrimPrefix(c.Name+"=", "=")
		switch {
		case v.IsNull() && c.Name != "":
			continue
		case v.IsNull():
			word += "null"
		case c.Type.Nested():
			word += exactParts(c.Parts, v.Parts)
		case v.Kind() == parquet.Double:
			word += fmt.Sprintf("%v/%x", v.Double(), math.Float64bits(v.Double()))
		case v.Kind() == parquet.ByteArray:
			word += fmt.Sprintf("%q", v.ByteArray())
		default:
			word += show(c, v)
		}
		words = append(words, word)
	}
	return "(" + strings.Join(words, " ") + ")"
}

// randomTable has records of three schemas, in three commits.
func randomTable(t *testing.T, format string, seed uint64) string {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
	settings := table.Settings{Format: table.Registry, Layout: pick(g, table.Nested, table.Nested, table.Standard, table.Classic)}
	if format == "json" && g.IntN(4) > 0 {
		settings.Format = table.JSON
	}
	if g.IntN(4) == 0 {
		settings.Columns = chosen
	}
	var origins []origin
	var schemas []*schemapb.Schema
	batches := make([][]iceberg.Row, 3)
	for i := range batches {
		origins = append(origins, map[string]func() origin{"json": g.jsonOrigin, "avro": g.avroOrigin, "protobuf": g.protobufOrigin}[format]())
		schemas = append(schemas, origins[i].schema)
		for k := range 16 {
			id := max(g.IntN(i+1), g.IntN(i+1))
			row := iceberg.Row{Partition: int32(k % 2), Offset: int64(16*i + k), Timestamp: pick[int64](g, -1, 5, 5, 5, 5, 1<<40), Key: pick(g, nil, []byte{}, []byte("k"))}
			if row.Value = g.damaged(origins[id].next()); settings.Format == table.Registry {
				row.Value = []byte(framed(uint32(id+1), string(row.Value)))
			}
			switch g.IntN(16) {
			case 0:
				row.Value = nil
			case 1, 2, 3:
				paths := append(slices.Clone(fewNames[2:]), pick(g, "a", "a.b", "a.n"), pick(g, "b.a", "b.sum"))
				row.Headers = []iceberg.Header{{Key: "h"}, {Key: field.KeptHeader, Value: must(json.Marshal(paths))}}
			}
			batches[i] = append(batches[i], row)
		}
	}
	return tableOf(t, settings, schemas, batches...)
}

// golden returns the lines of a golden file. With -update, it first writes those that the test has got.
func golden(name string, got []string) []string {
	if *update {
		must(0, os.WriteFile("testdata/"+name, []byte(strings.Join(got, "\n")+"\n"), 0o644))
	}
	return strings.Split(strings.TrimSuffix(string(must(os.ReadFile("testdata/"+name))), "\n"), "\n")
}

func TestRandomTablesStayTheSame(t *testing.T) {
	var tables, digests []string
	for _, format := range []string{"json", "avro", "protobuf"} {
		for seed := range uint64(50) {
			text := randomTable(t, format, seed)
			tables, digests = append(tables, text), append(digests, fmt.Sprintf("%s %d %.8x", format, seed, sha256.Sum256([]byte(text))))
		}
	}
	for i, want := range golden("random.golden", digests) {
		if digests[i] != want {
			t.Fatalf("got %s, want %s. Compare this with what the last commit gives:\n%s", digests[i], want, tables[i])
		}
	}
}

// TestRecordsAtTheLimitsStayTheSame has what random records don't reach.
func TestRecordsAtTheLimitsStayTheSame(t *testing.T) {
	long := func(n int) string { return string(binary.AppendVarint(nil, int64(n))) }
	sized := func(s string) string { return long(len(s)) + s }
	nested := func(tag string, levels int, innermost string) string {
		for range levels {
			innermost = tag + string(protowire.AppendString(nil, innermost))
		}
		return innermost
	}
	brackets := func(n int) string { return `{"a":` + strings.Repeat("[", n) + strings.Repeat("]", n) + "}" }
	list := func(n int, item string) string { return `{"b":[` + strings.Repeat(item+",", n-1) + item + "]}" }
	wide := "message M { repeated N n = 1; map<int32, N> m = 2; } message N {"
	for i := range 100 {
		wide += fmt.Sprintf("optional bool f%d = %[1]d;", i+1)
	}
	var got []string
	for _, c := range []struct {
		name, kind, schema string
		values             []string
	}{
		{"deep JSON", schema.JSON, "{}", []string{brackets(300), brackets(strictjson.MaxLooseDepth - 1), brackets(strictjson.MaxLooseDepth), `{"c":1,"d":{"e":2},"f":tru}`, `{"c":1}x`}},
		{"long JSON", schema.JSON, "{}", []string{list(maxStructs, `{"a":1}`), list(maxStructs+1, `{"a":1}`), `{"c":1,"x":1` + strings.Repeat(`,"x":null`, 1<<20) + `,"d":2}`}},
		{"deep Avro", schema.Avro, recordOf("R", "r", `["null","R"]`), []string{
			strings.Repeat("\x02", 998) + "\x00", strings.Repeat("\x02", 999) + "\x00", strings.Repeat("\x02", 1000) + "\x00", strings.Repeat("\x02", 9000),
		}},
		{"deep lists in Avro", schema.Avro, recordOf("R", "r", `{"type":"array","items":{"type":"map","values":"R"}}`), []string{
			strings.Repeat("\x02\x02\x00", 332) + strings.Repeat("\x00", 665), strings.Repeat("\x02\x02\x00", 333) + strings.Repeat("\x00", 667),
		}},
		{"Avro without an end", schema.Avro, recordOf("R", "r", `"R"`), []string{"", strings.Repeat("\x00", 100), strings.Repeat("\x00", 1000)}},
		{"counts in Avro", schema.Avro, recordOf("R", "n", `"int"`, "a", `{"type":"array","items":"null"}`), []string{
			"\x00" + long(1062) + "\x00", "\x00" + long(1063) + "\x00", "\x00" + long(math.MinInt64) + "\x00\x00", "\x00" + long(math.MaxInt64), "\x00" + long(-5000),
			"\x80\x80\x80\x80\x80\x00" + long(5000) + "\x00", "\x00\x02\x00\x00",
		}},
		{"decimals in Avro", schema.Avro, recordOf("R", "a", money(6, 2), "b", `{"type":"bytes","logicalType":"big-decimal"}`), []string{
			sized(strings.Repeat("\x01", 32<<10)) + sized("\x00\x00"), sized(strings.Repeat("\x01", 32<<10+1)) + sized("\x00\x00"),
			sized(strings.Repeat("\xff", 40<<10)) + sized("\x00\x00"), "\x00" + sized(sized(strings.Repeat("\x01", 32<<10+1))+"\x00"),
			"\x00" + sized("\x02\x01"+long(1<<14)), "\x00" + sized("\x02\x01"+long(-1<<14)), "\x00" + sized("\x02\x01"+long(-1<<14-1)), "\x00\x00" + long(1<<30),
		}},
		{"deep Protobuf", schema.Protobuf, `syntax = "proto3"; message M { M m = 1; map<int32, M> e = 2; map<int32, int32> i = 3; oneof o { M a = 4; bool b = 5; } }`, []string{
			"\x00" + nested("\x0a", 99, ""), "\x00" + nested("\x0a", 100, ""), "\x00" + nested("\x0a", 101, ""), "\x00" + nested("\x12", 98, ""), "\x00" + nested("\x12", 99, ""),
			"\x00" + nested("\x12", 100, ""), "\x00" + nested("\x0a", 98, "\x1a\x00"), "\x00" + nested("\x0a", 99, "\x1a\x00"), "\x00" + nested("\x0a", 99, "\x7b\x7c"),
			"\x00" + nested("\x22", 100, "") + "\x28\x01",
		}},
		{"required fields", schema.Protobuf, "message M { map<int32, N> m = 1; } message N { required int32 r = 1; }", []string{
			"\x00\x0a\x00", "\x00\x0a\x02\x12\x00", "\x00\x0a\x04\x12\x02\x08\x01", "\x00\x0a\x00\x0a\x04\x12\x02\x08\x01",
		}},
		{"wide Protobuf", schema.Protobuf, wide + "}", []string{
			"\x00" + strings.Repeat("\x0a\x00", 56), "\x00" + strings.Repeat("\x0a\x00", 57), "\x00" + strings.Repeat("\x12\x00", 54), "\x00" + strings.Repeat("\x12\x00", 55),
		}},
	} {
		var rows []iceberg.Row
		for i, v := range c.values {
			rows = append(rows, iceberg.Row{Offset: int64(i), Value: []byte(framed(1, v))})
		}
		got = append(got, "# "+c.name)
		for line := range strings.Lines(tableOf(t, table.Settings{Format: table.Registry, Layout: table.Nested}, []*schemapb.Schema{{Type: c.kind, Text: c.schema}}, rows)) {
			if line = strings.TrimSpace(line); len(line) > 220 {
				line = fmt.Sprintf("%.200s... %.8x", line, sha256.Sum256([]byte(line)))
			}
			got = append(got, line)
		}
	}
	expect(t, got, golden("limits.golden", got)...)
}
