package avro

import "errors"

// Reader reads the numbers and bytes of a payload in turn, for a caller that knows their types. Bytes point into the payload.
type Reader struct{ d decoder }

// NewReader returns a reader at the start of a payload.
func NewReader(payload []byte) Reader { return Reader{decoder{in: payload}} }

// Long reads a whole number, a length, or the number of a branch or symbol.
func (r *Reader) Long() (int64, error) { return r.d.long() }

// Fixed reads n bytes.
func (r *Reader) Fixed(n int64) ([]byte, error) { return r.d.take(n) }

// Sized reads a string or bytes.
func (r *Reader) Sized() ([]byte, error) { return r.d.sized() }

// Block reads the number of items in the next block of an array or map. After the last block it is 0.
func (r *Reader) Block() (int64, error) {
	n, err := r.d.block()
	if n < 0 {
		return 0, errors.New("a block has too many items")
	}
	return n, err
}

// Left returns how many bytes haven't been read.
func (r *Reader) Left() int { return len(r.d.in) - r.d.at }
