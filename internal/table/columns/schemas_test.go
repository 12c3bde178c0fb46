package columns

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// registryOf returns a client that has cached schemas with the ids 1, 2 and so on. A schema with "properties" is a JSON Schema.
func registryOf(t testing.TB, schemas ...string) *RegistryClient {
	t.Helper()
	r := must(NewRegistryClient("http://127.0.0.1:1", http.DefaultTransport))
	for i, text := range schemas {
		schema := &schemapb.Schema{Text: text}
		if strings.Contains(text, `"properties"`) {
			schema.Type = "JSON"
		}
		r.cache.Add(int32(i+1), compile(int32(i+1), &schemapb.Bundle{Schema: schema}))
	}
	return r
}

// recordOf returns an Avro record, given the names and the types of its fields in turn.
func recordOf(name string, fields ...string) string {
	var all []string
	for i := 0; i < len(fields); i += 2 {
		all = append(all, fmt.Sprintf(`{"name":%q,"type":%s}`, fields[i], fields[i+1]))
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(all, ","))
}

func money(precision, scale int) string {
	return fmt.Sprintf(`{"type":"bytes","logicalType":"decimal","precision":%d,"scale":%d}`, precision, scale)
}

func TestAvroAsRegistriesAcceptIt(t *testing.T) {
	c := newConverter(table.Registry, table.Standard, registryOf(t,
		recordOf("A", "a", `"string","default":null`), recordOf("my-shop.B", "größe", `["null","int"],"default":"null"`), recordOf("C", "a", `"nothing"`)))
	got := convert(t, c, framed(1, "\x02x"), framed(2, "\x02\x0a"), framed(3, ""))
	if expect(t, got[:2], "a=x", "grou00dfe=5"); !strings.HasPrefix(got[2], "! schema 3 is invalid") {
		t.Error(got[2])
	}
}

func TestTheOrderOfAUnionNamesNoMember(t *testing.T) {
	a, b := recordOf("a.Paid", "id", `"int"`), recordOf("b.Paid", "id", `"int"`)
	registry := registryOf(t, recordOf("Envelope", "event", "["+a+","+b+"]"), recordOf("Envelope", "event", "["+b+","+a+"]"))
	rows := convert(t, newConverter(table.Registry, table.Standard, registry), framed(1, "\x00\x02"), framed(2, "\x02\x02"), framed(2, "\x00\x02"))
	if rows[0] != rows[1] || rows[0] == rows[2] {
		t.Errorf("a.Paid, a.Paid and b.Paid became %q", rows)
	}
}

func TestKindsOfEventsInAUnion(t *testing.T) {
	union := "[" + recordOf("shop.Ordered", "id", `"int"`) + "," + recordOf("shop.Returned", "id", `"int"`) + `,"string"]`
	registry := registryOf(t, union, recordOf("Envelope", "event", union))
	values := []string{framed(1, "\x00\x02"), framed(1, "\x02\x02"), framed(1, "\x04\x02x"), framed(2, "\x02\x02")}
	c := newConverter(table.Registry, table.Standard, registry)
	expect(t, convert(t, c, values...), "id=1", "id=1", "value=x", "event=(returned=(id=1))")
	expect(t, convert(t, newConverter(table.Registry, table.Classic, registry), values...), `value={"id":1} ~`, `value={"id":1} ~`, "value=x", `event={"id":1} ~`)
	var names []string
	err := c.Convert(t.Context(), []iceberg.Row{{Value: []byte(values[0])}, {Value: []byte(values[1])}}, func(r *iceberg.Row, _ bool) error {
		names = append(names, r.Fields[c.owned.recordName].String())
		return nil
	})
	expect(t, must(names, err), "shop.Ordered", "shop.Returned")
}

func TestChangesThatAvroAllows(t *testing.T) {
	old := recordOf("R", "n", `"int"`, "sum", money(6, 2), "rate", money(6, 2), "s", `"string"`)
	later := recordOf("R", "n", `"float"`, "sum", money(12, 2), "rate", money(6, 3), "s", `"bytes"`)
	value := func(s string) string {
		return encoded(t, 2, later, map[string]any{"n": 1.5, "sum": big.NewRat(12345678, 1), "rate": big.NewRat(1, 1000), "s": []byte(s)})
	}
	c := newConverter(table.Registry, table.Standard, registryOf(t, old, later))
	convert(t, c, framed(1, ""))
	expect(t, convert(t, c, value("abc"), value("\xff")), "sum=1234567800 s=abc n__next=1.5 rate__next=1",
		`sum=1234567800 n__next=1.5 rate__next=1 ! field "s" is of the type bytes, and its column has the type string`)
	c.schema = NewPromotion(c.schema, true).Schema
	expect(t, typesOf(c), "n double", "sum decimal(12, 2)", "rate decimal(7, 3)", "s string", "n__int int", "rate__decimal decimal(6, 2)")
}

