package columns

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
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

// convert returns each row as text. It also writes the rows, which panics if a value has another type than its column.
func convert(t *testing.T, c *Converter, values ...string) (shown []string) {
	t.Helper()
	rows := make([]iceberg.Row, len(values))
	for i, v := range values {
		rows[i].Value = []byte(v)
	}
	if _, err := c.Convert(t.Context(), rows); err != nil {
		t.Fatal(err)
	}
	w, err := iceberg.NewWriter(&iceberg.Place{Store: memstore.New(time.Now), NewID: func() string { return "x" }}, c.schema, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range rows {
		if err := w.Write(t.Context(), &r); err != nil {
			t.Fatal(err)
		}
		var words []string
		for j, v := range r.Fields {
			if !v.IsNull() {
				words = append(words, c.schema[j].Name+"="+v.String())
			}
		}
		if kept := r.Value != nil && string(r.Value) == values[i]; kept != (r.Error != "") || !utf8.ValidString(r.Error) {
			t.Errorf("row %d has the value %.99q and the error %q", i, r.Value, r.Error)
		} else if kept {
			words = append(words, "! "+r.Error)
		}
		shown = append(shown, strings.Join(words, " "))
	}
	return shown
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func columnsOf(c *Converter) (all []string) {
	for _, column := range c.Schema() {
		all = append(all, column.Name+" "+string(column.Type))
	}
	return all
}

func TestJSONIsInferredAndEvolves(t *testing.T) {
	c := NewConverter(table.JSON, nil, nil)
	expect(t, convert(t, c,
		"\ufeff"+`{"id": 1, "price": 10, "ok": true, "at": "2027-01-01", "tags": ["a"], "none": null, "mixed": 1, "huge": 99999999999999999999}`+"\r\n",
		`{"id": 2, "price": 10.5, "mixed": "\u00e9"}`),
		`id=1 price=10 ok=true at=2027-01-01 tags=["a"] mixed=1 huge=99999999999999999999`, `id=2 price=10.5 mixed=é`)
	expect(t, convert(t, c, `{"id": 3.0, "none": 7}`, `{"id": 1.5, "ok": false}`, `{"price": 9007199254740993}`, `{"id": 1, "id": 2}`, `{}`),
		`id=3 none=7`,
		`ok=false ! field "id" is 1.5, and its column has the type long`,
		`! field "price" is 9007199254740993, and its column has the type double`,
		`id=2 ! field "id" appears twice`, ``)
	expect(t, columnsOf(c), "id long", "price double", "ok boolean", "at string", "tags string", "mixed string", "huge string", "none long")
	expect(t, convert(t, c, `[1]`, `{"id":`, "", "\xff\xfe{\x00}\x00", "\x00\x00\x00\x00\x01{}", strings.Repeat("[", 20<<20)),
		"! the value is not a JSON object", "! the value is not valid JSON", "! the value is not valid JSON", "! the value is not UTF-8",
		"! the value begins like one with a schema id: use the format registry", "! the value is not valid JSON")
}

func TestNamesThatClashOrAreReserved(t *testing.T) {
	c := NewConverter(table.JSON, nil, nil)
	convert(t, c, `{"userId":1,"userid":1,"user.id":1,"user-id":1,"_file":1,"kafka_offset":1,"kafka_timestamp_day":1,"1st":1,"":1,"名":1}`)
	expect(t, columnsOf(c), "userid long", "userid_2 long", "user_id long", "user_id_2 long", "file long", "kafka_offset_2 long",
		"kafka_timestamp_day_2 long", "field_1st long", "field long", "field_2 long")
	expect(t, convert(t, NewConverter(table.JSON, c.Schema(), nil), `{"userid":2,"userId":1}`), "userid=1 userid_2=2")
}

func TestColumnsHaveALimit(t *testing.T) {
	c, values := NewConverter(table.JSON, nil, nil), []string{`{"` + strings.Repeat("n", 300) + `":1}`}
	for i := range table.MaxColumns + 1 {
		values = append(values, fmt.Sprintf(`{"f%d":1}`, i))
	}
	got := convert(t, c, values...)
	expect(t, []string{got[0], got[table.MaxColumns], got[table.MaxColumns+1]},
		`! field "`+strings.Repeat("n", 40)+`" has a name of more than 256 bytes`, "f499=1", `! field "f500" has no column: a table has at most 500`)
}

var chosen = iceberg.Schema{
	{Name: "at", Source: "at", Type: iceberg.Timestamptz}, {Name: "day", Source: "day", Type: iceberg.Date}, {Name: "sum", Source: "sum", Type: iceberg.Decimal(6, 2)},
	{Name: "n", Source: "n", Type: iceberg.Int}, {Name: "b", Source: "b", Type: iceberg.Binary}, {Name: "f", Source: "f", Type: iceberg.Float},
}

func TestChosenTypes(t *testing.T) {
	expect(t, convert(t, NewConverter(table.JSON, chosen, nil),
		`{"at": "1970-01-01T01:00:01+01:00", "day": "1970-01-03", "sum": 12.3, "n": -5, "b": "aGk=", "f": 0.5}`, `{"at": 2000, "sum": "-7"}`, `{"at": "1970-01-01 00:00:03.5"}`,
		`{"at": 9223372036854775807}`, `{"sum": 0.001}`, `{"sum": 1e999999}`, `{"n": 2147483648}`),
		"at=1000000 day=2 sum=1230 n=-5 b=hi f=0.5", "at=2000000 sum=-700", "at=3500000",
		`! field "at" is 9223372036854775807, and its column has the type timestamptz`, `! field "sum" is 0.001, and its column has the type decimal(6, 2)`,
		`! field "sum" is 1e999999, and its column has the type decimal(6, 2)`, `! field "n" is 2147483648, and its column has the type int`)
}

const (
	place   = `{"type":"record","name":"Place","fields":[{"name":"city","type":"string"}]}`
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
		"/subjects/place/versions/1": {"schema": place},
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
	c, first := NewConverter(table.Registry, nil, registry), firstOrder(t)
	expect(t, convert(t, c, first, encoded(t, 2, fmt.Sprintf(orderV2, place), map[string]any{"id": 1 << 40, "at": true, "to": map[string]any{"city": "Oslo"}}),
		framed(3, `{"price": 10, "due": "1970-01-02", "extra": true}`), framed(4, ""), framed(9, ""), first+"x", "{}"),
		"id=1 note=é at=5000 sum=-125",
		`id=1099511627776 to={"city":"Oslo"} ! field "at" of schema 2 doesn't fit its column, which has the type timestamptz`,
		"price=10 due=1 extra=true", "! schema 4 is neither Avro nor a valid JSON Schema", "! the schema registry has no schema 9, or not all that it refers to",
		"! the value doesn't match schema 1: 1 bytes are left over", "! the value doesn't begin with a schema id")
	expect(t, columnsOf(c), "id long", "note string", "at timestamptz", "sum decimal(9, 2)", "to string", "price double", "due date", "extra boolean")
}

func TestARegistryThatIsAway(t *testing.T) {
	registry, requests, down := newRegistry(t)
	convert(t, NewConverter(table.Registry, nil, registry), firstOrder(t))
	down.Store(true)
	for _, r := range []*RegistryClient{registry, nil} {
		_, err := NewConverter(table.Registry, nil, r).Convert(t.Context(), []iceberg.Row{{Value: []byte(framed(3, "{}"))}})
		if !errors.Is(err, ErrRegistry) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v", err)
		}
	}
	c, before := NewConverter(table.Registry, nil, registry), requests.Load()
	c.WithoutRegistry = true
	expect(t, convert(t, c, framed(3, "{}"), framed(2, ""), firstOrder(t)),
		"! schema 3 is unknown: the schema registry didn't answer", "! schema 2 is unknown: the schema registry didn't answer", "id=1 note=é at=5000 sum=-125")
	if n := requests.Load() - before; n != 1 {
		t.Errorf("%d requests to a registry that is away", n)
	}
}

func TestProducersCantFloodTheRegistry(t *testing.T) {
	registry, requests, _ := newRegistry(t)
	var values []string
	for id := range uint32(2 * maxMisses) {
		values = append(values, framed(100+id, ""))
	}
	if convert(t, NewConverter(table.Registry, nil, registry), values...); requests.Load() != maxMisses {
		t.Errorf("%d requests", requests.Load())
	}
}

func FuzzConvert(f *testing.F) {
	registry, _, _ := newRegistry(f)
	f.Add(firstOrder(f))
	f.Add(framed(3, `{"price": 10, "due": "1970-01-02"}`))
	f.Add(`{"at": 1, "day": "x", "sum": 1e2, "n": 1.0, "b": "", "f": 1e99, "new": [{}]}`)
	f.Fuzz(func(t *testing.T, value string) {
		convert(t, NewConverter(table.JSON, chosen, nil), value)
		if len(value) > registryHeader {
			convert(t, NewConverter(table.Registry, chosen, registry), framed(1+uint32(value[4])%3, value[registryHeader:]))
		}
	})
}
