// Package protobuf parses and compares Protobuf schemas, and checks and converts their records. A descriptor is printed as text first, so
// only text reaches the compiler.
package protobuf

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

// Schema is a compiled file. It doesn't change after Parse.
type Schema struct {
	file  protoreflect.FileDescriptor
	types *dynamicpb.Types
	plans plans
	first *plan // of the first message, which most records have
	slots int   // of all plans

	encodings func() *encodings // made at first use, because only commands encode records

	spelled bool // the text has the entries of maps as messages
}

// Parse compiles the last file. With every, it returns the form of each, and else only the last one's record.
func Parse(files []*source.File, every bool) (*Schema, []source.Form, error) {
	root, forms, err := parse(files, every)
	if err == nil || !metaUnknown(err.Error()) { // texts that compile must stay as they are, because ids hash them
		return root, forms, err
	}
	var m meter
	for _, f := range files {
		f.Text = withMeta(f.Text, &m)
	}
	return parse(files, every)
}

func parse(files []*source.File, every bool) (*Schema, []source.Form, error) {
	b := bundle{texts: map[*source.File]string{}, unfinished: map[*source.File]*descriptorpb.FileDescriptorProto{}}
	// Only a stored schema has both: the leader replaces a sender's id, and agents drop the GUID of an outside registry.
	last := files[len(files)-1].Schema
	b.first.stored = last.GetId() >= schema.FirstID && len(last.GetGuid()) > 0
	for _, f := range files {
		if err := b.read(f); err != nil {
			return nil, nil, f.Blame(err)
		}
	}
	var root *Schema
	forms := make([]source.Form, len(files))
	for i, f := range slices.Backward(files) {
		if forms[i].Text != "" {
			continue
		}
		names, ambiguous := view(f)
		compiled, err := b.compile(names)
		if err != nil {
			return nil, nil, f.Blame(err)
		}
		types := dynamicpb.NewTypes(compiled)
		for name, member := range names {
			file, _ := compiled.FindFileByPath(name) // nil for a reference that nothing imports
			if root == nil && name == rootName {
				root = &Schema{file: file, types: types, plans: plans{}, spelled: spellsEntries(b.texts[f])}
			}
			if every && file != nil && (name == rootName || !ambiguous) {
				if forms[slices.Index(files, member)], err = b.formOf(member, file, types); err != nil {
					return nil, nil, member.Blame(err)
				}
			}
		}
		if !every {
			forms[i].Record = recordOf(root.file)
			break
		}
	}
	for _, m := range allMessages(root.file.Messages()) {
		root.first = cmp.Or(root.first, root.plans.of(m))
	}
	root.plans.markAmbiguous(root.file, false)
	root.number()
	root.encodings = sync.OnceValue(root.newEncodings)
	return root, forms, nil
}

func (s *Schema) planOf(m protoreflect.MessageDescriptor) *plan {
	if m == s.first.of {
		return s.first
	}
	return s.plans[m]
}

// view returns the files that f can import. If two versions of a file have one name, the nearest counts, and the view is ambiguous: it
// doesn't hold for the imported files themselves.
func view(f *source.File) (names map[string]*source.File, ambiguous bool) {
	names = map[string]*source.File{rootName: f}
	for _, importer := range append([]*source.File{f}, f.Reach()...) {
		for _, next := range importer.Imports {
			if _, err := standard(next.Name); err == nil {
				continue
			}
			if names[next.Name] == nil {
				names[next.Name] = next.File
			}
			ambiguous = ambiguous || names[next.Name] != next.File
		}
	}
	return names, ambiguous
}

type bundle struct {
	texts         map[*source.File]string
	unfinished    map[*source.File]*descriptorpb.FileDescriptorProto // descriptors whose text still lacks its custom options
	values        int                                                // in all descriptors
	first, second meter
}

var descriptorPlan = sync.OnceValue(func() *plan {
	return plans{}.of(new(descriptorpb.FileDescriptorProto).ProtoReflect().Descriptor())
})

func (b *bundle) read(f *source.File) (err error) {
	b.texts[f] = f.Text
	if raw, notBase64 := base64.StdEncoding.DecodeString(strings.TrimSpace(f.Text)); notBase64 == nil {
		err = b.readDescriptor(f, raw)
	}
	return err
}

