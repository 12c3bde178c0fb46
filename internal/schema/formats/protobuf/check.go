package protobuf

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// maxDepth is where the readers in Java, C++ and Python give up.
const maxDepth = 100

var (
	errIndexes = errors.New("the record's message indexes name no message of the schema")
	errCut     = errors.New("the record ends too early, or is not Protobuf")
	errDeep    = fmt.Errorf("it is nested more than %d levels deep", maxDepth)
)

// Message returns the message that a payload's indexes name, and the bytes after them. In a descriptor, each map's entry takes a position.
// Confluent's Java client doesn't count an entry that the text hides. Its count is taken only if the descriptor's count doesn't fit.
func (s *Schema) Message(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	m, body, err := s.named(payload, false)
	if count, _ := binary.Varint(payload); count <= 1 { // a file has no entries, so both counts agree on its own messages
		return m, body, err
	}
	if other, rest, _ := s.named(payload, !s.spelled); other != m && s.fits(other, rest) && !s.fits(m, body) {
		return other, rest, nil
	}
	return m, body, err
}

// Doubtful reports whether the two counts name different messages, and the payload fits both.
func (s *Schema) Doubtful(payload []byte) bool {
	if count, _ := binary.Varint(payload); count <= 1 { // as in Message
		return false
	}
	m, body, _ := s.named(payload, false) // nil fits nothing
	other, _, _ := s.named(payload, !s.spelled)
	return other != m && s.fits(m, body) && s.fits(other, body)
}

func (s *Schema) fits(m protoreflect.MessageDescriptor, body []byte) bool {
	return m != nil && new(walker).message(s.planOf(m), body, 0) == nil
}

func (s *Schema) named(payload []byte, skipsEntries bool) (m protoreflect.MessageDescriptor, body []byte, err error) {
	count, n := binary.Varint(payload)
	if n <= 0 || count < 0 {
		return nil, nil, errIndexes
	}
	if count > 0 { // else the same zero is the only index
		payload = payload[n:]
	}
	messages := s.file.Messages()
	for range max(count, 1) {
		i, n := binary.Varint(payload)
		if skipsEntries && m != nil && i >= 0 {
			if i >= int64(len(s.planOf(m).nested)) {
				return nil, nil, errIndexes
			}
			i = int64(s.planOf(m).nested[i].Index())
		}
		if n <= 0 || i < 0 || i >= int64(messages.Len()) || messages.Get(int(i)).IsMapEntry() {
			return nil, nil, errIndexes
		}
		m = messages.Get(int(i))
		messages, payload = m.Messages(), payload[n:]
	}
	return m, payload, nil
}

// Check says why the payload is no message of the schema. Unknown fields pass, as in every reader. It allocates only for an error.
func (s *Schema) Check(payload []byte) error {
	m, body, err := s.Message(payload)
	if err != nil {
		return err
	}
	return new(walker).message(s.planOf(m), body, 0)
}

// plan has what checking, reading and filters need of a message.
type plan struct {
	of       protoreflect.MessageDescriptor
	index    int // in a field.Layout
	notation notation
	numbers  []protowire.Number // rising
	slots    []slot
	declared []*slot // in the order of the descriptor
	required []string

	nested    []protoreflect.MessageDescriptor // without the entries of maps
	rank      int                              // the position among its parent's nested
	ambiguous bool                             // see markAmbiguous
	part      bool                             // another message has it as a field, and it is not the first of the file
}

type slot struct {
	of         protoreflect.FieldDescriptor
	index      int // in a field.Layout
	place      int // equal for the fields of a oneof, and for no others
	name       string
	number     protowire.Number
	kind       protoreflect.Kind
	wire       protowire.Type
	text, list bool
	isMap      bool
	presence   bool   // readers can tell its zero from its absence
	absent     []byte // its default as it would be written. nil is the zero of every type
	required   int    // the place in plan.required, or -1
	rivals     int    // the fields of its oneof, which a decoder clears one by one
	message    *plan
}

type plans map[protoreflect.MessageDescriptor]*plan

