package protobuf

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	pb "google.golang.org/protobuf/types/descriptorpb"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// printer writes a descriptor, which need not be valid, as text. Ids hash the result, so it must never change. Messages keep their order,
// also among the entries of maps, because records name them by index.
type printer struct {
	types  protoregistry.ExtensionTypeResolver
	normal bool // no comments, and one order for imports, fields and symbols
	// These two make all readers count the messages beside a map as the schema's writer does.
	spells   bool // the entries of maps are messages, as in the descriptor that was sent
	mapsLast bool // maps follow the messages. Java sends a text with entries, and skips the entries if it normalizes
	// omitted are fields that a derived schema lacks. They stay in the descriptor, because comments name fields by position.
	omitted map[*pb.FieldDescriptorProto]bool

	out         []byte
	optionBytes int
	depth       int
	proto2      bool
	edition     bool
	comments    map[string]string // by path
	used        map[string]bool   // the full names of the types of other messages' fields
	unknown     bool              // an option was left out, because types lacks it
	err         error
}

// scope is a file or message, whose maps and groups are printed with their fields.
type scope struct {
	name, path string // the path is that of its list of messages
	messages   []*pb.DescriptorProto
	inline     map[*pb.FieldDescriptorProto]int
	taken      map[int]bool
	next       int
}

func child(path string, numbers ...int) string {
	for _, n := range numbers {
		path += fmt.Sprint(" ", n)
	}
	return path
}

// room reports whether printing goes on.
func (p *printer) room() bool {
	if p.err == nil && max(len(p.out), p.optionBytes) > 4*schema.MaxBytes {
		p.err = schema.Errorf(schema.TooLarge, "with full names, the text has more than %d bytes", 4*schema.MaxBytes)
	}
	return p.err == nil
}

func (p *printer) line(parts ...string) {
	if p.room() {
		p.out = fmt.Append(p.out, strings.Repeat("  ", p.depth), strings.Join(parts, ""), "\n")
	}
}

func (p *printer) block(head string, options proto.Message, body func()) {
	p.line(head, " {")
	p.depth++
	if p.statements(options); p.err == nil {
		body()
	}
	p.depth--
	p.line("}")
}

func (p *printer) comment(path string) {
	for line := range strings.Lines(p.comments[path]) {
		p.line("//", strings.TrimRight(strings.ToValidUTF8(line, "?"), " \r\n"))
	}
}

func (p *printer) name(name string) string {
	if len(name) > 2*schema.MaxNameBytes || !protoreflect.FullName(strings.TrimPrefix(name, ".")).IsValid() {
		p.err = fmt.Errorf("the descriptor has the invalid name %.60q", name)
		return ""
	}
	return name
}

// order returns the indexes of fields or symbols.
func order[T interface{ GetNumber() int32 }](items []T, byNumber bool) (indexes []int) {
	for i := range items {
		indexes = append(indexes, i)
	}
	if byNumber {
		slices.SortStableFunc(indexes, func(a, b int) int { return cmp.Compare(items[a].GetNumber(), items[b].GetNumber()) })
	}
	return indexes
}

func (p *printer) file(d *pb.FileDescriptorProto) (string, error) {
	p.comments = map[string]string{}
	for _, l := range d.GetSourceCodeInfo().GetLocation() {
		if text := cmp.Or(l.GetLeadingComments(), l.GetTrailingComments()); text != "" && !p.normal {
			p.comments[" "+strings.Trim(fmt.Sprint(l.Path), "[]")] = text
		}
	}
	if syntax := cmp.Or(d.GetSyntax(), "proto2"); syntax == "editions" {
		p.edition = true
		p.line("edition = ", quote(strings.TrimPrefix(d.GetEdition().String(), "EDITION_")), ";")
	} else {
		p.proto2 = syntax == "proto2"
		p.line("syntax = ", quote(syntax), ";")
	}
	name := ""
	if d.GetPackage() != "" {
		name = "." + p.name(d.GetPackage())
		p.line("package ", name[1:], ";")
	}
	if p.used = map[string]bool{}; p.spells {
		p.noteUses(name, d.MessageType)
	}
	p.imports(d)
	p.statements(d.Options)
	p.line()
	p.rest(p.scope(name, " 4", d.MessageType, d.Extension), d.EnumType, " 5", d.Extension)
	for i, s := range d.Service {
		p.service(s, child(" 6", i))
	}
	if !p.normal && hidesMeta("package "+d.GetPackage()) { // or else the text wouldn't compile
		p.out = metaOption.ReplaceAll(p.out, []byte("(.$1)"))
	}
	return string(p.out), p.err
}

