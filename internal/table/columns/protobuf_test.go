package columns

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const orderProto = `syntax = "proto3";
import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; import "confluent/type/decimal.proto";
message Order {
  uint64 id = 1; State state = 2; google.protobuf.Timestamp at = 3; repeated Item items = 4; map<int32, string> notes = 5;
  google.protobuf.Int32Value stars = 6; confluent.type.Decimal total = 7; Order before = 8; bytes raw = 9;
}
message Item { string sku = 1; }
message Unused { bool never = 1; }
enum State { NEW = 0; PAID = 1; }`

// ofOrders returns a converter whose topic has that schema with the id 1 and any GUID, and wants the id 2.
func ofOrders(registry *RegistryClient) *Converter {
	c := newConverter(table.Registry, table.Standard, registry)
	c.Topic = func(_ context.Context, tag schema.Tag) (*schemapb.Bundle, error) {
		switch tag.ID {
		case 0, 1:
			return &schemapb.Bundle{Schema: &schemapb.Schema{Id: schema.FirstID, Type: schema.Protobuf, Text: orderProto}}, nil
		case 2:
			return nil, schema.Errorf(schema.NotYet, "wanted")
		}
		return nil, schema.NotFound()
	}
	return c
}

const wholeOrder = "\x00\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x10\x01\x1a\x02\x08\x01\x22\x03\x0a\x01a\x2a\x05\x08\x07\x12\x01n\x32\x00\x3a\x05\x0a\x01\x85\x18\x02\x4a\x01r"

func TestProtobufGetsAColumnForEachField(t *testing.T) {
	c := ofOrders(nil)
	expect(t, convert(t, c, framed(1, wholeOrder), framed(1, "\x00\x10\x09"), framed(1, "\x02\x02\x0a\x01b\x78\x01"), framed(3, ""),
		framed(1, "\x00"+strings.Repeat("\x22\x00", maxItems))),
		"id=18446744073709551615 state=PAID at=1000000 items=((sku=a)) notes=(7 n) stars=0 total=-1.23 raw=r", "id=0 state=9 items=() notes=() raw=", "sku=b ~",
		"! the topic has no schema 3", "! the value has too many fields and items")
	expect(t, typesOf(c), "id decimal(20, 0)", "state string", "at timestamptz", "items list<struct<sku: string>>", "notes map<string, string>",
		"stars int", "total string", "before string", "raw binary", "sku string")
}

func TestDamagedProtobufGivesNoValues(t *testing.T) {
	const textAsID, negativeNanos, secondKeyAsText = "\x00\x0a\x017", "\x00\x1a\x06\x10\xff\xff\xff\xff\x0f", "\x00\x2a\x04\x08\x07\x0a\x00"
	expect(t, convert(t, ofOrders(nil), framed(1, textAsID), framed(1, negativeNanos)),
		"! the value doesn't match schema 1: field id: the value has another type", `id=0 state=NEW items=() notes=() raw= ! field "at" is out of range`)
	expect(t, convert(t, ofOrders(nil), framed(1, secondKeyAsText)), "! the value doesn't match schema 1: field notes.key: the value has another type")
}

func ofBundle(b *schemapb.Bundle) *Converter {
	c := newConverter(table.Registry, table.Standard, nil)
	c.Topic = func(context.Context, schema.Tag) (*schemapb.Bundle, error) { return b, nil }
	return c
}

func TestAWideOneofIsntSetWithoutEnd(t *testing.T) {
	text := []byte("message M { oneof o {")
	for i := range 200 {
		text = fmt.Appendf(text, "bool f%d = %[1]d;", i+1)
	}
	c := ofBundle(&schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: string(text) + "} }"}})
	expect(t, convert(t, c, framed(1, "\x00\x08\x01"), framed(1, "\x00"+strings.Repeat("\x08\x01", 1000))), "f1=true", "! the value has too many fields and items")
}

