package iceberg

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
)

// rowByRow is the simple way: it appends what a value has for a leaf to a whole row.
func rowByRow(out parquet.Row, f *leaf, v *Value, path []step, at levels) parquet.Row {
	switch {
	case v.IsNull():
		return append(out, parquet.Value{}.Level(at.repetition, at.definition, f.index))
	case len(path) == 0:
		return append(out, v.Level(at.repetition, f.defined, f.index))
	}
	s := path[0]
	if at.definition++; s.stride == 0 || len(v.Parts) == 0 {
		return rowByRow(out, f, part(v.Parts, s.at), path[1:], at)
	}
	at.definition, at.lists = at.definition+1, at.lists+1
	for i := s.at; i < len(v.Parts); i += s.stride {
		out = rowByRow(out, f, &v.Parts[i], path[1:], at)
		at.repetition = at.lists
	}
	return out
}

// scratchValue returns a value whose bytes are in scratch.
func scratchValue(rng *rand.Rand, c *Column, scratch []byte, nullable bool) (v Value) {
	switch n := rng.Int64() - rng.Int64(); {
	case nullable && rng.IntN(4) == 0:
	case c.Type == Int:
		v.Value = parquet.Int32Value(int32(n))
	case c.Type == Long:
		v.Value = parquet.Int64Value(n)
	case c.Type == Boolean:
		v.Value = parquet.BooleanValue(n > 0)
	case c.Type == String:
		v = Bytes(scratch[:rng.IntN(4)])
	case !c.Type.Nested():
		v.Value = parquet.FixedLenByteArrayValue(scratch[:decimalBytes(20)])
	default:
		v.Parts = []Value{}
		parts := len(c.Parts)
		if c.Type != Struct {
			parts *= rng.IntN(4)
		}
		for i := range parts {
			v.Parts = append(v.Parts, scratchValue(rng, &c.Parts[i%len(c.Parts)], scratch, c.Type != Map || i%2 == 1))
		}
	}
	return v
}

// The files are so small that each column has one page, however its values arrive.
func TestBatchesGiveTheSameFileAsSingleRows(t *testing.T) {
	columns := Schema{
		{ID: 20, Name: "n", Type: Int}, {ID: 21, Name: "on", Type: Boolean}, {ID: 22, Name: "sum", Type: Decimal(20, 2)},
		{ID: 23, Name: "lines", Type: List, Parts: Schema{{ID: 24, Type: Struct, Parts: Schema{
			{ID: 25, Name: "sku", Type: String},
			{ID: 26, Name: "by", Type: Map, Parts: Schema{{ID: 27, Type: String}, {ID: 28, Type: List, Parts: Schema{{ID: 29, Type: Long}}}}},
		}}}},
	}
	l, err := newLayout(columns)
	if err != nil {
		t.Fatal(err)
	}
	for _, rows := range []int{1, batchRows, batchRows + 1, 1000} {
		for _, waits := range []bool{false, true} {
			rng, w, scratch := rand.New(rand.NewPCG(1, 2)), newFileWriter(l, 0), []byte(nil)
			if !waits {
				w.writer = l.newWriter(&w.body)
			}
			var want bytes.Buffer
			simple := l.newWriter(&want)
			for i := range rows {
				scratch = fmt.Appendf(scratch[:0], "%x-scratch", i) // the writer may keep nothing of a row
				r := &Row{Offset: int64(i), Key: scratch, Headers: []Header{{"a", scratch}, {"b", nil}}[:i%3], Fields: scratchValue(rng, &Column{Type: Struct, Parts: columns}, scratch, false).Parts}
				if _, err := w.write(r); err != nil {
					t.Fatal(err)
				}
				var row parquet.Row
				for k, f := range l.leaves {
					row = rowByRow(row, &l.leaves[k], &slices.Concat(l.record[:], r.Fields)[f.top], f.path, levels{})
				}
				if _, err := simple.WriteRows([]parquet.Row{row}); err != nil {
					t.Fatal(err)
				}
			}
			file, got, err := w.finish()
			if err != nil || simple.Close() != nil || !bytes.Equal(got, want.Bytes()) {
				t.Fatalf("%d rows, waiting: %t: the files differ, %v", rows, waits, err)
			}
			for i, chunk := range simple.File().RowGroups()[0].ColumnChunks() {
				footer := simple.File().Metadata().RowGroups[0].Columns[i].MetaData
				stats := columnStats{values: footer.NumValues, nulls: footer.Statistics.NullCount, bytes: footer.TotalCompressedSize}
				if kind := chunk.Type().Kind(); len(footer.Statistics.MinValue) > 0 && (kind == parquet.Int32 || kind == parquet.Int64) {
					bound := func(b []byte) int64 { return Value{Value: kind.Value(b)}.Unscaled().Int64() }
					stats.width, stats.lower, stats.upper = len(footer.Statistics.MinValue), bound(footer.Statistics.MinValue), bound(footer.Statistics.MaxValue)
				}
				if got := *file.stats[l.leaves[i].ID]; got != stats {
					t.Errorf("%d rows, waiting: %t: column %d has %+v, and the footer %+v", rows, waits, l.leaves[i].ID, got, stats)
				}
			}
		}
	}
}

// Such lists compress to almost nothing, so only their buffers can end the file.
func TestTheBuffersOfLongListsCount(t *testing.T) {
	const lists, items = 8, 100_000
	var columns Schema
	for i := range lists {
		columns = append(columns, Column{ID: 20 + 2*i, Name: fmt.Sprint("list", i), Type: List, Parts: Schema{{ID: 21 + 2*i, Type: Long}}})
	}
	l, err := newLayout(columns)
	if err != nil {
		t.Fatal(err)
	}
	w := newFileWriter(l, 0)
	w.writer = l.newWriter(&w.body)
	for i := range lists {
		r := &Row{Offset: int64(i), Fields: make([]Value, lists)}
		r.Fields[i].Parts = make([]Value, items)
		if _, err := w.write(r); err != nil {
			t.Fatal(err)
		}
	}
	if held := int64(lists * items * valueSize); w.size() < held {
		t.Errorf("the file counts as %d bytes, and holds %d", w.size(), held)
	}
}
