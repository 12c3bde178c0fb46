package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

// readOptions decodes options again, with the extensions that the schema knows and not those of this program.
func readOptions(options proto.Message, types protoregistry.ExtensionTypeResolver) (protoreflect.Message, error) {
	m := options.ProtoReflect().New()
	raw, err := proto.Marshal(options)
	if err == nil {
		err = proto.UnmarshalOptions{Resolver: types, RecursionLimit: maxNesting}.Unmarshal(raw, m.Interface())
	}
	return m, err
}

func (p *printer) options(options proto.Message) []string {
	if options == nil || !options.ProtoReflect().IsValid() {
		return nil
	}
	m, err := readOptions(options, p.types)
	if err != nil {
		p.err = fmt.Errorf("read an option: %w", err)
		return nil
	}
	return p.assignments(m, "(%s)", " = ")
}

func (p *printer) statements(options proto.Message) {
	for _, option := range p.options(options) {
		p.line("option ", option, ";")
	}
}

func (p *printer) fieldOptions(f *descriptorpb.FieldDescriptorProto) (options []string) {
	if text := f.GetDefaultValue(); f.DefaultValue != nil {
		switch f.GetType() {
		case descriptorpb.FieldDescriptorProto_TYPE_STRING:
			text = quote(text)
		case descriptorpb.FieldDescriptorProto_TYPE_BYTES: // already escaped
			text = `"` + text + `"`
		}
		options = append(options, "default = "+text)
	}
	if f.GetJsonName() != "" && f.GetExtendee() == "" && f.GetJsonName() != camelCase(f.GetName()) {
		options = append(options, "json_name = "+quote(f.GetJsonName()))
	}
	return append(options, p.options(f.Options)...)
}

func camelCase(name string) string {
	words := strings.Split(name, "_")
	for i, word := range words {
		if i > 0 && word != "" {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}

func bracketed(options []string) string {
	if len(options) == 0 {
		return ""
	}
	return " [" + strings.Join(options, ", ") + "]"
}

// assignments returns one for each value of each field. Package prototext can't be used: it varies its output on purpose.
func (p *printer) assignments(m protoreflect.Message, extension, sign string) (all []string) {
	p.unknown = p.unknown || len(m.GetUnknown()) > 0
	var fields []protoreflect.FieldDescriptor
	for f := range m.Range {
		fields = append(fields, f)
	}
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return cmp.Compare(a.Number(), b.Number()) })
	for _, f := range fields {
		if p.spells && describe(f) == "repeated confluent.Meta.Rule" { // ids were given to descriptors without their rules
			continue
		}
		name := f.TextName()
		if f.IsExtension() {
			name = fmt.Sprintf(extension, f.FullName())
		}
		add := func(value string) {
			if p.optionBytes += len(name) + len(value); p.room() {
				all = append(all, name+sign+value)
			}
		}
		switch v := m.Get(f); {
		case f.IsMap():
			for _, key := range sortedKeys(v.Map()) {
				add("{key: " + p.literal(f.MapKey(), key.Value()) + ", value: " + p.literal(f.MapValue(), v.Map().Get(key)) + "}")
			}
		case f.IsList():
			for item := range each(v.List()) {
				add(p.literal(f, item))
			}
		default:
			add(p.literal(f, v))
		}
	}
	return all
}

func sortedKeys(m protoreflect.Map) (keys []protoreflect.MapKey) {
	for key := range m.Range {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b protoreflect.MapKey) int { return strings.Compare(a.String(), b.String()) })
	return keys
}

func (p *printer) literal(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch v := v.Interface().(type) {
	case protoreflect.Message:
		return "{" + strings.Join(p.assignments(v, "[%s]", ": "), ", ") + "}"
	case string:
		return quote(v)
	case []byte:
		return quote(string(v))
	case protoreflect.EnumNumber:
		if symbol := f.Enum().Values().ByNumber(v); symbol != nil {
			return string(symbol.Name())
		}
	}
	return strings.ToLower(strings.TrimPrefix(v.String(), "+")) // for inf and nan
}

func quote(s string) string {
	b, valid := []byte{'"'}, utf8.ValidString(s)
	for _, c := range []byte(s) {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ' || (c >= utf8.RuneSelf && !valid):
			b = fmt.Appendf(b, `\%03o`, c)
		default:
			b = append(b, c)
		}
	}
	return string(append(b, '"'))
}