func (p *printer) imports(d *pb.FileDescriptorProto) {
	public := map[int32]string{}
	for _, i := range d.PublicDependency {
		public[i] = "public "
	}
	var imports []string
	for i, name := range d.Dependency {
		imports = append(imports, public[int32(i)]+quote(name))
	}
	if p.normal {
		slices.Sort(imports)
	}
	for _, text := range imports {
		p.line("import ", text, ";")
	}
}

func (p *printer) service(s *pb.ServiceDescriptorProto, path string) {
	stream := map[bool]string{true: "stream "}
	p.comment(path)
	p.block("service "+p.name(s.GetName()), s.Options, func() {
		for i, m := range s.Method {
			p.comment(child(path, 2, i))
			p.block(fmt.Sprintf("rpc %s(%s%s) returns (%s%s)", p.name(m.GetName()), stream[m.GetClientStreaming()], p.name(m.GetInputType()),
				stream[m.GetServerStreaming()], p.name(m.GetOutputType())), m.Options, func() {})
		}
	})
}

func (p *printer) scope(name, path string, messages []*pb.DescriptorProto, fields []*pb.FieldDescriptorProto) *scope {
	s := &scope{name: name, path: path, messages: messages, inline: map[*pb.FieldDescriptorProto]int{}, taken: map[int]bool{}}
	places := map[string]int{}
	for i, m := range messages {
		places[m.GetName()] = i
	}
	// Go's readers can't parse an entry, so it is spelled only for a record's position. The first position means the same in all counts.
	spell := p.spells && p.hasRecord(name, messages[min(1, len(messages)):])
	for _, f := range fields {
		i, ok := places[strings.TrimPrefix(f.GetTypeName(), name+".")]
		if ok && !s.taken[i] && ((p.isGroup(f) && !p.omitted[f]) || (isEntry(messages[i]) && !spell)) {
			s.inline[f], s.taken[i] = i, true
		}
	}
	return s
}

// noteUses fills used from the fields of a scope's messages.
func (p *printer) noteUses(scope string, messages []*pb.DescriptorProto) {
	for _, m := range messages {
		name := p.name(scope + "." + m.GetName())
		for _, f := range m.Field {
			p.used[f.GetTypeName()] = p.used[f.GetTypeName()] || f.GetTypeName() != name
		}
		p.noteUses(name, m.NestedType)
	}
}

// hasRecord reports whether one of some messages, or a message inside them, is taken for a record. As in Breaks, a field's type is not.
func (p *printer) hasRecord(scope string, messages []*pb.DescriptorProto) bool {
	return slices.ContainsFunc(messages, func(m *pb.DescriptorProto) bool {
		name := p.name(scope + "." + m.GetName())
		return !isEntry(m) && (!p.used[name] || p.hasRecord(name, m.NestedType))
	})
}

func isEntry(m *pb.DescriptorProto) bool { return m.GetOptions().GetMapEntry() && len(m.Field) == 2 }

func (p *printer) isGroup(f *pb.FieldDescriptorProto) bool {
	return p.proto2 && f.GetType() == pb.FieldDescriptorProto_TYPE_GROUP
}

// messages prints those before an index that are still to print.
func (p *printer) messages(s *scope, before int) {
	for ; s.next < before; s.next++ {
		if !s.taken[s.next] {
			p.comment(child(s.path, s.next))
			p.message("message "+s.messages[s.next].GetName(), s, s.next)
		}
	}
}

// rest prints what files and messages both have.
func (p *printer) rest(s *scope, enums []*pb.EnumDescriptorProto, enumPath string, extensions []*pb.FieldDescriptorProto) {
	for _, f := range extensions {
		p.messages(s, s.inline[f])
		p.block("extend "+p.name(f.GetExtendee()), nil, func() { p.field(f, s) })
	}
	p.messages(s, len(s.messages))
	for i, e := range enums {
		p.enum(e, child(enumPath, i))
	}
}

