package columns

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// object parses a JSON object, or says why the value is none. The standard library checks it, because it limits the depth.
func object(value []byte) (o gjson.Result, fault string) {
	value = bytes.TrimPrefix(value, []byte("\ufeff"))
	switch {
	case len(value) >= registryHeader && value[0] == 0 && value[1] == 0:
		return o, "the value begins like one with a schema id: use the format registry"
	case !utf8.Valid(value):
		return o, "the value is not UTF-8"
	case !json.Valid(value):
		return o, "the value is not valid JSON"
	}
	if o = gjson.ParseBytes(value); !o.IsObject() {
		return o, "the value is not a JSON object"
	}
	return o, ""
}

// fromJSON fills the fields of a row. unknown reports that a field has no column yet, and could get one.
func (c *Converter) fromJSON(r *iceberg.Row, value []byte) (unknown bool) {
	o, fault := object(value)
	if fault != "" {
		misfit(r, "%s", fault)
		return false
	}
	o.ForEach(func(key, v gjson.Result) bool {
		if v.Type == gjson.Null {
			return true
		}
		i, ok := c.column(r, key.Str)
		if !ok {
			unknown = unknown || c.hasRoomFor(key.Str)
			return true
		}
		if !r.Fields[i].IsNull() {
			misfit(r, "field %.40q appears twice", key.Str)
		}
		if r.Fields[i] = fitJSON(v, c.schema[i].Type); r.Fields[i].IsNull() {
			misfit(r, "field %.40q is %.40s, and its column has the type %s", key.Str, v.Raw, c.schema[i].Type)
		}
		return true
	})
	return unknown
}

// infer adds columns for the new fields of rows, with the narrowest type that fits all their values.
func (c *Converter) infer(rows []iceberg.Row) {
	var sources []string
	types := map[string]iceberg.Type{}
	for i := range rows {
		o, fault := object(rows[i].Value)
		if fault != "" {
			continue
		}
		o.ForEach(func(key, v gjson.Result) bool {
			if _, known := c.bySource[key.Str]; known || v.Type == gjson.Null {
				return true
			}
			if before, seen := types[key.Str]; seen {
				types[key.Str] = common(before, typeOf(v))
			} else if len(sources) < table.MaxColumns && len(key.Str) <= table.MaxSource {
				source := strings.Clone(key.Str) // so that the schema doesn't keep the record
				sources, types[source] = append(sources, source), typeOf(v)
			}
			return true
		})
	}
	for _, source := range sources {
		c.need(source, types[source])
	}
}

// typeOf returns the type for a JSON value. Strings are never taken for dates, and numbers that would lose digits stay text.
func typeOf(v gjson.Result) iceberg.Type {
	switch {
	case v.IsBool():
		return iceberg.Boolean
	case v.Type != gjson.Number:
		return iceberg.String
	case strings.ContainsAny(v.Raw, ".eE") && !math.IsInf(v.Num, 0):
		return iceberg.Double
	}
	if _, err := strconv.ParseInt(v.Raw, 10, 64); err != nil {
		return iceberg.String
	}
	return iceberg.Long
}

func common(a, b iceberg.Type) iceberg.Type {
	switch {
	case a == b:
		return a
	case a == iceberg.Long && b == iceberg.Double, a == iceberg.Double && b == iceberg.Long:
		return iceberg.Double
	}
	return iceberg.String
}

// fitJSON returns a JSON value for a column, or null if it doesn't fit.
func fitJSON(v gjson.Result, t iceberg.Type) iceberg.Value {
	switch {
	case t == iceberg.String && v.Type == gjson.String:
		return text(v.Str)
	case t == iceberg.String:
		return text(v.Raw)
	case t == iceberg.Boolean && v.IsBool():
		return parquet.BooleanValue(v.Bool())
	case v.Type == gjson.String:
		return fitString(v.Str, t)
	case v.Type != gjson.Number:
		return iceberg.Value{}
	}
	if !strings.ContainsAny(v.Raw, ".eE") {
		if n, err := strconv.ParseInt(v.Raw, 10, 64); err == nil {
			return fitInteger(n, t)
		}
		return fitDecimalText(v.Raw, t)
	}
	if _, _, decimal := digits(t); decimal {
		return fitDecimalText(v.Raw, t)
	}
	if math.IsInf(v.Num, 0) {
		return iceberg.Value{}
	}
	return fitFloat(v.Num, t)
}

// fitString parses a string for a column whose type the table's owner or a schema has chosen.
func fitString(s string, t iceberg.Type) iceberg.Value {
	switch t {
	case iceberg.Binary:
		if b, err := base64.StdEncoding.DecodeString(s); err == nil {
			return parquet.ByteArrayValue(b)
		}
	case iceberg.Date, iceberg.Timestamp, iceberg.Timestamptz:
		s = strings.Replace(strings.ToUpper(s), " ", "T", 1)
		for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} { // a time without a zone counts as UTC
			if at, err := time.Parse(layout, s); err == nil {
				return fitTime(at, t)
			}
		}
	default:
		return fitDecimalText(s, t)
	}
	return iceberg.Value{}
}

// fitDecimalText refuses long texts and exponents before it parses them, because 1e999999 would take megabytes.
func fitDecimalText(s string, t iceberg.Type) iceberg.Value {
	if _, _, decimal := digits(t); !decimal || len(s) > 100 || strings.Trim(s, "0123456789+-.eE") != "" {
		return iceberg.Value{}
	}
	if e := strings.IndexAny(s, "eE"); e >= 0 && len(s)-e > 4 {
		return iceberg.Value{}
	}
	if n, ok := new(big.Rat).SetString(s); ok {
		return fitDecimal(n, t)
	}
	return iceberg.Value{}
}
