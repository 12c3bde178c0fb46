package columns

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// withHeader converts a value, given as JSON, whose record has a header. It shows the row as convert does.
func withHeader(t *testing.T, c *Converter, b *schemapb.Bundle, header, value string) (shown []string) {
	t.Helper()
	payload := string(must(must(formats.Parse(b)).FromJSON([]byte(value))))
	payload = strings.Replace(payload, "\x04\x02x\x02b\x00\x02y", "\x02\x02x\x02b\x00\x02\x02y", 1) // a filter gives each entry of a map a block
	row := iceberg.Row{Value: []byte(framed(1, payload))}
	if header != "" {
		row.Headers = []iceberg.Header{{Key: field.KeptHeader, Value: []byte(header)}}
	}
	must(0, c.Convert(t.Context(), []iceberg.Row{row}, func(r *iceberg.Row, _ bool) error {
		text := showMembers(c.schema, r.Fields) + " " + r.Error
		if r.Value != nil {
			text += "~"
		}
		shown = append(shown, strings.TrimSpace(text))
		return must(iceberg.New(newPlace(), [16]byte{}).NewWriter(c.Schema(), 1<<30)).Write(t.Context(), r)
	}))
	return shown
}

func TestDroppedFieldsOfAvroAreNoData(t *testing.T) {
	line := recordOf("Line", "sku", `"string"`, "n", `"int"`)
	b := &schemapb.Bundle{Schema: &schemapb.Schema{Text: recordOf("P", "id", `"long"`, "risk", `{"type":"enum","name":"Risk","symbols":["FRAUDSTER","GOOD"]}`,
		"paid", `"boolean"`, "lines", `{"type":"array","items":`+line+"}", "by", `{"type":"map","values":"Line"}`, "one", `["null","Line",`+recordOf("Gift", "n", `"int"`, "to", `"string"`)+"]")}}
	const (
		zeros  = `{"id":1,"risk":"FRAUDSTER","paid":false,"lines":[],"by":{},"one":null}`
		nested = `{"id":0,"risk":"FRAUDSTER","paid":false,"lines":[{"sku":"a","n":0}],"by":{"x":{"sku":"b","n":0},"y":{"sku":"","n":2}},"one":{"n":3,"to":""}}`
		paths  = `["lines.sku","by.x.sku","by.y.n","one.n"]`
	)
	c := ofBundle(b)
	expect(t, withHeader(t, c, b, `["id"]`, zeros), "id=1")
	expect(t, typesOf(c), "id long")
	expect(t, withHeader(t, c, b, `["id","paid"]`, zeros), "id=1 paid=false")
	expect(t, withHeader(t, c, b, paths, nested), "lines=((sku=a)) by=(x (sku=b) y (n=2)) one=(gift=(n=3))")
	expect(t, typesOf(c), "id long", "paid boolean", "lines list<struct<sku: string>>", "by map<string, struct<sku: string, n: int>>",
		"one struct<line: struct<n: int>, gift: struct<n: int>>")
	expect(t, withHeader(t, c, b, "", zeros), "id=1 paid=false lines=() by=() risk=FRAUDSTER")
	expect(t, withHeader(t, c, b, `["id"]`, zeros), "id=1")

	copied := strings.Replace(zeros, "false", "true", 1) // a program has derived the record, and has copied the header
	expect(t, withHeader(t, ofBundle(b), b, `["id"]`, copied), "id=1 risk=FRAUDSTER paid=true lines=() by=()")

	classic := newConverter(table.Registry, table.Classic, nil)
	classic.Topic = c.Topic
	expect(t, withHeader(t, classic, b, paths, nested), `lines=[{"sku":"a"}] by={"x":{"sku":"b"},"y":{"n":2}} one={"n":3} ~`)
}

func TestDroppedFieldsOfProtobufAreNoData(t *testing.T) {
	b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: orderProto}}
	c := ofBundle(b)
	expect(t, withHeader(t, c, b, `["id","at","notes.7","before.id"]`, `{"at":"1970-01-01T00:00:01Z","notes":{"7":"n"},"before":{"id":2}}`),
		`id=0 at=1000000 notes=(7 n) before={"id":2}`)
	expect(t, typesOf(c), "id decimal(20, 0)", "at timestamptz", "notes map<string, string>", "before string")

	b = &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf,
		Text: `syntax = "proto3"; import "google/protobuf/struct.proto"; message M { google.protobuf.Struct any = 1; bool paid = 2; }`}}
	if got := withHeader(t, ofBundle(b), b, `["any.city"]`, `{"any":{"city":"Oslo"}}`)[0]; !strings.Contains(got, "Oslo") || strings.Contains(got, "paid") {
		t.Error(got)
	}
}

func TestARecordThatMayBeAnotherMessageKeepsItsValue(t *testing.T) {
	c := ofBundle(&schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf,
		Text: `syntax = "proto3"; message M { map<string, int32> m = 1; message A { string a = 1; } message B { string b = 1; } }`}})
	expect(t, convert(t, c, framed(1, "\x04\x00\x00\n\x01x"), framed(1, "\x04\x00\x02\n\x01x"), framed(1, "\x04\x00\x04\n\x01x")), "a=x", "a=x ~", "b=x")
}
