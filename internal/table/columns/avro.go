package columns

import (
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// wholeValue is the field of a value that is no record.
const wholeValue = "value"

// avroFields returns the fields of an Avro schema, with the types of their columns.
func avroFields(root *avro.SchemaNode) (fields []iceberg.Column) {
	if root.Type != "record" {
		return []iceberg.Column{{Source: wholeValue, Type: avroType(root)}}
	}
	for i := range root.Fields {
		fields = append(fields, iceberg.Column{Source: root.Fields[i].Name, Type: avroType(&root.Fields[i].Type)})
	}
	return fields
}

var avroPrimitives = map[string]iceberg.Type{
	"boolean": iceberg.Boolean, "int": iceberg.Int, "long": iceberg.Long, "float": iceberg.Float, "double": iceberg.Double, "bytes": iceberg.Binary, "fixed": iceberg.Binary,
}

// avroType returns String for what Iceberg has no type for here: enums, times of day, nested values, and unions of several types.
func avroType(n *avro.SchemaNode) iceberg.Type {
	if branches := slices.DeleteFunc(slices.Clone(n.Branches), func(b avro.SchemaNode) bool { return b.Type == "null" }); len(branches) == 1 {
		return avroType(&branches[0])
	}
	switch decimal := iceberg.Decimal(n.Precision, n.Scale); {
	case n.LogicalType == "" || !n.OkLogicalType():
		if t, ok := avroPrimitives[n.Type]; ok {
			return t
		}
	case n.LogicalType == "date":
		return iceberg.Date
	case strings.HasPrefix(n.LogicalType, "timestamp-"):
		return iceberg.Timestamptz
	case strings.HasPrefix(n.LogicalType, "local-timestamp-"):
		return iceberg.Timestamp
	case n.LogicalType == "decimal" && decimal.Valid():
		return decimal
	}
	return iceberg.String
}

// fromAvro fills the fields of a row.
func (c *Converter) fromAvro(r *iceberg.Row, s *registered, body []byte) {
	var decoded any
	rest, err := s.avro.Decode(body, &decoded)
	switch {
	case err != nil:
		misfit(r, "the value doesn't match schema %d: %v", s.id, err)
		return
	case len(rest) > 0:
		misfit(r, "the value doesn't match schema %d: %d bytes are left over", s.id, len(rest))
		return
	}
	record, _ := decoded.(map[string]any)
	if !s.record {
		record = map[string]any{wholeValue: decoded}
	}
	for _, f := range s.fields {
		v := record[f.Source]
		if v == nil {
			continue
		}
		if i, ok := c.column(r, f.Source); ok {
			if r.Fields[i] = fitAvro(v, c.schema[i].Type); r.Fields[i].IsNull() {
				misfit(r, "field %.40q of schema %d doesn't fit its column, which has the type %s", f.Source, s.id, c.schema[i].Type)
			}
		}
	}
}

// fitAvro returns a decoded value for a column, or null if it doesn't fit.
func fitAvro(v any, t iceberg.Type) iceberg.Value {
	if t == iceberg.String {
		if s, ok := plain(v).(string); ok {
			return text(s)
		}
		if encoded, err := json.Marshal(plain(v)); err == nil { // it fails for NaN
			return parquet.ByteArrayValue(encoded)
		}
		return iceberg.Value{}
	}
	switch v := v.(type) {
	case bool:
		if t == iceberg.Boolean {
			return parquet.BooleanValue(v)
		}
	case int32:
		return fitInteger(int64(v), t)
	case int64:
		return fitInteger(v, t)
	case float32:
		return fitFloat(float64(v), t)
	case float64:
		return fitFloat(v, t)
	case *big.Rat:
		return fitDecimal(v, t)
	case time.Time:
		return fitTime(v, t)
	case []byte:
		if t == iceberg.Binary {
			return parquet.ByteArrayValue(v)
		}
	case string:
		if t == iceberg.Binary {
			return parquet.ByteArrayValue([]byte(v))
		}
		return fitString(v, t)
	}
	return iceberg.Value{}
}

// plain returns a decoded value as people expect it in JSON. It changes lists and maps in place.
func plain(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = plain(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = plain(v[key])
		}
	case *big.Rat:
		scale, _ := v.FloatPrec() // exact, because it is a decimal
		return json.Number(v.FloatString(scale))
	case time.Time:
		return v.Format(time.RFC3339Nano)
	case time.Duration:
		return time.Time{}.Add(v).Format("15:04:05.999999")
	case [16]byte:
		return fmt.Sprintf("%x-%x-%x-%x-%x", v[:4], v[4:6], v[6:8], v[8:10], v[10:])
	}
	return v
}
