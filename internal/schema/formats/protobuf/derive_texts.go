package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	pb "google.golang.org/protobuf/types/descriptorpb"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Clients have their own texts of built-in files. So the built-in messages that lose fields are copied to a file with another name.
type copies struct {
	path, pkg string
	names     map[*plan]string // without the package
}

// rewriter prints the files of a derived schema.
type rewriter struct {
	*derivation
	copies
	omitted map[*pb.FieldDescriptorProto]bool
}

func builtInPlan(p *plan) bool { return BuiltIn(p.of.ParentFile().Path()) }

// rewrite gives new texts to the files with edited messages.
func (d *derivation) rewrite(files []*source.File) error {
	names, _ := view(files[len(files)-1])
	w := rewriter{d, d.copiesFor(names), map[*pb.FieldDescriptorProto]bool{}}
	extra, err := w.copiesFile()
	if err != nil {
		return err
	}
	done := map[protoreflect.FileDescriptor]bool{}
	for _, p := range d.ordered() {
		file := p.of.ParentFile()
		if builtInPlan(p) || done[file] || (!d.edited[p] && !w.usesCopy(p)) {
			continue
		}
		done[file] = true
		text, f := protodesc.ToFileDescriptorProto(file), names[file.Path()]
		if w.messages(text.MessageType, file.Messages()) {
			text.Dependency, f.Imports = append(text.Dependency, w.path), append(f.Imports, source.Import{Name: w.path, File: extra})
		}
		if f.Text, err = w.print(text); err != nil {
			return f.Blame(err)
		}
	}
	return nil
}

// print puts maps behind the nested messages, whose positions all clients then count alike.
func (w *rewriter) print(text *pb.FileDescriptorProto) (string, error) {
	return (&printer{types: w.types, mapsLast: true, omitted: w.omitted}).file(text)
}

func (d *derivation) copiesFor(files map[string]*source.File) (c copies) {
	// The schema of a mirror's mirror may have such a file already.
	for n := 1; c.path == "" || files[c.path] != nil; n++ {
		c.path, c.pkg = fmt.Sprintf("isthmus/filtered%d.proto", n), fmt.Sprint("isthmus.filtered", n)
	}
	changed := field.Layout{Rewritten: make([]bool, len(d.plans))}
	for p := range d.edited {
		changed.Rewritten[p.index] = builtInPlan(p)
	}
	changed.Spread(d.containers())
	c.names = map[*plan]string{}
	for _, p := range d.plans {
		if changed.Rewrites(p.index) && builtInPlan(p) && !p.of.IsMapEntry() {
			c.names[p] = strings.ReplaceAll(string(p.of.FullName()), ".", "_")
		}
	}
	return c
}

// copiesFile returns the file with the copies, or nil if there are none.
func (w *rewriter) copiesFile() (_ *source.File, err error) {
	if len(w.names) == 0 {
		return nil, nil
	}
	text := &pb.FileDescriptorProto{Syntax: new("proto3"), Package: &w.pkg}
	for _, p := range w.ordered() {
		if w.names[p] == "" {
			continue
		}
		m := protodesc.ToDescriptorProto(p.of)
		w.message(m, p)
		m.Name, m.EnumType, m.ExtensionRange = new(w.names[p]), nil, nil
		m.NestedType = slices.DeleteFunc(m.NestedType, func(inner *pb.DescriptorProto) bool { return !isEntry(inner) })
		for i, f := range m.Field {
			of := p.of.Fields().Get(i)
			if of.IsMap() {
				f.TypeName, of = new("."+w.pkg+"."+m.GetName()+"."+string(of.Message().Name())), of.MapValue()
			}
			if named := cmp.Or[protoreflect.Descriptor](of.Message(), of.Enum()); named != nil && !w.omitted[f] {
				text.Dependency = append(text.Dependency, named.ParentFile().Path())
			}
			if f.DefaultValue = nil; p.of.Syntax() == protoreflect.Proto2 && f.GetLabel() != pb.FieldDescriptorProto_LABEL_REPEATED {
				f.Label, f.Proto3Optional = pb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(), new(true)
			}
		}
		text.MessageType = append(text.MessageType, m)
	}
	slices.Sort(text.Dependency)
	text.Dependency = slices.Compact(text.Dependency)
	extra := &source.File{Schema: &schemapb.Schema{Type: schema.Protobuf}, Name: w.path}
	extra.Text, err = w.print(text)
	return extra, err
}

func (w *rewriter) usesCopy(p *plan) bool {
	for i := range p.slots {
		if s := &p.slots[i]; w.kept[s] && w.names[s.valuePlan()] != "" {
			return true
		}
	}
	return false
}

// messages edits the messages of a scope, and those inside them. It reports whether they use a copy.
func (w *rewriter) messages(texts []*pb.DescriptorProto, of protoreflect.MessageDescriptors) (usesCopy bool) {
	for i, m := range texts {
		if p := w.plans[of.Get(i)]; p != nil {
			w.message(m, p)
			usesCopy = usesCopy || w.usesCopy(p)
		}
		usesCopy = w.messages(m.NestedType, of.Get(i).Messages()) || usesCopy
	}
	return usesCopy
}

func (w *rewriter) message(m *pb.DescriptorProto, p *plan) {
	for _, f := range m.Field {
		s := p.slot(protoreflect.FieldNumber(f.GetNumber()))
		switch name := w.names[s.valuePlan()]; {
		case w.removes(s):
			w.omitted[f] = true
			m.ReservedRange = append(m.ReservedRange, &pb.DescriptorProto_ReservedRange{Start: f.Number, End: new(f.GetNumber() + 1)})
		case name != "" && w.kept[s] && s.of.IsMap():
			m.NestedType[s.of.Message().Index()].Field[1].TypeName = new("." + w.pkg + "." + name)
		case name != "" && w.kept[s]:
			f.TypeName = new("." + w.pkg + "." + name)
		}
		if w.relaxes(s) {
			makeOptional(f, s.of.Syntax())
		}
	}
}

func makeOptional(f *pb.FieldDescriptorProto, syntax protoreflect.Syntax) {
	f.Label = pb.FieldDescriptorProto_LABEL_OPTIONAL.Enum()
	switch syntax {
	case protoreflect.Proto3:
		f.Proto3Optional = new(true)
	case protoreflect.Editions:
		f.Options = cmp.Or(f.Options, &pb.FieldOptions{})
		f.Options.Features = cmp.Or(f.Options.Features, &pb.FeatureSet{})
		f.Options.Features.FieldPresence = pb.FeatureSet_EXPLICIT.Enum()
	default:
	}
}
