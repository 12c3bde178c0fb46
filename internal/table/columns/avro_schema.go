package columns

import (
	"cmp"
	"encoding/json"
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
	types := avroTypes{named: map[string]*avroType{}}
	if s.root = types.of(s.Root(), ""); types.tagged {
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
		for key, part := range v {
			if key == "default" || key == "aliases" || key == "order" || key == "doc" {
				delete(v, key)
			} else {
				strip(part)
			}
		}
	}
}

// avroTypes resolves the types of one schema.
type avroTypes struct {
	named  map[string]*avroType
	unions []*avroType
	tagged bool // a union has several branches, so the decoder must name the branch. That is slower.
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

func (ts *avroTypes) of(n *avro.SchemaNode, namespace string) *avroType {
	t := &avroType{kind: n.Type, name: n.Type, shape: anyJSON} // text, where a record contains itself
	if n.Name != "" && slices.Contains([]string{"record", "error", "enum", "fixed"}, n.Type) {
		if t.name = n.Name; n.Namespace != "" && !strings.Contains(n.Name, ".") {
			t.name = n.Namespace + "." + n.Name
		}
		ts.named[t.name], namespace = t, t.name[:max(strings.LastIndexByte(t.name, '.'), 0)]
	} else if known := cmp.Or(ts.named[namespace+"."+n.Type], ts.named[n.Type]); known != nil {
		return known
	}
	switch n.Type {
	case "record", "error":
		for i := range n.Fields {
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
		t.shape = &shape{kind: avroPrimitive(n)}
		t.shape.bytes = n.Type == "bytes" && t.shape.kind == iceberg.Binary
	}
	return t
}

// union makes a union of several types a struct with a member for each, as Spark does.
func (ts *avroTypes) union(t *avroType, branches []avro.SchemaNode, namespace string) {
	for i := range branches {
		if b := ts.of(&branches[i], namespace); b.kind != "null" {
			name := b.name[strings.LastIndexByte(b.name, '.')+1:]
			if slices.ContainsFunc(t.branches, func(o avroField) bool { return o.name == name }) {
				name = b.name
			}
			t.branches = append(t.branches, avroField{name, b})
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
