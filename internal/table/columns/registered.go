package columns

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// registryHeader is the length of a zero byte and a schema id, with which Confluent's serializers begin a value.
const registryHeader = 5

// Producers choose the ids, so one converter asks the registry for a limited number.
const (
	maxSchemas = 1000
	maxMisses  = 100
)

// schemasOf returns the schema that each row's value names, or nil.
func (c *Converter) schemasOf(ctx context.Context, rows []iceberg.Row) (all []*registered, err error) {
	all = make([]*registered, len(rows))
	changes := c.changes
	for i := 0; i < len(rows) && c.format == table.Registry; i++ {
		if v := rows[i].Value; len(v) >= registryHeader && v[0] == 0 {
			if all[i], err = c.schemaOf(ctx, int(binary.BigEndian.Uint32(v[1:]))); err != nil {
				return nil, err
			}
		}
	}
	if c.changes != changes {
		c.reindex()
	}
	return all, nil
}

// fromRegistered fills the row from a value that names a schema.
func (c *Converter) fromRegistered(s *registered) {
	if s == nil {
		c.misfit("the value doesn't begin with a schema id")
		return
	}
	c.set(c.owned.schemaID, iceberg.Value{Value: parquet.Int32Value(int32(binary.BigEndian.Uint32(c.row.Value[1:])))})
	switch body := c.row.Value[registryHeader:]; {
	case s.fault != "":
		c.misfit("%s", s.fault)
	case s.avro != nil:
		c.fromAvro(s, body)
	default:
		if s.title != "" {
			c.set(c.owned.recordName, iceberg.Text(s.title))
		}
		c.fromJSON(body)
	}
}

// schemaOf returns the schema with an id, and gives its fields columns.
func (c *Converter) schemaOf(ctx context.Context, id int) (*registered, error) {
	if s := c.schemas[id]; s != nil {
		return s, nil
	}
	if ctx.Err() != nil { // a cached schema needs no request that would notice it
		return nil, context.Cause(ctx)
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
	if c.schemas[id] = s; s.avro != nil {
		c.needAll(&c.schema, s.avro.members(c.classic()), 0)
	} else {
		c.needAll(&c.schema, s.properties, 0)
	}
	return s, nil
}
