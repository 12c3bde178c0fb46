package columns

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

func TestATypeThatWasChosenIn06KeepsItsFurtherColumn(t *testing.T) {
	for layout, further := range map[string]string{table.Standard: "shipped__date", table.Classic: "shipped_2"} {
		before := iceberg.Schema{{ID: 20, Name: "shipped", Type: iceberg.String, Source: "shipped"}, {ID: 21, Name: further, Type: iceberg.Date, Source: "shipped"}}
		settings := &table.Settings{Format: table.JSON, Layout: layout, Columns: []table.Column{{Source: "shipped", Type: "date"}}}
		c := NewConverter(settings, before, nil)
		expect(t, convert(t, c, `{"shipped": "1970-01-03"}`, `{"shipped": "soon"}`), further+"=2", `! field "shipped" is "soon", and its column has the type date`)
		expect(t, typesOf(c), "shipped string", further+" date")

		settings.Columns[0].Converts = true
		expect(t, typesOf(NewConverter(settings, before, nil)), "shipped string", further+" date", "shipped__next date")
	}
}

// afterChoosing chooses types for a column of text, one after the other, and shows a row afterwards. last says whether the row is in the
// last task of each promotion.
func afterChoosing(text string, last bool, types ...string) string {
	schema := iceberg.Schema{{ID: 20, Name: "p", Type: iceberg.String, Source: "p"}}
	byID, r := map[int]iceberg.Value{20: iceberg.Text(text)}, iceberg.Row{}
	read := func(schema iceberg.Schema) (values []iceberg.Value) {
		for _, c := range schema {
			values = append(values, byID[c.ID])
		}
		return values
	}
	for _, kind := range types {
		schema = NewConverter(&table.Settings{Format: table.JSON, Columns: []table.Column{{Source: "p", Type: kind, Converts: true}}}, schema, nil).Schema()
		if p := NewPromotion(schema, last); p != nil {
			r.Fields = read(p.Schema)
			p.Apply(&r)
			for i, c := range p.Schema {
				byID[c.ID] = r.Fields[i]
			}
			schema = NewPromotion(schema, true).Schema
		}
	}
	return strings.TrimSpace(showMembers(schema, read(schema)) + " " + r.Error)
}

func TestAChosenTypeConvertsTheOriginalValue(t *testing.T) {
	for _, last := range []bool{false, true} {
		expect(t, []string{afterChoosing("1.50", last, "double", "string"), afterChoosing("12345.5", last, "decimal(5, 2)", "decimal(12, 2)")},
			"p=1.50 p__string=1.50 p__double=1.5", "p=1234550 p__string=12345.5")
	}
}
