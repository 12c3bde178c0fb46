package columns

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// TestEveryValueIsInItsColumn converts random records, whose few fields change their types all the time. Read from the files, a row has
// its values in the columns with their fields' names, or it has an error and its value. Other commits give the same rows.
func TestEveryValueIsInItsColumn(t *testing.T) {
	var rows, exact, misfits, promotions int
	for seed := range uint64(120) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 1))}
		settings := table.Settings{Format: []string{table.JSON, table.Registry}[seed%2], Layout: []string{table.Nested, table.Standard, table.Classic}[seed%3]}
		var all []iceberg.Row
		for range 3 {
			all = append(all, g.batch(settings.Format)...)
		}
		var failed [2][3 * batchRows]bool
		var numbers [2][3 * batchRows]any
		for run, size := range []int{len(all), 1 + g.IntN(batchRows)} {
			p := newPlace()
			tab := iceberg.New(p, [16]byte{})
			for batch := range slices.Chunk(all, size) {
				c := NewConverter(&settings, tab.Schema(), registryOf(t, g.schemas...))
				tab = appendRows(t, p, tab, c, batch)
				if promotion := NewPromotion(tab.Schema(), true); promotion != nil {
					promotions, tab = promotions+1, promoteRows(t, p, tab, promotion)
				}
			}
			for _, f := range must(tab.Files(t.Context())) {
				must(0, p.EachRow(t.Context(), &f, tab.Schema(), func(r *iceberg.Row) error {
					got := decoded(&iceberg.Column{Type: iceberg.Struct, Parts: tab.Schema()}, iceberg.Value{Parts: r.Fields})
					want := g.wants[r.Offset]
					rows, failed[run][r.Offset], numbers[run][r.Offset] = rows+1, r.Error != "", got.(map[string]any)["n"]
					switch {
					case (r.Value != nil || r.Error != "") && string(r.Value) != g.values[r.Offset]:
						t.Fatalf("seed %d: %v has kept %q", seed, want, r.Value)
					case r.Error != "":
						misfits++
					case r.Value == nil && same(got, want):
						exact++
					case r.Value == nil || !present(got, want):
						t.Fatalf("seed %d: %v became %v without an error", seed, want, got)
					}
					return nil
				}))
			}
		}
		// Whether keys are data, so that an object becomes a map, is judged from all records that arrive together.
		if maps := settings.Format == table.JSON && settings.Layout == table.Nested; fmt.Sprint(numbers[0]) != fmt.Sprint(numbers[1]) || (failed[0] != failed[1] && !maps) {
			t.Errorf("seed %d: the commits matter:\n%v\n%v", seed, failed, numbers)
		}
	}
	if rows != 120*2*3*batchRows || exact < rows/3 || misfits < rows/20 || promotions < 10 {
		t.Errorf("%d rows, %d exact, %d misfits, %d promotions", rows, exact, misfits, promotions)
	}
}

func appendRows(t *testing.T, p *iceberg.Place, tab *iceberg.Table, c *Converter, rows []iceberg.Row) *iceberg.Table {
	c.Files = func() ([]iceberg.DataFile, error) { return tab.Files(t.Context()) }
	w := must(tab.NewWriter(c.Schema(), 1<<20))
	must(0, c.Convert(t.Context(), rows, func(r *iceberg.Row, grown bool) error {
		if grown {
			must(0, w.Evolve(t.Context(), c.Schema()))
		}
		return w.Write(t.Context(), r)
	}))
	return commit(t, p, tab, iceberg.Change{Schema: c.Schema(), Add: must(w.Flush(t.Context()))})
}

func promoteRows(t *testing.T, p *iceberg.Place, tab *iceberg.Table, promotion *Promotion) *iceberg.Table {
	files := slices.DeleteFunc(must(tab.Files(t.Context())), func(f iceberg.DataFile) bool { return !promotion.Needs(&f) })
	w := must(tab.NewWriter(promotion.Schema, 1<<20))
	for i := range files {
		must(0, p.EachRow(t.Context(), &files[i], promotion.Schema, func(r *iceberg.Row) error { promotion.Apply(r); return w.Write(t.Context(), r) }))
	}
	return commit(t, p, tab, iceberg.Change{Schema: promotion.Schema, Remove: files, Add: must(w.Flush(t.Context())), Merged: true})
}

