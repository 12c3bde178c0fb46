package columns

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/field"
	spec "github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// avroSchema is a parsed Avro schema.
type avroSchema struct {
	*avro.Schema
	root *avroType
}

// avroType is a type of a schema. A named type exists once, so types may contain themselves. Their shapes never do.
type avroType struct {
	kind     string // record, array, map, union, or another of Avro's types
	name     string // the full name of a named type, or else the kind
	fields   []avroField
	item     *avroType
	branches []avroField // of a union, without null
	byIndex  []avroField // of a union, with null
	size     int64       // in bytes, if all values have the same
	text     int64       // bytes that the schema adds to a value as text: names of fields, a symbol, or digits after the point
	scaled   bool        // each value has its own number of digits after the point
	shape    *shape
	alone    avroField // a record as the branch of a union

	// Of a primitive type.
	holds   nodeKind
	symbols []string
	scale   int64
	clock   func(int64) time.Time

	// A union may have thousands of branches, so no value may search them.
	byName  map[string]avroField // by the name of the branch's type
	records int                  // among the branches
}

type avroField struct {
	name string
	*avroType
}

// compileAvro parses the last document, which may refer to the others. It accepts what registries accept: any name, and any default.
func compileAvro(documents []document) (*avroSchema, error) {
	var named avro.SchemaCache
	s := &avroSchema{}
	for i, d := range documents {
		if slices.ContainsFunc(documents[:i], func(o document) bool { return o.text == d.text }) { // one schema may define several names
			continue
		}
		// The decoder accepts more decimals than validDecimal does, such as one whose field has the logicalType. So it is asked first.
		var err error
		if s.Schema, err = parseAvro(&named, d.text, false); err != nil {
			s.Schema, err = parseAvro(&named, d.text, true)
		}
		if err != nil {
			return nil, err
		}
	}
	types := avroTypes{definitions: map[string]*avro.SchemaNode{}, targets: map[*avro.SchemaNode]*avro.SchemaNode{}, named: map[string]*avroType{}}
	root := s.Root()
	if err := types.resolve(root); err != nil {
		return nil, err
	}
	s.root = types.of(root)
	return s, nil
}

// parseAvro parses a schema without the attributes that play no part in decoding, so that they can't make it invalid.
func parseAvro(named *avro.SchemaCache, schema string, checkDecimals bool) (*avro.Schema, error) {
	var parsed any
	if err := json.Unmarshal([]byte(schema), &parsed); err != nil {
		return nil, err
	}
	strip(parsed, checkDecimals)
	plain, err := json.Marshal(parsed)
	if err != nil {
		return nil, err
	}
	return named.Parse(string(plain), avro.WithLaxNames(nil))
}

// maxPrecision is the most that the decoder accepts. Such a decimal becomes text, so a higher precision would change nothing.
const maxPrecision = 1 << 16

func strip(v any, checkDecimals bool) {
	switch v := v.(type) {
	case []any:
		for _, part := range v {
			strip(part, checkDecimals)
		}
	case map[string]any:
		if precision, number := v["precision"].(float64); number {
			v["precision"] = min(precision, maxPrecision)
		}
		if checkDecimals && v["logicalType"] == "decimal" && !validDecimal(v) { // Avro's specification says to ignore it
			delete(v, "logicalType")
			delete(v, "precision")
			delete(v, "scale")
		}
		for key, part := range v {
			if key == "default" || key == "aliases" || key == "order" || key == "doc" {
				delete(v, key)
			} else {
				strip(part, checkDecimals)
			}
		}
	}
}

func validDecimal(t map[string]any) bool {
	precision, _ := t["precision"].(float64)
	scale, number := t["scale"].(float64)
	l := spec.Logical{Name: "decimal", Base: "bytes", Precision: int(precision), Scale: int(scale)} // t may be a field, whose type is elsewhere
	if size, sized := t["size"].(float64); sized && t["type"] == "fixed" {
		l.Base, l.Size = "fixed", int(min(size, maxPrecision))
	}
	return l.Valid() && (number || t["scale"] == nil)
}

// avroTypes resolves the types of one schema.
type avroTypes struct {
	definitions map[string]*avro.SchemaNode           // by full name
	targets     map[*avro.SchemaNode]*avro.SchemaNode // the definition of each reference
	early       []reference                           // that come before their definitions
	named       map[string]*avroType
}

