package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/parquet-go/parquet-go"
)

// rowGroupBytes is the size of the values at which a row group ends. It goes by bytes, because records may have megabytes.
const rowGroupBytes = 64 << 20

// A batch goes to Parquet's writer at this many rows or bytes. Until then it should stay in the processor's cache.
const (
	batchRows  = 128
	batchBytes = 64 << 10
)

// usualBatchMemory is more than the values of a batch take if its rows are short.
const usualBatchMemory = 4 << 20

// fileWriter builds one data file in memory.
type fileWriter struct {
	file    DataFile
	layout  *layout
	body    bytes.Buffer
	writer  *parquet.GenericWriter[any] // nil: all rows wait
	waiting batch
	grouped int           // bytes of the values in the open row group
	stats   []columnStats // by leaf
	offsets map[int32]*Offsets
}

func newFileWriter(l *layout, day int32) *fileWriter {
	w := &fileWriter{file: DataFile{Day: day, stats: map[int]*columnStats{}}, layout: l, waiting: newBatch(l), offsets: map[int32]*Offsets{}}
	w.stats = make([]columnStats, len(l.leaves))
	for i, f := range l.leaves {
		w.file.stats[f.ID] = &w.stats[i]
	}
	return w
}

// write adds a row, and returns about how much memory that has taken.
func (w *fileWriter) write(r *Row) (size int, err error) {
	before := w.waiting.bytes + w.waiting.memory
	w.waiting.add(w.layout, r)
	size = w.waiting.bytes + w.waiting.memory - before
	w.file.Rows++
	o := w.offsets[r.Partition]
	if o == nil {
		o = &Offsets{Partition: r.Partition, First: r.Offset, Last: r.Offset}
		w.offsets[r.Partition] = o
	}
	o.First, o.Last, o.Rows = min(o.First, r.Offset), max(o.Last, r.Offset), o.Rows+1
	if w.writer == nil || (w.waiting.rows < batchRows && w.waiting.bytes < batchBytes) {
		return size, nil
	}
	if err := w.encode(); err != nil {
		return 0, fmt.Errorf("encode the rows up to offset %d of partition %d: %w", r.Offset, r.Partition, err)
	}
	if w.grouped < rowGroupBytes {
		return size, nil
	}
	w.grouped = 0
	return size, w.writer.Flush()
}

// encode passes the rows that wait to Parquet's writer, and adds them to the statistics.
func (w *fileWriter) encode() error {
	for i, column := range w.writer.ColumnWriters() {
		w.stats[i].count(w.waiting.leaves[i], w.layout.leaves[i].width)
		if err := writeValues(column, w.waiting.leaves[i]); err != nil {
			return err
		}
	}
	w.grouped += w.waiting.bytes
	w.waiting.reset()
	return nil
}

// writeValues passes few rows at once, because a page can end only between calls, and all rows of a file may have waited.
func writeValues(column *parquet.ColumnWriter, values []parquet.Value) error {
	for len(values) > 0 {
		n := min(len(values), batchRows)
		for n < len(values) && values[n].RepetitionLevel() > 0 {
			n++
		}
		if _, err := column.WriteRowValues(values[:n]); err != nil {
			return err
		}
		values = values[n:]
	}
	return nil
}

// count adds the values of a leaf, whose bounds have a width.
func (s *columnStats) count(values []parquet.Value, width int) {
	s.values += int64(len(values))
	for i := range values {
		switch v := &values[i]; {
		case v.IsNull():
			s.nulls++
		case width > 0:
			n := v.Int64()
			if width == 4 {
				n = int64(int32(n))
			}
			if s.width == 0 {
				s.width, s.lower, s.upper = width, n, n
			}
			s.lower, s.upper = min(s.lower, n), max(s.upper, n)
		}
	}
}

// size returns about how much memory the file takes. Like its other buffers, the batch of a file that is being encoded counts only as far
// as it is filled, unless long lists have grown it. Parquet's writer then keeps as much, until the file ends.
func (w *fileWriter) size() int64 {
	if w.writer == nil {
		return int64(w.waiting.bytes + w.waiting.memory)
	}
	return w.writer.Size() + int64(w.waiting.bytes+2*max(0, w.waiting.memory-usualBatchMemory))
}

// finish ends the file, and returns its content. It has no name yet.
func (w *fileWriter) finish() (DataFile, []byte, error) {
	if w.writer == nil {
		w.writer = w.layout.newWriter(&w.body)
	}
	err := w.encode()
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
