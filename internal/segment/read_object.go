package segment

import (
	"errors"
	"fmt"
	"io"

	"github.com/isthmusdata/isthmus/internal/record"
)

// ReadFooter returns the header and the extents of a segment, without reading its records.
func ReadFooter(r io.ReaderAt, size int64) (Footer, error) {
	in := &inspector{r: r, size: size, out: printer{io.Discard}, buf: make([]byte, 64<<10)}
	if size < minSize || size > MaxSize {
		return Footer{}, corrupt("%d bytes; a segment has %d to %d", size, minSize, int64(MaxSize))
	}
	head, err := in.read(0, min(size, headerMax))
	if err != nil {
		return Footer{}, err
	}
	h, first, err := ParseHeader(head)
	if err != nil {
		return Footer{}, err
	}
	extents, _, position := in.tail(int64(first), h.Kind)
	return Footer{Header: h, Extents: extents, Position: position}, errors.Join(in.faults...)
}

// ReadManifest rebuilds the manifest of an uncompacted segment from its batches, with a row for each. It reads and checks
// the whole segment. It leaves out the batches of mirrors, because only their commit said where they belong.
func ReadManifest(r io.ReaderAt, size int64) (Manifest, error) {
	in := &inspector{r: r, size: size, out: printer{io.Discard}, buf: make([]byte, 64<<10)}
	if size < minSize || size > MaxSize {
		return Manifest{}, corrupt("%d bytes; a segment has %d to %d", size, minSize, int64(MaxSize))
	}
	m := Manifest{Size: uint32(size)}
	first, kind := in.header()
	if kind != KindLevel0 {
		in.fault(fmt.Errorf("a compacted segment has no manifest"))
	}
	extents, _, _ := in.tail(first, kind)
	for _, e := range extents {
		in.batches(int64(e.Position), int64(e.Position)+int64(e.Length), kind, func(at int64, b record.Batch, _ uint32) {
			if b.Mirrored() {
				return
			}
			r := Row{
				Partition: e.Partition, Position: uint32(at), Length: uint32(b.Length()), Records: uint32(b.NumRecords()),
				MaxTimestamp: b.MaxTimestamp(), Producer: ProducerOf(b),
			}
			if b.IsTransactional() {
				r.Transaction = EpochTransaction // the segment doesn't record its client's protocol version
			}
			m.Rows = append(m.Rows, r)
		})
	}
	return m, errors.Join(in.faults...)
}
