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
	*values = append(*values, v.Value)
	added := fieldsOf(&(*values)[len(*values)-1])
	added.repetition, added.definition = uint8(at.repetition), uint8(f.defined)
	switch b.bytes += 4; {
	case v.Value.IsNull():
		added.definition = uint8(at.definition)
	case v.Kind() == parquet.ByteArray || v.Kind() == parquet.FixedLenByteArray:
		kept := b.content.Take(int(added.size))
		b.bytes += copy(kept, v.ByteArray())
		added.content = unsafe.SliceData(kept)
	}
}

// valueFields are those of a parquet.Value, which a test checks. Its method Level returns a changed copy, and those copies would take a
// tenth of a table's CPU time. The writer of a column needs no number of a column.
type valueFields struct {
	content                *byte
	size                   uint64
	_                      int8
	definition, repetition uint8
}

func fieldsOf(v *parquet.Value) *valueFields { return (*valueFields)(unsafe.Pointer(v)) }

// reset empties the batch.
func (b *batch) reset() {
	for i, values := range b.leaves {
		clear(values) // they may point to megabytes
		b.leaves[i] = values[:0]
	}
	b.content.Reset()
	b.rows, b.bytes = 0, 0
}