// resolve finds the definition of each name that a schema uses. It must agree with the decoder, or else values would be counted and
// placed as those of another type. So a name means a later definition only if it matches no earlier one.
func (ts *avroTypes) resolve(root *avro.SchemaNode) error {
	ts.define(root, "")
	for _, r := range ts.early {
		if !ts.bind(r) {
			return fmt.Errorf("type %.40q has no name or no definition", r.node.Type)
		}
	}
	return nil
}

// reference is the use of a name, inside a namespace.
type reference struct {
	node      *avro.SchemaNode
	namespace string
}

// bind reports whether a reference matches one of the definitions so far.
func (ts *avroTypes) bind(r reference) bool {
	found := ts.definitions[withoutEmptyNamespace(r.node.Type)]
	if !strings.Contains(r.node.Type, ".") {
		found = cmp.Or(ts.definitions[r.namespace+"."+r.node.Type], found)
	}
	ts.targets[r.node] = found
	return found != nil
}

// define collects definitions and references. Like the decoder, it ignores attributes of other kinds of types, such as items of an int.
func (ts *avroTypes) define(n *avro.SchemaNode, namespace string) {
	name := fullName(n)
	switch {
	case name != "":
		ts.definitions[name] = n
		for i := 0; i < len(n.Fields) && (n.Type == "record" || n.Type == "error"); i++ {
			ts.define(&n.Fields[i].Type, name[:max(strings.LastIndexByte(name, '.'), 0)])
		}
	case n.Type == "array" && n.Items != nil:
		ts.define(n.Items, namespace)
	case n.Type == "map" && n.Values != nil:
		ts.define(n.Values, namespace)
	case n.Branches != nil:
		for i := range n.Branches {
			ts.define(&n.Branches[i], namespace)
		}
	case n.Type == "null" || n.Type == "string" || (n.Type != "fixed" && avroPrimitives[n.Type] != ""):
	default: // also map, if a record has a name such as shop.map
		if r := (reference{n, namespace}); !ts.bind(r) {
			ts.early = append(ts.early, r)
		}
	}
}

// fullName returns the name that a node defines, or "".
func fullName(n *avro.SchemaNode) string {
	switch {
	case !slices.Contains([]string{"record", "error", "enum", "fixed"}, n.Type):
		return ""
	case n.Name != "" && n.Namespace != "" && !strings.Contains(n.Name, "."):
		return n.Namespace + "." + n.Name
	}
	return withoutEmptyNamespace(n.Name)
}

// withoutEmptyNamespace returns Order for .Order, which is how a schema names a type outside of all namespaces.
func withoutEmptyNamespace(name string) string {
	if strings.LastIndexByte(name, '.') == 0 {
		return name[1:]
	}
	return name
}

func (ts *avroTypes) of(n *avro.SchemaNode) *avroType {
	n = cmp.Or(ts.targets[n], n)
	t := &avroType{kind: n.Type, name: n.Type, shape: anyJSON} // text, where a record contains itself
	if name := fullName(n); name != "" {
		if known := ts.named[name]; known != nil {
			return known
		}
		t.name, ts.named[name] = name, t
	}
	switch n.Type {
	case "record", "error":
		for i := range n.Fields {
			t.text += int64(len(n.Fields[i].Name))
			t.fields = append(t.fields, avroField{n.Fields[i].Name, ts.of(&n.Fields[i].Type)})
		}
		if t.kind, t.shape = "record", structOf(t.fields); len(t.fields) > 0 {
			t.shape.record, t.alone = shortName(t), avroField{shortName(t), t}
		}
	case "array":
		t.item = ts.of(n.Items)
		t.shape = &shape{kind: iceberg.List, item: t.item.shape}
	case "map":
		t.item = ts.of(n.Values)
		t.shape = &shape{kind: iceberg.Map, item: t.item.shape}
	case "union":
		ts.union(t, n.Branches)
	default:
		t.shape, t.size = &shape{kind: avroPrimitive(n)}, avroSizes[n.Type]
		if n.Type == "fixed" {
			t.size = int64(n.Size)
		}
		t.text, t.scaled = int64(max(n.Scale, 0)), n.Type == "bytes" && n.LogicalType == "big-decimal"
		for _, symbol := range n.Symbols {
			t.text = max(t.text, int64(len(symbol)))
		}
		t.shape.bytes = n.Type == "bytes" && t.shape.kind == iceberg.Binary
		t.holds, t.symbols, t.scale = avroNodes[n.Type], n.Symbols, int64(n.Scale)
		if n.OkLogicalType() {
			t.clock = spec.Logical{Name: n.LogicalType, Base: n.Type}.Clock()
			t.holds = logicalNode(n.LogicalType, t)
		}
	}
	return t
}