// Any account can give its topic a schema with 2^60 paths, and workers serve many accounts.
func TestReferencesThatDoubleStayCheap(t *testing.T) {
	for kind, texts := range map[string][2]string{
		schema.Avro:     {`{"type":"enum","name":"R0","symbols":["A"]}`, `{"type":"record","name":"R%d","fields":[{"name":"a","type":"R%d"},{"name":"b","type":"R%[2]d"}]}`},
		schema.Protobuf: {`message R0 {}`, `import "R%[2]d"; message R%[1]d { optional R%d a = 1; optional R%[2]d b = 2; }`},
		schema.JSON:     {`{}`, `{"title":"R%d","type":"object","properties":{"a":{"$ref":"R%d"},"b":{"$ref":"R%[2]d"}}}`},
	} {
		b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: texts[0]}}
		for i := range int32(60) {
			b.Imports = append(b.Imports, b.GetSchema())
			b.Schema = &schemapb.Schema{Id: i + 1, Type: kind, Text: fmt.Sprintf(texts[1], i+1, i), References: []*schemapb.Reference{{Name: fmt.Sprint("R", i), Id: i}}}
		}
		c := ofBundle(b)
		if rows := convert(t, c, framed(1, "\x00")); len(typesOf(c)) != 2 {
			t.Errorf("%s: %d columns, rows %q", kind, len(typesOf(c)), rows)
		}
	}
}

func TestATopicsSchemasTakeBoundedMemoryAndTime(t *testing.T) {
	b := &schemapb.Bundle{Schema: &schemapb.Schema{Text: `"int"` + strings.Repeat(" ", schema.MaxBytes-5)}}
	expect(t, convert(t, ofBundle(b), framed(1, "\x02"), framed(2, "\x02"), framed(3, "\x02"), framed(4, "\x02"), framed(5, "\x02"))[3:],
		"value=1", "! schema 5 wasn't looked up: too many records name other schemas")
	for i := range int32(40) {
		b.Imports = append(b.Imports, b.GetSchema())
		b.Schema = &schemapb.Schema{Id: i + 1, Text: `"int"`, References: []*schemapb.Reference{{Name: "a", Id: i}}}
	}
	expect(t, convert(t, ofBundle(b), framed(1, "\x02")), "! schema 1 wasn't parsed: its references repeat too much text")
}

func TestAHeaderNamesTheSchema(t *testing.T) {
	c, got := ofOrders(nil), ""
	row := iceberg.Row{Value: []byte("\x0a\x01b"), Headers: []iceberg.Header{{Key: schema.ValueHeader, Value: []byte("\x010123456789abcdef\x02\x02")}}}
	must(0, c.Convert(t.Context(), []iceberg.Row{row}, func(r *iceberg.Row, _ bool) error {
		got = showMembers(c.schema, r.Fields) + " " + r.Fields[c.owned.schemaID].String()
		return nil
	}))
	expect(t, []string{got}, "sku=b 1073741824")
}

func TestTheTopicsSchemasComeFirst(t *testing.T) {
	other := recordOf("R", "n", `"int"`)
	c := ofOrders(registryOf(t, other, other, other))
	expect(t, convert(t, c, framed(1, "\x02\x02\x0a\x01b"), framed(3, "\x02")), "sku=b", "n=1")
	if err := c.Convert(t.Context(), []iceberg.Row{{Value: []byte(framed(2, "\x02"))}}, nil); !errors.Is(err, ErrRegistry) {
		t.Errorf("the table doesn't wait for a schema that is being copied: %v", err)
	}
}

func FuzzProtobuf(f *testing.F) {
	f.Add(wholeOrder)
	c := ofOrders(nil)
	f.Fuzz(func(t *testing.T, body string) { convert(t, c, framed(1, body)) })
}

func TestKafkaConnectsOptionsNeedNoImport(t *testing.T) {
	c := ofBundle(&schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: `syntax = "proto3"; import "confluent/type/decimal.proto";
		message Value { confluent.type.Decimal total = 7 [(confluent.field_meta) = { params: [{ value: "2", key: "scale" }] }]; }`}})
	expect(t, convert(t, c, framed(1, "\x00\x3a\x05\x0a\x01\x85\x18\x02")), "total=-1.23")
}
