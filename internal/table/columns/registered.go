package columns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/parquet-go/parquet-go"
	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Producers choose the ids, so one converter asks for a limited number.
const (
	maxSchemas     = 1000
	maxMisses      = 100
	maxSchemaBytes = 4 << 20 // of the topic's schemas, each with its imports. Parsed, they take up to 90 times as much
	maxAvroWork    = 32 << 20
)

// TopicSchemas finds a schema that a table's topic has. It returns the refusals of the control plane, or ErrNoSchemas.
type TopicSchemas func(ctx context.Context, tag schema.Tag) (*schemapb.Bundle, error)

// ErrNoSchemas means that a topic has no schemas for its values, and expects none.
var ErrNoSchemas = errors.New("the topic has no schemas")

// registered is a schema, or the reason why an id has none that can be used.
type registered struct {
	id       int32
	fault    string
	avro     *avroSchema
	protobuf *formats.Schema
	parsed   func() (*formats.Schema, error) // as filters read it

	title      string // of a JSON Schema
	properties []member
}

// document is the text of a schema, and the name by which another schema refers to it.
type document struct{ name, text string }

func compile(id int32, b *schemapb.Bundle) *registered {
	s, text := &registered{id: id}, b.GetSchema().GetText()
	s.parsed = sync.OnceValues(func() (*formats.Schema, error) { return formats.Parse(b) })
	var err error
	switch b.GetSchema().GetType() {
	case schema.Protobuf:
		s.protobuf, err = s.parsed()
	case schema.JSON:
		if err = json.Unmarshal([]byte(text), new(json.RawMessage)); err == nil {
			s.title, s.properties = strings.ToValidUTF8(fmt.Sprintf("%.256s", gjson.Get(text, "title").Str), ""), compileJSONSchema(documentsOf(b))
		}
	default:
		s.avro, err = compileAvro(documentsOf(b))
	}
	if err != nil {
		s.fault = fmt.Sprintf("schema %d is invalid: %v", id, err)
	}
	return s
}

// avroWork returns the bytes that Avro's parser reads again: each import, for each schema that reaches it.
func avroWork(b *schemapb.Bundle) (bytes int) {
	if source.TypeOf(b.GetSchema()) != schema.Avro {
		return 0
	}
	files, _ := source.Resolve(b) // the control plane has checked the references
	for _, f := range files {
		for _, imported := range f.Reach() {
			bytes += len(imported.Text)
		}
	}
	return bytes
}

// documentsOf returns each import under each of its names, and then the schema.
func documentsOf(b *schemapb.Bundle) (all []document) {
	names := map[int32][]string{}
	for _, s := range append(slices.Clone(b.GetImports()), b.GetSchema()) {
		for _, ref := range s.GetReferences() {
			names[ref.GetId()] = append(names[ref.GetId()], ref.GetName())
		}
	}
	for _, s := range b.GetImports() {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names[s.GetId()]))) {
			all = append(all, document{name, s.GetText()})
		}
	}
	return append(all[:min(len(all), 2*schema.MaxReferences)], document{"", b.GetSchema().GetText()})
}

// tagOf splits a row's value into the tag of its schema and the rest. Like Confluent's clients, it prefers the header.
func tagOf(r *iceberg.Row) (tag schema.Tag, body []byte, ok bool) {
	for _, h := range slices.Backward(r.Headers) {
		if h.Key != schema.ValueHeader {
			continue
		}
		if tag, indexes, ok := schema.CutTag(h.Value); ok {
			return tag, slices.Concat(indexes, r.Value), r.Value != nil
		}
		break
	}
	return schema.CutTag(r.Value)
}

// schemasOf returns the schema that each row's value names, or nil.
func (c *Converter) schemasOf(ctx context.Context, rows []iceberg.Row) (all []*registered, err error) {
	all = make([]*registered, len(rows))
	changes := c.changes
	var last need
	for i := 0; i < len(rows) && c.format == table.Registry; i++ {
		tag, body, ok := tagOf(&rows[i])
		if !ok {
			continue
		}
		if all[i], err = c.schemaOf(ctx, tag); err != nil {
			return nil, err
		}
		n := need{schema: all[i], kept: c.keptOf(&rows[i], all[i], body)}
		if n.schema.protobuf != nil {
			n.message, _, _ = n.schema.protobuf.Message(body) // fromProtobuf reports the error
		}
		if n != last {
			c.needColumns(n)
		}
		last = n
	}
	if c.changes != changes {
		c.reindex()
	}
	return all, nil
}

// need is a kind of value that asks for columns.
type need struct {
	schema  *registered
	message protoreflect.MessageDescriptor // a schema may have many messages that no record uses
	kept    *field.Selection
}

