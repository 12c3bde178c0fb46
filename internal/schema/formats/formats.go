// Package formats parses and compares schemas in Avro, Protobuf and JSON Schema, and checks and converts their records. Any account may
// supply the input, so every call is bounded in time, stack and memory, and only Load opens files. docs/architecture/schema-formats.md has the
// rules and limits.
package formats

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsonschema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Schema is a parsed schema with all that it refers to. It is safe for concurrent use.
type Schema struct {
	kind, record string
	bundle       *schemapb.Bundle
	hashed       sync.Once
	digest       [sha256.Size]byte
	parsed       interface {
		Shape() *shape.Type
		Check(payload []byte) error
		ToJSON(payload []byte) ([]byte, error)
		FromJSON(jsontree.Value) ([]byte, error)
	}
}

// Part is what to store of one schema of a bundle.
type Part struct {
	Source *schemapb.Schema
	Text   string // to store and serve. It keeps docs and comments
	Normal string // equal for all spellings, also for Protobuf's text and descriptor
	Record string // see Schema.Record
}

// Parse parses a schema, whose references are resolved by id among the imports. It keeps the bundle. Errors are a *schema.Error.
func Parse(b *schemapb.Bundle) (_ *Schema, err error) {
	defer refuse(&err)
	files, err := source.Resolve(b)
	if err != nil {
		return nil, err
	}
	s, _, err := parse(files, false)
	if err != nil {
		return nil, err
	}
	s.bundle = b
	return s, nil
}

// Canonical is Parse, and also returns each schema that the root reaches, after those that it refers to. The root is last.
func Canonical(b *schemapb.Bundle, normalize bool) (parts []Part, root *Schema, err error) {
	defer refuse(&err)
	files, err := source.Resolve(b)
	if err != nil {
		return nil, nil, err
	}
	root, forms, err := parse(files, true)
	if err != nil {
		return nil, nil, err
	}
	bytes := 0
	for i, form := range forms {
		if normalize {
			form.Text = form.Normalized
		}
		bytes += len(form.Text)
		if err := source.CheckSize(len(form.Text), bytes); err != nil {
			return nil, nil, files[i].Blame(err)
		}
		parts = append(parts, Part{files[i].Schema, form.Text, form.Normal, form.Record})
		files[i].Text = form.Text
	}
	if normalize { // full names and other spellings of numbers can pass a limit, and what is stored must parse
		if root, _, err = parse(files, false); err != nil {
			return nil, nil, err
		}
	}
	root.bundle = b
	return parts, root, nil
}

// refuse turns an error into a refusal. It does so with a panic too: no text may end the leader through a fault in a parser.
func refuse(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the parser failed: %v", cause)
	}
	if *err != nil {
		*err = schema.Errorf(cmp.Or(schema.CodeOf(*err), schema.InvalidSchema), "invalid schema: %s", bounded.Sentence((*err).Error()))
	}
}

func parse(files []*source.File, every bool) (s *Schema, forms []source.Form, err error) {
	kind := source.TypeOf(files[0].Schema)
	s = &Schema{kind: kind}
	switch kind {
	case schema.Avro:
		s.parsed, forms, err = avro.Parse(files)
	case schema.JSON:
		s.parsed, forms, err = jsonschema.Parse(files)
	case schema.Protobuf:
		s.parsed, forms, err = protobuf.Parse(files, every)
	default:
		err = fmt.Errorf("%.40q is no type of schema: use AVRO, PROTOBUF or JSON", kind)
	}
	if err != nil {
		return nil, nil, err
	}
	s.record = forms[len(forms)-1].Record
	return s, forms, nil
}

// Type returns AVRO, PROTOBUF or JSON.
func (s *Schema) Type() string { return s.kind }

// Record returns the full name of the record or first message, the title in JSON Schema, or "".
func (s *Schema) Record() string { return s.record }

// Fields lists the fields of the record or first message, each before those inside it. A list that had to be cut ends with the path "...".
func (s *Schema) Fields() []*schemapb.Field { return shape.Fields(s.parsed.Shape()) }

// Serialized returns Protobuf's descriptor in base64.
func (s *Schema) Serialized() (string, error) {
	if p, ok := s.parsed.(*protobuf.Schema); ok {
		return p.Serialized()
	}
	return "", fmt.Errorf("a schema of type %s has no descriptor", s.kind)
}

// Message returns the Protobuf message that a payload's indexes name, and the bytes after them.
func (s *Schema) Message(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	if p, ok := s.parsed.(*protobuf.Schema); ok {
		return p.Message(payload)
	}
	return nil, nil, fmt.Errorf("a schema of type %s has no messages", s.kind)
}

// Read checks a payload in Protobuf, and opens its message.
func (s *Schema) Read(r *protobuf.Reader, payload []byte) (protobuf.Message, error) {
	p, ok := s.parsed.(*protobuf.Schema)
	if !ok {
		return protobuf.Message{}, fmt.Errorf("a schema of type %s has no messages", s.kind)
	}
	m, err := p.Read(r, payload)
	if errors.Is(err, bounded.ErrLarge) { // the payload is sound, and callers have their own words for that
		return m, err
	}
	return m, bounded.At("", err)
}

// Doubtful reports whether a payload's writer may have meant another Protobuf message than Message returns.
func (s *Schema) Doubtful(payload []byte) bool {
	p, ok := s.parsed.(*protobuf.Schema)
	return ok && p.Doubtful(payload)
}

// CountsLike reports whether a writer of a Protobuf schema may use the id of another spelling: its records then name the same messages.
func (s *Schema) CountsLike(spelling *schemapb.Bundle) (bool, error) {
	stored, err := Parse(spelling)
	return err == nil && s.parsed.(*protobuf.Schema).CountsLike(stored.parsed.(*protobuf.Schema)), err
}

// Check says why a payload, which is what follows the tag, doesn't fit the schema.
func (s *Schema) Check(payload []byte) error { return bounded.At("", s.parsed.Check(payload)) }

// ToJSON converts a payload to one line of plain JSON.
func (s *Schema) ToJSON(payload []byte) ([]byte, error) {
	line, err := s.parsed.ToJSON(payload)
	return line, bounded.At("", err)
}

// FromJSON is the inverse of ToJSON. Its result passes Check.
func (s *Schema) FromJSON(line []byte) (payload []byte, err error) {
	if fault := jsontree.With(strings.TrimPrefix(string(line), "\ufeff"), func(v jsontree.Value) { payload, err = s.parsed.FromJSON(v) }); fault != nil {
		return nil, fmt.Errorf("it is not JSON: %s", strings.TrimPrefix(fault.Error(), "line 1, ")) // callers number the lines
	}
	if err == nil {
		err = s.parsed.Check(payload)
	}
	if err != nil {
		return nil, bounded.At("", err)
	}
	return payload, nil
}

// Breaks names what a running reader would notice: every change but added fields and docs.
func Breaks(before, after *Schema) []string {
	var found []string
	switch {
	case before.kind != after.kind:
		return []string{fmt.Sprintf("the format changes from %s to %s", before.kind, after.kind)}
	case before.kind == schema.Protobuf:
		return protobuf.Breaks(before.parsed.(*protobuf.Schema), after.parsed.(*protobuf.Schema))
	case before.kind == schema.JSON && before.record != after.record:
		found = append(found, bounded.Sentence(fmt.Sprintf("the record's title changes from %q to %q", before.record, after.record)))
	}
	return shape.Breaks(found, shape.Change{Before: before.parsed.Shape(), After: after.parsed.Shape()})
}