func (ps plans) of(m protoreflect.MessageDescriptor) *plan {
	if m == nil || ps[m] != nil {
		return ps[m]
	}
	p := &plan{of: m, index: len(ps), notation: notationOf(m)}
	ps[m] = p
	for f := range each(m.Fields()) {
		p.numbers = append(p.numbers, f.Number())
	}
	slices.Sort(p.numbers)
	for _, number := range p.numbers {
		f := m.Fields().ByNumber(number)
		s := slot{name: string(f.Name()), wire: wireType(f.Kind()), list: f.IsList(), required: -1, message: ps.of(f.Message())}
		s.of, s.place, s.number, s.kind, s.isMap, s.presence = f, f.Index(), number, f.Kind(), f.IsMap(), f.HasPresence()
		if !s.list && (f.HasDefault() || s.kind == protoreflect.EnumKind) {
			s.absent = s.appendScalar(nil, f.Default())
		}
		s.text = f.Kind() == protoreflect.StringKind && f.Syntax() != protoreflect.Proto2
		if f.Cardinality() == protoreflect.Required {
			s.required, p.required = len(p.required), append(p.required, s.name)
		}
		if oneof := f.ContainingOneof(); oneof != nil {
			s.rivals, s.place = oneof.Fields().Len(), oneof.Fields().Get(0).Index()
		}
		p.slots = append(p.slots, s)
	}
	p.declared = make([]*slot, len(p.slots))
	for i := range p.slots {
		p.declared[p.slots[i].of.Index()] = &p.slots[i]
	}
	return p
}

func wireType(k protoreflect.Kind) protowire.Type {
	switch k {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	}
	return protowire.VarintType
}

func (p *plan) slot(number protowire.Number) *slot {
	if i := int(number) - 1; i < len(p.numbers) && p.numbers[i] == number {
		return &p.slots[i]
	}
	if i, ok := slices.BinarySearch(p.numbers, number); ok {
		return &p.slots[i]
	}
	return nil
}

// walker checks a message, and counts what decoding it would allocate.
type walker struct {
	values, messages int
	unknown          int // bytes
}

var unknownGroup plan

func (w *walker) message(p *plan, b []byte, depth int) error {
	_, err := w.fields(p, b, 0, depth)
	return err
}

// fields reads to the end of the group with this number, or of b if it is 0.
func (w *walker) fields(p *plan, b []byte, group protowire.Number, depth int) (rest []byte, err error) {
	if w.messages++; depth > maxDepth {
		return nil, errDeep
	}
	var few [64]bool
	seen := few[:min(len(few), len(p.required))]
	if len(p.required) > len(few) {
		seen = make([]bool, len(p.required))
	}
	for len(b) > 0 || group != 0 {
		number, wire, n := protowire.ConsumeTag(b)
		if n < 0 || number > protowire.MaxValidNumber {
			return nil, errCut
		}
		if b = b[n:]; wire == protowire.EndGroupType && number == group {
			break
		}
		s := p.slot(number)
		if s == nil {
			if b, err = w.skip(number, wire, b, depth); err != nil {
				return nil, err
			}
			continue
		}
		if b, err = w.field(s, number, wire, b, depth); err != nil {
			return nil, bounded.At(s.name, err)
		}
		if s.required >= 0 {
			seen[s.required] = true
		}
	}
	if i := slices.Index(seen, false); i >= 0 {
		return nil, bounded.At(p.required[i], errRequired)
	}
	return b, nil
}

var errRequired = errors.New("it is required, and missing")

func (w *walker) skip(number protowire.Number, wire protowire.Type, b []byte, depth int) ([]byte, error) {
	if wire == protowire.StartGroupType {
		return w.fields(&unknownGroup, b, number, depth+1)
	}
	n := protowire.ConsumeFieldValue(number, wire, b)
	if n < 0 {
		return nil, errCut
	}
	w.unknown += n + 1
	return b[n:], nil
}

func (w *walker) field(s *slot, number protowire.Number, wire protowire.Type, b []byte, depth int) (rest []byte, err error) {
	w.values += 1 + s.rivals/16
	switch {
	case wire != s.wire && (wire != protowire.BytesType || !s.list || s.message != nil):
		return nil, errors.New("the value has another type") // readers would silently drop it
	case wire == protowire.StartGroupType:
		return w.fields(s.message, b, number, depth+1)
	case wire != protowire.BytesType:
		if n := protowire.ConsumeFieldValue(number, wire, b); n >= 0 {
			return b[n:], nil
		}
		return nil, errCut
	}
	content, n := protowire.ConsumeBytes(b)
	switch {
	case n < 0:
		return nil, errCut
	case s.message != nil:
		err = w.message(s.message, content, depth+1)
	case s.text && !utf8.Valid(content):
		err = errors.New("a string is not UTF-8")
	case wire != s.wire: // packed
		for ; len(content) > 0; w.values++ {
			size := protowire.ConsumeFieldValue(number, s.wire, content)
			if size < 0 {
				return nil, errCut
			}
			content = content[size:]
		}
	}
	return b[n:], err
}
