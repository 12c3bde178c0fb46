package columns

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// fromAvro fills the row from a value without its header.
func (c *Converter) fromAvro(s *registered, body []byte) {
	if tooManyData(s.avro.root, body) {
		c.misfit("the value has too many fields and items")
		return
	}
	var decoded any
	rest, err := s.avro.Decode(body, &decoded, s.avro.options...)
	switch {
	case err != nil:
		c.misfit("the value doesn't match schema %d: %v", s.id, err)
		return
	case len(rest) > 0:
		c.misfit("the value doesn't match schema %d: %d bytes are left over", s.id, len(rest))
		return
	case decoded == nil:
		return
	}
	whole := avroValueOf(s.avro.root, decoded, c.keptOf(&c.row.Row, s, body))
	event := whole.bare()
	if event.kind == "record" {
		c.set(c.owned.recordName, iceberg.Text(event.name))
	}
	switch {
	case c.classic() && s.avro.root.kind != "record":
		place(c, c.root, wholeValue, whole, c.row.Fields)
	case event.kind == "record":
		placeMembers(c, c.root, event, c.row.Fields)
	default:
		place(c, c.root, wholeValue, event, c.row.Fields)
	}
}

// avroValue is a datum as the decoder returns it, with its type. That type is a union only if it has several branches.
type avroValue struct {
	*avroType
	v      any
	branch avroField        // of a union
	kept   *field.Selection // the fields that are data; nil: all
}

func avroValueOf(t *avroType, v any, kept *field.Selection) avroValue {
	if v == nil || len(t.branches) == 0 {
		return avroValue{avroType: t, v: v, kept: kept}
	}
	branch := t.branches[0]
	if tagged, ok := v.(map[string]any); ok && t.kind == taggedUnion {
		for name, inner := range tagged { // it has one entry
			if b, there := t.byName[name]; there {
				branch, v = b, inner
			}
		}
	}
	if len(t.branches) == 1 {
		return avroValue{avroType: branch.avroType, v: v, kept: kept}
	}
	return avroValue{t, v, branch, kept}
}

// bare returns a value without the union around it.
func (a avroValue) bare() avroValue {
	if a.branch.avroType != nil {
		a.avroType, a.branch = a.branch.avroType, avroField{}
	}
	return a
}

func (a avroValue) is(kind iceberg.Type) bool {
	return a.avroType.shape.kind == kind || (a.kind == "record" && kind == iceberg.Struct)
}

func (a avroValue) each(f func(key string, part avroValue, null bool) bool) {
	call := func(key string, t *avroType, v any) bool {
		kept, passed := a.avroType.shape.keptIn(a.kept, key)
		return !passed || f(key, avroValueOf(t, v, kept), v == nil)
	}
	entries, _ := a.v.(map[string]any)
	switch {
	case a.branch.avroType != nil:
		f(a.branch.name, a.bare(), false)
	case a.kind == "record":
		for i := 0; i < len(a.fields) && call(a.fields[i].name, a.fields[i].avroType, entries[a.fields[i].name]); i++ {
		}
	case a.kind == "map":
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			if !call(key, a.item, entries[key]) {
				return
			}
		}
	default:
		elements, _ := a.v.([]any)
		for i := 0; i < len(elements) && call("", a.item, elements[i]); i++ {
		}
	}
}

// inStruct agrees with growth.extendStruct.
func (a avroValue) inStruct(x *index) (avroValue, fitness) {
	if a.branch.avroType != nil {
		if _, isUnion := x.bySource[a.branch.name]; isUnion {
			return a, exact
		} else if a.branch.kind != "record" {
			return a, unfit
		}
		return a.bare(), near // no column says which branch it is
	}
	if s := a.avroType.shape; s.record != "" {
		if _, isUnion := x.bySource[s.record]; isUnion && !s.has(s.record) {
			a.branch = avroField{s.record, a.avroType}
		}
	}
	return a, exact
}

func (a avroValue) numberType() iceberg.Type {
	if s, isString := a.v.(string); isString {
		return quotedType(s)
	}
	return a.bare().avroType.shape.kind
}

func (avroValue) shape(*growth) *shape { return nil }

func (a avroValue) describe() string {
	switch v := a.v.(type) {
	case string:
		if !utf8.ValidString(v) {
			return "not UTF-8"
		}
		return fmt.Sprintf("%.40q", v)
	case []byte, []any, map[string]any:
		return "of the type " + a.bare().name
	}
	return fmt.Sprint(a.plain(new(fitness)))
}