// present reports whether the columns have something for each value of a row that isn't exact. Keys that are data need no column.
func present(got, want any) bool {
	if _, isText := got.(string); isText {
		return true
	}
	switch want := want.(type) {
	case map[string]any:
		members, _ := got.(map[string]any)
		for key, v := range want {
			if !isID(key) && !present(members[key], v) {
				return false
			}
		}
		return true
	case []any:
		elements, _ := got.([]any)
		for i, v := range want {
			if !present(append(elements, make([]any, len(want))...)[i], v) {
				return false
			}
		}
		return true
	}
	return got != nil || want == nil
}

// commit opens the table anew, as the next task does.
func commit(t *testing.T, p *iceberg.Place, tab *iceberg.Table, c iceberg.Change) *iceberg.Table {
	next, _, err := tab.Commit(t.Context(), c)
	return must(iceberg.Open(t.Context(), p, must(next, err).Pointer()))
}

const batchRows = 8

type generator struct {
	*rand.Rand
	schemas, values []string
	wants           []any
	named           int
}

// branch is the value of a union of several types.
type branch struct {
	name string
	v    any
}

func pick[T any](g *generator, all ...T) T { return all[g.IntN(len(all))] }

var fieldNames = []string{"a", "A", "_a", "a__double", "価格", "kafka_value"}

func (g *generator) batch(format string) (rows []iceberg.Row) {
	schema, next := g.avroRecord(3)
	g.schemas = append(g.schemas, schema)
	numbers := pick(g, []json.Number{"10", "-3"}, []json.Number{"10", "10.5", "1e3"}, []json.Number{"9007199254740993", "0.1", "18446744073709551615", "99999999999999.99", "1e999"})
	for range batchRows {
		var want any
		var value string
		if format == table.JSON {
			want = g.jsonObject(3, numbers)
			value = string(must(json.Marshal(want)))
		} else {
			var encodable any
			encodable, want = next()
			value = framed(uint32(len(g.schemas)), string(must(avro.MustParse(schema, avro.WithLaxNames(nil)).Encode(encodable))))
		}
		rows, g.values, g.wants = append(rows, iceberg.Row{Offset: int64(len(g.values)), Value: []byte(value)}), append(g.values, value), append(g.wants, want)
	}
	return rows
}

func (g *generator) jsonObject(depth int, numbers []json.Number) map[string]any {
	o := map[string]any{"n": pick(g, numbers...)}
	if g.IntN(8) == 0 {
		o["n"] = string(pick(g, numbers...))
	}
	for range g.IntN(3) {
		o[pick(g, fieldNames...)] = g.jsonValue(depth-1, numbers)
	}
	return o
}

func (g *generator) jsonValue(depth int, numbers []json.Number) any {
	switch k := g.IntN(9); {
	case k < 2 && depth > 0:
		return g.jsonObject(depth, numbers)
	case k == 2 && depth > 0:
		return map[string]any{fmt.Sprint(g.IntN(9)): g.jsonValue(depth-1, numbers)}
	case k < 5 && depth > 0:
		return []any{g.jsonValue(depth-1, numbers), g.jsonValue(depth-1, numbers)}[:g.IntN(3)]
	}
	return pick[any](g, nil, true, "", "é\n\"", pick(g, numbers...), pick(g, numbers...))
}

// values returns a value as the encoder takes it, and as the table should have it.
type values func() (encodable, want any)

func (g *generator) avroRecord(depth int) (string, values) {
	g.named++
	name := fmt.Sprint("R", g.named)
	var fields []string
	var all []values
	for _, i := range g.Perm(len(fieldNames))[:1+g.IntN(3)] {
		schema, next := g.avroType(depth - 1)
		fields, all = append(fields, fieldNames[i], schema), append(all, next)
	}
	return recordOf(name, fields...), func() (any, any) {
		encodable, want := map[string]any{}, map[string]any{}
		for i, next := range all {
			encodable[fields[2*i]], want[fields[2*i]] = next()
		}
		return encodable, want
	}
}

