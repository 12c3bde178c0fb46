package iceberg

import (
	"context"
	"slices"
)

// MaxFileBytes is the largest size that NewWriter accepts. With one more row, such a file can still be read with one request.
const MaxFileBytes = 96 << 20

// maxDays is for how many days a Writer makes files of their own. Producers choose timestamps, so without a limit each record could
// make a file. Rows of further days share files without a partition.
const maxDays = 8

// Writer turns rows into data files, and stores them. They belong to a table only after a commit.
type Writer struct {
	place     *Place
	layout    *layout
	fileBytes int64
	days      []int32
	open      []*fileWriter
	stored    []DataFile
}

// NewWriter returns a writer that holds about fileBytes in memory, in all its open files together, and so makes files of at most about
// that size.
func NewWriter(p *Place, schema Schema, fileBytes int64) (*Writer, error) {
	if err := schema.follows(nil); err != nil {
		return nil, err
	}
	return &Writer{place: p, layout: newLayout(slices.Clone(schema)), fileBytes: min(fileBytes, MaxFileBytes)}, nil
}

// Evolve lets further rows have a later schema. It stores the open files, so call it seldom.
func (w *Writer) Evolve(ctx context.Context, schema Schema) error {
	if err := schema.follows(w.layout.columns); err != nil {
		return err
	}
	w.layout = newLayout(slices.Clone(schema))
	_, err := w.Flush(ctx)
	return err
}

// Write adds a row, and keeps nothing of its memory. Its fields must have the types of the schema.
func (w *Writer) Write(ctx context.Context, r *Row) error {
	file := w.fileFor(r)
	grouped := file.grouped
	if err := file.write(r); err != nil {
		return err
	}
	if file.grouped>>sizeStep == grouped>>sizeStep && file.file.Rows > 1 {
		return nil
	}
	var total, most int64
	largest := 0
	for i, f := range w.open {
		size := f.writer.Size()
		if total += size; size > most {
			largest, most = i, size
		}
	}
	if total < w.fileBytes {
		return nil
	}
	return w.store(ctx, largest)
}

// sizeStep says how often Write adds up the sizes of all columns: whenever a file has got another 2^sizeStep bytes of values.
const sizeStep = 16

func (w *Writer) fileFor(r *Row) *fileWriter {
	day, dated := r.day()
	if dated && !slices.Contains(w.days, day) {
		if len(w.days) < maxDays {
			w.days = append(w.days, day)
		} else {
			day, dated = 0, false
		}
	}
	for _, f := range w.open {
		if f.file.Day == day && f.file.AnyDay != dated {
			return f
		}
	}
	w.open = append(w.open, newFileWriter(w.layout, day, dated))
	return w.open[len(w.open)-1]
}

func (w *Writer) store(ctx context.Context, i int) error {
	file, err := w.open[i].store(ctx, w.place)
	if err != nil {
		return err
	}
	w.open, w.stored = slices.Delete(w.open, i, i+1), append(w.stored, file)
	return nil
}

// Flush stores the open files, and returns all files that the writer has stored. After any error, the writer can't be used.
func (w *Writer) Flush(ctx context.Context) ([]DataFile, error) {
	for len(w.open) > 0 {
		if err := w.store(ctx, 0); err != nil {
			return nil, err
		}
	}
	return w.stored, nil
}
