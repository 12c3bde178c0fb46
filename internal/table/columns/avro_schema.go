package columns

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/twmb/avro"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// avroSchema is a parsed Avro schema.
type avroSchema struct {
	*avro.Schema
	root    *avroType
	options []avro.Opt // for decoding
}

// avroType is a type of a schema. A named type exists once, so types may contain themselves. Their shapes never do.
type avroType struct {
	kind     string // record, array, map, union, or another of Avro's types
	name     string // the full name of a named type, or else the kind
	fields   []avroField
	item     *avroType
	branches []avroField // of a union, without null
	byIndex  []*avroType // of a union, with null
	size     int64       // in bytes, if all values have the same
	text     int64       // bytes that the schema adds to a value as text: names of fields, a symbol, or digits after the point
	scaled   bool        // each value has its own number of digits after the point
	shape    *shape
}

type avroField struct {
	name string
	*avroType
}

// compileAvro parses the last document, which may refer to the others. It accepts what registries accept: any name, and any default.
func compileAvro(documents []document) (*avroSchema, error) {
	var named avro.SchemaCache
	s := &avroSchema{options: []avro.Opt{avro.AliasInput()}}
	for i, d := range documents {
		if slices.ContainsFunc(documents[:i], func(o document) bool { return o.text == d.text }) { // one schema may define several names
			continue
		}
		plain, err := forDecoding(d.text)
		if err != nil {
			return nil, err
		}
		if s.Schema, err = named.Parse(plain, avro.WithLaxNames(nil)); err != nil {
			return nil, err
		}
	}
	types, root := avroTypes{definitions: map[string]*avro.SchemaNode{}, named: map[string]*avroType{}}, s.Root()
	types.define(root)
	if s.root = types.of(root, ""); types.tagged {
		s.options = append(s.options, avro.TaggedUnions())
	}
	types.tag()
	return s, nil
}

// forDecoding returns a schema without the attributes that play no part in decoding, so that they can't make it invalid.
func forDecoding(schema string) (string, error) {
	var parsed any
	if err := json.Unmarshal([]byte(schema), &parsed); err != nil {
		return "", err
	}
	strip(parsed)
	plain, err := json.Marshal(parsed)
	return string(plain), err
}

func strip(v any) {
	switch v := v.(type) {
	case []any:
		for _, part := range v {
			strip(part)
		}
	case map[string]any:
		if v["logicalType"] == "decimal" && !validDecimal(v) { // Avro's specification says to ignore it
			delete(v, "logicalType")
			delete(v, "precision")
			delete(v, "scale")
		}
		for key, part := range v {
			if key == "default" || key == "aliases" || key == "order" || key == "doc" {
				delete(v, key)
			} else {
				strip(part)
			}
		}
	}
}

func validDecimal(t map[string]any) bool {
	precision, _ := t["precision"].(float64)
	scale, number := t["scale"].(float64)
	if size, sized := t["size"].(float64); sized && t["type"] == "fixed" && precision > (8*size-1)*math.Log10(2) {
		return false
	}
	return precision >= 1 && (number || t["scale"] == nil) && 0 <= scale && scale <= precision
}

// avroTypes resolves the types of one schema.
type avroTypes struct {
	definitions map[string]*avro.SchemaNode // by full name
	named       map[string]*avroType
	unions      []*avroType
	tagged      bool // a union has several branches, so the decoder must name the branch. That is slower.
}

// taggedUnion is the kind of a union whose decoded values name their branch.
const taggedUnion = "tagged union"

func (ts *avroTypes) tag() {
	for _, u := range ts.unions {
		if ts.tagged {
			u.kind = taggedUnion
		}
	}
}

// define collects the named types, because a name may be used before its definition.
func (ts *avroTypes) define(n *avro.SchemaNode) {
	if n == nil {
		return
	}
	if name := fullName(n); name != "" {
		ts.definitions[name] = n
	}
	for i := range n.Fields {
		ts.define(&n.Fields[i].Type)
	}
	for i := range n.Branches {
		ts.define(&n.Branches[i])
	}
	ts.define(cmp.Or(n.Items, n.Values))
}

