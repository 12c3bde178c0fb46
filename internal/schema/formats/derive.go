package formats

import (
	"crypto/sha256"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Derived is the schema of the values that pass a filter.
type Derived struct {
	// Schema is the source's own if that can show the dropped fields as absent. Layout is then nil.
	Schema *Schema
	// Layout is for the Select of the source's schema.
	Layout *field.Layout
}

// Derive returns a schema of Avro or Protobuf in which no field that one of the selections drops looks like data. Equal input gives equal
// texts, so all agents get the same id. parts is what IsPart says of the values.
func (s *Schema) Derive(selections []*field.Selection, parts bool) (d Derived, err error) {
	defer refuse(&err)
	files, err := source.Resolve(s.bundle)
	if err != nil {
		return d, err
	}
	p, isProtobuf := s.parsed.(*protobuf.Schema)
	if isProtobuf {
		d.Layout, err = protobuf.Derive(files, selections, parts)
	} else {
		d.Layout, err = avro.Derive(files, selections)
	}
	if d.Schema = s; err != nil || d.Layout == nil {
		return d, err
	}
	if d.Schema, err = Parse(source.Bundle(files[len(files)-1])); err == nil && isProtobuf {
		p.NoteIndexes(d.Layout, d.Schema.parsed.(*protobuf.Schema))
	}
	return d, err
}

// IsPart reports whether a vetted payload is of a Protobuf message that is also the type of another message's field. Few records are, and
// they get a derived schema of their own. Otherwise most fields of such messages would be optional.
func (s *Schema) IsPart(payload []byte) bool {
	p, ok := s.parsed.(*protobuf.Schema)
	return ok && p.IsPart(payload)
}

// Bundle returns what the schema was parsed from. It must not be changed.
func (s *Schema) Bundle() *schemapb.Bundle { return s.bundle }

// Digest returns a hash of the schema and all that it refers to.
func (s *Schema) Digest() [sha256.Size]byte {
	s.hashed.Do(func() {
		h := sha256.New()
		for _, part := range append([]*schemapb.Schema{s.bundle.GetSchema()}, s.bundle.GetImports()...) {
			fmt.Fprintf(h, "%d %q %q %q", part.GetId(), part.GetText(), part.GetMetadata(), part.GetRuleSet())
			for _, ref := range part.GetReferences() {
				fmt.Fprintf(h, " %q %d", ref.GetName(), ref.GetId())
			}
		}
		h.Sum(s.digest[:0])
	})
	return s.digest
}
