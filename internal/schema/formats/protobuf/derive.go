package protobuf

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

// Derive changes the texts of files, so that messages lack the fields that the selections drop. A field that one path drops and another
// keeps becomes optional. Records are taken to be of the messages for which IsPart is false, or with parts of all. The root may get a
// further import. The result is nil if the texts can stay.
func Derive(files []*source.File, selections []*field.Selection, parts bool) (*field.Layout, error) {
	s, _, err := Parse(files, false)
	if err != nil {
		return nil, err
	}
	d := &derivation{Schema: s, kept: map[*slot]bool{}, dropped: map[*slot]bool{}, edited: map[*plan]bool{}}
	for _, m := range allMessages(s.file.Messages()) {
		for _, passes := range selections {
			if p := s.plans[m]; parts || !p.part {
				d.reach.Add(p, passes)
			}
		}
	}
	if err := d.reach.Visit(d.visit); err != nil {
		return nil, err
	}
	layout := d.layout()
	if len(d.edited) == 0 {
		return nil, nil
	}
	d.emptyUnreached()
	return layout, d.rewrite(files)
}

// IsPart reports whether a vetted payload is of a message that is also the type of another message's field.
func (s *Schema) IsPart(payload []byte) bool {
	if payload[0] == 0 {
		return false
	}
	m, _, err := s.named(payload, false)
	return err == nil && s.planOf(m).part
}

type derivation struct {
	*Schema
	reach         bounded.Reach[*plan]
	kept, dropped map[*slot]bool // at some path
	edited        map[*plan]bool
}

func (d *derivation) visit(p *plan, passes *field.Selection) {
	for i := range p.slots {
		s := &p.slots[i]
		inner := passes.Of(s.name)
		d.kept[s], d.dropped[s] = d.kept[s] || inner != nil, d.dropped[s] || inner == nil
		switch value := s.valuePlan(); {
		case inner == nil || value == nil:
			d.reach.Add(nil, nil) // it counts as a step
		case value.notation != asFields: // paths don't name its fields
			d.reach.Add(value, field.Everything)
		case s.of.IsMap():
			d.reach.AddEntries(value, inner)
		default:
			d.reach.Add(value, inner)
		}
	}
}

// valuePlan returns the message in a field, in its items, or in the values of its map. It is nil for other types.
func (s *slot) valuePlan() *plan {
	if s.of.IsMap() {
		return s.message.slots[1].message
	}
	return s.message
}

func (d *derivation) removes(s *slot) bool { return d.dropped[s] && !d.kept[s] }

func (d *derivation) relaxes(s *slot) bool {
	return d.dropped[s] && d.kept[s] && (s.required >= 0 || s.implicit())
}

// layout also fills edited.
func (d *derivation) layout() *field.Layout {
	l := &field.Layout{Rewritten: make([]bool, len(d.plans)), Optional: make([]bool, d.slots), Indexes: map[int][]byte{}}
	for _, p := range d.plans {
		for i := range p.slots {
			s := &p.slots[i]
			if d.removes(s) || d.relaxes(s) {
				d.edited[p] = true
			}
			if d.relaxes(s) && s.required < 0 {
				l.Rewritten[p.index], l.Optional[s.index] = true, true
			}
		}
	}
	l.Spread(d.containers())
	return l
}

// containers lists for each message those that have it in a field that passes.
func (d *derivation) containers() [][]int {
	containers := make([][]int, len(d.plans))
	for _, p := range d.plans {
		for i := range p.slots {
			if s := &p.slots[i]; d.kept[s] && s.valuePlan() != nil {
				containers[s.valuePlan().index] = append(containers[s.valuePlan().index], p.index)
				if s.of.IsMap() {
					containers[s.valuePlan().index] = append(containers[s.valuePlan().index], s.message.index)
				}
			}
		}
	}
	return containers
}

// emptyUnreached drops all fields of the root's messages that only dropped fields had. The messages stay, because records name the others
// by position. With an extension in the file, they may be the types of options.
func (d *derivation) emptyUnreached() {
	messages := allMessages(d.file.Messages())
	if d.file.Extensions().Len() > 0 || slices.ContainsFunc(messages, func(m protoreflect.MessageDescriptor) bool { return m.Extensions().Len() > 0 }) {
		return
	}
	for _, m := range messages {
		p := d.plans[m]
		for i := range p.slots {
			if s := &p.slots[i]; !d.kept[s] {
				d.dropped[s], d.edited[p] = true, true
			}
		}
	}
}

// NoteIndexes completes a layout with the positions of nested messages in the derived schema. Without a map, its entry has none.
func (s *Schema) NoteIndexes(l *field.Layout, derived *Schema) {
	now := derived.byName()
	for _, m := range allMessages(s.file.Messages()) {
		if next := now[m.FullName()]; next != nil && !slices.Equal(indexesOf(m), indexesOf(next)) {
			l.Indexes[s.plans[m].index] = indexesOf(next)
		}
	}
}

// number gives all messages and fields their indexes, and finds the messages that are parts of others.
func (s *Schema) number() {
	for _, p := range s.ordered() {
		for i := range p.slots {
			p.slots[i].index = s.slots
			s.slots++
			if inner := p.slots[i].valuePlan(); inner != nil && inner != p && inner != s.first && !p.of.IsMapEntry() {
				inner.part = true
			}
		}
	}
}

// ordered returns the plans by their indexes.
func (s *Schema) ordered() (all []*plan) {
	for _, p := range s.plans {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b *plan) int { return cmp.Compare(a.index, b.index) })
	return all
}
