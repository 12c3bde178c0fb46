package iceberg

import (
	"context"
	"fmt"
	"slices"
)

// DataFile describes a Parquet file of a table.
type DataFile struct {
	Name  string
	Bytes int64
	Rows  int64
	Day   int32 // of all its rows, counted from 1970; or NoDay, or AnyDay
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
	values, nulls int64
	bytes         int64 // in the file; 0: unknown
	width         int   // of the bounds, in bytes; 0: there are none
	lower, upper  int64
}

// Position returns a text by which the files of a table sort from the oldest to the newest. It never changes.
func (f *DataFile) Position() string { return fmt.Sprintf("%019d %s", f.sequence, f.Name) }

// Errors returns how many rows have a kafka_error.
func (f *DataFile) Errors() int64 {
	if s := f.stats[errorID]; s != nil {
		return f.Rows - s.nulls
	}
	return 0
}

// Newest returns the latest kafka_timestamp in Unix milliseconds. ok is false if all are null.
func (f *DataFile) Newest() (millis int64, ok bool) {
	_, upper, ok := f.Bounds(timestampID)
	return upper / 1000, ok
}

// Bounds returns the lowest and the highest value in a column of whole numbers or times. ok is false if all values are null.
func (f *DataFile) Bounds(id int) (lower, upper int64, ok bool) {
	s := f.stats[id]
	if s == nil || s.width == 0 {
		return 0, 0, false
	}
	return s.lower, s.upper, true
}

// Has reports whether the file was written with a column, and whether it may have values there.
func (f *DataFile) Has(c *Column) (written, values bool) {
	if s := f.stats[c.ID]; s != nil && !c.Type.Nested() {
		return true, s.values > s.nulls
	}
	written = slices.ContainsFunc(c.Parts, func(part Column) bool { written, _ := f.Has(&part); return written })
	return written, written // the counts don't tell an empty list from null
}

// EachRow calls f with the rows of a data file, as a schema of its table has them. A row is valid until f returns.
func (p *Place) EachRow(ctx context.Context, file *DataFile, schema Schema, f func(*Row) error) error {
	body, err := p.getChecked(ctx, file.Name)
	if err != nil {
		return err
	}
	var rows int64
	err = eachRow(body, schema, func(r *Row) error {
		rows++
		return f(r)
	})
	if err == nil && rows != file.Rows {
		err = fmt.Errorf("it has %d rows, and its manifest says %d", rows, file.Rows)
	}
	if err != nil {
		return fmt.Errorf("read the rows of %s: %w", p.Prefix+file.Name, err)
	}
	return nil
}
