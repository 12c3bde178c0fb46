package columns

import (
	"slices"

	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// jsonSchemaFields returns the properties of a JSON Schema, with the types of their columns.
func jsonSchemaFields(schema gjson.Result) (fields []iceberg.Column) {
	schema.Get("properties").ForEach(func(name, property gjson.Result) bool {
		fields = append(fields, iceberg.Column{Source: name.Str, Type: jsonSchemaType(property)})
		return true
	})
	return fields
}

// jsonSchemaType returns String for whatever has no single simple type, because any JSON value fits that.
func jsonSchemaType(property gjson.Result) iceberg.Type {
	choices := slices.DeleteFunc(slices.Concat(property.Get("oneOf").Array(), property.Get("anyOf").Array()), func(c gjson.Result) bool {
		return c.Get("type").Str == "null"
	})
	if len(choices) == 1 {
		property = choices[0]
	}
	types := slices.DeleteFunc(property.Get("type").Array(), func(t gjson.Result) bool { return t.Str == "null" })
	if len(types) != 1 {
		return iceberg.String
	}
	switch t, format := types[0].Str, property.Get("format").Str; {
	case t == "boolean":
		return iceberg.Boolean
	case t == "integer":
		return iceberg.Long
	case t == "number":
		return iceberg.Double
	case t == "string" && format == "date-time":
		return iceberg.Timestamptz
	case t == "string" && format == "date":
		return iceberg.Date
	}
	return iceberg.String
}
