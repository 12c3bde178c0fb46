package protobuf

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
)

// Shape returns the first message as readers see it.
func (s *Schema) Shape() *shape.Type {
	if s.file.Messages().Len() == 0 {
		return new(shape.Type)
	}
	return s.shaper().message(s.file.Messages().Get(0))
}

// Breaks compares all messages, because a record can be any of them.
func Breaks(before, after *Schema) []string {
	var found []string
	var changes []shape.Change
	sayf := func(format string, args ...any) {
		found = append(found, bounded.Sentence(fmt.Sprintf(format, args...)))
	}
	was, is, now := before.shaper(), after.shaper(), after.byName()
	for i, m := range allMessages(before.file.Messages()) {
		next, path := now[m.FullName()], ""
		if next == nil {
			sayf("message %s is removed", m.FullName())
			continue
		}
		// A nested message that is a field's type is taken for no record. Clients count the entries of maps or don't, so one count may change.
		moves := next.Index() != m.Index() && after.plans[next].rank != before.plans[m].rank
		if _, top := m.Parent().(protoreflect.FileDescriptor); moves && (top || !was.used[m]) {
			sayf("message %s moves from index %d to %d, by which records name it", m.FullName(), m.Index(), next.Index())
		}
		if i > 0 {
			path = string(m.FullName())
		}
		changes = append(changes, shape.Change{Path: path, Before: was.message(m), After: is.message(next)})
		delete(now, m.FullName())
	}
	for _, m := range allMessages(after.file.Messages()) {
		if now[m.FullName()] != nil && !is.used[m] {
			sayf("records can now be the new message %s", m.FullName())
		}
	}
	return shape.Breaks(found, changes...)
}

type shaper struct {
	*Schema
	shapes map[protoreflect.Descriptor]*shape.Type
	used   map[protoreflect.Descriptor]bool // by a field of another message
}

func (s *Schema) shaper() shaper {
	h := shaper{s, map[protoreflect.Descriptor]*shape.Type{}, map[protoreflect.Descriptor]bool{}}
	for _, m := range allMessages(s.file.Messages()) {
		h.message(m)
	}
	return h
}

func (h shaper) message(m protoreflect.MessageDescriptor) *shape.Type {
	if t := h.shapes[m]; t != nil {
		return t
	}
	t := &shape.Type{Name: string(m.FullName())}
	h.shapes[m] = t
	if notationOf(m) == asFields {
		for f := range each(m.Fields()) {
			t.Fields = append(t.Fields, h.field(f))
		}
	}
	return t
}

func (h shaper) field(f protoreflect.FieldDescriptor) shape.Field {
	at := f.ParentFile().SourceLocations().ByDescriptor(f)
	doc, params := h.meta(f)
	out := shape.Field{Name: string(f.Name()), Number: int32(f.Number()), Type: h.value(f)}
	out.Doc = strings.Join(strings.Fields(cmp.Or(doc, at.LeadingComments, at.TrailingComments)), " ")
	rule := func(holds bool, text string) {
		if holds {
			out.Rules = append(out.Rules, text)
		}
	}
	rule(required(f), "required")
	rule(!required(f) && f.HasPresence() && f.Message() == nil && oneofOf(f) == "", "optional")
	rule(oneofOf(f) != "", "in oneof "+string(oneofOf(f)))
	rule(f.Kind() == protoreflect.GroupKind, "group")
	rule(f.HasDefault() || (f.Enum() != nil && !f.IsList() && f.Default().Enum() != 0), "default "+f.Default().String())
	for _, name := range []string{"precision", "scale", "connect.type"} {
		rule(params[name] != "", name+" "+params[name])
	}
	if f.IsList() {
		out.Type = &shape.Type{Name: "repeated", Parts: []shape.Part{{Role: "items", Type: out.Type}}}
	}
	return out
}

func (h shaper) value(f protoreflect.FieldDescriptor) *shape.Type {
	switch m, e := f.Message(), f.Enum(); {
	case f.IsMap():
		return &shape.Type{Name: "map", Parts: []shape.Part{{Role: "values", Type: h.value(f.MapValue())}}, Rules: []string{describe(f.MapKey()) + " keys"}}
	case m != nil:
		h.used[m] = h.used[m] || m != f.ContainingMessage()
		return h.message(m)
	case e != nil && h.shapes[e] == nil:
		t := &shape.Type{Name: "enum " + string(e.FullName())}
		for v := range each(e.Values()) {
			t.Symbols = append(t.Symbols, fmt.Sprintf("%s = %d", v.Name(), v.Number()))
		}
		h.shapes[e] = t
		return t
	case e != nil:
		return h.shapes[e]
	}
	return &shape.Type{Name: f.Kind().String()}
}

// meta returns the option confluent.field_meta, where Kafka Connect puts docs and the scale of decimals.
func (s *Schema) meta(f protoreflect.FieldDescriptor) (doc string, params map[string]string) {
	if !f.Options().ProtoReflect().IsValid() {
		return "", nil
	}
	options, _ := readOptions(f.Options(), s.types) // the compiler has checked them
	params = map[string]string{}
	for option, meta := range options.Range {
		if option.FullName() != "confluent.field_meta" || option.Message() == nil || option.IsList() {
			continue
		}
		for part, v := range meta.Message().Range {
			if part.Name() == "doc" && describe(part) == "string" {
				doc = v.String()
			} else if describe(part) == "map<string, string>" {
				for key, value := range v.Map().Range {
					params[key.String()] = value.String()
				}
			}
		}
	}
	return doc, params
}