func (a avroValue) fit(to target) (iceberg.Value, fitness) {
	if to.Type == iceberg.String {
		return a.fitText()
	}
	v, how := a.fitPrimitive(to)
	if how != unfit || (!to.chosen && !to.Numeric()) {
		return v, how
	}
	switch a.v.(type) {
	case float32, float64, *big.Rat: // by its digits, so that the double 0.1 fits a decimal
		return fitNumberText(fmt.Sprint(a.plain(new(fitness))), to)
	}
	return v, how
}

func (a avroValue) fitPrimitive(to target) (iceberg.Value, fitness) {
	switch v := a.v.(type) {
	case bool:
		if to.Type == iceberg.Boolean {
			return exactly(parquet.BooleanValue(v))
		}
	case int32:
		return fitWhole(int64(v), to)
	case int64:
		return fitWhole(v, to)
	case float32:
		return fitFloat(float64(v), to.Type)
	case float64:
		return fitFloat(v, to.Type)
	case *big.Rat:
		return fitDecimal(v, to.Type)
	case time.Time:
		if to.chosen || to.Type == a.bare().avroType.shape.kind {
			return fitTime(v, to.Type)
		}
	case []byte:
		if to.Type == iceberg.Binary {
			return exactly(parquet.ByteArrayValue(v))
		}
	case string:
		if to.Type == iceberg.Binary {
			return iceberg.Text(v), exact
		}
		return fitString(v, to)
	}
	return iceberg.Value{}, unfit
}

// fitText returns a string as it is, and other values as JSON.
func (a avroValue) fitText() (iceberg.Value, fitness) {
	if b, _ := a.v.([]byte); a.avroType.shape.bytes { // Avro lets a string become bytes
		return text(string(b))
	}
	if v, isString := a.v.(string); isString {
		return text(v)
	}
	how := exact
	plain := a.plain(&how)
	if v, isString := plain.(string); isString {
		return iceberg.Text(v), how
	}
	encoded, err := json.Marshal(plain)
	if err != nil {
		return iceberg.Value{}, unfit
	}
	return iceberg.Bytes(encoded), how
}

// plain returns a value as people expect it in JSON. It lowers how if JSON can't say all of it.
func (a avroValue) plain(how *fitness) any {
	if a.branch.avroType != nil && a.ambiguous() {
		*how = near
	}
	a = a.bare()
	switch v := a.v.(type) {
	case []any:
		elements := make([]any, 0, len(v))
		a.each(func(_ string, part avroValue, _ bool) bool { elements = append(elements, part.plain(how)); return true })
		return elements
	case map[string]any:
		members := make(map[string]any, len(v))
		a.each(func(key string, part avroValue, _ bool) bool {
			members[validText(key, how)] = part.plain(how)
			return true
		})
		return members
	case string:
		return validText(v, how)
	case []byte:
		return base64.StdEncoding.EncodeToString(v)
	case float32:
		return plainFloat(v, float64(v))
	case float64:
		return plainFloat(v, v)
	case *big.Rat:
		scale, _ := v.FloatPrec() // exact, because it is a decimal
		return json.Number(v.FloatString(scale))
	case time.Time:
		return v.Format(timeLayouts[a.avroType.shape.kind])
	case time.Duration:
		return timeOfDay(v)
	case [16]byte:
		return fmt.Sprintf("%x-%x-%x-%x-%x", v[:4], v[4:6], v[6:8], v[8:10], v[10:])
	}
	return a.v
}

// ambiguous reports whether JSON hides which branch of its union a value has. JSON names no record, and has bytes as text.
func (a avroValue) ambiguous() bool {
	_, binary := a.v.([]byte)
	return binary || (a.branch.kind == "record" && a.records > 1)
}

var timeLayouts = map[iceberg.Type]string{iceberg.Date: time.DateOnly, iceberg.Timestamp: "2006-01-02T15:04:05.999999999", iceberg.Timestamptz: time.RFC3339Nano}

func validText(s string, how *fitness) string {
	if !utf8.ValidString(s) {
		*how = near
	}
	return s
}

// plainFloat returns a string for the numbers that JSON lacks, in the words that engines can cast.
func plainFloat(v any, n float64) any {
	switch {
	case math.IsNaN(n):
		return "NaN"
	case math.IsInf(n, 1):
		return "Infinity"
	case math.IsInf(n, -1):
		return "-Infinity"
	}
	return v
}
