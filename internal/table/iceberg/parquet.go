package iceberg

import (
	"encoding/json"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"
)

// layout maps rows to the leaves of a Parquet file, which are its primitive columns.
type layout struct {
	schema    *parquet.Schema
	columns   Schema
	described string // the schema as JSON
	leaves    []leaf
	record    [errorID]Value // the values of recordColumns; reused for each row
	headers   []Value        // as well
}

// leaf says where a row has the values of a leaf.
type leaf struct {
	*Column
	index   int    // in the file
	width   int    // of the bounds that it gets, in bytes; 0: it gets none
	top     int    // position of the column that contains it; those of the record come first
	path    []step // from that column to the leaf
	defined int    // definition level of a value that is not null
}

// step leads from a nested value to some of its parts: the part at a position, and in a list or a map each stride-th after it.
type step struct{ at, stride int }

// codec is shared, because it pools its encoders.
var codec = &zstd.Codec{Level: zstd.SpeedFastest}

func newLayout(columns Schema) (*layout, error) {
	described, err := json.Marshal(columns.describe(0))
	if err != nil {
		return nil, err
	}
	all := slices.Concat(recordColumns, columns.Clone())
	l := &layout{schema: parquet.NewSchema("table", groupOf(all)), columns: all[len(recordColumns):], described: string(described)}
	byID := map[int]leaf{}
	for i := range all {
		findLeaves(byID, &all[i], i, nil)
	}
	for i, names := range l.schema.Columns() {
		column, _ := l.schema.Lookup(names...)
		found := byID[column.Node.ID()]
		found.index, found.defined = i, column.MaxDefinitionLevel
		switch found.Type {
		case Int, Date:
			found.width = 4
		case Long, Timestamp, Timestamptz:
			found.width = 8
		}
		l.leaves = append(l.leaves, found)
	}
	return l, nil
}

func findLeaves(byID map[int]leaf, c *Column, top int, path []step) {
	if !c.Type.Nested() {
		byID[c.ID] = leaf{Column: c, top: top, path: path}
	}
	for i := range c.Parts {
		s := step{at: i}
		if c.Type != Struct {
			s.stride = len(c.Parts)
		}
		findLeaves(byID, &c.Parts[i], top, append(slices.Clip(path), s))
	}
}

func groupOf(members Schema) parquet.Group {
	group := parquet.Group{}
	for i := range members {
		group[members[i].Name] = nodeOf(&members[i])
	}
	return group
}

func nodeOf(c *Column) parquet.Node {
	var n parquet.Node
	switch c.Type {
	case Struct:
		n = groupOf(c.Parts)
	case List:
		n = parquet.List(nodeOf(c.Item()))
	case Map:
		n = parquet.Map(nodeOf(&c.Parts[0]), nodeOf(c.Item())) // makes the key required
	default:
		n = physical(c.Type)
	}
	if !c.required() {
		n = parquet.Optional(n)
	}
	return parquet.FieldID(n, c.ID)
}

func physical(t Type) parquet.Node {
	switch t {
	case Boolean:
		return parquet.Leaf(parquet.BooleanType)
	case Int:
		return parquet.Leaf(parquet.Int32Type)
	case Long:
		return parquet.Leaf(parquet.Int64Type)
	case Float:
		return parquet.Leaf(parquet.FloatType)
	case Double:
		return parquet.Leaf(parquet.DoubleType)
	case String:
		return parquet.Encoded(parquet.String(), &parquet.Plain) // the library's default is one that not all engines read
	case Binary:
		return parquet.Encoded(parquet.Leaf(parquet.ByteArrayType), &parquet.Plain)
	case Date:
		return parquet.Date()
	case Timestamp, Timestamptz:
		return parquet.TimestampAdjusted(parquet.Microsecond, t == Timestamptz)
	}
	precision, scale, _ := t.Digits() // schemas are checked before they are used
	switch {
	case precision <= int32Digits:
		return parquet.Decimal(scale, precision, parquet.Int32Type)
	case precision <= int64Digits:
		return parquet.Decimal(scale, precision, parquet.Int64Type)
	}
	return parquet.Decimal(scale, precision, parquet.FixedLenByteArrayType(decimalBytes(precision)))
}

// newWriter returns a writer of a Parquet file. Bounds of strings and bytes are left out, because one value may have megabytes.
func (l *layout) newWriter(to io.Writer) *parquet.GenericWriter[any] {
	options := []parquet.WriterOption{
		l.schema, parquet.Compression(codec), parquet.DataPageVersion(1), parquet.PageBufferSize(l.pageBytes()), parquet.WriteBufferSize(0),
		parquet.KeyValueMetadata("iceberg.schema", l.described), // as Iceberg's own writers do
	}
	for i, path := range l.schema.Columns() {
		if t := l.leaves[i].Type; t == String || t == Binary {
			options = append(options, parquet.SkipPageBounds(path...), parquet.SkipPageStatistics(path...))
		}
	}
	return parquet.NewGenericWriter[any](to, options...)
}

// pageBytes keeps the buffers of a file with hundreds of columns as small as those of one with a few.
func (l *layout) pageBytes() int { return min(256<<10, max(8<<10, 4<<20/len(l.leaves))) }

// setRecord fills l.record. Its values share memory with the row.
func (l *layout) setRecord(r *Row) {
	l.headers = slices.Grow(l.headers[:0], 3*len(r.Headers)+1)[:3*len(r.Headers)]
	headers, members := l.headers[:len(r.Headers)], l.headers[len(r.Headers):]
	for i, h := range r.Headers {
		members[2*i], members[2*i+1] = Text(h.Key), Bytes(h.Value)
		headers[i] = Value{Parts: members[2*i:][:2]}
	}
	l.record = [errorID]Value{}
	all := &l.record
	all[partitionID-1].Value, all[offsetID-1].Value, all[headersID-1].Parts = parquet.Int32Value(r.Partition), parquet.Int64Value(r.Offset), headers
	if r.Key != nil {
		all[keyID-1].Value = parquet.ByteArrayValue(r.Key)
	}
	if r.Value != nil {
		all[valueID-1].Value = parquet.ByteArrayValue(r.Value)
	}
	if r.day() != NoDay {
		all[timestampID-1].Value = parquet.Int64Value(r.Timestamp * 1000)
	}
	if r.Error != "" {
		all[errorID-1] = Text(r.Error)
	}
}

// null is the value of the parts that a row leaves out. Nothing changes it.
var null Value

func part(parts []Value, i int) *Value {
	if i < len(parts) {
		return &parts[i]
	}
	return &null
}
