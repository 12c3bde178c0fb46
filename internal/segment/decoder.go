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
	at  int // of the next byte. Unlike a shorter slice, it needs no write barrier
	err error
}

func (d *decoder) left() int { return len(d.b) - d.at }

func (d *decoder) fail(what string) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s, %d bytes before the end", ErrManifest, what, d.left())
	}
	d.at = len(d.b)
}

// finish returns the first fault. Remaining bytes are one too.
func (d *decoder) finish() error {
	if d.err == nil && d.left() > 0 {
		d.fail("trailing bytes")
	}
	return d.err
}

// version reads the version of the encoding, which is at most latest.
func (d *decoder) version(latest byte) byte {
	v := d.byte()
	if d.err == nil && (v < encodingVersion || v > latest) {
		d.err = fmt.Errorf("%w: encoding version %d, this program reads 1 to %d", ErrManifest, v, latest)
		d.at = len(d.b)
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
	if n > d.left() {
		d.fail("truncated")
		return nil
	}
	d.at += n
	return d.b[d.at-n : d.at]
}

func (d *decoder) uvarint() uint64 {
	if d.at < len(d.b) && d.b[d.at] < 0x80 {
		d.at++
		return uint64(d.b[d.at-1])
	}
	v, n := binary.Uvarint(d.b[d.at:])
	if n <= 0 {
		d.fail("number")
		return 0
	}
	d.at += n
	return v
}

func (d *decoder) varint() int64 {
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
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
	if v > uint64(limit) || v > uint64(d.left()/itemSize) {
		d.fail("count")
		return 0
	}
	return int(v)
}
