package columns

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// fromJSON fills the row from an object.
func (c *Converter) fromJSON(value []byte) {
	value = bytes.TrimPrefix(value, []byte("\ufeff"))
	switch {
	case len(value) >= 5 && value[0] == 0 && (value[1] == 0 || (value[1]>>6 == 1 && value[2] != 0)):
		c.misfit("the value begins like one with a schema id: use the format registry")
	case !utf8.Valid(value):
		c.misfit("the value is not UTF-8")
	case !validJSON(value):
		c.misfit("the value is not valid JSON")
	default:
		if o := gjson.Parse(unsafe.String(&value[0], len(value))); o.IsObject() { // nothing changes the value, so it needs no copy
			placeMembers(c, c.root, jsonValue{o}, c.row.Fields)
			c.row.kept = c.row.kept || hasLoneSurrogate(value)
		} else {
			c.misfit("the value is not a JSON object")
		}
	}
}

// maxJSONDepth is how deep the standard library lets JSON nest.
const maxJSONDepth = 10_000

// validJSON is json.Valid, but faster. gjson has no limit for the depth, so it gets only values with too few brackets to exceed it.
func validJSON(value []byte) bool {
	if len(value) > maxJSONDepth && bytes.Count(value, []byte("["))+bytes.Count(value, []byte("{")) > maxJSONDepth {
		return json.Valid(value)
	}
	return gjson.ValidBytes(value)
}

// hasLoneSurrogate reports whether valid JSON has an escape for half of a character, which UTF-8 can't hold.
func hasLoneSurrogate(value []byte) bool {
	half := func(b []byte, digits string) bool {
		return len(b) > 3 && b[0] == '\\' && b[1] == 'u' && b[2]|0x20 == 'd' && strings.IndexByte(digits, b[3]|0x20) >= 0
	}
	for i := bytes.IndexByte(value, '\\'); i >= 0; i = bytes.IndexByte(value, '\\') {
		switch value = value[i:]; {
		case half(value, "89ab") && half(value[6:], "cdef"):
			value = value[12:]
		case half(value, "89abcdef"):
			return true
		default:
			value = value[2:]
		}
	}
	return false
}

// jsonValue is a datum of valid JSON.
type jsonValue struct{ gjson.Result }

func (v jsonValue) is(kind iceberg.Type) bool {
	return v.Type == gjson.JSON && (v.Raw[0] == '[') == (kind == iceberg.List)
}

func (v jsonValue) each(f func(key string, part jsonValue, null bool) bool) {
	v.ForEach(func(key, part gjson.Result) bool { return f(key.Str, jsonValue{part}, part.Type == gjson.Null) })
}

func (v jsonValue) inStruct(*index) (jsonValue, fitness) { return v, exact }

func (v jsonValue) numberType() iceberg.Type {
	if v.Type == gjson.String {
		return quotedType(v.Str)
	}
	return v.primitive()
}

func (v jsonValue) describe() string { return v.Raw }

func (v jsonValue) shape(g *growth) *shape { return v.shapeAt(g, 0) }

func (v jsonValue) shapeAt(g *growth, depth int) *shape {
	switch {
	case v.Type == gjson.Null:
		return &shape{}
	case v.Type != gjson.JSON || g.layout != table.Nested || depth == maxDepth:
		if t := v.primitive(); t != longID || !g.classic() {
			_, asLong := v.fit(target{Type: iceberg.Long})
			return &shape{kind: t, large: (t == iceberg.Long || t == longID) && math.Abs(v.Num) >= exactDouble, notLong: asLong == unfit}
		}
		return &shape{kind: iceberg.String}
	}
	s := &shape{kind: iceberg.List, item: &shape{}}
	if v.is(iceberg.Struct) {
		s = &shape{kind: iceberg.Struct, positions: map[string]int{}}
	}
	v.each(func(key string, part jsonValue, _ bool) bool {
		if s.kind == iceberg.Struct && (isID(key) || len(key) > table.MaxSource || len(s.members) == table.MaxColumns) {
			s = s.asMap()
		}
		if s.kind == iceberg.Struct {
			s.add(member{key, part.shapeAt(g, depth+1)}, (*shape).merge)
		} else {
			s.item.merge(part.shapeAt(g, depth+1))
		}
		return true
	})
	if s.widest = len(s.members); s.crowded() {
		s = s.asMap()
	}
	s.keepLongIDs()
	return s
}

