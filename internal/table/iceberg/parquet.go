package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"
)

// layout maps rows to the leaf columns of a Parquet file, and back.
type layout struct {
	schema  *parquet.Schema
	columns Schema
	ids     []int // of the fields, by leaf
}

// codec is shared, because it pools its encoders.
var codec = &zstd.Codec{Level: zstd.SpeedFastest}

func newLayout(columns Schema) *layout {
	header := parquet.Group{"key": leaf(String, headerKeyID), "value": parquet.Optional(leaf(Binary, headerValueID))}
	root := parquet.Group{}
	for _, f := range columns.describe(0).Fields {
		t, primitive := f.Type.(Type)
		switch {
		case !primitive:
			root[f.Name] = parquet.FieldID(parquet.Optional(parquet.List(parquet.FieldID(header, headerID))), f.ID)
		case f.Required:
			root[f.Name] = leaf(t, f.ID)
		default:
			root[f.Name] = parquet.Optional(leaf(t, f.ID))
		}
	}
	schema := parquet.NewSchema("table", root)
	return &layout{schema: schema, columns: columns, ids: leafIDs(schema, nil)}
}

func leaf(t Type, id int) parquet.Node { return parquet.FieldID(physical(t), id) }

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

func leafIDs(n parquet.Node, ids []int) []int {
	if n.Leaf() {
		return append(ids, n.ID())
	}
	for _, f := range n.Fields() {
		ids = leafIDs(f, ids)
	}
	return ids
}

// newWriter returns a writer of a Parquet file. Bounds of strings and bytes are left out, because one value may have megabytes.
func (l *layout) newWriter(to io.Writer) *parquet.GenericWriter[any] {
	options := []parquet.WriterOption{l.schema, parquet.Compression(codec), parquet.DataPageVersion(1), parquet.PageBufferSize(l.pageBytes()), parquet.WriteBufferSize(0)}
	for _, path := range l.schema.Columns() {
		if column, _ := l.schema.Lookup(path...); column.Node.Type().Kind() == parquet.ByteArray {
			options = append(options, parquet.SkipPageBounds(path...), parquet.SkipPageStatistics(path...))
		}
	}
	return parquet.NewGenericWriter[any](to, options...)
}

// pageBytes keeps the buffers of a file with hundreds of columns as small as those of one with a few.
func (l *layout) pageBytes() int { return min(256<<10, max(8<<10, 4<<20/len(l.ids))) }

// The definition levels of the leaves of kafka_headers: the list, an element, and the element's value.
const (
	hasList = iota + 1
	hasHeader
	hasHeaderValue
)

// encode appends the values of a row to out. They share memory with the row.
func (l *layout) encode(out parquet.Row, r *Row) parquet.Row {
	for column, id := range l.ids {
		var v Value
		switch id {
		case partitionID:
			out = append(out, parquet.Int32Value(r.Partition).Level(0, 0, column))
			continue
		case offsetID:
			out = append(out, parquet.Int64Value(r.Offset).Level(0, 0, column))
			continue
		case headerKeyID, headerValueID:
			out = encodeHeaders(out, r.Headers, id, column)
			continue
		case timestampID:
			if _, ok := r.day(); ok {
				v = parquet.Int64Value(r.Timestamp * 1000)
			}
		case keyID:
			v = bytesValue(r.Key)
		case valueID:
			v = bytesValue(r.Value)
		case errorID:
			if r.Error != "" {
				v = parquet.ByteArrayValue([]byte(r.Error))
			}
		default:
			if i := id - firstColumnID; i < len(r.Fields) {
				v = widened(r.Fields[i], l.columns[i].Type)
			}
		}
		if v.IsNull() {
			out = append(out, v.Level(0, 0, column))
		} else {
			out = append(out, v.Level(0, 1, column))
		}
	}
	return out
}

func bytesValue(b []byte) Value {
	if b == nil {
		return Value{}
	}
	return parquet.ByteArrayValue(b)
}

func widened(v Value, t Type) Value {
	switch {
	case t == Long && v.Kind() == parquet.Int32:
		return parquet.Int64Value(int64(v.Int32()))
	case t == Double && v.Kind() == parquet.Float:
		return parquet.DoubleValue(float64(v.Float()))
	}
	return v
}

func encodeHeaders(out parquet.Row, headers []Header, id, column int) parquet.Row {
	if len(headers) == 0 {
		return append(out, Value{}.Level(0, hasList, column))
	}
	for i, h := range headers {
		switch repeated := min(i, 1); {
		case id == headerKeyID:
			out = append(out, parquet.ByteArrayValue([]byte(h.Key)).Level(repeated, hasHeader, column))
		case h.Value == nil:
			out = append(out, Value{}.Level(repeated, hasHeader, column))
		default:
			out = append(out, parquet.ByteArrayValue(h.Value).Level(repeated, hasHeaderValue, column))
		}
	}
	return out
}

// decode fills r from the values of a file whose leaves have the given ids. It shares memory with them.
func decode(r *Row, in parquet.Row, ids []int, columns int) {
	*r = Row{Timestamp: NoTimestamp, Headers: r.Headers[:0], Fields: append(r.Fields[:0], make([]Value, columns)...)}
	valued := 0 // headers that have their value
	for _, v := range in {
		id := ids[v.Column()]
		if id == headerValueID && v.DefinitionLevel() >= hasHeader && valued < len(r.Headers) {
			r.Headers[valued].Value = valueBytes(v)
			valued++
		}
		if v.IsNull() {
			continue
		}
		switch id {
		case partitionID:
			r.Partition = v.Int32()
		case offsetID:
			r.Offset = v.Int64()
		case timestampID:
			r.Timestamp = v.Int64() / 1000
		case keyID:
			r.Key = valueBytes(v)
		case valueID:
			r.Value = valueBytes(v)
		case errorID:
			r.Error = string(v.ByteArray())
		case headerKeyID:
			r.Headers = append(r.Headers, Header{Key: string(v.ByteArray())})
		default:
			if i := id - firstColumnID; i >= 0 && i < columns {
				r.Fields[i] = v
			}
		}
	}
}

// valueBytes keeps an empty value apart from null.
func valueBytes(v Value) []byte {
	if b := v.ByteArray(); b != nil || v.IsNull() {
		return b
	}
	return []byte{}
}

// eachRow calls f with the rows of a Parquet file. A row is valid until f returns.
func eachRow(file []byte, columns int, f func(*Row) error) error {
	opened, err := parquet.OpenFile(bytes.NewReader(file), int64(len(file)), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	ids := leafIDs(opened.Schema(), nil)
	var r Row
	for _, group := range opened.RowGroups() {
		rows := group.Rows()
		err := eachValues(rows, func(values parquet.Row) error {
			decode(&r, values, ids, columns)
			return f(&r)
		})
		if err = errors.Join(err, rows.Close()); err != nil {
			return err
		}
	}
	return nil
}

func eachValues(rows parquet.Rows, f func(parquet.Row) error) error {
	buffer := make([]parquet.Row, 16) // few, because each may have megabytes
	for {
		n, err := rows.ReadRows(buffer)
		for _, values := range buffer[:n] {
			if err := f(values); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read rows: %w", err)
		}
	}
}
