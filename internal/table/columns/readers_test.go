package columns

import (
	"os"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
)

// A classic table has a nested value as JSON, so it can be compared with what isthmus consume prints and filters compare.
func TestAvroHasOneMeaningOrTheManualSaysOtherwise(t *testing.T) {
	manual := string(must(os.ReadFile("../../../docs/use/schemas.md")))
	logical := func(base, name string) string { return `{"type":"` + base + `","logicalType":"` + name + `"}` }
	fixed := func(size, rest string) string {
		return `{"type":"fixed","name":"F","size":` + size + `,"logicalType":` + rest + "}"
	}
	const onField = "`logicalType` on the field"
	for _, c := range []struct{ kind, body, printed, inTable, listed string }{
		{logical("int", "date"), "\x02", `"1970-01-02"`, "", ""},
		{logical("int", "time-millis"), "\x02", `"00:00:00.001"`, "", ""},
		{logical("long", "time-micros"), "\x02", `"00:00:00.000001"`, "", ""},
		{logical("long", "timestamp-millis"), "\x02", `"1970-01-01T00:00:00.001Z"`, "", ""},
		{logical("long", "timestamp-micros"), "\x02", `"1970-01-01T00:00:00.000001Z"`, "", ""},
		{logical("long", "timestamp-nanos"), "\x02", `"1970-01-01T00:00:00.000000001Z"`, "", ""},
		{logical("long", "local-timestamp-millis"), "\x02", `"1970-01-01T00:00:00.001"`, "", ""},
		{logical("long", "local-timestamp-micros"), "\x02", `"1970-01-01T00:00:00.000001"`, "", ""},
		{logical("long", "local-timestamp-nanos"), "\x02", `"1970-01-01T00:00:00.000000001"`, "", ""},
		{logical("string", "uuid"), "\x4800000000-0000-0000-0000-000000000001", `"00000000-0000-0000-0000-000000000001"`, "", ""},
		{money(4, 2), "\x02\x7b", "1.23", "", ""},
		{money(40, 2), "\x02\x7b", "1.23", "", ""},
		{fixed("1", `"decimal","precision":2,"scale":1`), "\x0b", "1.1", "", ""},
		{logical("long", "date"), "\x02", "1", "", ""},
		{logical("int", "timestamp-millis"), "\x02", "1", "", ""},
		{logical("int", "unheard-of"), "\x02", "1", "", ""},
		{logical("bytes", "decimal"), "\x02\x7b", `"ew=="`, "", ""},
		{logical("string", "decimal"), "\x021", `"1"`, "", ""},
		{money(2, 3), "\x02\x7b", `"ew=="`, "", ""},
		{fixed("1", `"uuid"`), "\x7b", `"ew=="`, "", ""},
		{fixed("1", `"duration"`), "\x7b", `"ew=="`, "", ""},
		{`{"type":"long","connect.name":"io.debezium.time.MicroTimestamp"}`, "\x02", "1", "", ""},
		{fixed("16", `"uuid"`), strings.Repeat("\x00", 16), `"AAAAAAAAAAAAAAAAAAAAAA=="`, `"00000000-0000-0000-0000-000000000000"`, "`uuid` on `fixed`"},
		{logical("bytes", "big-decimal"), "\x06\x02\x7b\x04", `"AnsE"`, "1.23", "`big-decimal`"},
		{fixed("12", `"duration"`), strings.Repeat("\x00", 12), `"AAAAAAAAAAAAAAAA"`, `{"Months":0,"Days":0,"Milliseconds":0}`, "`duration`"},
		{`"bytes","logicalType":"decimal","precision":4,"scale":2`, "\x02\x7b", `"ew=="`, "1.23", onField},
		{`"int","logicalType":"date"`, "\x02", "1", `"1970-01-02"`, onField},
		{`["null","long"],"logicalType":"timestamp-millis"`, "\x02\x02", "1", `"1970-01-01T00:00:00.001Z"`, onField},
		{fixed("1", `"decimal","precision":4,"scale":2`), "\x7b", "1.23", `"ew=="`, "more precision than its `fixed` holds"},
		{`{"type":"bytes","logicalType":"decimal","precision":4,"scale":"2"}`, "\x02\x7b", "1.23", `"ew=="`, "precision or scale in quotes"},
		{`{"type":"bytes","logicalType":"decimal","precision":"4","scale":2}`, "\x02\x7b", "1.23", `"ew=="`, "precision or scale in quotes"},
		{logical("int", "time-millis"), "\x01", "-1", `"-1000us"`, "a time outside of a day"},
		{logical("int", "date"), "\xc2\x82\xe6\x02", "2932897", `"10000-01-01"`, "a year after 9999"},
		{money(1101, 2), "\x02\x7b", `"ew=="`, "1.23", "a precision above 1,100"},
	} {
		text := recordOf("Outer", "o", recordOf("Inner", "v", c.kind))
		printed := must(must(formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Text: text}})).ToJSON([]byte(c.body)))
		row := convert(t, newConverter(table.Registry, table.Classic, registryOf(t, text)), framed(1, c.body))[0]
		if c.listed == "" {
			c.inTable = c.printed
		}
		if gjson.GetBytes(printed, "o.v").Raw != c.printed || row != `o={"v":`+c.inTable+"}" || !strings.Contains(manual, c.listed) {
			t.Errorf("%s: printed as %s, in a table %s, in the manual as %q", c.kind, printed, row, c.listed)
		}
	}
}

// docs/use/schemas.md has this table, with what a filter does.
func TestHowContractsAndTablesReadUnusualJSON(t *testing.T) {
	contract := must(formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.JSON,
		Text: `{"type":"object","required":["tenant"],"properties":{"tenant":{"enum":["acme","globex"]}}}`}}))
	for _, c := range []struct{ value, refusal, printed, row string }{
		{`{"tenant":"acme","pr\u00e9nom":"Zoe"}`, "", "acme", "tenant=acme prenom=Zoe"},
		{`{"t\u0065nant":"\u0061cme"}`, "", "acme", "tenant=acme"},
		{" {\"tenant\":\"acme\"}\r\n", "", "acme", "tenant=acme"},
		{"\ufeff" + `{"tenant":"acme"}`, "byte order mark", "acme", "tenant=acme"},
		{`{"tenant":"acme","x":`, "expected a JSON value", "", "! the value is not valid JSON"},
		{`{"tenant":"acme"}{}`, "expected the end", "", "! the value is not valid JSON"},
		{"{\"tenant\":\"acme\",\"x\":\"\xff\"}", "not UTF-8", "", "! the value is not UTF-8"},
		{`{"tenant":"acme","tenant":"globex"}`, "", "globex", `tenant=globex ! field "tenant" appears twice`},
		{`{"tenant":"acme","t\u0065nant":"globex"}`, "", "globex", `tenant=globex ! field "tenant" appears twice`},
		{`{"tenant":"other","tenant":"acme"}`, "field tenant", "acme", `tenant=acme ! field "tenant" appears twice`},
		{`{"tenant":"acme","x":{"a":1,"a":2}}`, "", "acme", `tenant=acme x={"a":1,"a":2}`},
	} {
		if err := contract.Check([]byte(c.value)); (err != nil) != (c.refusal != "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%q in a contract: %v", c.value, err)
		}
		if printed, err := contract.ToJSON([]byte(c.value)); (err != nil) != (c.printed == "") || gjson.GetBytes(printed, "tenant").Str != c.printed {
			t.Errorf("%q is printed as %s, %v", c.value, printed, err)
		}
		expect(t, convert(t, newConverter(table.JSON, table.Standard, nil), c.value), c.row)
	}
}