// longID is the type for whole numbers that are too large for a long.
const longID iceberg.Type = "decimal(38, 0)"

// primitive returns the type for a value. Strings are never taken for dates, and what no type for numbers can hold stays text.
func (v jsonValue) primitive() iceberg.Type {
	switch {
	case v.IsBool():
		return iceberg.Boolean
	case v.Type != gjson.Number || math.IsInf(v.Num, 0):
		return iceberg.String
	case strings.ContainsAny(v.Raw, ".eE"):
		return iceberg.Double
	}
	if _, err := strconv.ParseInt(v.Raw, 10, 64); err == nil {
		return iceberg.Long
	} else if _, how := fitDecimalText(v.Raw, longID); how == exact {
		return longID
	}
	return iceberg.String
}

func (v jsonValue) fit(to target) (iceberg.Value, fitness) {
	switch {
	case to.Type == iceberg.String && v.Type == gjson.String:
		return iceberg.Text(v.Str), exact
	case to.Type == iceberg.String:
		return iceberg.Text(v.Raw), exact
	case to.Type == iceberg.Boolean && v.IsBool():
		return exactly(parquet.BooleanValue(v.Bool()))
	case v.Type == gjson.String:
		return fitString(v.Str, to)
	case v.Type == gjson.Number:
		return v.fitNumber(to)
	}
	return iceberg.Value{}, unfit
}

func (v jsonValue) fitNumber(to target) (iceberg.Value, fitness) {
	if !strings.ContainsAny(v.Raw, ".eE") {
		if n, err := strconv.ParseInt(v.Raw, 10, 64); err == nil {
			return fitWhole(n, to)
		}
		return fitDecimalText(v.Raw, to.Type)
	}
	switch {
	case math.IsInf(v.Num, 0):
	case to.Type == iceberg.Double:
		return nearly(parquet.DoubleValue(v.Num), hasDigits(v.Num, 64, v.Raw))
	case to.Type == iceberg.Float && !math.IsInf(float64(float32(v.Num)), 0):
		return nearly(parquet.FloatValue(float32(v.Num)), hasDigits(float64(float32(v.Num)), 32, v.Raw))
	case v.Num == math.Trunc(v.Num) && math.Abs(v.Num) < exactDouble && hasDigits(v.Num, 64, v.Raw):
		return fitWhole(int64(v.Num), to)
	case isTime(to.Type) && to.chosen:
		return fitUnixSeconds(v.Num, to.Type)
	}
	return fitDecimalText(v.Raw, to.Type)
}

// fitWhole is fitInteger, but also takes the number for a time if the owner has asked for that.
func fitWhole(n int64, to target) (iceberg.Value, fitness) {
	if to.chosen && isTime(to.Type) {
		return fitUnixTime(n, to.Type)
	}
	return fitInteger(n, to.Type)
}

// fitString parses a string for a column of another type.
func fitString(s string, to target) (iceberg.Value, fitness) {
	switch {
	case to.Type == iceberg.Date || isTime(to.Type):
		return fitTimeText(s, to.Type) // digits alone may be a Unix time or a date such as 20270131
	case to.Type == iceberg.Boolean && (s == "true" || s == "false"):
		return exactly(parquet.BooleanValue(s == "true"))
	case to.chosen && to.Type == iceberg.Binary:
		if b, err := base64.StdEncoding.DecodeString(s); err == nil {
			return iceberg.Bytes(b), exact
		}
	default:
		return fitNumberText(s, to)
	}
	return iceberg.Value{}, unfit
}

// fitNumberText is for numbers in quotes, as exchanges write prices and Protobuf writes longs. Unless the owner has asked for the type,
// the text must be a number as JSON has it: 007 would lose its zeros.
func fitNumberText(s string, to target) (iceberg.Value, fitness) {
	if n := gjson.Parse(s); n.Type == gjson.Number && json.Valid([]byte(s)) && (to.chosen || n.Raw == s) {
		return jsonValue{n}.fitNumber(to)
	} else if to.chosen {
		return fitDecimalText(s, to.Type)
	}
	return iceberg.Value{}, unfit
}

// quotedType returns the type for a number in quotes. For other text, it returns a type that is not for numbers or doesn't hold the text.
func quotedType(s string) iceberg.Type { return jsonValue{gjson.Parse(s)}.primitive() }