func (p *printer) message(head string, parent *scope, index int) {
	m, path := parent.messages[index], child(parent.path, index)
	s := p.scope(p.name(parent.name+"."+m.GetName()), child(path, 3), m.NestedType, slices.Concat(m.Field, m.Extension))
	p.block(head, m.Options, func() {
		p.fields(m, s, path)
		for _, r := range m.ExtensionRange {
			p.line("extensions ", span(r.GetStart(), r.GetEnd()-1, int32(protowire.MaxValidNumber)), bracketed(p.options(r.Options)), ";")
		}
		var spans []string
		for _, r := range m.ReservedRange {
			spans = append(spans, span(r.GetStart(), r.GetEnd()-1, int32(protowire.MaxValidNumber)))
		}
		p.reserved(spans, m.ReservedName)
		p.rest(s, m.EnumType, child(path, 4), m.Extension)
	})
}

func inOneof(f *pb.FieldDescriptorProto) bool { return f.OneofIndex != nil && !f.GetProto3Optional() }

func (p *printer) fields(m *pb.DescriptorProto, s *scope, path string) {
	indexes := slices.DeleteFunc(order(m.Field, p.normal), func(i int) bool { return p.omitted[m.Field[i]] })
	members := map[int][]int{}
	for _, i := range indexes {
		if oneof := int(m.Field[i].GetOneofIndex()); inOneof(m.Field[i]) {
			members[oneof] = append(members[oneof], i)
		}
	}
	write := func(indexes ...int) {
		for _, i := range indexes {
			p.comment(child(path, 2, i))
			p.field(m.Field[i], s)
		}
	}
	for _, i := range indexes {
		f := m.Field[i]
		if _, inline := s.inline[f]; inline && p.mapsLast && !p.isGroup(f) {
			p.messages(s, len(s.messages))
		} else if !p.normal {
			p.messages(s, s.inline[f])
		}
		switch oneof := int(f.GetOneofIndex()); {
		case !inOneof(f):
			write(i)
		case oneof < 0 || oneof >= len(m.OneofDecl):
			p.err = fmt.Errorf("the field %.60q is in a oneof that doesn't exist", f.GetName())
		case members[oneof][0] == i:
			p.comment(child(path, 8, oneof))
			p.block("oneof "+p.name(m.OneofDecl[oneof].GetName()), m.OneofDecl[oneof].Options, func() { write(members[oneof]...) })
		}
	}
}

func (p *printer) typeOf(f *pb.FieldDescriptorProto) string {
	if f.GetTypeName() != "" {
		return p.name(f.GetTypeName())
	}
	return protoreflect.Kind(f.GetType()).String()
}

func (p *printer) field(f *pb.FieldDescriptorProto, s *scope) {
	label := ""
	if !inOneof(f) && (p.proto2 || f.GetProto3Optional() || f.GetLabel() == pb.FieldDescriptorProto_LABEL_REPEATED) {
		label = protoreflect.Cardinality(f.GetLabel()).String() + " "
	}
	tail := fmt.Sprintf(" = %d%s", f.GetNumber(), bracketed(p.fieldOptions(f)))
	switch i, inline := s.inline[f]; {
	case !inline:
		p.line(label, p.typeOf(f), " ", p.name(f.GetName()), tail, ";")
	case p.isGroup(f):
		p.message(label+"group "+s.messages[i].GetName()+tail, s, i)
	default:
		p.line("map<", p.typeOf(s.messages[i].Field[0]), ", ", p.typeOf(s.messages[i].Field[1]), "> ", p.name(f.GetName()), tail, ";")
	}
}

func (p *printer) enum(e *pb.EnumDescriptorProto, path string) {
	p.comment(path)
	p.block("enum "+p.name(e.GetName()), e.Options, func() {
		for _, i := range order(e.Value, p.normal && len(e.Value) > 0 && e.Value[0].GetNumber() == 0 && !p.proto2) { // the first is the default
			v := e.Value[i]
			p.comment(child(path, 2, i))
			p.line(p.name(v.GetName()), " = ", fmt.Sprint(v.GetNumber()), bracketed(p.options(v.Options)), ";")
		}
		var spans []string
		for _, r := range e.ReservedRange {
			spans = append(spans, span(r.GetStart(), r.GetEnd(), math.MaxInt32))
		}
		p.reserved(spans, e.ReservedName)
	})
}

func span(first, last, highest int32) string {
	switch last {
	case first:
		return fmt.Sprint(first)
	case highest:
		return fmt.Sprint(first, " to max")
	}
	return fmt.Sprint(first, " to ", last)
}

func (p *printer) reserved(items, names []string) {
	for _, name := range names {
		if p.edition {
			items = append(items, p.name(name))
		} else {
			items = append(items, quote(name))
		}
	}
	if p.normal {
		slices.Sort(items)
	}
	for _, item := range items {
		p.line("reserved ", item, ";")
	}
}
