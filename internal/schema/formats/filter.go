package formats

import (
	"errors"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// filterable is a schema of Avro or Protobuf. Filters read JSON without its schema.
type filterable interface {
	Vet(payload []byte) error
	Find(payload []byte, path field.Path) (field.Value, error)
	Select(out, payload []byte, s *field.Selection, hash field.Hasher, layout *field.Layout) ([]byte, error)
	DropsZeros(payload []byte, s *field.Selection) (bool, error)
	Declared() map[string]bool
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

// Declared returns the names of the fields at all levels of a schema in Avro or Protobuf.
func (s *Schema) Declared() map[string]bool {
	if f, ok := s.parsed.(filterable); ok {
		return f.Declared()
	}
	return nil
}

// DropsZeros reports whether all that a selection drops of a vetted payload is absent, null or zero. It fails where Select would.
func (s *Schema) DropsZeros(payload []byte, passes *field.Selection) (bool, error) {
	f, ok := s.parsed.(filterable)
	if !ok {
		return false, errNotFilterable
	}
	zeros, err := f.DropsZeros(payload, passes)
	return zeros && err == nil, misfit(err)
}

// Select appends a payload of a derived schema, with only what passes of one that Vet has accepted. Derive must have got the selection.
func (s *Schema) Select(out, payload []byte, passes *field.Selection, hash field.Hasher, layout *field.Layout) ([]byte, error) {
	f, ok := s.parsed.(filterable)
	if !ok {
		return nil, errNotFilterable
	}
	out, err := f.Select(out, payload, passes, hash, layout)
	if err != nil {
		return nil, misfit(err)
	} else if len(out) > field.MaxBytes {
		return nil, field.TooLarge
	}
	return out, nil
}
