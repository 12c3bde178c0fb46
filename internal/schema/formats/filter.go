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
}

const errNotFilterable field.Misfit = "the value's schema is neither Avro nor Protobuf"

// misfit replaces an error that may quote the record.
func misfit(err error) error {
	if m, ok := errors.AsType[field.Misfit](err); ok {
		return m
	} else if err != nil {
		return bounded.Unfit
	}
	return nil
}

// Vet says why readers might not all decode a payload alike. Its errors, and those of Find and Select, are of the type field.Misfit.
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

// Defaults returns the defaults of the fields inside a field of an Avro record, as text. It returns nil for other formats.
func (s *Schema) Defaults(name string) []string {
	if a, ok := s.parsed.(*avro.Schema); ok {
		return a.Defaults(name)
	}
	return nil
}

// Names returns the names of a Protobuf schema's fields, or nil. Callers must not change them.
func (s *Schema) Names() field.Names {
	if p, ok := s.parsed.(*protobuf.Schema); ok {
		return p.Names()
	}
	return nil
}

// Select appends a payload of the same schema, with only what passes of one that Vet has accepted. former are the Names of the schema for
// which the selection was made, or nil.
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
