package columns

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// registryHeader is the length of a zero byte and a schema id, with which Confluent's serializers begin a value.
const registryHeader = 5

// Producers choose the ids, so one converter asks the registry for a limited number.
const (
	maxSchemas = 1000
	maxMisses  = 100
)

// fromRegistered fills the fields of a row whose value names its schema.
func (c *Converter) fromRegistered(ctx context.Context, r *iceberg.Row) error {
	if len(r.Value) < registryHeader || r.Value[0] != 0 {
		misfit(r, "the value doesn't begin with a schema id")
		return nil
	}
	s, err := c.schemaOf(ctx, int(binary.BigEndian.Uint32(r.Value[1:])))
	if err != nil {
		return err
	}
	switch body := r.Value[registryHeader:]; {
	case s.fault != "":
		misfit(r, "%s", s.fault)
	case s.avro != nil:
		c.fromAvro(r, s, body)
	case c.fromJSON(r, body): // the schema allows further properties
		c.infer([]iceberg.Row{{Value: body}})
		r.Fields, r.Error = r.Fields[:0], ""
		c.fromJSON(r, body)
	}
	return nil
}

// schemaOf returns the schema with an id, and gives its fields columns.
func (c *Converter) schemaOf(ctx context.Context, id int) (*registered, error) {
	if s := c.schemas[id]; s != nil {
		return s, nil
	}
	s, cached := c.registry.cached(id)
	if !cached && (len(c.schemas) >= maxSchemas || c.misses >= maxMisses) {
		return &registered{fault: fmt.Sprintf("schema %d wasn't looked up: too many records name other schemas", id)}, nil
	}
	err := c.unreachable
	if !cached && err == nil {
		s, err = c.registry.fetch(ctx, id)
	}
	if s == nil {
		if !c.WithoutRegistry || !errors.Is(err, ErrRegistry) {
			return nil, err
		}
		c.unreachable = err
		// Readers of the table may be in other accounts, so they don't get the registry's address and answer.
		return &registered{fault: fmt.Sprintf("schema %d is unknown: the schema registry didn't answer", id)}, nil
	}
	if s.fault != "" {
		c.misses++
	}
	c.schemas[id] = s
	for _, f := range s.fields {
		c.need(f.Source, f.Type)
	}
	return s, nil
}
