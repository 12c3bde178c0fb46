package segment

import (
	"errors"
	"io"
)

// ReadFooter returns the header and the extents of a segment, without reading its records. Of an encrypted one, it returns
// only the header.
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
	if err != nil || h.Encrypted {
		return Footer{Header: h}, err
	}
	extents, _, position := in.tail(int64(first), h.Kind)
	return Footer{Header: h, Extents: extents, Position: position}, errors.Join(in.faults...)
}
