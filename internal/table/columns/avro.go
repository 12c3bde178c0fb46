package columns

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// fromAvro fills the row from a value without its header.
func (c *Converter) fromAvro(s *registered, body []byte) {
	v := &c.nodes.Take(1)[0]
	switch err := s.avro.read(&c.nodes, body, v); {
	case errors.Is(err, errTooManyData):
		c.misfit("%v", err)
		return
	case err != nil:
		c.misfit("the value doesn't match schema %d: %v", s.id, err)
		return
	case v.kind == nullNode:
		return
	}
	whole := avroValueOf(s.avro.root, v, c.keptOf(&c.row.Row, s, body))
	event := whole.bare()
	if event.kind == "record" {
		c.set(c.owned.recordName, iceberg.Text(event.name))
	}
	switch {
	case c.classic() && s.avro.root.kind != "record":
		place(c, c.root, c.root.find(wholeValue, 0), wholeValue, whole, c.row.Fields)
	case event.kind == "record":
		placeMembers(c, c.root, event, c.row.Fields)
	default:
		place(c, c.root, c.root.find(wholeValue, 0), wholeValue, event, c.row.Fields)
	}
}

// avroValue is a node with its type. That type is a union only if it has several branches.
type avroValue struct {
	*avroType
	v      *node
	branch *avroField       // of a union, or nil
	kept   *field.Selection // the fields that are data; nil: all
}

func avroValueOf(t *avroType, v *node, kept *field.Selection) avroValue {
	switch {
	case v.kind == nullNode || len(t.branches) == 0:
		return avroValue{t, v, nil, kept}
	case len(t.branches) == 1:
		return avroValue{t.branches[0].avroType, v, nil, kept}
	}
	return avroValue{t, v, &t.byIndex[v.branch], kept}
}

// bare returns a value without the union around it.
func (a avroValue) bare() avroValue {
	if a.branch != nil {
		a.avroType, a.branch = a.branch.avroType, nil
	}
	return a
}

func (a avroValue) is(kind iceberg.Type) bool {
	return a.avroType.shape.kind == kind || (a.kind == "record" && kind == iceberg.Struct)
}

func (a avroValue) next(at int) (key string, part avroValue, null bool, after int) {
	if a.branch != nil && at == 0 {
		return a.branch.name, a.bare(), false, 1
	}
	for ; a.branch == nil && at < len(a.v.parts); at++ {
		t, v := a.item, &a.v.parts[at]
		if t == nil {
			key, t = a.fields[at].name, a.fields[at].avroType
		} else if v.kind == entryNode {
			key, v = v.text, &v.parts[0]
		}
		if kept, passed := a.avroType.shape.keptIn(a.kept, key); passed {
			return key, avroValueOf(t, v, kept), v.kind == nullNode, at + 1
		}
	}
	return "", avroValue{}, false, 0
}

// inStruct agrees with growth.extendStruct.
func (a avroValue) inStruct(x *index) (avroValue, fitness) {
	if a.branch != nil {
		if _, isUnion := x.bySource[a.branch.name]; isUnion {
			return a, exact
		} else if a.branch.kind != "record" {
			return a, unfit
		}
		return a.bare(), near // no column says which branch it is
	}
	if s := a.avroType.shape; s.record != "" {
		if _, isUnion := x.bySource[s.record]; isUnion && !s.has(s.record) {
			a.branch = &a.alone
		}
	}
	return a, exact
}

func (a avroValue) numberType() iceberg.Type {
	if a.v.kind == stringNode {
		return quotedType(a.v.text)
	}
	return a.bare().avroType.shape.kind
}

func (avroValue) shape(*growth) *shape { return nil }

func (a avroValue) describe() string {
	switch {
	case a.v.kind == stringNode && !utf8.ValidString(a.v.text):
		return "not UTF-8"
	case a.v.kind == stringNode:
		return fmt.Sprintf("%.40q", a.v.text)
	case a.v.kind == bytesNode || a.v.kind == nestedNode:
		return "of the type " + a.bare().name
	}
	return fmt.Sprint(a.plain(new(fitness)))
}