func (b *bundle) readDescriptor(f *source.File, raw []byte) error {
	var w walker
	d := new(descriptorpb.FileDescriptorProto)
	err := w.message(descriptorPlan(), raw, 0)
	if b.values += w.values + w.unknown/8; b.values > maxTokens {
		return fmt.Errorf("the descriptors have more than %d values", maxTokens)
	}
	if err == nil {
		err = proto.Unmarshal(raw, d)
	}
	if err != nil {
		return fmt.Errorf("the text is neither Protobuf's language nor a descriptor: %w", err)
	}
	p := printer{types: new(protoregistry.Types), spells: true}
	b.texts[f], err = p.file(d)
	if p.unknown {
		b.unfinished[f] = d
	}
	return err
}

func (b *bundle) compile(names map[string]*source.File) (*protoregistry.Files, error) {
	texts := map[string]string{}
	for name, f := range names {
		texts[name] = b.texts[f]
	}
	compiled, err := compile(texts, &b.first)
	if err != nil {
		return nil, err
	}
	again, types := false, dynamicpb.NewTypes(compiled)
	for name, f := range names {
		if file, _ := compiled.FindFileByPath(name); file != nil && b.unfinished[f] != nil {
			if b.texts[f], err = (&printer{types: types, spells: true}).file(b.unfinished[f]); err != nil {
				return nil, err
			}
			texts[name], again = b.texts[f], true
		}
	}
	if again {
		return compile(texts, &b.second)
	}
	return compiled, nil
}

func (b *bundle) formOf(f *source.File, file protoreflect.FileDescriptor, types *dynamicpb.Types) (form source.Form, err error) {
	form = source.Form{Text: b.texts[f], Record: recordOf(file)}
	d := protodesc.ToFileDescriptorProto(file)
	p := printer{types: types, spells: form.Text != f.Text, mapsLast: spellsEntries(f.Text)} // only a descriptor differs from its text
	if form.Normalized, err = p.file(d); err == nil {
		form.Normal, err = (&printer{types: types, normal: true}).file(d)
	}
	return form, err
}

func recordOf(file protoreflect.FileDescriptor) string {
	if file.Messages().Len() == 0 {
		return ""
	}
	return string(file.Messages().Get(0).FullName())
}

// Serialized returns the descriptor in base64.
func (s *Schema) Serialized() (string, error) {
	d := protodesc.ToFileDescriptorProto(s.file)
	d.SourceCodeInfo = nil
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(d)
	return base64.StdEncoding.EncodeToString(raw), err
}

type list[T any] interface {
	Len() int
	Get(int) T
}

func each[T any](l list[T]) iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := 0; i < l.Len() && yield(l.Get(i)); i++ {
		}
	}
}

// allMessages includes nested messages, but not the entries of maps.
func allMessages(messages protoreflect.MessageDescriptors) (all []protoreflect.MessageDescriptor) {
	for m := range each(messages) {
		if !m.IsMapEntry() {
			all = append(append(all, m), allMessages(m.Messages())...)
		}
	}
	return all
}

func (s *Schema) byName() map[protoreflect.FullName]protoreflect.MessageDescriptor {
	messages := map[protoreflect.FullName]protoreflect.MessageDescriptor{}
	for _, m := range allMessages(s.file.Messages()) {
		messages[m.FullName()] = m
	}
	return messages
}

// CountsLike reports whether the positions that a writer of s counts mean the same messages in another spelling of s.
func (s *Schema) CountsLike(stored *Schema) bool {
	used := stored.shaper().used
	return slices.EqualFunc(allMessages(s.file.Messages()), allMessages(stored.file.Messages()), func(a, b protoreflect.MessageDescriptor) bool {
		hidden := s.spelled && !stored.spelled && stored.plans[b].rank != b.Index() // readers in Java wouldn't count an entry before b
		isRecord := func(m protoreflect.MessageDescriptor) bool { return !used[m] }
		return a.Index() == b.Index() && (!hidden || (used[b] && !slices.ContainsFunc(allMessages(b.Messages()), isRecord)))
	})
}
