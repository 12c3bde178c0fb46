package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unsafe"

	"github.com/parquet-go/parquet-go"
)

// rowGroupBytes is the size of the values at which a row group ends. It goes by bytes, because records may have megabytes.
const rowGroupBytes = 64 << 20

// fileWriter builds one data file in memory.
type fileWriter struct {
	file    DataFile
	layout  *layout
	body    bytes.Buffer
	writer  *parquet.GenericWriter[any] // nil: the rows wait
	waiting []parquet.Row
	values  [1]parquet.Row
	grouped int           // bytes of the values that wait, or that are in the open row group
	stats   []columnStats // by leaf
	widths  []int         // by leaf: of the bounds that it gets
	offsets map[int32]*Offsets
}

func newFileWriter(l *layout, day int32) *fileWriter {
	w := &fileWriter{file: DataFile{Day: day, stats: map[int]*columnStats{}}, layout: l, offsets: map[int32]*Offsets{}}
	w.stats, w.widths = make([]columnStats, len(l.leaves)), make([]int, len(l.leaves))
	for i, f := range l.leaves {
		w.file.stats[f.ID] = &w.stats[i]
		switch f.Type {
		case Int, Date:
			w.widths[i] = 4
		case Long, Timestamp, Timestamptz:
			w.widths[i] = 8
		}
	}
	return w
}

// write adds a row, and returns the bytes of its values.
func (w *fileWriter) write(r *Row) (size int, err error) {
	w.values[0] = w.layout.encode(w.values[0][:0], r)
	for _, v := range w.values[0] {
		size += w.count(v)
	}
	w.file.Rows++
	o := w.offsets[r.Partition]
	if o == nil {
		o = &Offsets{Partition: r.Partition, First: r.Offset, Last: r.Offset}
		w.offsets[r.Partition] = o
	}
	o.First, o.Last, o.Rows = min(o.First, r.Offset), max(o.Last, r.Offset), o.Rows+1
	if w.writer == nil {
		size += len(w.values[0]) * int(unsafe.Sizeof(parquet.Value{}))
		w.waiting, w.grouped, w.values[0] = append(w.waiting, w.values[0].Clone()), w.grouped+size, nil
		return size, nil
	}
	if _, err := w.writer.WriteRows(w.values[:]); err != nil {
		return 0, fmt.Errorf("encode offset %d of partition %d: %w", r.Offset, r.Partition, err)
	}
	if w.grouped += size; w.grouped < rowGroupBytes {
		return size, nil
	}
	w.grouped = 0
	return size, w.writer.Flush()
}

// count adds a value to the statistics, and returns its size.
func (w *fileWriter) count(v parquet.Value) int {
	s, width := &w.stats[v.Column()], w.widths[v.Column()]
	switch s.values++; {
	case v.IsNull():
		s.nulls++
	case v.Kind() == parquet.ByteArray:
		return 4 + len(v.ByteArray())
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
	return 4
}

// size returns about how much memory the file takes.
func (w *fileWriter) size() int64 {
	if w.writer == nil {
		return int64(w.grouped)
	}
	return w.writer.Size()
}

// finish ends the file, and returns its content. It has no name yet.
func (w *fileWriter) finish() (DataFile, []byte, error) {
	if w.writer == nil {
		w.writer = w.layout.newWriter(&w.body)
	}
	_, err := w.writer.WriteRows(w.waiting)
	if err = errors.Join(err, w.writer.Close()); err != nil {
		return DataFile{}, nil, fmt.Errorf("end a Parquet file: %w", err)
	}
	for _, group := range w.writer.File().Metadata().RowGroups {
		for i := range group.Columns {
			w.stats[i].bytes += group.Columns[i].MetaData.TotalCompressedSize
		}
	}
	f := w.file
	f.Bytes = int64(w.body.Len())
	for _, partition := range slices.Sorted(maps.Keys(w.offsets)) {
		f.Offsets = append(f.Offsets, *w.offsets[partition])
	}
	return f, w.body.Bytes(), nil
}