func TestARecordKeepsItsColumnsInsideAndOutsideOfAUnion(t *testing.T) {
	paid, refunded := recordOf("shop.Paid", "id", `"int"`), recordOf("shop.Refunded", "id", `"int"`, "why", `"int"`)
	registry := registryOf(t, recordOf("E", "event", `["null",`+paid+"]"), recordOf("E", "event", `["null",`+paid+","+refunded+`,"long"]`))
	alone, inUnion := framed(1, "\x02\x02"), framed(2, "\x02\x02")
	expect(t, convert(t, newConverter(table.Registry, table.Standard, registry), alone, inUnion, framed(2, "\x04\x02\x04"), framed(2, "\x06\x02")),
		"event=(id=1)", "event=(id=1) ~", "event=(id=1 why=2) ~", `! field "event" is 1, and its column has the type struct<id: int, why: int>`)
	expect(t, convert(t, newConverter(table.Registry, table.Standard, registry), inUnion, alone), "event=(paid=(id=1))", "event=(paid=(id=1))")
}

func TestNestedAvro(t *testing.T) {
	row := recordOf("shop.Row", "day", `{"type":"int","logicalType":"date"}`, "local", `{"type":"long","logicalType":"local-timestamp-millis"}`, "x", `"double"`,
		"net", `{"type":"fixed","name":"Money","size":4,"logicalType":"decimal","precision":6,"scale":2}`, "gross", `"Money"`,
		"tags", `{"type":"map","values":{"type":"array","items":"int"}}`, "parent", `["null","Row"]`)
	envelope := recordOf("Envelope", "before", `["null",`+row+`]`, "after", `["null","shop.Row"]`)
	at := time.UnixMilli(86_400_000)
	value := encoded(t, 1, envelope, map[string]any{"before": nil, "after": map[string]any{
		"day": at, "local": at, "x": math.NaN(), "net": big.NewRat(1, 1), "gross": big.NewRat(5, 4), "tags": map[string]any{"a": []any{1, 2}}, "parent": nil,
	}})
	c := newConverter(table.Registry, table.Standard, registryOf(t, envelope))
	expect(t, convert(t, c, value), "after=(day=1 local=86400000000 x=NaN net=100 gross=125 tags=(a (1 2)))")
	expect(t, typesOf(c)[1:], "after struct<day: date, local: timestamp, x: double, net: decimal(6, 2), gross: decimal(6, 2), tags: map<string, list<int>>, parent: string>")
	expect(t, convert(t, newConverter(table.Registry, table.Classic, registryOf(t, envelope)), value),
		`after={"day":"1970-01-02","gross":1.25,"local":"1970-01-02T00:00:00","net":1,"parent":null,"tags":{"a":[1,2]},"x":"NaN"}`)
}

func TestTypesThatRepeatEachOtherBecomeText(t *testing.T) {
	inner, definitions := `"int"`, `"0":{"type":"integer"}`
	for i := range 30 {
		again := fmt.Sprintf(`"R%d"`, i-1)
		if i == 0 {
			again = inner
		}
		inner = recordOf(fmt.Sprint("R", i), "a", inner, "b", again)
		definitions += fmt.Sprintf(`,"%d":{"properties":{"a":{"$ref":"#/$defs/%d"},"b":{"$ref":"#/$defs/%[2]d"}}}`, i+1, i)
	}
	for _, schema := range []string{inner, `{"$ref":"#/$defs/12","$defs":{` + definitions + "}}"} {
		c := newConverter(table.Registry, table.Standard, registryOf(t, schema))
		convert(t, c, framed(1, ""))
		expect(t, typesOf(c), "a string", "b string")
	}
}

