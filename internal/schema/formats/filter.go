package formats

import (
	"errors"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
)

// filterable is a schema of Avro or Protobuf. Filters read JSON without its schema.
type filterable interface {
	Vet(payload []byte) error
	Find(payload []byte, path field.Path) (field.Value, error)
	Select(out, payload []byte, s *field.Selection, hash field.Hasher, former field.Names) ([]byte, error)
	Names(yield func(field.Place, string) bool)
}

const errNotFilterable field.Unreadable = "the value's schema is neither Avro nor Protobuf"

// misfit replaces an error that may quote the record.
func misfit(err error) error {
	if m, ok := errors.AsType[field.Unreadable](err); ok {
		return m
	} else if err != nil {
		return bounded.Unfit
	}
	return nil
}

// Vet says why readers might not all decode a payload alike. Its errors, and those of Find and Select, are of the type field.Unreadable.
func (s *Schema) Vet(payload []byte) error {
	f, ok := s.parsed.(filterable)
	if !ok {
		return errNotFilterable
	} else if len(payload) > field.MaxBytes {
		return field.TooLarge
	}
	return misfit(f.Vet(payload))
}

// Find returns a field of a payload that Vet has accepted, as ToJSON prints it. It may point into the payload.
func (s *Schema) Find(payload []byte, path field.Path) (field.Value, error) {
	f, ok := s.parsed.(filterable)
	if !ok {
		return field.Value{}, errNotFilterable
	}
	v, err := f.Find(payload, path)
	return v, misfit(err)
}

// Defaults returns the fields inside a field of an Avro record, each with its default as text, or "". It returns nil for other formats.
func (s *Schema) Defaults(name string) map[string]string {
	if a, ok := s.parsed.(*avro.Schema); ok {
		return a.Defaults(name)
	}
	return nil
}

// Kinds returns the kinds of a Protobuf schema's fields, such as string or repeated message. It returns nil for other formats.
func (s *Schema) Kinds() map[field.Place]string {
	if p, ok := s.parsed.(*protobuf.Schema); ok {
		return p.Kinds()
	}
	return nil
}

// Names yields the fields of a schema in Avro or Protobuf, once for each of their names.
func (s *Schema) Names(yield func(field.Place, string) bool) {
	if f, ok := s.parsed.(filterable); ok {
		f.Names(yield)
	}
}

// Select appends a payload of the same schema, with only what passes of one that Vet has accepted. former has the names that the fields have
// in this schema and in earlier ones. It may be nil if no hashed field was renamed.
func (s *Schema) Select(out, payload []byte, passes *field.Selection, hash field.Hasher, former field.Names) ([]byte, error) {
	f, ok := s.parsed.(filterable)
	if !ok {
		return nil, errNotFilterable
	}
	out, err := f.Select(out, payload, passes, hash, former)
	if err != nil {
		return nil, misfit(err)
	} else if len(out) > field.MaxBytes {
		return nil, field.TooLarge
	}
	return out, nil
}
