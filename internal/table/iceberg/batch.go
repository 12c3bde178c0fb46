package iceberg

import (
	"slices"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/table/arena"
)

// batch collects the values of some rows by their leaves, because Parquet's writer takes many values at little more cost than one.
type batch struct {
	leaves  [][]parquet.Value
	content arena.Arena[byte] // of strings, bytes and long decimals
	rows    int
	bytes   int // that the values take in a file before compression, about
	memory  int // of leaves, with the room for further values
}

const valueSize = int(unsafe.Sizeof(parquet.Value{}))

func newBatch(l *layout) batch {
	return batch{leaves: make([][]parquet.Value, len(l.leaves)), memory: len(l.leaves) * int(unsafe.Sizeof(parquet.Row{}))}
}

// add copies the values of a row.
func (b *batch) add(l *layout, r *Row) {
	l.setRecord(r)
	for i := range l.leaves {
		if f := &l.leaves[i]; f.top < len(l.record) {
			b.addValue(f, &l.record[f.top], f.path, levels{})
		} else {
			b.addValue(f, part(r.Fields, f.top-len(l.record)), f.path, levels{})
		}
	}
	b.rows++
}

// levels are Parquet's repetition and definition level of a value, and the number of lists and maps around the value.
type levels struct{ repetition, definition, lists int }

// addValue adds what a value has for a leaf, which is at the end of the path.
func (b *batch) addValue(f *leaf, v *Value, path []step, at levels) {
	for ; len(path) > 0 && v.Parts != nil; path = path[1:] {
		s := path[0]
		if at.definition++; s.stride == 0 || len(v.Parts) == 0 {
			v = part(v.Parts, s.at)
			continue
		}
		at.definition, at.lists = at.definition+1, at.lists+1
		for i := s.at; i < len(v.Parts); i += s.stride {
			b.addValue(f, &v.Parts[i], path[1:], at)
			at.repetition = at.lists
		}
		return
	}
	values := &b.leaves[f.index]
	if room := cap(*values); len(*values) == room {
		*values = slices.Grow(*values, 1)
		b.memory += (cap(*values) - room) * valueSize
	}
	b.bytes += 4
	if v.Value.IsNull() {
		*values = append(*values, parquet.Value{}.Level(at.repetition, at.definition, f.index))
		return
	}
	kind := v.Kind()
	if kind != parquet.ByteArray && kind != parquet.FixedLenByteArray {
		*values = append(*values, v.Level(at.repetition, f.defined, f.index))
		return
	}
	kept := b.content.Take(len(v.ByteArray()))
	if b.bytes += copy(kept, v.ByteArray()); kind == parquet.ByteArray {
		*values = append(*values, parquet.ByteArrayValue(kept).Level(at.repetition, f.defined, f.index))
	} else {
		*values = append(*values, parquet.FixedLenByteArrayValue(kept).Level(at.repetition, f.defined, f.index))
	}
}

// reset empties the batch.
func (b *batch) reset() {
	for i, values := range b.leaves {
		clear(values) // they may point to megabytes
		b.leaves[i] = values[:0]
	}
	b.content.Reset()
	b.rows, b.bytes = 0, 0
}
