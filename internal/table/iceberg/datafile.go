package iceberg

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/parquet-go/parquet-go"
)

// DataFile describes a Parquet file of a table.
type DataFile struct {
	Name  string
	Bytes int64
	Rows  int64
	// Day is that of all its rows, counted from 1970, unless AnyDay is set.
	Day    int32
	AnyDay bool
	// Offsets has one element for each partition of the topic that has rows here, by partition.
	Offsets []Offsets

	stats    map[int]*columnStats // by field id
	snapshot int64                // that added it; 0: none yet
	sequence int64                // of that snapshot
	manifest string               // that lists it
}

// Offsets describes the rows of a file from one partition of the topic. Other files may have offsets between First and Last.
type Offsets struct {
	Partition   int32
	First, Last int64
	Rows        int64
}

// columnStats lets engines skip files. Only whole numbers and times have bounds.
type columnStats struct {
	nulls        int64
	width        int // of the bounds, in bytes; 0: there are none
	lower, upper int64
}

// Errors returns how many rows have a kafka_error.
func (f *DataFile) Errors() int64 {
	if s := f.stats[errorID]; s != nil {
		return f.Rows - s.nulls
	}
	return 0
}

// Newest returns the latest kafka_timestamp in Unix milliseconds. ok is false if all are null.
func (f *DataFile) Newest() (millis int64, ok bool) {
	s := f.stats[timestampID]
	if s == nil || s.width == 0 {
		return 0, false
	}
	return s.upper / 1000, true
}

// rowGroupBytes is the size of the values at which a row group ends. It goes by bytes, because records may have megabytes.
const rowGroupBytes = 64 << 20

// fileWriter builds one data file in memory.
type fileWriter struct {
	file    DataFile
	layout  *layout
	body    bytes.Buffer
	writer  *parquet.GenericWriter[any]
	values  [1]parquet.Row
	grouped int            // bytes of the values in the open row group
	stats   []*columnStats // by leaf; nil for those of headers
	widths  []int          // by leaf: of the bounds that it gets
	offsets map[int32]*Offsets
}

func newFileWriter(l *layout, day int32, dated bool) *fileWriter {
	w := &fileWriter{file: DataFile{Day: day, AnyDay: !dated, stats: map[int]*columnStats{}}, layout: l, offsets: map[int32]*Offsets{}}
	w.writer = l.newWriter(&w.body)
	w.stats, w.widths = make([]*columnStats, len(l.ids)), make([]int, len(l.ids))
	for _, f := range l.columns.describe(0).Fields {
		column := slices.Index(l.ids, f.ID)
		if column < 0 {
			continue
		}
		w.stats[column] = &columnStats{}
		w.file.stats[f.ID] = w.stats[column]
		switch f.Type {
		case Int, Date:
			w.widths[column] = 4
		case Long, Timestamp, Timestamptz:
			w.widths[column] = 8
		}
	}
	return w
}

func (w *fileWriter) write(r *Row) error {
	w.values[0] = w.layout.encode(w.values[0][:0], r)
	for _, v := range w.values[0] {
		w.count(v)
	}
	if _, err := w.writer.WriteRows(w.values[:]); err != nil {
		return fmt.Errorf("encode offset %d of partition %d: %w", r.Offset, r.Partition, err)
	}
	w.file.Rows++
	o := w.offsets[r.Partition]
	if o == nil {
		o = &Offsets{Partition: r.Partition, First: r.Offset, Last: r.Offset}
		w.offsets[r.Partition] = o
	}
	o.First, o.Last, o.Rows = min(o.First, r.Offset), max(o.Last, r.Offset), o.Rows+1
	if w.grouped < rowGroupBytes {
		return nil
	}
	w.grouped = 0
	return w.writer.Flush()
}

func (w *fileWriter) count(v Value) {
	w.grouped += 4
	if v.Kind() == parquet.ByteArray {
		w.grouped += len(v.ByteArray())
	}
	s, width := w.stats[v.Column()], w.widths[v.Column()]
	switch {
	case s == nil:
	case v.IsNull():
		s.nulls++
	case width > 0:
		n := v.Int64()
		if width == 4 {
			n = int64(v.Int32())
		}
		if s.width == 0 {
			s.width, s.lower, s.upper = width, n, n
		}
		s.lower, s.upper = min(s.lower, n), max(s.upper, n)
	}
}

// store ends the file and uploads it.
func (w *fileWriter) store(ctx context.Context, p *Place) (DataFile, error) {
	if err := w.writer.Close(); err != nil {
		return DataFile{}, fmt.Errorf("end a Parquet file: %w", err)
	}
	f := w.file
	f.Bytes = int64(w.body.Len())
	for _, partition := range slices.Sorted(maps.Keys(w.offsets)) {
		f.Offsets = append(f.Offsets, *w.offsets[partition])
	}
	var err error
	f.Name, err = p.putChecked(ctx, "data/"+p.NewID(), ".parquet", w.body.Bytes())
	return f, err
}

// EachRow calls f with the rows of a data file, with the given number of columns. A row is valid until f returns.
func (p *Place) EachRow(ctx context.Context, file *DataFile, columns int, f func(*Row) error) error {
	body, err := p.getChecked(ctx, file.Name)
	if err != nil {
		return err
	}
	var rows int64
	err = eachRow(body, columns, func(r *Row) error {
		rows++
		return f(r)
	})
	if err == nil && rows != file.Rows {
		err = fmt.Errorf("it has %d rows, and its manifest says %d", rows, file.Rows)
	}
	if err != nil {
		return fmt.Errorf("copy the rows of %s: %w", p.Prefix+file.Name, err)
	}
	return nil
}
