package columns

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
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
	case !c.placeObject(value):
		if strictjson.Valid(value) {
			c.misfit("the value is not a JSON object")
		} else {
			c.misfit("the value is not valid JSON")
		}
	default:
		c.row.kept = c.row.kept || hasLoneSurrogate(value)
	}
}

// placeObject checks a text while it fills the row, to read it only once. Unless it is a valid object, the row stays as it was.
func (c *Converter) placeObject(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	if len(text) == 0 || text[0] != '{' || (c.row.wanting && !strictjson.Valid(text)) { // a wish for a column can't be taken back
		return false
	}
	before := c.row
	if placeMembers(c, c.root, jsonValue(shared(text)), c.row.Fields) {
		return true
	}
	c.row = before
	for i := range c.schema {
		if !c.schema[i].Own() {
			c.row.Fields[i] = iceberg.Value{}
		}
	}
	return false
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

// jsonValue is the text of a datum. next returns only valid ones.
type jsonValue string

// jsonOf returns the first value of a text. If that is not JSON, only primitive may be called.
func jsonOf(text string) jsonValue { return jsonValue(cmp.Or(gjson.Parse(text).Raw, "null")) }

func (v jsonValue) isNested() bool { return v[0] == '{' || v[0] == '[' }
func (v jsonValue) isString() bool { return v[0] == '"' }
func (v jsonValue) isBool() bool   { return v[0] == 't' || v[0] == 'f' }
func (v jsonValue) isNumber() bool { return v[0] == '-' || v[0]-'0' <= 9 }

// unquoted returns what a string says.
func (v jsonValue) unquoted() string {
	if strings.IndexByte(string(v), '\\') >= 0 {
		return gjson.Parse(string(v)).Str
	}
	return string(v[1 : len(v)-1])
}

// float returns a number as a double, which is infinite if the number is too large.
func (v jsonValue) float() float64 {
	n, _ := strconv.ParseFloat(string(v), 64)
	return n
}

// hasFraction reports whether a number has a point or an exponent.
func (v jsonValue) hasFraction() bool {
	for i := range len(v) {
		if v[i] == '.' || v[i]|0x20 == 'e' {
			return true
		}
	}
	return false
}

func (v jsonValue) is(kind iceberg.Type) bool {
	return v.isNested() && (v[0] == '[') == (kind == iceberg.List)
}

func (v jsonValue) next(at int) (key string, part jsonValue, null bool, after int) {
	name, value, after := strictjson.Next(bytesOf(string(v)), at)
	if name != nil {
		key = jsonValue(shared(name)).unquoted()
	}
	return key, jsonValue(shared(value)), after > 0 && value[0] == 'n', after
}

func (v jsonValue) inStruct(*index) (jsonValue, fitness) { return v, exact }

func (v jsonValue) numberType() iceberg.Type {
	if v.isString() {
		return quotedType(v.unquoted())
	}
	return v.primitive()
}

func (v jsonValue) describe() string { return string(v) }

func (v jsonValue) shape(g *growth) *shape { return v.shapeAt(g, 0) }

func (v jsonValue) shapeAt(g *growth, depth int) *shape {
	switch {
	case v[0] == 'n':
		return &shape{}
	case !v.isNested() || g.layout != table.Nested || depth == maxDepth:
		if t := v.primitive(); t != longID || !g.classic() {
			asLong := v.fit(trial(iceberg.Long))
			return &shape{kind: t, large: (t == iceberg.Long || t == longID) && math.Abs(v.float()) >= exactDouble, notLong: asLong == unfit}
		}
		return &shape{kind: iceberg.String}
	}
	s := &shape{kind: iceberg.List, item: &shape{}}
	if v.is(iceberg.Struct) {
		s = &shape{kind: iceberg.Struct, positions: map[string]int{}}
	}
	for key, part, _, at := v.next(0); at > 0; key, part, _, at = v.next(at) {
		if s.kind == iceberg.Struct && (isID(key) || len(key) > table.MaxSource || len(s.members) == table.MaxColumns) {
			s = s.asMap()
		}
		if s.kind == iceberg.Struct {
			s.add(member{key, part.shapeAt(g, depth+1)}, (*shape).merge)
		} else {
			s.item.merge(part.shapeAt(g, depth+1))
		}
	}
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
	case v.isBool():
		return iceberg.Boolean
	case !v.isNumber() || math.IsInf(v.float(), 0):
		return iceberg.String
	case v.hasFraction():
		return iceberg.Double
	}
	if _, err := strconv.ParseInt(string(v), 10, 64); err == nil {
		return iceberg.Long
	} else if fitDecimalText(string(v), trial(longID)) == exact {
		return longID
	}
	return iceberg.String
}

