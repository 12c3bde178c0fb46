package columns

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

func newConverter(format, layout string, registry *RegistryClient, chosen ...table.Column) *Converter {
	return NewConverter(&table.Settings{Format: format, Layout: layout, Columns: chosen}, nil, registry)
}

// convert returns the fields of each row as text, with ~ if the row has kept its value, or with ! and its error. It also writes the
// rows, which panics if a value has another type than its column.
func convert(t testing.TB, c *Converter, values ...string) (shown []string) {
	t.Helper()
	rows := make([]iceberg.Row, len(values))
	for i, v := range values {
		rows[i].Value = []byte(v)
	}
	w := must(iceberg.New(newPlace(), [16]byte{}).NewWriter(c.Schema(), 1<<30))
	err := c.Convert(t.Context(), rows, func(r *iceberg.Row, grown bool) error {
		text := showMembers(c.schema, r.Fields)
		switch {
		case r.Value != nil && string(r.Value) != values[len(shown)], r.Value == nil && r.Error != "", !utf8.ValidString(r.Error):
			t.Errorf("row %d has the value %.99q and the error %q", len(shown), r.Value, r.Error)
		case r.Error != "":
			text += " ! " + r.Error
		case r.Value != nil:
			text += " ~"
		}
		if shown = append(shown, strings.TrimSpace(text)); grown {
			must(0, w.Evolve(t.Context(), c.Schema()))
		}
		return w.Write(t.Context(), r)
	})
	if err != nil {
		t.Fatal(err)
	}
	return shown
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newPlace() *iceberg.Place {
	n := 0
	return &iceberg.Place{Store: memstore.New(time.Now), Prefix: "t/", URL: "s3://b/t", NewID: func() string { n++; return fmt.Sprint(n) }}
}

func showMembers(columns iceberg.Schema, values []iceberg.Value) string {
	var words []string
	for i, v := range values {
		if c := &columns[i%len(columns)]; !v.IsNull() && !c.Own() {
			words = append(words, strings.TrimPrefix(c.Name+"="+show(c, v), "="))
		}
	}
	return strings.Join(words, " ")
}

func show(c *iceberg.Column, v iceberg.Value) string {
	if _, _, decimal := c.Type.Digits(); decimal {
		return v.Unscaled().String()
	} else if c.Type.Nested() {
		return "(" + showMembers(c.Parts, v.Parts) + ")"
	} else if c.Type == iceberg.Double {
		return fmt.Sprint(v.Double())
	}
	return v.String()
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func typesOf(c *Converter) (all []string) {
	for _, column := range c.Schema() {
		if !column.Own() {
			all = append(all, column.Name+" "+column.TypeText())
		}
	}
	return all
}

func TestJSONIsInferredAndEvolves(t *testing.T) {
	c := newConverter(table.JSON, table.Classic, nil)
	expect(t, convert(t, c,
		"\ufeff"+`{"id": 1, "price": 10, "ok": true, "at": "2027-01-01", "tags": ["a"], "none": null, "mixed": 1, "huge": 99999999999999999999}`+"\r\n",
		`{"id": 2, "price": 10.5, "mixed": "\u00e9"}`),
		`id=1 price=10 ok=true at=2027-01-01 tags=["a"] mixed=1 huge=99999999999999999999`,
		`id=2 price=10.5 ! field "mixed" is "\u00e9", and its column has the type long`)
	expect(t, convert(t, c, `{"id": 3.0, "none": 7}`, `{"id": 1.5, "ok": false}`, `{"price": 9007199254740993}`, `{"id": 1, "id": 2}`, `{}`),
		`id=3 none=7`, `ok=false id__next=1.5`, `! field "price" is 9007199254740993, and its column has the type double`,
		`id__next=2 ! field "id" appears twice`, ``)
	expect(t, typesOf(c), "id long", "price double", "ok boolean", "at string", "tags string", "mixed long", "huge string", "none long", "id__next double")
	expect(t, convert(t, c, `[1]`, `{"id":`, "", "\xff\xfe{\x00}\x00", "\x00\x00\x00\x00\x01{}", strings.Repeat("[", 20<<20)),
		"! the value is not a JSON object", "! the value is not valid JSON", "! the value is not valid JSON", "! the value is not UTF-8",
		"! the value begins like one with a schema id: use the format registry", "! the value is not valid JSON")
}

// TestAFieldHasOneColumn converts the values together and one by one. They show as in the column that the field has at that moment.
func TestAFieldHasOneColumn(t *testing.T) {
	for _, x := range []struct{ values, want, column string }{
		{`10 "99.50" "7" 1.25`, "10 99.5 7 1.25", "double"},
		{`10 3.0 "1e2" 9007199254740993`, "10 3 100 9007199254740993", "long"},
		{`10 "n/a" true "007" "+1" [1] "" 11`, "10 ! ! ! ! ! ! 11", "long"},
		{`9007199254740993 0.5 1`, "9007199254740993 ! 1", "long"},
		{`1 "9007199254740993" 0.5`, "1 9007199254740993 !", "long"},
		{`1 0.5 9007199254740993`, "1 0.5 !", "double"},
		{`1 18446744073709551615 0.5`, "1 18446744073709551615 !", "decimal(38, 0)"},
		{`true "false" 1 "yes"`, "true false ! !", "boolean"},
		{`"a" 10 true 1.50`, "a 10 true 1.50", "string"},
	} {
		for _, layout := range []string{table.Standard, table.Nested, table.Classic} {
			var values []string
			for v := range strings.FieldsSeq(x.values) {
				values = append(values, `{"p": `+v+"}")
			}
			for _, size := range []int{1, len(values)} {
				c := newConverter(table.JSON, layout, nil)
				var got []string
				for chunk := range slices.Chunk(values, size) {
					for _, row := range convert(t, c, chunk...) {
						if _, value, _ := strings.Cut(row, "="); strings.HasPrefix(row, "!") {
							got = append(got, "!")
						} else {
							got = append(got, value)
						}
					}
				}
				if column := c.schema[columnOf(c.schema, "p")].Type; strings.Join(got, " ") != x.want || string(column) != x.column {
					t.Errorf("%s, %d at once, %s: %s in %s", x.values, size, layout, got, column)
				}
			}
		}
	}
}

func TestATableWithAColumnForEachTypeFillsOnlyTheFirst(t *testing.T) {
	c := NewConverter(&table.Settings{Format: table.JSON, Layout: table.Standard}, iceberg.Schema{
		{ID: 20, Name: "p", Type: iceberg.Long, Source: "p"}, {ID: 21, Name: "p__string", Type: iceberg.String, Source: "p"},
		{ID: 22, Name: "p__double", Type: iceberg.Double, Source: "p"},
	}, nil)
	expect(t, convert(t, c, `{"p": "7"}`, `{"p": "n/a"}`, `{"p": 0.5}`), "p=7", `! field "p" is "n/a", and its column has the type long`, "p__next=0.5")
	p := NewPromotion(c.Schema(), true)
	c.schema = p.Schema
	expect(t, typesOf(c), "p double", "p__string string", "p__double double", "p__long long")
	old := iceberg.Row{Fields: []iceberg.Value{1: iceberg.Text("99.50"), 4: {}}}
	p.Apply(&old)
	expect(t, []string{showMembers(p.Schema, old.Fields), old.Error}, "p=99.5 p__string=99.50", "")
}

func TestAChosenTypeConvertsOlderRows(t *testing.T) {
	before := iceberg.Schema{{ID: 20, Name: "p", Type: iceberg.String, Source: "p"}}
	for _, x := range [][3]string{
		{"decimal(6, 2)", "1.5", "p=150 p__string=1.5"}, {"date", "1970-01-03", "p=2 p__string=1970-01-03"},
		{"long", "n/a", `p__string=n/a field "p" doesn't fit the type long, and has stayed in its former column of the type string`},
	} {
		c := NewConverter(&table.Settings{Format: table.JSON, Columns: []table.Column{{Source: "p", Type: x[0]}}}, before, nil)
		p, r := NewPromotion(c.Schema(), true), iceberg.Row{Fields: []iceberg.Value{2: iceberg.Text(x[1])}}
		p.Apply(&r)
		expect(t, []string{strings.TrimSpace(showMembers(p.Schema, r.Fields) + " " + r.Error)}, x[2])
	}
}

func TestARowKeepsWhatItsColumnsRound(t *testing.T) {
	expect(t, convert(t, newConverter(table.JSON, table.Standard, nil),
		`{"n": 99999999999999.99}`, `{"n": 1.000000000000000001}`, `{"n": 1e-400}`, `{"n": 0.10000000000000001}`, `{"n": 1.500000000000000000}`, `{"n": -0.0}`,
		`{"id": 18446744073709551615}`, `{"s": "\ud83d"}`, `{"s": "\\ud83d \ud83d\ude00"}`),
		"n=9.999999999999998e+13 ~", "n=1 ~", "n=0 ~", "n=0.1", "n=1.5", "n=-0", "id=18446744073709551615", "s=\ufffd ~", `s=\ud83d 😀`)
}

func TestANullAfterAValueLeavesATrace(t *testing.T) {
	expect(t, convert(t, newConverter(table.JSON, table.Standard, nil), `{"n":1,"n":null}`, `{"n":null}`), `n=1 ! field "n" appears twice`, "")
}

func TestClassicNames(t *testing.T) {
	c := newConverter(table.JSON, table.Classic, nil)
	convert(t, c, `{"userId":1,"userid":1,"user.id":1,"user-id":1,"_file":1,"kafka_offset":1,"kafka_timestamp_day":1,"1st":1,"":1,"名":1}`)
	expect(t, typesOf(c), "userid long", "userid_2 long", "user_id long", "user_id_2 long", "file long", "kafka_offset_2 long",
		"kafka_timestamp_day_2 long", "field_1st long", "field long", "field_2 long")
	expect(t, convert(t, NewConverter(&table.Settings{Format: table.JSON}, c.Schema(), nil), `{"userid":2,"userId":1}`), "userid=1 userid_2=2")
}

func TestNamesFollowFromFields(t *testing.T) {
	long := strings.Repeat("x", 200)
	want := map[string]string{
		"_id": "id_", "id": "id", "unitPrice": "unitprice", "@timestamp": "timestamp_", "価格": "u4fa1u683c", "数量": "u6570u91cf", "pre\u0301nom": "prenom",
		"e": "e", "E": "e_d4b4", "user.id": "user_id_f25d", "user-id": "user_id_f01b", "1st": "field_1st", "": "field_", "kafka_offset": "field_kafka_offset",
		"kafka_tombstone": "field_kafka_tombstone", long: long[:120] + "_7ecb",
	}
	fields := slices.Sorted(maps.Keys(want))
	for range 2 {
		c := newConverter(table.JSON, table.Standard, nil)
		convert(t, c, `{"`+strings.Join(fields, `":1,"`)+`":1}`)
		for _, field := range fields {
			if got := c.schema[columnsOf(c.schema, field)[0]].Name; got != want[field] {
				t.Errorf("field %q has the column %s", field, got)
			}
		}
		slices.Reverse(fields)
	}
}

func TestFieldsWithOneNameInDifferentCommits(t *testing.T) {
	for first, want := range map[string]string{"userId": "userid=1 userid_f132=2", "userid": "userid=2 userid_64b6=1"} {
		c := newConverter(table.JSON, table.Standard, nil)
		convert(t, c, `{"`+first+`":0}`)
		c = NewConverter(&table.Settings{Format: table.JSON, Layout: table.Standard}, c.Schema(), nil)
		expect(t, convert(t, c, `{"userId":1,"userid":2}`, `{"userid":2,"userId":1}`), want, want)
	}
}

func TestColumnsHaveALimit(t *testing.T) {
	c, values := newConverter(table.JSON, table.Classic, nil), []string{`{"` + strings.Repeat("n", 300) + `":1}`}
	for i := range table.MaxColumns + 1 {
		values = append(values, fmt.Sprintf(`{"f%d":1}`, i))
	}
	got := convert(t, c, values...)
	expect(t, []string{got[0], got[table.MaxColumns], got[table.MaxColumns+1]},
		`! field "`+strings.Repeat("n", 40)+`" has a name of more than 256 bytes`, "f499=1", `! field "f500" has no column: a table has at most 500`)
}

func TestKeysThatAreDataGetNoColumns(t *testing.T) {
	c := newConverter(table.JSON, table.Standard, nil)
	expect(t, convert(t, c, `{"n": 1, "4711": 1, "user_123456": 1, "2027-01-31": 1, "a@b.example": 1, "0b9e8a7c-1f2d-4e3a-9c8b-7a6f5e4d3c2b": 1}`), "n=1 ~")
	var names []string
	for i := range 1000 {
		names = append(names, fmt.Sprintf(`{"n": 1, "name%d": 1}`, i))
	}
	if got := convert(t, c, names...); c.leaves != 1 || got[999] != `n=1 ! field "name999" has no column: the records have too many different fields` {
		t.Errorf("in one batch: %d columns, %q", c.leaves, got[999])
	}
	for _, v := range names[:300] {
		convert(t, c, v)
	}
	if got := convert(t, c, `{"real": 1}`, `{"real": 2}`); c.leaves != table.MaxColumns/2+1 || got[0] != "real=1" {
		t.Errorf("one by one: %d columns, %q", c.leaves, got)
	}

	var wide []string
	for i := range table.MaxColumns {
		wide = append(wide, fmt.Sprintf(`"f%d": 1`, i))
	}
	if got := convert(t, newConverter(table.JSON, table.Standard, nil), "{"+strings.Join(wide, ",")+"}"); !strings.HasSuffix(got[0], "f499=1") {
		t.Errorf("a wide record: %.99q", got)
	}
}

func TestNestedJSON(t *testing.T) {
	c := newConverter(table.JSON, table.Nested, nil)
	expect(t, convert(t, c, `{"tags": [], "to": {}}`), "~")
	expect(t, convert(t, c, `{"tags": ["a", null], "to": {"city": "Oslo", "zip": 1}, "stock": {"4711": {"n": 1}}, "lines": [{"n": 1}, {"sum": 0.5}]}`, `{"tags": [], "to": {}}`),
		"tags=(a) to=(city=Oslo zip=1) stock=(4711 (n=1)) lines=((n=1) (sum=0.5))", "tags=() to=()")
	expect(t, convert(t, c, `{"to": {"zip": "N1", "at": [1.5]}, "stock": {"a": {"n": 2}}}`, `{"to": "home"}`, `{"stock": {"a": {"n": 1}, "a": {}}}`),
		`to=(at=(1.5)) stock=(a (n=2)) ! field "to.zip" is "N1", and its column has the type long`,
		`! field "to" is "home", and its column has the type struct<city: string, zip: long, at: list<double>>`, `! field "stock" is {"a": {"n": 1}, "a": {}}, and its column has the type map<string, struct<n: long>>`)
	expect(t, typesOf(c), "tags list<string>", "to struct<city: string, zip: long, at: list<double>>", "stock map<string, struct<n: long>>",
		"lines list<struct<n: long, sum: double>>")
	expect(t, convert(t, c, `{"lines": [`+strings.Repeat("{},", maxStructs)+`{}]}`), "! "+errTooLarge.Error())
	expect(t, convert(t, c, `{"deep": `+strings.Repeat("[", maxDepth+2)+"1"+strings.Repeat("]", maxDepth+2)+"}"),
		"deep="+strings.Repeat("(", maxDepth)+"[[1]]"+strings.Repeat(")", maxDepth))
}

func TestOneObjectCantFillATable(t *testing.T) {
	var quotes []string
	for i := range 100 {
		quotes = append(quotes, fmt.Sprintf(`"T%d": {"o": 1, "h": 1, "l": 1, "c": 1, "v": 1}`, i))
	}
	value := func(quotes []string) string { return `{"quotes": {` + strings.Join(quotes, ",") + "}}" }
	for _, values := range [][]string{{value(quotes)}, {value(quotes[:50]), value(quotes[50:])}} {
		c := newConverter(table.JSON, table.Nested, nil)
		convert(t, c, values...)
		expect(t, typesOf(c), "quotes map<string, struct<o: long, h: long, l: long, c: long, v: long>>")
	}
}

func TestLongIDsAmongFractionsInOneValue(t *testing.T) {
	c := newConverter(table.JSON, table.Nested, nil)
	convert(t, c, `{"point": [1, 0.5]}`)
	expect(t, convert(t, c, `{"point": [1801396800000000001, 0.5], "rows": [[0.5], [18446744073709551615]], "by": {"1": 0.5, "2": 9007199254740993}}`),
		`rows=((0.5) (18446744073709551615)) by=(1 0.5 2 9007199254740993) ! field "point" is [1801396800000000001, 0.5], and its column has the type list<double>`)
}

func TestLongIDsAmongFractionsInAMapThatExists(t *testing.T) {
	c := newConverter(table.JSON, table.Nested, nil)
	convert(t, c, `{"m":{"11111":1.5}}`)
	expect(t, convert(t, c, `{"m":{"a":1.5,"b":9007199254740993}}`), `! field "m" is {"a":1.5,"b":9007199254740993}, and its column has the type map<string, double>`)
}

// The control plane refuses a commit with more, so the table would fail for good.
func TestTheTextOfTypesHasALimit(t *testing.T) {
	long := strings.Repeat("x", maxName)
	deep := strings.Repeat(`{"`+long+`":`, maxDepth) + "1" + strings.Repeat("}", maxDepth)
	c := newConverter(table.JSON, table.Nested, nil)
	for round := range 10 {
		var fields []string
		for i := range table.MaxColumns / 10 {
			fields = append(fields, fmt.Sprintf(`"f%d_%d":%s`, round, i, deep))
		}
		value := "{" + strings.Join(fields, ",") + "}"
		c = NewConverter(&table.Settings{Format: table.JSON, Layout: table.Nested}, c.Schema(), nil)
		if got := convert(t, c, value, value)[0]; strings.ContainsAny(got, "!~") {
			t.Fatalf("%.99s", got[strings.IndexAny(got, "!~"):])
		}
	}
	if size := len(strings.Join(typesOf(c), "")); size > 256<<10 {
		t.Errorf("%d bytes", size)
	}
}

var chosen = []table.Column{
	{Source: "at", Type: "timestamptz"}, {Source: "day", Type: "date"}, {Source: "sum", Type: "decimal(6, 2)"}, {Source: "n", Type: "int"}, {Source: "b", Type: "binary"},
	{Source: "f", Type: "float"},
}

func TestChosenTypes(t *testing.T) {
	expect(t, convert(t, newConverter(table.JSON, table.Standard, nil, chosen...),
		`{"at": "1970-01-01T01:00:01+01:00", "day": "1970-01-03", "sum": 12.3, "n": -5, "b": "aGk=", "f": 0.1}`, `{"at": 2000, "sum": "-7"}`, `{"f": 0.123456789012}`,
		`{"at": 9223372036854775807}`, `{"sum": 0.001}`, `{"sum": 1e999999}`, `{"n": 2147483648}`),
		"at=1000000 day=2 sum=1230 n=-5 b=hi f=0.1", "at=2000000 sum=-700 ~", "f=0.12345679 ~",
		`! field "at" is 9223372036854775807, and its column has the type timestamptz`, `! field "sum" is 0.001, and its column has the type decimal(6, 2)`,
		`! field "sum" is 1e999999, and its column has the type decimal(6, 2)`, `! field "n" is 2147483648, and its column has the type int`)
}

func TestChosenTypesParseNumbersInQuotes(t *testing.T) {
	expect(t, convert(t, newConverter(table.JSON, table.Standard, nil, chosen...), `{"sum": "1.50", "n": "12", "f": "0.25000000"}`, `{"f": "0.123456789012"}`, `{"n": "12 kg"}`, `{"n": ""}`),
		"sum=150 n=12 f=0.25", "f=0.12345679 ~", `! field "n" is "12 kg", and its column has the type int`, `! field "n" is "", and its column has the type int`)
}

func TestTimesAsProgramsWriteThem(t *testing.T) {
	const noon = "at=1801396800000000" // 2027-01-31T12:00:00Z
	for want, all := range map[string][]string{
		noon: {
			`"2027-01-31T12:00:00+0000"`, `"2027-01-31 13:00:00+01"`, `"2027-01-31 12:00:00 UTC"`, `"2027-01-31T12:00"`, `"2027-01-31t12:00z"`, `"2027-01-31 07:00:00 -0500 EST"`,
			`"2027-01-31T13:00+01:00[Europe/Oslo]"`, `"2027-01-31 12:00:00,000"`, `1801396800000`,
		},
		noon + " ~": {`1801396800`, `1801396800.0000001`, `1801396800000000`, `1801396800000000000`, `"2027-01-31T12:00:00.000000001Z"`, `"2027-01-31T12:00:00.0000000001Z"`},
		`! field "at" is "2027-01-31 12:00:00 EST", and its column has the type timestamptz`: {`"2027-01-31 12:00:00 EST"`},
	} {
		for _, v := range all {
			if got := convert(t, newConverter(table.JSON, table.Standard, nil, chosen...), `{"at": `+v+"}"); got[0] != want {
				t.Errorf("%s: %s", v, got[0])
			}
		}
	}
}

func TestADateHidesNoTimeOfDay(t *testing.T) {
	c := newConverter(table.JSON, table.Standard, nil, table.Column{Source: "day", Type: "date"})
	expect(t, convert(t, c, `{"day":"1970-01-02"}`, `{"day":"1970-01-02T00:00:00Z"}`, `{"day":"1970-01-01T19:00:00-05:00"}`), "day=1", "day=1", "day=1 ~")
}

func TestRowsDescribeTheirRecords(t *testing.T) {
	registry, _, _ := newRegistry(t)
	var got []string
	err := newConverter(table.Registry, table.Classic, registry).Convert(t.Context(), []iceberg.Row{{}, {Value: []byte(firstOrder(t))}, {Error: "unreadable"}},
		func(r *iceberg.Row, _ bool) error { got = append(got, fmt.Sprint(r.Fields[:3])); return nil })
	expect(t, must(got, err), "[true <null> <null>]", "[false 1 Order]", "[<null> <null> <null>]")
}

const (
	address = `{"type":"record","name":"Place","fields":[{"name":"city","type":"string"}]}`
	orderV1 = `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"note","type":["null","string"]},
		{"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},{"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}}]}`
	orderV2 = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"at","type":"boolean"},{"name":"to","type":%s}]}`
)

// newRegistry returns a client of a stand-in, which counts its requests and fails while down is set.
func newRegistry(t testing.TB) (client *RegistryClient, requests *atomic.Int64, down *atomic.Bool) {
	requests, down = &atomic.Int64{}, &atomic.Bool{}
	answers := map[string]map[string]any{
		"/schemas/ids/1":             {"schema": orderV1},
		"/schemas/ids/2":             {"schema": fmt.Sprintf(orderV2, `"Place"`), "references": []map[string]any{{"name": "Place", "subject": "place", "version": 1}}},
		"/subjects/place/versions/1": {"schema": address},
		"/schemas/ids/3":             {"schemaType": "JSON", "schema": `{"properties":{"price":{"type":["null","number"]},"due":{"oneOf":[{"type":"null"},{"type":"string","format":"date"}]}}}`},
		"/schemas/ids/4":             {"schemaType": "PROTOBUF", "schema": `syntax = "proto3";`},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		answer, known := answers[r.URL.Path]
		if _, password, _ := r.BasicAuth(); down.Load() || password != "secret" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		} else if !known {
			w.WriteHeader(http.StatusNotFound)
			answer = map[string]any{"error_code": 40403, "message": "Schema not found"}
		}
		if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	client, err := NewRegistryClient(strings.Replace(server.URL, "//", "//me:secret@", 1), server.Client().Transport)
	if err != nil {
		t.Fatal(err)
	}
	return client, requests, down
}

func framed(id uint32, body string) string {
	return string(binary.BigEndian.AppendUint32([]byte{0}, id)) + body
}

func encoded(t testing.TB, id uint32, schema string, value map[string]any) string {
	body, err := avro.MustParse(schema).Encode(value)
	if err != nil {
		t.Fatal(err)
	}
	return framed(id, string(body))
}

func firstOrder(t testing.TB) string {
	return encoded(t, 1, orderV1, map[string]any{"id": 1, "note": "é", "at": time.UnixMilli(5), "sum": big.NewRat(-5, 4)})
}

func TestSchemasOfARegistry(t *testing.T) {
	registry, _, _ := newRegistry(t)
	c, first := newConverter(table.Registry, table.Standard, registry), firstOrder(t)
	expect(t, convert(t, c, first, encoded(t, 2, fmt.Sprintf(orderV2, address), map[string]any{"id": 1 << 40, "at": true, "to": map[string]any{"city": "Oslo"}}),
		framed(3, `{"price": 10, "due": "1970-01-02", "extra": true}`), framed(4, ""), framed(9, ""), first+"x", "{}"),
		"id=1 note=é at=5000 sum=-125",
		`id=1099511627776 to=(city=Oslo) ! field "at" is true, and its column has the type timestamptz`,
		"price=10 due=1 extra=true", "! the value doesn't match schema 4: the record's message indexes name no message of the schema", "! the schema registry has no schema 9, or not all that it refers to",
		"! the value doesn't match schema 1: 1 bytes are left over", "! the value doesn't begin with a schema id")
	expect(t, typesOf(c), "id long", "note string", "at timestamptz", "sum decimal(9, 2)", "to struct<city: string>", "price double", "due date", "extra boolean")
}

func TestARegistryThatIsAway(t *testing.T) {
	registry, requests, down := newRegistry(t)
	convert(t, newConverter(table.Registry, table.Standard, registry), firstOrder(t))
	down.Store(true)
	for _, r := range []*RegistryClient{registry, nil} {
		err := newConverter(table.Registry, table.Standard, r).Convert(t.Context(), []iceberg.Row{{Value: []byte(framed(3, "{}"))}}, nil)
		if !errors.Is(err, ErrRegistry) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v", err)
		}
	}
	c, before := newConverter(table.Registry, table.Standard, registry), requests.Load()
	c.WithoutRegistry = true
	expect(t, convert(t, c, framed(3, "{}"), framed(2, ""), firstOrder(t)),
		"! schema 3 is unknown: the schema registry didn't answer", "! schema 2 is unknown: the schema registry didn't answer", "id=1 note=é at=5000 sum=-125")
	if n := requests.Load() - before; n != 1 {
		t.Errorf("%d requests to a registry that is away", n)
	}
}

func TestPasswordsAsPeoplePasteThem(t *testing.T) {
	for address, want := range map[string]string{
		"https://key:a/b+c==@r.example:8081/v1": "https://r.example:8081/v1 key a/b+c==",
		" https://key:a#b?c@d@r.example\r\n":    "https://r.example key a#b?c@d",
		"https://key:a%2Fb@r.example":           "https://r.example key a/b",
		"https://key:100%@r.example":            "https://r.example key 100%",
		"https://r.example":                     "https://r.example  ",
	} {
		if rest, user, password := withoutLogin(address); rest+" "+user+" "+password != want {
			t.Errorf("%q: %q, %q, %q", address, rest, user, password)
		}
	}
}

func TestProducersCantFloodTheRegistry(t *testing.T) {
	registry, requests, _ := newRegistry(t)
	var values []string
	for id := range uint32(2 * maxMisses) {
		values = append(values, framed(100+id, ""))
	}
	if convert(t, newConverter(table.Registry, table.Standard, registry), values...); requests.Load() != maxMisses {
		t.Errorf("%d requests", requests.Load())
	}
}

func TestAddingColumnsEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c := newConverter(table.JSON, table.Standard, nil)
	if err := c.infer(ctx, []iceberg.Row{{Value: []byte(`{"a":1}`)}}, []*registered{nil}); !errors.Is(err, context.Canceled) || c.leaves > 0 {
		t.Errorf("from values: %d columns, %v", c.leaves, err)
	}
	c = newConverter(table.Registry, table.Standard, registryOf(t, orderV1))
	if err := c.Convert(ctx, []iceberg.Row{{Value: []byte(framed(1, ""))}}, nil); !errors.Is(err, context.Canceled) || c.leaves > 0 {
		t.Errorf("from a schema: %d columns, %v", c.leaves, err)
	}
}

func FuzzConvert(f *testing.F) {
	registry, _, _ := newRegistry(f)
	f.Add(firstOrder(f))
	f.Add(framed(3, `{"price": 10, "due": "1970-01-02"}`))
	f.Add(`{"at": 1, "day": "x", "sum": 1e2, "n": 1.0, "b": "", "f": 1e99, "new": [{}]}`)
	f.Fuzz(func(t *testing.T, value string) {
		convert(t, newConverter(table.JSON, table.Nested, nil, chosen...), value)
		if len(value) > 5 {
			convert(t, newConverter(table.Registry, table.Standard, registry, chosen...), framed(1+uint32(value[4])%3, value[5:]))
		}
	})
}

func TestConvertingEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	written := 0
	err := newConverter(table.Raw, "", nil).Convert(ctx, make([]iceberg.Row, 2), func(*iceberg.Row, bool) error { cancel(); written++; return nil })
	if !errors.Is(err, context.Canceled) || written != 1 {
		t.Errorf("%d rows, %v", written, err)
	}
}
