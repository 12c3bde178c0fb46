package protobuf

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Outline has what Conflicts needs of a schema. It is far smaller than the descriptors, and shares no memory with them.
type Outline struct {
	pack     string
	messages []*messageOutline // of the file itself
	byName   map[string]*messageOutline
}

type messageOutline struct {
	name, localName string
	fields          []fieldOutline
	byNumber        map[protoreflect.FieldNumber]int32
	oneofs          map[string]bool
	reserved        [][2]protoreflect.FieldNumber // sorted; each ends before its second number
}

type fieldOutline struct {
	name, described, oneof string // oneof may be ""
	message                *messageOutline
	number                 protoreflect.FieldNumber
	kind                   protoreflect.Kind
	required, list, isMap  bool
}

// Outline returns the outline of the file's messages, and of all that they use.
func (s *Schema) Outline() *Outline {
	o := &Outline{pack: strings.Clone(string(s.file.Package())), byName: map[string]*messageOutline{}}
	known := map[protoreflect.MessageDescriptor]*messageOutline{}
	var queue []protoreflect.MessageDescriptor
	outline := func(d protoreflect.MessageDescriptor) *messageOutline {
		if d != nil && known[d] == nil {
			known[d], queue = &messageOutline{name: strings.Clone(string(d.FullName())), localName: strings.Clone(localName(d))}, append(queue, d)
		}
		return known[d]
	}
	for _, d := range allMessages(s.file.Messages()) {
		m := outline(d)
		o.messages, o.byName[m.name] = append(o.messages, m), m
	}
	for i := 0; i < len(queue); i++ {
		d, m := queue[i], known[queue[i]]
		m.fields, m.byNumber, m.oneofs = make([]fieldOutline, 0, d.Fields().Len()), make(map[protoreflect.FieldNumber]int32, d.Fields().Len()), map[string]bool{}
		for f := range each(d.Fields()) {
			m.byNumber[f.Number()] = int32(len(m.fields))
			m.fields = append(m.fields, fieldOutline{
				strings.Clone(string(f.Name())), strings.Clone(describe(f)), strings.Clone(string(oneofOf(f))),
				outline(f.Message()), f.Number(), f.Kind(), required(f), f.IsList(), f.IsMap(),
			})
		}
		for oneof := range each(d.Oneofs()) {
			m.oneofs[strings.Clone(string(oneof.Name()))] = true
		}
		m.reserved = slices.SortedFunc(each(d.ReservedRanges()), func(a, b [2]protoreflect.FieldNumber) int { return cmp.Compare(a[0], b[0]) })
	}
	return o
}

// field returns nil if the message has no such field.
func (m *messageOutline) field(number protoreflect.FieldNumber) *fieldOutline {
	if i, has := m.byNumber[number]; has {
		return &m.fields[i]
	}
	return nil
}

func (m *messageOutline) reserves(number protoreflect.FieldNumber) bool {
	i, _ := slices.BinarySearchFunc(m.reserved, number, func(r [2]protoreflect.FieldNumber, n protoreflect.FieldNumber) int { return cmp.Compare(r[1]-1, n) })
	return i < len(m.reserved) && m.reserved[i][0] <= number
}