func TestJSONSchemaFollowsReferences(t *testing.T) {
	members := compileJSONSchema([]document{
		{"common/money.json", `{"$defs": {"a/b": {"type": "number"}}}`},
		{"", `{"allOf": [{"$ref": "#/definitions/Order"}, {"properties": {"n": {"type": "integer"}}}], "definitions": {"Order": {"type": "object", "properties": {
			"lines": {"type": "array", "items": {"properties": {"sum": {"$ref": "money.json#/$defs/a~1b"}}}},
			"counts": {"type": "object", "additionalProperties": {"$ref": "#/allOf/1/properties/n"}},
			"parent": {"oneOf": [{"type": "null"}, {"$ref": "#/definitions/Order"}]}, "lost": {"$ref": "https://example.com/x"}, "any": {"type": ["string", "integer"]}}}}}`},
	})
	c := newConverter(table.Registry, table.Standard, nil)
	c.needAll(&c.schema, members, 0)
	expect(t, typesOf(c), "lines list<struct<sum: double>>", "counts map<string, long>", "parent string", "lost string", "any string", "n long")
}

func FuzzSchemas(f *testing.F) {
	f.Add(orderV1, "\x02\x00\x00\x00")
	f.Add(recordOf("R", "u", `["null","R","int",{"type":"array","items":"R"}]`), "\x02\x04\x02")
	f.Add(`{"properties": {"a": {"$ref": "#"}, "b": {"type": "array", "items": {"type": "integer"}}}}`, `{"a": {}, "b": [1.5]}`)
	f.Fuzz(func(t *testing.T, schema, value string) {
		convert(t, newConverter(table.Registry, table.Standard, registryOf(t, schema)), framed(1, value))
	})
}

func TestNamesOfAvroTypes(t *testing.T) {
	id := func(name string) string { return recordOf(name, "id", `"int"`) }
	c := newConverter(table.Registry, table.Standard, registryOf(t,
		recordOf("shop.Early", "a", `"Later"`, "b", `["string","Later"]`, "c", id("Later")),
		recordOf("shop.union", "d", `["null",`+id("map")+`,{"type":"map","values":"int"}]`)))
	expect(t, convert(t, c, framed(1, "\x02\x02\x04\x06"), framed(2, "\x02\x02"), framed(2, "\x04\x02\x02k\x02\x00")),
		"a=(id=1) b=(later=(id=2)) c=(id=3)", "d=(shop_map=(id=1))", "d=(map=(k 1))")
}

func TestInvalidDecimalsAreBytes(t *testing.T) {
	for _, decimal := range []string{
		money(0, 0), money(2, 4), money(9, -2), `{"type":"bytes","logicalType":"decimal","scale":2}`,
		`{"type":"bytes","logicalType":"decimal","precision":6,"scale":"2"}`, `{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":5}`,
	} {
		c := newConverter(table.Registry, table.Standard, registryOf(t, recordOf("R", "n", `"int"`, "sum", decimal)))
		if got := convert(t, c, framed(1, "\x02\x02x"))[0]; strings.Replace(got, "\x02", "", 1) != "n=1 sum=x" {
			t.Errorf("%s: %q", decimal, got)
		}
	}
}

func TestTextHidesNoBranchOfAUnion(t *testing.T) {
	c := newConverter(table.Registry, table.Classic, registryOf(t, recordOf("R", "u", `["string","bytes"]`)))
	expect(t, convert(t, c, framed(1, "\x00\x08YWJj"), framed(1, "\x02\x06abc")), "u=YWJj", "u=YWJj ~")
}

func TestChosenTypesForAvro(t *testing.T) {
	schema := recordOf("R", "sum", `"double"`, "f", money(64, 2), "s", `"string"`)
	value := func(sum float64, s string) string {
		return encoded(t, 1, schema, map[string]any{"sum": sum, "f": big.NewRat(5, 4), "s": s})
	}
	expect(t, convert(t, newConverter(table.Registry, table.Standard, registryOf(t, schema), chosen...), value(0.1, "x"), value(0.001, "x"), value(math.NaN(), "x"), value(1, "\xff")),
		"sum=10 f=1.25 s=x", `f=1.25 s=x ! field "sum" is 0.001, and its column has the type decimal(6, 2)`,
		`f=1.25 s=x ! field "sum" is NaN, and its column has the type decimal(6, 2)`, `sum=100 f=1.25 ! field "s" is not UTF-8, and its column has the type string`)
}