// needColumns gives columns to the fields of a value in Avro or Protobuf.
func (c *Converter) needColumns(n need) {
	s := n.schema
	if !c.needed[n] && len(c.needed) >= 2*maxSchemas { // producers choose the headers too
		n.kept = nil
	}
	if c.needed[n] || (s.avro == nil && n.message == nil) {
		return
	}
	if c.needed[n] = true; s.avro != nil {
		c.needAll(&c.schema, s.avro.members(c.classic(), n.kept), 0)
		return
	}
	if c.types[s] == nil {
		c.types[s] = newProtoSchema()
	}
	c.needAll(&c.schema, c.types[s].types.record(n.message).shape.only(n.kept, new(maxSteps)).members, 0)
}

// fromRegistered fills the row from a value that names a schema.
func (c *Converter) fromRegistered(s *registered) {
	if s == nil {
		c.misfit("the value doesn't begin with a schema id")
		return
	}
	tag, body, _ := tagOf(&c.row.Row)
	if id := cmp.Or(tag.ID, s.id); id != 0 {
		c.set(c.owned.schemaID, iceberg.Value{Value: parquet.Int32Value(id)})
	}
	switch {
	case s.fault != "":
		c.misfit("%s", s.fault)
	case s.avro != nil:
		c.fromAvro(s, body)
	case s.protobuf != nil:
		c.fromProtobuf(s, body)
	default:
		if s.title != "" {
			c.set(c.owned.recordName, iceberg.Text(s.title))
		}
		c.fromJSON(body)
	}
}

// schemaOf returns the schema with a tag, and gives the properties of a JSON Schema columns.
func (c *Converter) schemaOf(ctx context.Context, tag schema.Tag) (*registered, error) {
	if s := c.schemas[tag]; s != nil {
		return s, nil
	}
	if ctx.Err() != nil { // a cached schema needs no request that would notice it
		return nil, context.Cause(ctx)
	}
	_, cached := c.registry.cached(tag.ID)
	if !cached && (len(c.schemas) >= maxSchemas || c.misses >= maxMisses || c.schemaBytes >= maxSchemaBytes) {
		return &registered{fault: fmt.Sprintf("schema %v wasn't looked up: too many records name other schemas", tag)}, nil
	}
	s, err := c.ofTopic(ctx, tag)
	if s == nil && err == nil {
		s, err = c.ofRegistry(ctx, tag.ID)
	}
	if err != nil {
		if !c.WithoutRegistry || !errors.Is(err, ErrRegistry) {
			return nil, err
		}
		// Readers of the table may be in other accounts, so they don't get the registry's address and answer.
		c.unreachable, s = err, &registered{fault: fmt.Sprintf("schema %v is unknown: the schema registry didn't answer", tag)}
	}
	if s.fault != "" {
		c.misses++
	}
	c.schemas[tag] = s
	c.needAll(&c.schema, s.properties, 0)
	return s, nil
}

// ofTopic returns nil if the worker's own registry is to be asked instead. That comes second, because its ids may mean other schemas.
func (c *Converter) ofTopic(ctx context.Context, tag schema.Tag) (*registered, error) {
	b, err := (*schemapb.Bundle)(nil), ErrNoSchemas
	if c.Topic != nil {
		b, err = c.Topic(ctx, tag)
	}
	switch code := schema.CodeOf(err); {
	case err == nil:
		work := c.avroWork + avroWork(b)
		if work > maxAvroWork {
			return &registered{fault: fmt.Sprintf("schema %v wasn't parsed: its references repeat too much text", tag)}, nil
		}
		c.schemaBytes, c.avroWork = c.schemaBytes+proto.Size(b), work
		return compile(cmp.Or(tag.ID, b.GetSchema().GetId()), b), nil
	case code == schema.NotYet:
		return nil, fmt.Errorf("%w: %w", ErrRegistry, err)
	case errors.Is(err, ErrNoSchemas):
		c.Topic = nil
	case code != schema.NoSchema:
		return nil, fmt.Errorf("read schema %v: %w", tag, err)
	}
	if tag.ID != 0 && (c.registry != nil || (c.Topic == nil && tag.ID < schema.FirstID)) {
		return nil, nil
	}
	return &registered{fault: fmt.Sprintf("the topic has no schema %v", tag)}, nil
}

func (c *Converter) ofRegistry(ctx context.Context, id int32) (*registered, error) {
	if s, cached := c.registry.cached(id); cached {
		return s, nil
	}
	if c.unreachable != nil {
		return nil, c.unreachable
	}
	return c.registry.fetch(ctx, id)
}

// keptOf returns the fields of a row's value that are data, or nil for all. A filter writes zeros in place of the fields that it drops.
func (c *Converter) keptOf(r *iceberg.Row, s *registered, payload []byte) *field.Selection {
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == field.KeptHeader && s.parsed != nil {
			if parsed, err := s.parsed(); err == nil { // no filter has passed a record of a schema that doesn't parse
				return c.kept.Of(h.Value, parsed, payload)
			}
		}
	}
	return nil
}