func (a avroValue) fit(to target) fitness {
	switch v := a.v; {
	case to.Type == iceberg.String && (v.kind == stringNode || a.avroType.shape.bytes): // Avro lets a string become bytes
		return fitText(v.text, to)
	case to.Type == iceberg.String:
		return a.fitJSON(to)
	case v.kind == wholeNode:
		return fitWhole(v.n, to)
	case v.kind == boolNode && to.Type == iceberg.Boolean:
		return to.exactly(parquet.BooleanValue(v.n == 1))
	case v.kind == floatNode || v.kind == doubleNode || v.kind == decimalNode || v.kind == unsignedNode:
		return a.fitNumber(to)
	case v.kind == timeNode && (to.chosen || to.Type == a.bare().avroType.shape.kind):
		return fitTime(v.time(), to)
	case (v.kind == bytesNode || v.kind == stringNode) && to.Type == iceberg.Binary:
		return to.content(v.text)
	case v.kind == stringNode:
		return fitString(v.text, to)
	}
	return unfit
}

// fitNumber is for numbers that a long may not hold.
func (a avroValue) fitNumber(to target) (how fitness) {
	if a.v.kind == floatNode || a.v.kind == doubleNode {
		how = fitFloat(a.v.float(), to)
	} else {
		how = a.v.fitDecimal(to)
	}
	if how != unfit || (!to.chosen && !to.Numeric()) {
		return how
	}
	return fitNumberText(fmt.Sprint(a.plain(new(fitness))), to) // by its digits, so that the double 0.1 fits a decimal
}

// fitJSON is for a column of text. What is a string in JSON gets no quotes.
func (a avroValue) fitJSON(to target) fitness {
	how := exact
	plain := a.plain(&how)
	if v, isString := plain.(string); isString {
		return min(to.content(v), how)
	}
	encoded, err := json.Marshal(plain)
	if err != nil {
		return unfit
	}
	return min(to.content(shared(encoded)), how)
}

// plain returns a value as people expect it in JSON. It lowers how if JSON can't say all of it.
func (a avroValue) plain(how *fitness) any {
	if a.branch != nil && a.ambiguous() {
		*how = near
	}
	a = a.bare()
	switch v := a.v; v.kind {
	case nestedNode:
		return a.plainParts(how)
	case boolNode:
		return v.n == 1
	case wholeNode:
		return v.n
	case stringNode:
		return validText(v.text, how)
	case bytesNode:
		return base64.StdEncoding.EncodeToString([]byte(v.text))
	case floatNode:
		return plainFloat(float32(v.float()), v.float())
	case doubleNode:
		return plainFloat(v.float(), v.float())
	case decimalNode, unsignedNode:
		n := v.fraction()
		scale, _ := n.FloatPrec() // exact, because it is a decimal
		return json.Number(n.FloatString(scale))
	case timeNode:
		return v.time().Format(timeLayouts[a.avroType.shape.kind])
	case timeOfDayNode:
		return timeOfDay(time.Duration(v.n))
	case uuidNode:
		return fmt.Sprintf("%x-%x-%x-%x-%x", v.text[:4], v.text[4:6], v.text[6:8], v.text[8:10], v.text[10:])
	case durationNode:
		return avro.DurationFromBytes([]byte(v.text))
	default:
		return nil
	}
}

func (a avroValue) plainParts(how *fitness) any {
	if a.kind == "array" {
		elements := make([]any, 0, len(a.v.parts))
		for _, part, _, at := a.next(0); at > 0; _, part, _, at = a.next(at) {
			elements = append(elements, part.plain(how))
		}
		return elements
	}
	members := make(map[string]any, len(a.v.parts))
	for key, part, _, at := a.next(0); at > 0; key, part, _, at = a.next(at) {
		members[validText(key, how)] = part.plain(how)
	}
	return members
}

// ambiguous reports whether JSON hides which branch of its union a value has. JSON names no record, and has bytes as text.
func (a avroValue) ambiguous() bool {
	return a.v.kind == bytesNode || (a.branch.kind == "record" && a.records > 1)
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