// union makes a union of several types a struct with a member for each, as Spark does.
func (ts *avroTypes) union(t *avroType, branches []avro.SchemaNode) {
	uses, taken := map[string]int{}, map[string]bool{}
	t.byName = map[string]avroField{}
	for i := range branches {
		t.byIndex = append(t.byIndex, avroField{avroType: ts.of(&branches[i])})
		uses[shortName(t.byIndex[i].avroType)]++
	}
	for i := range t.byIndex {
		if b := t.byIndex[i].avroType; b.kind != "null" {
			name := shortName(b)
			if uses[name] > 1 { // none keeps the short name, because a later schema may have another order
				name = b.name
			}
			for taken[name] { // a map, and a record with the name map
				name += "_"
			}
			t.branches, t.byIndex[i].name, taken[name] = append(t.branches, avroField{name, b}), name, true
			if t.byName[b.name] = (avroField{name, b}); b.kind == "record" {
				t.records++
			}
		}
	}
	if t.shape = structOf(t.branches); len(t.branches) == 1 {
		t.shape = t.branches[0].shape
	} else if len(t.branches) > 1 {
		t.shape.union = true
	}
}

func shortName(t *avroType) string { return t.name[strings.LastIndexByte(t.name, '.')+1:] }

func structOf(fields []avroField) *shape {
	if len(fields) == 0 {
		return anyJSON
	}
	s := &shape{kind: iceberg.Struct}
	for _, f := range fields {
		s.members = append(s.members, member{f.name, f.shape})
	}
	return s
}

var avroSizes = map[string]int64{"boolean": 1, "float": 4, "double": 8}

var avroNodes = map[string]nodeKind{
	"boolean": boolNode, "int": wholeNode, "long": wholeNode, "float": floatNode, "double": doubleNode,
	"string": stringNode, "enum": stringNode, "bytes": bytesNode, "fixed": bytesNode,
}

// logicalNode returns what the values of a type are if it has a valid logical type.
func logicalNode(logical string, t *avroType) nodeKind {
	switch {
	case strings.HasPrefix(logical, "time-"):
		return timeOfDayNode
	case t.clock != nil:
		return timeNode
	case logical == "decimal" || logical == "big-decimal":
		return decimalNode
	case logical == "duration":
		return durationNode
	case logical == "uuid" && t.kind == "fixed":
		return uuidNode
	}
	return t.holds
}

var avroPrimitives = map[string]iceberg.Type{
	"boolean": iceberg.Boolean, "int": iceberg.Int, "long": iceberg.Long, "float": iceberg.Float, "double": iceberg.Double, "bytes": iceberg.Binary, "fixed": iceberg.Binary,
}

// avroPrimitive returns String for what not all engines have a type for: enums, UUIDs, times of day, and decimals of more than 38 digits.
func avroPrimitive(n *avro.SchemaNode) iceberg.Type {
	switch decimal := iceberg.Decimal(n.Precision, n.Scale); {
	case !spec.Logical{Name: n.LogicalType, Base: n.Type, Size: n.Size, Precision: n.Precision, Scale: n.Scale}.Valid():
		return cmp.Or(avroPrimitives[n.Type], iceberg.String)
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

// wholeValue is the field of a value that is no record.
const wholeValue = "value"

// members returns the fields of the schema's values. Several kinds of events may be the branches of a union. Each kind then has the
// same columns as with a schema of its own, except in the classic layout.
func (s *avroSchema) members(classic bool, kept *field.Selection) (all []member) {
	steps := maxSteps
	kinds := []avroField{{avroType: s.root}}
	if len(s.root.branches) > 0 && !classic {
		kinds = s.root.branches
	}
	for _, t := range kinds {
		if part := t.shape.only(kept, &steps); t.kind == "record" {
			all = append(all, part.members...)
		} else {
			all = append(all, member{wholeValue, part})
		}
	}
	return all
}