// fullName returns the name that a node defines, or "".
func fullName(n *avro.SchemaNode) string {
	switch {
	case !slices.Contains([]string{"record", "error", "enum", "fixed"}, n.Type):
		return ""
	case n.Name != "" && n.Namespace != "" && !strings.Contains(n.Name, "."):
		return n.Namespace + "." + n.Name
	}
	return n.Name
}

// isReference reports whether a node names another type. A record may have a name such as shop.map.
func isReference(n *avro.SchemaNode) bool {
	primitive := n.Type == "null" || n.Type == "string" || n.Type != "fixed" && avroPrimitives[n.Type] != ""
	return !primitive && fullName(n) == "" && n.Items == nil && n.Values == nil && n.Branches == nil
}

func (ts *avroTypes) of(n *avro.SchemaNode, namespace string) *avroType {
	if isReference(n) {
		n = cmp.Or(ts.definitions[namespace+"."+n.Type], ts.definitions[n.Type], n)
	}
	t := &avroType{kind: n.Type, name: n.Type, shape: anyJSON} // text, where a record contains itself
	if name := fullName(n); name != "" {
		if known := ts.named[name]; known != nil {
			return known
		}
		t.name, ts.named[name], namespace = name, t, name[:max(strings.LastIndexByte(name, '.'), 0)]
	}
	switch n.Type {
	case "record", "error":
		for i := range n.Fields {
			t.text += int64(len(n.Fields[i].Name))
			t.fields = append(t.fields, avroField{n.Fields[i].Name, ts.of(&n.Fields[i].Type, namespace)})
		}
		t.kind, t.shape = "record", structOf(t.fields)
	case "array":
		t.item = ts.of(n.Items, namespace)
		t.shape = &shape{kind: iceberg.List, item: t.item.shape}
	case "map":
		t.item = ts.of(n.Values, namespace)
		t.shape = &shape{kind: iceberg.Map, item: t.item.shape}
	case "union":
		ts.union(t, n.Branches, namespace)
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
	}
	return t
}

// union makes a union of several types a struct with a member for each, as Spark does.
func (ts *avroTypes) union(t *avroType, branches []avro.SchemaNode, namespace string) {
	taken := map[string]bool{}
	for i := range branches {
		b := ts.of(&branches[i], namespace)
		if t.byIndex = append(t.byIndex, b); b.kind != "null" {
			name := b.name[strings.LastIndexByte(b.name, '.')+1:]
			if taken[name] {
				name = b.name
			}
			for taken[name] { // a map after the record shop.map
				name += "_"
			}
			t.branches, taken[name] = append(t.branches, avroField{name, b}), true
		}
	}
	if t.shape = structOf(t.branches); len(t.branches) == 1 {
		t.shape = t.branches[0].shape
	}
	ts.unions, ts.tagged = append(ts.unions, t), ts.tagged || len(t.branches) > 1
}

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

var avroPrimitives = map[string]iceberg.Type{
	"boolean": iceberg.Boolean, "int": iceberg.Int, "long": iceberg.Long, "float": iceberg.Float, "double": iceberg.Double, "bytes": iceberg.Binary, "fixed": iceberg.Binary,
}

// avroPrimitive returns String for what not all engines have a type for: enums, UUIDs, times of day, and decimals of more than 38 digits.
func avroPrimitive(n *avro.SchemaNode) iceberg.Type {
	switch decimal := iceberg.Decimal(n.Precision, n.Scale); {
	case n.LogicalType == "" || !n.OkLogicalType():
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
func (s *avroSchema) members(classic bool) (all []member) {
	kinds := []avroField{{avroType: s.root}}
	if len(s.root.branches) > 0 && !classic {
		kinds = s.root.branches
	}
	for _, t := range kinds {
		if t.kind == "record" {
			all = append(all, t.shape.members...)
		} else {
			all = append(all, member{wholeValue, t.shape})
		}
	}
	return all
}
