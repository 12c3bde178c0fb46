package iceberg

import (
	"context"
	"slices"
)

// MaxFileBytes is the largest size that NewWriter accepts. With one more row, such a file can still be read with one request.
const MaxFileBytes = 96 << 20

// Producers choose timestamps, so without limits each record could make a file. Rows for which a Writer may open no file of their day
// share files without a partition.
const (
	// maxEncoding is for how many days a Writer encodes rows as they come. Each such file has buffers for all columns.
	maxEncoding = 8
	// maxWaiting is how many files a Writer makes for further days. Their rows wait in memory until the file is stored.
	maxWaiting = 1000
	// manyFiles is the size of a table from which a Writer makes no such files.
	manyFiles = 20_000
)

// Writer turns rows into data files, and uploads them. They belong to a table only after a commit, which waits until they are stored.
type Writer struct {
	place     *Place
	layout    *layout
	fileBytes int64
	spare     int // how many more files may wait
	unchecked int // bytes of values since the sizes were last added up
	open      []*fileWriter
	stored    []DataFile
}

// Crowded reports whether the table has so many files that rows of many days must share files.
func (t *Table) Crowded() bool { return t.totals.Files >= manyFiles }

// NewWriter returns a writer that holds about fileBytes in memory, in all its open files together, and so makes files of at most about
// that size.
func (t *Table) NewWriter(schema Schema, fileBytes int64) (w *Writer, err error) {
	if err := schema.follows(t.schema); err != nil {
		return nil, err
	}
	w = &Writer{place: t.place, fileBytes: min(fileBytes, MaxFileBytes)}
	if !t.Crowded() {
		w.spare = maxWaiting
	}
	w.layout, err = newLayout(schema)
	return w, err
}

// Hurry makes the writer store few files: rows of further days share files, as in a crowded table.
func (w *Writer) Hurry() { w.spare = 0 }

// Evolve lets further rows have a later schema. It stores the open files, so call it seldom.
func (w *Writer) Evolve(ctx context.Context, schema Schema) (err error) {
	if err := schema.follows(w.layout.columns); err != nil {
		return err
	}
	if w.layout, err = newLayout(schema); err != nil {
		return err
	}
	_, err = w.Flush(ctx)
	return err
}

// checkEvery is after how many bytes of values Write adds up the sizes of all columns.
const checkEvery = 64 << 10

// Write adds a row, and keeps nothing of its memory. Its fields must have the types of the schema.
func (w *Writer) Write(ctx context.Context, r *Row) error {
	size, err := w.fileFor(r.day()).write(r)
	if w.unchecked += size; err != nil || w.unchecked < checkEvery {
		return err
	}
	w.unchecked = 0
	for {
		var total, most int64
		largest := 0
		for i, f := range w.open {
			size := f.size()
			if total += size; size > most {
				largest, most = i, size
			}
		}
		if total < w.fileBytes {
			return nil
		}
		if err := w.store(ctx, largest); err != nil {
			return err
		}
	}
}

func (w *Writer) fileFor(day int32) *fileWriter {
	encoding := 0
	for _, f := range w.open {
		if f.file.Day == day {
			return f
		}
		if f.writer != nil && f.file.Day != AnyDay {
			encoding++
		}
	}
	wait := encoding >= maxEncoding && day != AnyDay
	if wait && w.spare == 0 {
		return w.fileFor(AnyDay)
	}
	f := newFileWriter(w.layout, day)
	if w.open = append(w.open, f); wait {
		w.spare--
	} else {
		f.writer = w.layout.newWriter(&f.body)
	}
	return f
}

func (w *Writer) store(ctx context.Context, i int) error {
	file, body, err := w.open[i].finish()
	if err != nil {
		return err
	}
	if file.Name, err = w.place.putChecked(ctx, "data/"+w.place.NewID(), ".parquet", body); err != nil {
		return err
	}
	w.open, w.stored = slices.Delete(w.open, i, i+1), append(w.stored, file)
	return nil
}

// Flush ends the open files, and returns all files of the writer. After any error, the writer can't be used.
func (w *Writer) Flush(ctx context.Context) ([]DataFile, error) {
	for len(w.open) > 0 {
		if err := w.store(ctx, 0); err != nil {
			return nil, err
		}
	}
	return w.stored, nil
}