func (g *generator) avroType(depth int) (string, values) {
	among := func(all ...any) values { return func() (any, any) { v := pick(g, all...); return v, v } }
	switch k := g.IntN(16); {
	case k < 2 && depth > 0:
		return g.avroRecord(depth)
	case k == 2 && depth > 0:
		item, next := g.avroType(depth - 1)
		return `{"type":"array","items":` + item + "}", func() (any, any) {
			a, b := next()
			n := g.IntN(3)
			return []any{a, a}[:n], []any{b, b}[:n]
		}
	case k == 3 && depth > 0:
		item, next := g.avroType(depth - 1)
		return `{"type":"map","values":` + item + "}", func() (any, any) { a, b := next(); return map[string]any{"k": a}, map[string]any{"k": b} }
	case k == 4:
		return `["null","long","boolean"]`, func() (any, any) {
			b := pick(g, branch{"long", int64(7)}, branch{"boolean", true})
			return b.v, b
		}
	case k == 5:
		return money(6+g.IntN(20), 2+g.IntN(2)), among(big.NewRat(-5, 4), big.NewRat(12, 1))
	case k == 6:
		return `{"type":"long","logicalType":"timestamp-nanos"}`, among(time.Unix(1e9, 0).UTC(), time.Unix(1e9, 1000).UTC(), time.Unix(1e9, 1).UTC())
	case k == 7:
		return `{"type":"int","logicalType":"date"}`, among(time.Unix(86400, 0).UTC())
	case k == 8:
		return `"bytes"`, among([]byte("abc"), []byte{0xff})
	case k == 9:
		return `["null","string"]`, among(nil, "", "é")
	case k < 12:
		return pick(g, `"float"`, `"double"`), among(1.5, 2.0)
	case k == 12:
		return `"long"`, among(int64(1), int64(9007199254740993))
	}
	return `"int"`, among(int32(10), int32(-2147483648))
}

// decoded returns a value as an engine would, with the names of the fields for those of their columns. It ignores former columns.
func decoded(c *iceberg.Column, v iceberg.Value) any {
	if v.IsNull() {
		return nil
	}
	members, elements := map[string]any{}, []any{}
	for i, part := range v.Parts {
		switch p := &c.Parts[i%len(c.Parts)]; {
		case c.Type == iceberg.List:
			elements = append(elements, decoded(p, part))
		case c.Type == iceberg.Map && i%2 == 1:
			members[v.Parts[i-1].String()] = decoded(p, part)
		case c.Type == iceberg.Struct && !part.IsNull() && !p.Own() && columnsOf(c.Parts, p.Source)[0] == i:
			members[p.Source] = decoded(p, part)
		}
	}
	switch c.Type {
	case iceberg.List:
		return elements
	case iceberg.Struct, iceberg.Map:
		return members
	case iceberg.Boolean:
		return v.Boolean()
	case iceberg.String:
		return v.String()
	case iceberg.Binary:
		return slices.Clone(v.ByteArray())
	case iceberg.Float:
		return v.Float()
	case iceberg.Double:
		return v.Double()
	case iceberg.Date:
		return time.Unix(86400*int64(v.Int32()), 0)
	case iceberg.Timestamptz:
		return time.UnixMicro(v.Int64())
	}
	_, scale, _ := c.Type.Digits()
	return new(big.Rat).SetFrac(v.Unscaled(), iceberg.PowerOfTen(scale))
}

// same reports whether a value of a table says what was written. A column of text may have it as JSON.
func same(got, want any) bool {
	text, isText := got.(string)
	if b, isBytes := got.([]byte); isBytes {
		text, isText = string(b), true
	}
	switch want := want.(type) {
	case nil:
		return got == nil
	case string:
		return (isText && text == want) || (!isText && number(want) != nil && same(got, json.Number(want)))
	case []byte:
		return isText && (text == string(want) || text == base64.StdEncoding.EncodeToString(want))
	case time.Time:
		at, _ := got.(time.Time)
		return at.Equal(want) || text == want.Format(time.RFC3339Nano) || text+"T00:00:00Z" == want.Format(time.RFC3339Nano)
	case branch:
		return same(got, want.v) || same(got, map[string]any{want.name: want.v})
	}
	if isText {
		d := json.NewDecoder(strings.NewReader(text))
		if d.UseNumber(); d.Decode(&got) != nil {
			return false
		}
	}
	switch want := want.(type) {
	case bool:
		return got == want
	case []any:
		elements, ok := got.([]any)
		return ok && slices.EqualFunc(elements, want, same)
	case map[string]any:
		members, ok := got.(map[string]any)
		for key := range members {
			ok = ok && same(members[key], want[key])
		}
		for key := range want {
			ok = ok && same(members[key], want[key])
		}
		return ok
	}
	a, b := number(got), number(want)
	return a != nil && a.Cmp(b) == 0
}

func number(v any) *big.Rat {
	if f, ok := v.(float64); ok {
		v = strconv.FormatFloat(f, 'g', -1, 64)
	}
	n, _ := new(big.Rat).SetString(fmt.Sprint(v))
	return n
}
