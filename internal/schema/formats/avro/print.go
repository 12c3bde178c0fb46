package avro

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// printer writes a type from its JSON, with Avro's own attributes in a fixed order. Ids hash the result, so it must never change.
type printer struct {
	normal  bool // also sort other attributes, and spell numbers in one way
	moved   map[*jsontree.Node]jsontree.Value
	derived *derivation // nil: the type is printed as it is
}

func (p printer) schema(b []byte, s *Schema, v jsontree.Value, space string) []byte {
	if other := p.moved[&v[0]]; other != nil {
		v = other
	}
	if s.kind == kindUnion {
		b = append(b, '[')
		for i, branch := range v.All() {
			b = p.schema(jsontree.Comma(b), s.branches[i], branch, space)
		}
		return append(b, ']')
	}
	if _, defines := kindOf(v.Get("type").Str()); !defines || len(v.Members(false)) == 1 {
		name := relative(s.name, space)
		if _, reserved := kindOf(name); reserved {
			name = s.name
		}
		if strings.HasPrefix(v.Text()+v.Get("type").Text(), ".") && space != "" && !strings.Contains(s.name, ".") {
			name = "." + name // the namespace may have a type of the same name
		}
		return jsontree.AppendString(b, name)
	}
	b = member(append(b, '{'), "type", v.Get("type").Text())
	done := []string{"type"}
	if p.derived != nil {
		done = append(done, "connect.default") // it repeats the default of a field, which may be gone
	}
	if s.named() {
		own, short := splitName(s.name)
		if b = member(b, "name", short); own != space {
			b = member(b, "namespace", own)
		}
		b, space, done = p.attribute(b, v.Get("doc")), own, append(done, "name", "namespace", "doc", "aliases")
	}
	if s.kind >= kindRecord {
		b, done = p.body(jsontree.AppendKey(b, s.body()), s, v.Get(s.body()), space), append(done, s.body())
	}
	return p.finish(b, v, slices.Sorted(maps.Keys(s.aliases)), done...)
}

func (p printer) body(b []byte, s *Schema, v jsontree.Value, space string) []byte {
	switch s.kind {
	case kindEnum:
		return v.Append(b, false)
	case kindFixed:
		return strconv.AppendInt(b, int64(s.size), 10)
	case kindArray, kindMap:
		return p.schema(b, s.item, v, space)
	}
	b = append(b, '[')
	for i, v := range v.All() {
		f := &s.fields[i]
		b = member(append(jsontree.Comma(b), '{'), "name", f.name)
		b = jsontree.AppendKey(b, "type")
		start, fallback := len(b), f.fallback
		if b = p.schema(b, f.schema, v.Get("type"), space); p.derived != nil {
			b, fallback = p.derived.field(b, start, f)
		}
		b = p.attribute(p.attribute(b, v.Get("doc")), fallback)
		if order := strings.ToLower(v.Get("order").Str()); order != "" && order != "ascending" {
			b = member(b, "order", order)
		}
		b = p.finish(b, v, f.aliases, "name", "type", "doc", "default", "order", "aliases")
	}
	return append(b, ']')
}

func member(b []byte, key, text string) []byte {
	return jsontree.AppendString(jsontree.AppendKey(b, key), text)
}

func (p printer) attribute(b []byte, v jsontree.Value) []byte {
	if v == nil {
		return b
	}
	return v.Append(jsontree.AppendKey(b, v.Key()), p.normal)
}

// finish writes the attributes that aren't done, and closes the object.
func (p printer) finish(b []byte, v jsontree.Value, aliases []string, done ...string) []byte {
	for _, other := range v.Members(p.normal) {
		if !slices.Contains(done, other.Key()) {
			b = p.attribute(b, other)
		}
	}
	if len(aliases) > 0 {
		b = append(jsontree.AppendKey(b, "aliases"), '[')
		for _, alias := range aliases {
			b = jsontree.AppendString(jsontree.Comma(b), alias)
		}
		b = append(b, ']')
	}
	return append(b, '}')
}
