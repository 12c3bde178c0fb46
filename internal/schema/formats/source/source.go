// Package source turns a bundle into files that point to what they import.
package source

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// File is one schema of a bundle.
type File struct {
	Schema  *schemapb.Schema
	Name    string // of the first reference to it; empty for the root
	Text    string
	Imports []Import
}

// Import is a resolved reference.
type Import struct {
	Name string
	File *File
}

// Form is what a parser makes of a file.
type Form struct {
	Text       string // to store
	Normalized string // to store if the client asks to normalize
	Normal     string // equal for all spellings
	Record     string
}

// TypeOf returns the type of a schema. Confluent's API leaves it out for Avro.
func TypeOf(s *schemapb.Schema) string { return cmp.Or(strings.ToUpper(s.GetType()), schema.Avro) }

// Blame names the file in an error, unless it is the root.
func (f *File) Blame(err error) error {
	if f.Name == "" {
		return err
	}
	return fmt.Errorf("in %.100q: %w", f.Name, err)
}

// Reach returns all that f imports, directly or not, the nearest first.
func (f *File) Reach() []*File {
	files, seen := []*File{f}, map[*File]bool{f: true}
	for i := 0; i < len(files); i++ {
		for _, next := range files[i].Imports {
			if !seen[next.File] {
				seen[next.File] = true
				files = append(files, next.File)
			}
		}
	}
	return files[1:]
}

// Resolve returns the files that the root reaches, each after its imports. So the root is last.
func Resolve(b *schemapb.Bundle) ([]*File, error) {
	r := resolver{kind: TypeOf(b.GetSchema()), byID: map[int32]*schemapb.Schema{}, files: map[*schemapb.Schema]*File{}}
	for _, s := range b.GetImports() {
		r.byID[s.GetId()] = s
	}
	_, err := r.visit(b.GetSchema(), "")
	return r.order, err
}

type resolver struct {
	kind  string
	byID  map[int32]*schemapb.Schema
	files map[*schemapb.Schema]*File // nil while its imports are visited
	order []*File
	bytes int
	links int
}

func (r *resolver) visit(s *schemapb.Schema, name string) (*File, error) {
	if f, seen := r.files[s]; f != nil {
		return f, nil
	} else if seen {
		return nil, fmt.Errorf("the reference %.100q leads back to itself", name)
	}
	r.files[s] = nil
	f := &File{Schema: s, Name: name, Text: strings.TrimPrefix(s.GetText(), "\ufeff")}
	if err := r.admit(f); err != nil {
		return nil, f.Blame(err)
	}
	for _, ref := range s.GetReferences() {
		target := r.byID[ref.GetId()]
		switch {
		case ref.GetName() == "" || len(ref.GetName()) > schema.MaxNameBytes:
			return nil, f.Blame(fmt.Errorf("the name of a reference must have 1 to %d bytes", schema.MaxNameBytes))
		case target == nil:
			return nil, f.Blame(fmt.Errorf("the reference %.100q names a schema that doesn't exist", ref.GetName()))
		}
		imported, err := r.visit(target, ref.GetName())
		if err != nil {
			return nil, err
		}
		f.Imports = append(f.Imports, Import{ref.GetName(), imported})
	}
	r.files[s], r.order = f, append(r.order, f)
	return f, nil
}

func (r *resolver) admit(f *File) error {
	r.bytes, r.links = r.bytes+len(f.Text), r.links+len(f.Schema.GetReferences())
	switch {
	case len(r.files) > schema.MaxReferences+1 || len(f.Schema.GetReferences()) > schema.MaxReferences:
		return fmt.Errorf("it refers to more than %d schemas", schema.MaxReferences)
	case r.links > schema.MaxLinks:
		return schema.Errorf(schema.TooLarge, "the schema and those that it refers to have more than %d references together", schema.MaxLinks)
	case strings.TrimSpace(f.Text) == "":
		return errors.New("the text is empty")
	case !utf8.ValidString(f.Text):
		return errors.New("the text is not UTF-8")
	case TypeOf(f.Schema) != r.kind:
		return fmt.Errorf("the type is %.20q, not %.20s", TypeOf(f.Schema), r.kind)
	}
	return CheckSize(len(f.Text), r.bytes)
}

// CheckSize checks the bytes of a text, and of its bundle so far.
func CheckSize(text, bundle int) error {
	switch {
	case text > schema.MaxBytes:
		return schema.Errorf(schema.TooLarge, "the text has %d bytes, and the limit is %d", text, schema.MaxBytes)
	case bundle > schema.MaxBundleBytes:
		return schema.Errorf(schema.TooLarge, "the schema and its references have more than %d bytes", schema.MaxBundleBytes)
	}
	return nil
}

// Bundle is the inverse of Resolve, for files whose texts and imports have changed. Its ids only tell the imports apart.
func Bundle(root *File) *schemapb.Bundle {
	var all []*schemapb.Schema
	ids := map[*File]int32{}
	var add func(*File) int32
	add = func(f *File) int32 {
		if ids[f] == 0 {
			s := &schemapb.Schema{Type: TypeOf(f.Schema), Text: f.Text, Metadata: f.Schema.GetMetadata(), RuleSet: f.Schema.GetRuleSet()}
			for _, next := range f.Imports {
				s.References = append(s.References, &schemapb.Reference{Name: next.Name, Id: add(next.File)})
			}
			all = append(all, s)
			s.Id, ids[f] = int32(len(all)), int32(len(all))
		}
		return ids[f]
	}
	add(root)
	return &schemapb.Bundle{Schema: all[len(all)-1], Imports: all[:len(all)-1]}
}
