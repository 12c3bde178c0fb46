package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
)

// stored is a column as a file has it. The file may be older than the schema with which it is read.
type stored struct {
	*Column
	at         int // its position in the schema, or among its parent's parts
	first, end int // its leaves in the file
	definition int // the level from which it is not null
	repetition int // the level of the second and later items of a list or a map
	parts      []stored
}

// decoder assembles the rows of one file.
type decoder struct {
	columns []stored
	leaves  int
	unread  [][]parquet.Value // of the current row, by leaf
	values  []Value           // of the current row; those of recordColumns come first
}

func newDecoder(file parquet.Node, schema Schema) (d *decoder, err error) {
	all := slices.Concat(recordColumns, schema)
	d = &decoder{values: make([]Value, len(all))}
	d.columns, err = d.match(file, all, levels{})
	d.unread = make([][]parquet.Value, d.leaves)
	return d, err
}

// match finds the fields of a group of the file among columns, by their ids.
func (d *decoder) match(group parquet.Node, columns Schema, parent levels) (all []stored, err error) {
	for _, n := range group.Fields() {
		s, at := stored{at: columns.index(n.ID()), first: d.leaves}, parent
		if s.at < 0 || columns[s.at].Type.Nested() == n.Leaf() {
			return nil, fmt.Errorf("its column %.40q is not in the table's schema", n.Name())
		}
		if n.Optional() {
			at.definition++
		}
		s.Column, s.definition, s.repetition = &columns[s.at], at.definition, at.lists+1
		switch {
		case n.Leaf():
			d.leaves++
		case s.Type == Struct:
			s.parts, err = d.match(n, s.Parts, at)
		case len(n.Fields()) == 1:
			s.parts, err = d.match(n.Fields()[0], s.Parts, levels{definition: at.definition + 1, lists: at.lists + 1})
		}
		if s.end = d.leaves; err != nil {
			return nil, err
		} else if s.end == s.first {
			return nil, fmt.Errorf("its column %.40q has no parts", n.Name())
		}
		all = append(all, s)
	}
	return all, nil
}

// decode fills r from the values of a row. It shares memory with them.
func (d *decoder) decode(r *Row, in parquet.Row) {
	for index, values := range in.Range {
		d.unread[index] = values
	}
	clear(d.values)
	for i := range d.columns {
		d.values[d.columns[i].at] = d.read(&d.columns[i])
	}
	v := d.values
	*r = Row{
		Partition: v[partitionID-1].Int32(), Offset: v[offsetID-1].Int64(), Timestamp: NoTimestamp, Key: v[keyID-1].bytes(), Value: v[valueID-1].bytes(),
		Error: string(v[errorID-1].bytes()), Headers: r.Headers[:0], Fields: v[len(recordColumns):],
	}
	if !v[timestampID-1].IsNull() {
		r.Timestamp = v[timestampID-1].Int64() / 1000
	}
	for _, h := range v[headersID-1].Parts {
		r.Headers = append(r.Headers, Header{Key: string(part(h.Parts, 0).bytes()), Value: part(h.Parts, 1).bytes()})
	}
}

// read takes the next value of a column.
func (d *decoder) read(s *stored) (v Value) {
	if len(d.unread[s.first]) == 0 {
		return v
	}
	first := d.unread[s.first][0]
	switch level := first.DefinitionLevel(); {
	case level < s.definition:
	case s.parts == nil:
		v.Value = widened(first, s.Type)
	case s.Type == Struct:
		v.Parts = make([]Value, len(s.Parts))
		for i := range s.parts {
			v.Parts[s.parts[i].at] = d.read(&s.parts[i])
		}
		return v
	case level == s.definition:
		v.Parts = []Value{}
	default:
		for more := true; more; more = len(d.unread[s.first]) > 0 && d.unread[s.first][0].RepetitionLevel() == s.repetition {
			for i := range s.parts {
				v.Parts = append(v.Parts, d.read(&s.parts[i]))
			}
		}
		return v
	}
	for i := s.first; i < s.end; i++ {
		d.unread[i] = d.unread[i][min(1, len(d.unread[i])):]
	}
	return v
}

// widened returns a value that a file may have stored before its column was widened.
func widened(v parquet.Value, t Type) parquet.Value {
	switch precision, _, decimal := t.Digits(); {
	case t == Long && v.Kind() == parquet.Int32:
		return parquet.Int64Value(int64(v.Int32()))
	case t == Double && v.Kind() == parquet.Float:
		return parquet.DoubleValue(float64(v.Float()))
	case decimal:
		return decimalValue(Value{Value: v}.Unscaled(), precision)
	}
	return v
}

// eachRow calls f with the rows of a Parquet file. A row is valid until f returns.
func eachRow(file []byte, schema Schema, f func(*Row) error) error {
	opened, err := parquet.OpenFile(bytes.NewReader(file), int64(len(file)), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	d, err := newDecoder(opened.Schema(), schema)
	if err != nil {
		return err
	}
	var r Row
	for _, group := range opened.RowGroups() {
		rows := group.Rows()
		err := eachValues(rows, func(values parquet.Row) error {
			d.decode(&r, values)
			return f(&r)
		})
		if err = errors.Join(err, rows.Close()); err != nil {
			return err
		}
	}
	return nil
}

func eachValues(rows parquet.Rows, f func(parquet.Row) error) error {
	buffer := make([]parquet.Row, 4) // few, because each may have megabytes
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
