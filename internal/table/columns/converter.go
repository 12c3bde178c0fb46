package columns

import (
	"context"
	"fmt"
	"strings"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/arena"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Converter fills the columns of one table's rows, and adds columns for new fields. Only one goroutine may use it.
type Converter struct {
	format string
	growth
	root   *index // of the schema
	row    filling
	values arena.Arena[iceberg.Value] // of the row's nested columns
	nodes  arena.Arena[node]          // of its value in Avro or Protobuf
	reader protobuf.Reader
	owned  struct{ tombstone, schemaID, recordName int } // positions in the schema, or -1
	large  map[int]bool                                  // by id: columns with a whole number that a double would round
	// Files returns the files that the table has from before the converter. It may be called often, and be nil if there are none.
	Files func() ([]iceberg.DataFile, error)

	registry *RegistryClient
	// Topic is asked before the registry. It may be nil.
	Topic       TopicSchemas
	schemas     map[schema.Tag]*registered // each is merged into the schema when it is first used
	schemaBytes int
	avroWork    int
	types       map[*registered]*protoSchema
	needed      map[need]bool // that have columns
	kept        formats.Kept
	misses      int // ids that the registry didn't know
	// WithoutRegistry makes records misfits if the registry doesn't answer. Otherwise Convert fails with ErrRegistry.
	WithoutRegistry bool
	unreachable     error // why the registry is no longer asked
}

// filling is the state of the row that is being converted.
type filling struct {
	iceberg.Row
	kept    bool // the columns don't have all of the value
	lacks   bool // a new column could change that
	wanting bool // the row only notes which columns it lacks
	number  int  // counts the rows that were converted
	items   int  // of its lists and maps
	structs int  // among the items

	widening widening // that would let a value fit
	large    bool     // Converter.large may lack a column
}

// NewConverter returns a converter for a table. Its schema has at once the columns that the settings ask for. The registry may be nil.
func NewConverter(s *table.Settings, columns iceberg.Schema, registry *RegistryClient) *Converter {
	c := &Converter{
		format: s.Format, growth: newGrowth(s.Layout, columns), registry: registry,
		schemas: map[schema.Tag]*registered{}, types: map[*registered]*protoSchema{}, needed: map[need]bool{}, large: map[int]bool{},
	}
	c.owned.tombstone = c.own(tombstoneName, iceberg.Boolean, s.Format != table.Raw)
	c.owned.schemaID = c.own(schemaIDName, iceberg.Int, s.Format == table.Registry)
	c.owned.recordName = c.own(recordName, iceberg.String, s.Format == table.Registry)
	for _, column := range s.Columns {
		c.choose(column)
	}
	c.reindex()
	return c
}

// Schema returns the schema that fits all rows so far.
func (c *Converter) Schema() iceberg.Schema { return c.schema.Clone() }

// Chosen returns the position of the column that has a field's chosen type, or -1.
func (c *Converter) Chosen(source string) int { return c.chosenColumn(source) }

// Unreachable returns why records have become misfits without the registry being asked, or nil.
func (c *Converter) Unreachable() error { return c.unreachable }

// Convert calls write with a copy of each row that has Fields and an Error for its Value. The copy is valid until write returns. grown
// says that the schema has changed since the last call of write. To tell new fields from keys that are data, Convert looks at all
// the rows, so pass many. If it fails, the converter can't be used.
func (c *Converter) Convert(ctx context.Context, rows []iceberg.Row, write func(r *iceberg.Row, grown bool) error) error {
	schemas, err := c.schemasOf(ctx, rows)
	if err != nil {
		return err
	}
	defer c.release()
	inferred := false
	for i := range rows {
		if ctx.Err() != nil { // rows with long lists of wide structs take seconds
			return context.Cause(ctx)
		}
		if c.fill(&rows[i], schemas[i]); c.row.lacks && !inferred {
			inferred = true
			if err := c.infer(ctx, rows[i:], schemas[i:]); err != nil {
				return err
			}
			c.fill(&rows[i], schemas[i])
		}
		if err := c.widenFor(&rows[i], schemas[i]); err != nil {
			return err
		}
		if c.row.large {
			c.noteLarge(c.schema, c.row.Fields)
		}
		if !c.row.kept {
			c.row.Value = nil
		}
		if err := write(&c.row.Row, c.grown); err != nil {
			return err
		}
		c.grown = false
	}
	return nil
}

// release frees what only large rows need, because a worker has the converters of many tables.
func (c *Converter) release() {
	c.values, c.nodes, c.reader = arena.Arena[iceberg.Value]{}, arena.Arena[node]{}, protobuf.Reader{}
	c.row = filling{number: c.row.number}
}

// fill converts a row into c.row. s is the schema that its value names, or nil.
func (c *Converter) fill(r *iceberg.Row, s *registered) {
	c.values.Reset()
	c.nodes.Reset()
	fields := append(c.row.Fields[:0], make([]iceberg.Value, len(c.schema))...)
	c.row = filling{Row: *r, kept: c.format == table.Raw, wanting: c.row.wanting, number: c.row.number + 1}
	if c.row.Fields = fields; r.Error != "" { // its batch can't be read
		return
	}
	c.set(c.owned.tombstone, iceberg.Value{Value: parquet.BooleanValue(r.Value == nil)})
	switch {
	case r.Value == nil || c.format == table.Raw:
	case c.format == table.Registry:
		c.fromRegistered(s)
	default:
		c.fromJSON(r.Value)
	}
}

// set fills one of the columns that describe the record, if the table has it.
func (c *Converter) set(position int, v iceberg.Value) {
	if position >= 0 {
		c.row.Fields[position] = v
	}
}

// maxReason limits a kafka_error, in bytes.
const maxReason = 300

// misfit notes why the row doesn't fit, unless it has a reason already.
func (c *Converter) misfit(format string, args ...any) {
	if c.row.kept = true; c.row.Error == "" {
		reason := fmt.Sprintf(format, args...)
		c.row.Error = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
	}
}
