package segment

import (
	"encoding/binary"
	"fmt"
	"math"
)

// decoder reads the varint encodings of manifests and answers. After the first fault it keeps err and returns zeros,
// so callers check for errors only once, at the end.
type decoder struct {
	b   []byte
	err error
}

func (d *decoder) fail(what string) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s, %d bytes before the end", ErrManifest, what, len(d.b))
	}
	d.b = nil
}

// finish returns the first fault. Remaining bytes are one too.
func (d *decoder) finish() error {
	if d.err == nil && len(d.b) > 0 {
		d.fail("trailing bytes")
	}
	return d.err
}

// version reads the version of the encoding, which is at most latest.
func (d *decoder) version(latest byte) byte {
	v := d.byte()
	if d.err == nil && (v < encodingVersion || v > latest) {
		d.err = fmt.Errorf("%w: encoding version %d, this program reads 1 to %d", ErrManifest, v, latest)
		d.b = nil
	}
	return v
}

func (d *decoder) byte() byte {
	if b := d.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) take(n int) []byte {
	if n > len(d.b) {
		d.fail("truncated")
		return nil
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.fail("number")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) varint() int64 {
	v, n := binary.Varint(d.b)
	if n <= 0 {
		d.fail("number")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) uint32() uint32 {
	v := d.uvarint()
	if v > math.MaxUint32 {
		d.fail("number above 32 bits")
		return 0
	}
	return uint32(v)
}

// int32 reads a number from 0 to 2^31-1.
func (d *decoder) int32() int32 {
	v := d.uvarint()
	if v > math.MaxInt32 {
		d.fail("number above 31 bits")
		return 0
	}
	return int32(v)
}

// count reads the number of items that follow. It refuses more than limit, and more than the remaining bytes can
// contain.
func (d *decoder) count(limit, itemSize int) int {
	v := d.uvarint()
	if v > uint64(limit) || v > uint64(len(d.b)/itemSize) {
		d.fail("count")
		return 0
	}
	return int(v)
}
