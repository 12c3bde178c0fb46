package protobuf

import (
	"bytes"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
)

// Find returns a field of a vetted payload, as ToJSON prints it.
func (s *Schema) Find(payload []byte, path field.Path) (field.Value, error) {
	m, body, err := s.Message(payload)
	if err != nil {
		return field.Value{}, err
	}
	if len(path) == 1 && path[0] == typeKey && m != s.file.Messages().Get(0) {
		return field.Value{Kind: field.String, Text: []byte(m.FullName())}, nil
	}
	return s.planOf(m).find(body, path)
}

// find looks into a message that is printed by its fields.
func (p *plan) find(body []byte, path field.Path) (field.Value, error) {
	if len(path) == 0 {
		return field.Value{Kind: field.Composite}, nil
	}
	if s := p.named(path[0]); s != nil {
		return p.findIn(body, s, path[1:])
	}
	return field.Value{}, nil
}

// findIn looks into one field of a message.
func (p *plan) findIn(body []byte, s *slot, path field.Path) (field.Value, error) {
	if !s.list && !s.of.IsMap() {
		if it, present := p.single(body, s); present || !s.of.HasPresence() {
			return it.find(path)
		}
		return field.Value{}, nil
	}
	if len(path) == 0 {
		return field.Value{Kind: field.Composite}, nil
	}
	before, numbered := field.Index(path[0])
	if s.list && !numbered {
		return field.Value{Kind: field.Composite}, nil
	}
	for it := range p.items(body) {
		switch {
		case it.slot != s:
		case s.list:
			for one := range it.unpacked {
				if before--; before < 0 {
					return one.find(path[1:])
				}
			}
		default:
			if key, value := it.entry(); key.name() == path[0] {
				return value.find(path[1:])
			}
		}
	}
	return field.Value{}, nil
}

// find looks into a single value.
func (it item) find(path field.Path) (field.Value, error) {
	switch s := it.slot; {
	case s.message != nil:
		return s.message.findAsPrinted(it.value, path)
	case len(path) > 0:
		return field.Value{}, nil
	case s.of.Kind() != protoreflect.StringKind:
		return jsontree.Field(it.appendJSON(nil)), nil
	case !utf8.Valid(it.value):
		it.value = bytes.ToValidUTF8(it.value, []byte("\ufffd"))
	}
	return field.Value{Kind: field.String, Text: it.value}, nil
}

func (p *plan) findAsPrinted(body []byte, path field.Path) (field.Value, error) {
	switch {
	case p.notation == asFields:
		return p.find(body, path)
	case p.notation == asWrapped, p.isCollection():
		return p.findIn(body, &p.slots[0], path)
	case p.notation == asJSON:
		for it := range p.items(body) {
			if it.slot.text || it.slot.message != nil {
				return it.find(path)
			}
		}
	}
	w := writers.Get().(*writer)
	defer writers.Put(w)
	w.work = bounded.Work{}
	switch printed, err := w.message(nil, w.reader.begin(p, body)); { // what is left has no message in it
	case err != nil:
		return field.Value{}, err
	case printed[0] == '{':
		return p.find(body, path)
	case len(path) == 0:
		return jsontree.Field(printed), nil
	}
	return field.Value{}, nil
}

// isCollection reports whether a message is printed as its only field, a map or a list.
func (p *plan) isCollection() bool { return p.notation == asJSON && len(p.slots) == 1 }
