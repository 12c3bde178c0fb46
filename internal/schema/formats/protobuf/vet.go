package protobuf

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

const (
	errUnknown   field.Unreadable = "the value has a field or extension that its schema doesn't know"
	errSymbol    field.Unreadable = "the value has a number that its closed enum doesn't know"
	errTwice     field.Unreadable = "the value has a field twice that is not repeated, or two fields of one oneof"
	errAmbiguous field.Unreadable = "the value's message is declared beside a map or a group, where clients count positions in different ways"
)

// Vet is Check, and also refuses what readers merge, overwrite or pass on unseen.
func (s *Schema) Vet(payload []byte) error {
	if err := s.Check(payload); err != nil {
		return err
	}
	m, body, err := s.named(payload, false)
	if err != nil || s.planOf(m).ambiguous { // after an error here, Check has taken Java's count
		return errAmbiguous
	}
	return s.planOf(m).vet(body, new(int))
}

// declarer is a file or a message.
type declarer interface {
	protoreflect.Descriptor
	Messages() protoreflect.MessageDescriptors
	Extensions() protoreflect.ExtensionDescriptors
}

// markAmbiguous finds the messages whose position could mean another message to a writer, and returns the parent's messages without
// entries. One id may have been given to texts with several orders of entries and groups, so the stored order proves nothing. Only the
// first position beside a map is certain, since no record is an entry. A filter that read the wrong message would let fields pass under
// other fields' names.
func (all plans) markAmbiguous(parent declarer, parentIs bool) []protoreflect.MessageDescriptor {
	named := slices.DeleteFunc(slices.Collect(each(parent.Messages())), protoreflect.MessageDescriptor.IsMapEntry)
	hasMap, hasGroup := len(named) < parent.Messages().Len(), declaresGroup(parent)
	for rank, m := range named {
		shifts := hasGroup || (hasMap && m.Index() > 0)
		all[m].rank, all[m].ambiguous = rank, parentIs || (shifts && len(named) > 1)
		all[m].nested = all.markAmbiguous(m, all[m].ambiguous)
	}
	return named
}

// declaresGroup reports whether one of the parent's own fields or extensions is a group of proto2.
func declaresGroup(parent declarer) bool {
	fields := slices.Collect(each(parent.Extensions()))
	if m, ok := parent.(protoreflect.MessageDescriptor); ok {
		fields = slices.AppendSeq(fields, each(m.Fields()))
	}
	isGroup := func(f protoreflect.FieldDescriptor) bool { return f.Kind() == protoreflect.GroupKind }
	return parent.Syntax() == protoreflect.Proto2 && slices.ContainsFunc(fields, isGroup)
}

// mark is a key of one of a message's maps, or a field without the key.
type mark struct {
	place int
	key   string
}

func (p *plan) vet(body []byte, keys *int) error {
	var early uint64 // the first places need no map
	var seen map[mark]bool
	for it := range p.items(body) {
		s := it.slot
		if s == nil {
			return errUnknown
		}
		if seen == nil && (s.place >= 64 || (s.message != nil && s.of.IsMap())) {
			seen = map[mark]bool{}
		}
		switch {
		case s.list:
		case s.message != nil && s.of.IsMap():
			key, _ := it.entry()
			if err := bounded.NoteKey(seen, mark{s.place, key.name()}, keys); err != nil {
				return err
			}
		case early&(1<<s.place) != 0, s.place >= 64 && seen[mark{place: s.place}]:
			return errTwice
		case s.place >= 64:
			seen[mark{place: s.place}] = true
		default:
			early |= 1 << s.place
		}
		if err := it.vet(keys); err != nil {
			return err
		}
	}
	return nil
}

func (it item) vet(keys *int) error {
	if it.slot.message != nil {
		return it.slot.message.vet(it.value, keys)
	}
	if enum := it.slot.of.Enum(); enum != nil && enum.IsClosed() { // most readers take another number for an unknown field
		for one := range it.unpacked {
			if enum.Values().ByNumber(protoreflect.EnumNumber(one.bits())) == nil {
				return errSymbol
			}
		}
	}
	return nil
}
