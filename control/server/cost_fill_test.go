// The race detector allocates too.
//go:build !race

package server

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// fieldPath leads from a request to one of its fields.
type fieldPath []protoreflect.FieldDescriptor

func (p fieldPath) String() string {
	var names []string
	for _, f := range p {
		names = append(names, string(f.Name()))
	}
	return strings.Join(names, ".")
}

func (p fieldPath) last() protoreflect.FieldDescriptor { return p[len(p)-1] }

func isText(f protoreflect.FieldDescriptor) bool {
	return f.Kind() == protoreflect.StringKind || f.Kind() == protoreflect.BytesKind
}

func isRepeated(f protoreflect.FieldDescriptor) bool { return f.IsList() || f.IsMap() }

// growingFields returns the paths of all lists, maps and texts in a message, at any depth.
func growingFields(m protoreflect.MessageDescriptor, before fieldPath) (all []fieldPath) {
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		p := append(slices.Clip(before), f)
		if isRepeated(f) || isText(f) {
			all = append(all, p)
		}
		if f.Message() != nil && !f.IsMap() {
			all = append(all, growingFields(f.Message(), p)...)
		}
	}
	return all
}

// filling makes a valid request in which one field is large.
type filling struct {
	// samples are valid values, by "Message.field" or "field". nil leaves a field out, and true chooses a message in a oneof.
	samples   map[string]any
	path      fieldPath
	entries   int  // of the list at path; 0: the field gets a long text
	different bool // the entries differ
	text      int  // bytes
}

func (x *filling) sample(f protoreflect.FieldDescriptor) (any, bool) {
	if v, ok := x.samples[string(f.Parent().Name())+"."+string(f.Name())]; ok {
		return v, true
	}
	v, ok := x.samples[string(f.Name())]
	return v, ok
}

// message builds a message. path is what is left of x.path, and n the number of the entry that the message is part of.
func (x *filling) message(d protoreflect.MessageDescriptor, path fieldPath, n int) protoreflect.Message {
	m := dynamicpb.NewMessage(d)
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		v, sampled := x.sample(f)
		if inOneof := f.ContainingOneof() != nil; v != nil || (!sampled && !inOneof && f.Message() != nil) {
			x.set(m, f, nil, n)
		}
	}
	if len(path) > 0 { // last, so that it wins in a oneof
		m.Clear(path[0])
		x.set(m, path[0], path, n)
	}
	return m
}

func (x *filling) set(m protoreflect.Message, f protoreflect.FieldDescriptor, path fieldPath, n int) {
	if !isRepeated(f) {
		m.Set(f, x.value(f, path, n))
		return
	}
	count, filled := 1, len(path) == 1 && x.entries > 0
	if filled {
		count = x.entries
	}
	var v protoreflect.Value
	for i := range count {
		switch {
		case f.IsMap():
			m.Mutable(f).Map().Set(protoreflect.ValueOfString(fmt.Sprint(i)).MapKey(), x.value(f.MapValue(), path, 0))
			continue
		case filled && x.different:
			v = x.value(f, path, i)
		case i == 0:
			v = x.value(f, path, n)
		}
		m.Mutable(f).List().Append(v)
	}
}

func (x *filling) value(f protoreflect.FieldDescriptor, path fieldPath, n int) protoreflect.Value {
	if f.Message() != nil {
		return protoreflect.ValueOfMessage(x.message(f.Message(), path[min(1, len(path)):], n))
	}
	v, _ := x.sample(f)
	text, _ := v.(string)
	switch {
	case len(path) == 1 && x.entries == 0:
		text = strings.Repeat("a.* ", x.text/4) // words for a search, and a pattern
		if x.different {
			text = strings.Repeat("a", x.text)
		}
	case n > 0 && (f.IsList() || slices.Contains([]protoreflect.Name{"name", "source", "principal", "grant", "claim"}, f.Name())):
		text = fmt.Sprintf("%s%0*d", text[:min(len(text), 8)], 8, n)
	}
	number, _ := v.(int)
	if f.IsList() || f.Name() == "offset" || f.Name() == "slot" || (f.Name() == "index" && n%2 == 1) {
		number += n
	}
	zero := dynamicpb.NewMessage(f.ContainingMessage()).NewField(f)
	if f.IsList() {
		zero = zero.List().NewElement()
	}
	switch zero.Interface().(type) {
	case string:
		return protoreflect.ValueOfString(text)
	case []byte:
		return protoreflect.ValueOfBytes([]byte(text))
	case bool:
		return protoreflect.ValueOfBool(v == true)
	case protoreflect.EnumNumber:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(number))
	case int32:
		return protoreflect.ValueOfInt32(int32(number))
	case int64:
		return protoreflect.ValueOfInt64(int64(number))
	case uint32:
		return protoreflect.ValueOfUint32(uint32(number))
	case uint64:
		return protoreflect.ValueOfUint64(uint64(number))
	}
	return zero
}