func (v jsonValue) fit(to target) fitness {
	switch {
	case to.Type == iceberg.String && v.isString():
		return to.content(v.unquoted())
	case to.Type == iceberg.String:
		return to.content(string(v))
	case to.Type == iceberg.Boolean && v.isBool():
		return to.exactly(parquet.BooleanValue(v[0] == 't'))
	case v.isString():
		return fitString(v.unquoted(), to)
	case v.isNumber():
		return v.fitNumber(to)
	}
	return unfit
}

func (v jsonValue) fitNumber(to target) fitness {
	written := string(v)
	if !v.hasFraction() {
		if n, err := strconv.ParseInt(written, 10, 64); err == nil {
			return fitWhole(n, to)
		}
		return fitDecimalText(written, to)
	}
	switch n := v.float(); {
	case math.IsInf(n, 0):
	case to.Type == iceberg.Double:
		return to.nearly(parquet.DoubleValue(n), hasDigits(n, 64, written))
	case to.Type == iceberg.Float && !math.IsInf(float64(float32(n)), 0):
		return to.nearly(parquet.FloatValue(float32(n)), hasDigits(float64(float32(n)), 32, written))
	case n == math.Trunc(n) && math.Abs(n) < exactDouble && hasDigits(n, 64, written):
		return fitWhole(int64(n), to)
	case isTime(to.Type) && to.chosen:
		return fitUnixSeconds(n, to)
	}
	return fitDecimalText(written, to)
}

// fitWhole is fitInteger, but also takes the number for a time if the owner has asked for that.
func fitWhole(n int64, to target) fitness {
	if to.chosen && isTime(to.Type) {
		return fitUnixTime(n, to)
	}
	return fitInteger(n, to)
}

// fitString parses a string for a column of another type.
func fitString(s string, to target) fitness {
	switch {
	case to.Type == iceberg.Date || isTime(to.Type):
		return fitTimeText(s, to) // digits alone may be a Unix time or a date such as 20270131
	case to.Type == iceberg.Boolean && (s == "true" || s == "false"):
		return to.exactly(parquet.BooleanValue(s == "true"))
	case to.chosen && to.Type == iceberg.Binary:
		if b, err := base64.StdEncoding.DecodeString(s); err == nil {
			return to.content(shared(b))
		}
	default:
		return fitNumberText(s, to)
	}
	return unfit
}

// fitNumberText is for numbers in quotes, as exchanges write prices and Protobuf writes longs. Unless the owner has asked for the type,
// the text must be a number as JSON has it: 007 would lose its zeros.
func fitNumberText(s string, to target) fitness {
	if n := jsonOf(s); n.isNumber() && strictjson.Valid([]byte(s)) && (to.chosen || string(n) == s) {
		return n.fitNumber(to)
	} else if to.chosen {
		return fitDecimalText(s, to)
	}
	return unfit
}

// quotedType returns the type for a number in quotes. For other text, it returns a type that is not for numbers or doesn't hold the text.
func quotedType(s string) iceberg.Type { return jsonOf(s).primitive() }
