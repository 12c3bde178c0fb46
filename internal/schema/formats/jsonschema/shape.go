package jsonschema

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
)

// Shape returns the schema as readers see it.
func (s *Schema) Shape() *shape.Type {
	h := shaper{shapes: map[*Schema]*shape.Type{}}
	root := h.of(s)
	for i := 0; i < len(h.queue); i++ {
		h.fill(h.queue[i], h.shapes[h.queue[i]])
	}
	return root
}

type shaper struct {
	shapes map[*Schema]*shape.Type
	queue  []*Schema
}

func (h *shaper) of(s *Schema) *shape.Type {
	if s = s.target(); h.shapes[s] == nil {
		t := &shape.Type{Name: s.types.String()}
		if s.format != "" {
			t.Name += "(" + s.format + ")"
		} else if s.types == anything && len(s.all)+len(s.some)+len(s.one) > 0 {
			t.Name = ""
		}
		h.shapes[s], h.queue = t, append(h.queue, s)
	}
	return h.shapes[s]
}

func (h *shaper) fill(s *Schema, t *shape.Type) {
	t.Rules, t.Symbols = slices.Clone(s.rules), s.symbols(anything, nil)
	if s.enum != nil {
		t.Rules = append(t.Rules, "only listed values")
	}
	for _, p := range s.properties {
		if p.schema == nil {
			t.Rules = append(t.Rules, "required "+p.name)
			continue
		}
		f := shape.Field{Name: p.name, Doc: cmp.Or(p.schema.doc, p.schema.target().doc), Type: h.of(p.schema), Rules: []string{"optional"}}
		if p.required {
			f.Rules[0] = "required"
		}
		t.Fields = append(t.Fields, f)
	}
	counts := map[string]int{}
	add := func(role string, part *Schema, shown bool) {
		if part == nil {
			return
		}
		if counts[role]++; counts[role] > 1 {
			role = fmt.Sprint(counts[role], ". ", role)
		}
		t.Parts = append(t.Parts, shape.Part{Role: role, Type: h.of(part), Hidden: !shown || part.types == 0})
	}
	for i, group := range [][]*Schema{s.all, s.some, s.one} {
		for _, part := range group { // named by type, so that their order hardly matters
			add([]string{"allOf ", "anyOf ", "oneOf "}[i]+bounded.Clip(h.of(part).Name, 100), part, true)
		}
	}
	for _, item := range s.prefix {
		add("item", item, true)
	}
	add("items", s.rest, true)
	if s.additional != nil && (s.additional.own || s.additional.combines) {
		add("additionalProperties", s.additional, true)
	}
	for _, p := range s.patterns {
		add("patternProperties "+p.text, p.schema, true)
	}
	for _, d := range s.dependencies {
		if add("dependency of "+d.name, d.schema, false); d.names != nil {
			t.Rules = append(t.Rules, fmt.Sprintf("%s needs %q", d.name, d.names))
		}
	}
	roles := []string{"not", "if", "then", "else", "contains", "propertyNames", "unevaluatedItems", "unevaluatedProperties"}
	for i, part := range []*Schema{s.not, s.when, s.then, s.otherwise, s.contains, s.names, s.laterItems, s.laterMembers} {
		add(roles[i], part, false)
	}
}
