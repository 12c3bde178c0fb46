package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Reader gives the fields of records as Protobuf's libraries decode them: the last value of a field or oneof counts, the parts of a message
// are merged, and a list may be packed or not. It builds no values, and uses its memory again for each record. The zero Reader is ready.
type Reader struct {
	chains []chain // for each open message, one for each place
	links  []link  // of all open messages. The first is unused, so that 0 can mean none
}

// chain is the items that count for a field or oneof.
type chain struct{ first, last int32 }

type link struct {
	item
	next int32
}

// Message is an open message. It points into the payload, and is valid until it is closed or its Reader reads another record.
type Message struct {
	r             *Reader
	plan          *plan
	chains, links int32 // where its own begin
	unknown       bool
}

// Field is a field of an open message.
type Field struct {
	r     *Reader
	slot  *slot
	first int32
}

// Value is a single field, an item of a list, or a value of a map. Each method is only for its own kinds.
type Value struct {
	r *Reader
	link
}

// Read checks a payload, and opens its message. It fails with bounded.ErrLarge if that has too many values.
func (s *Schema) Read(r *Reader, payload []byte) (Message, error) {
	return s.read(r, payload, new(walker))
}

func (s *Schema) read(r *Reader, payload []byte, w *walker) (Message, error) {
	d, body, err := s.Message(payload)
	if err != nil {
		return Message{}, err
	}
	p := s.planOf(d)
	if err := w.message(p, body, 0); err != nil {
		return Message{}, err
	}
	if w.values > bounded.MaxValues { // each takes a link, and may have only two bytes
		return Message{}, bounded.ErrLarge
	}
	return r.begin(p, body), nil
}

// begin closes all messages, and opens one that has passed Check.
func (r *Reader) begin(p *plan, body []byte) Message {
	r.chains, r.links = r.chains[:0], append(r.links[:0], link{})
	return r.open(p, body, 0)
}

// open sorts the items of a message by their fields. next is the link to its further parts.
func (r *Reader) open(p *plan, body []byte, next int32) Message {
	m := Message{r: r, plan: p, chains: int32(len(r.chains)), links: int32(len(r.links))}
	r.chains = append(r.chains, make([]chain, len(p.slots))...)
	for chains := r.chains[m.chains:]; ; body, next = r.links[next].value, r.links[next].next {
		for it := range p.items(body) {
			s := it.slot
			if s == nil {
				m.unknown = true
				continue
			}
			c, at := &chains[s.place], int32(len(r.links))
			switch {
			case c.first == 0:
				c.first = at
			case r.links[c.first].slot == s && (s.list || s.message != nil):
				r.links[c.last].next = at
			default:
				r.links[c.first], c.last = link{item: it}, c.first
				continue
			}
			r.links, c.last = append(r.links, link{}), at
			l := &r.links[at] // building the link first and copying it takes twice as long
			l.slot, l.wire, l.value = it.slot, it.wire, it.value
		}
		if next == 0 {
			return m
		}
	}
}

// Close frees the memory of the message, and of all that were opened after it.
func (m Message) Close() { m.r.chains, m.r.links = m.r.chains[:m.chains], m.r.links[:m.links] }

// Descriptor returns the message's type.
func (m Message) Descriptor() protoreflect.MessageDescriptor { return m.plan.of }

// Unknown reports whether the message itself has a field or extension that its schema doesn't know.
func (m Message) Unknown() bool { return m.unknown }

// Field returns the field with this index in the descriptor.
func (m Message) Field(i int) Field {
	s := m.plan.declared[i]
	if first := m.r.chains[int(m.chains)+s.place].first; m.r.links[first].slot == s {
		return Field{m.r, s, first}
	}
	return Field{m.r, s, 0}
}

// Present reports whether the record has the field.
func (f Field) Present() bool { return f.first != 0 }

// Value returns a field that is neither a list nor a map. If it is absent, that is its default.
func (f Field) Value() Value {
	if f.first == 0 {
		return Value{f.r, link{item: item{f.slot, f.slot.wire, f.slot.absent}}}
	}
	return Value{f.r, f.r.links[f.first]}
}

// Items yields the items of a list.
func (f Field) Items(yield func(Value) bool) {
	for at := f.first; at != 0; at = f.r.links[at].next {
		for one := range f.r.links[at].unpacked {
			if !yield(Value{f.r, link{item: one}}) {
				return
			}
		}
	}
}

// Entries yields the entries of a map, sorted by their keys as text. Of those with one key, the last counts.
func (f Field) Entries(yield func(string, Value) bool) {
	type entry struct {
		key string
		at  int32
	}
	open := func(at int32) Message { return f.r.open(f.slot.message, f.r.links[at].value, 0) }
	entries := make([]entry, 0, 16)
	for at := f.first; at != 0; at = f.r.links[at].next {
		m := open(at)
		entries = append(entries, entry{m.Field(0).Value().name(), at})
		m.Close()
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if order := strings.Compare(a.key, b.key); order != 0 {
			return order
		}
		return int(b.at - a.at)
	})
	for _, e := range slices.CompactFunc(entries, func(a, b entry) bool { return a.key == b.key }) {
		m := open(e.at)
		more := yield(e.key, m.Field(1).Value())
		if m.Close(); !more {
			return
		}
	}
}

// Int returns a number with a sign, or the number of a symbol.
func (v Value) Int() int64 {
	if v.slot.kind == protoreflect.EnumKind {
		return int64(v.scalar().Enum())
	}
	return v.scalar().Int()
}

// Uint returns a number without a sign.
func (v Value) Uint() uint64 { return v.scalar().Uint() }

// Float returns a float or a double.
func (v Value) Float() float64 { return v.scalar().Float() }

// Bool returns a boolean.
func (v Value) Bool() bool { return v.bits() != 0 }

// Bytes returns bytes or a string, which in proto2 may not be UTF-8. The caller must not change them.
func (v Value) Bytes() []byte { return v.value }

// Message opens a message or a group. That takes a step for each field of its type, however short it is.
func (v Value) Message() Message { return v.r.open(v.slot.message, v.value, v.next) }