func TestShortValuesCantTakeMuchMemory(t *testing.T) {
	doubling := recordOf("R0", "a", `"null"`)
	for i := range 40 {
		doubling = recordOf(fmt.Sprint("R", i+1), "a", doubling, "b", fmt.Sprintf(`"R%d"`, i))
	}
	// The counter must get past a value of each type.
	last := func(items string) string {
		return recordOf("All", "b", `"boolean"`, "f", `"float"`, "d", `"double"`, "x", `{"type":"fixed","name":"X","size":2}`, "y", `"X"`, "s", `"string"`, "z", money(6, 2),
			"e", `{"type":"enum","name":"E","symbols":["A"]}`, "m", `{"type":"map","values":["null","long"]}`, "last", `{"type":"array","items":`+items+"}")
	}
	before := strings.Repeat("\x01", 1+4+8+2+2) + "\x02s\x02\x01\x00" + "\x01\x0a\x02k\x02\x80\x01\x00"
	list := func(n int, item string) string {
		return string(binary.AppendVarint(nil, int64(n))) + strings.Repeat(item, n) + "\x00"
	}
	c := newConverter(table.Registry, table.Classic, registryOf(t, doubling, last(`{"type":"array","items":"null"}`), last(recordOf("Flag", "on", `"boolean"`))))
	const refused = "! the value has too many fields and items"
	got := convert(t, c, framed(1, ""), framed(2, before+list(100, list(4000, ""))), framed(3, before+list(maxItems/2, "\x00")), framed(3, before+list(2*maxStructs, "\x00")))
	if expect(t, got[:3], refused, refused, refused); strings.Contains(got[3], "!") {
		t.Errorf("an ordinary value: %.200s", got[3][strings.Index(got[3], "!"):])
	}
	long := strings.Repeat("x", 60_000)
	for items, item := range map[string]string{
		recordOf("Long", long, `"int"`): "\x00", `{"type":"enum","name":"Long","symbols":["` + long + `"]}`: "\x00",
		`["int",` + recordOf(long, "n", `"int"`) + "]": "\x02\x00",
		money(16_000, 16_000):                          "\x02\x01", `{"type":"bytes","logicalType":"big-decimal"}`: "\x0a\x02\x01\xc0\xa9\x07",
	} {
		expect(t, convert(t, newConverter(table.Registry, table.Classic, registryOf(t, last(items))), framed(1, before+list(40, item))), refused)
	}
}

func TestANameMeansWhatItMeansToTheDecoder(t *testing.T) {
	item, other := recordOf("Item", "id", `"int"`), recordOf("Item", "other", `"null"`)
	for name, fields := range map[string][]string{
		"a dot before its use":      {"a", item, "b", recordOf("shop.B", "c", `".Item"`)},
		"a later type of that name": {"a", item, "b", recordOf("shop.B", "c", `"Item"`), "d", recordOf("shop.Item", "other", `"null"`)},
		"an ignored attribute":      {"a", `"Item"`, "b", recordOf("B", "c", item), "d", `{"type":"null","items":` + other + "}"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newConverter(table.Registry, table.Standard, registryOf(t, recordOf("R", fields...)))
			expect(t, []string{strings.TrimSuffix(convert(t, c, framed(1, "\x02\x04"))[0], " d=()")}, "a=(id=1) b=(c=(id=2))")
		})
	}
	c := newConverter(table.Registry, table.Standard, registryOf(t, recordOf("R", "a", `{"type":"array","items":[]}`)))
	expect(t, convert(t, c, framed(1, "\x00")), "a=()")
}

func TestUnusualDecimalsAreNumbers(t *testing.T) {
	c := newConverter(table.Registry, table.Classic, registryOf(t,
		recordOf("R", "split", `{"type":"bytes","precision":6,"scale":2},"logicalType":"decimal"`), recordOf("R", "unbounded", money(math.MaxInt32, 2))))
	expect(t, convert(t, c, framed(1, "\x02\x7d"), framed(2, "\x02\x7d")), "split=125", "unbounded=1.25")
}

func TestWhatGetsNoColumnIsNotExamined(t *testing.T) {
	deep := &shape{kind: iceberg.Struct, members: []member{{"a", anyJSON}, {"b", anyJSON}}}
	for range maxDepth {
		deep = &shape{kind: iceberg.List, item: deep}
	}
	if n := deep.leaves(table.MaxColumns); n != 1 {
		t.Errorf("a struct that becomes text counts as %d columns", n)
	}
	long := []member{{strings.Repeat("価", table.MaxSource), anyJSON}}
	if n := testing.AllocsPerRun(1, func() { contestedNames(long) }); n > 10 {
		t.Errorf("a name that is too long takes %v allocations", n)
	}
}
