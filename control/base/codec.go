package base

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
)

// A snapshot is written in chunks. The reader uses no byte of a chunk before it has verified the
// checksum:
//
//	length   4 bytes, little endian; 0: the end
//	checksum 4 bytes, CRC-32C of all payload up to and including this chunk
//	payload  length bytes
//
// The payload is a sequence of values: unsigned and zigzag varints, and byte strings with their
// length in front. A value may span chunks.

const (
	chunkSize  = 64 << 10
	chunkBound = 2 * chunkSize
)

// ErrSnapshot is the error of an invalid snapshot.
var ErrSnapshot = errors.New("invalid snapshot")

// Encoder writes the values of a snapshot. Decoder has a method with the same name for each kind of value. After the first
// error, an Encoder writes nothing.
type Encoder struct {
	Version uint64 // of the snapshot

	w   io.Writer
	buf []byte
	crc uint32
	n   int64
	Err error
}

// NewEncoder returns an encoder for a version of the format.
func NewEncoder(w io.Writer, version uint64) *Encoder { return &Encoder{w: w, Version: version} }

func (e *Encoder) Uint(v uint64) {
	e.buf = binary.AppendUvarint(e.buf, v)
	if len(e.buf) >= chunkSize {
		e.flush()
	}
}

func (e *Encoder) Int(v int64) { e.Uint(uint64(v<<1) ^ uint64(v>>63)) }

func (e *Encoder) Bool(v bool) {
	if v {
		e.Uint(1)
	} else {
		e.Uint(0)
	}
}

func (e *Encoder) Raw(b []byte) {
	for len(b) > 0 {
		n := min(len(b), chunkSize)
		e.buf = append(e.buf, b[:n]...)
		b = b[n:]
		if len(e.buf) >= chunkSize {
			e.flush()
		}
	}
}

func (e *Encoder) Bytes(b []byte) {
	e.Uint(uint64(len(b)))
	e.Raw(b)
}

func (e *Encoder) String(v string) { e.Bytes([]byte(v)) }

func (e *Encoder) flush() {
	if len(e.buf) > 0 {
		e.chunk(e.buf)
		e.buf = e.buf[:0]
	}
}

// Close writes the remaining data and the end marker. It returns the size of the snapshot.
func (e *Encoder) Close() (int64, error) {
	e.flush()
	e.chunk(nil)
	return e.n, e.Err
}

func (e *Encoder) chunk(b []byte) {
	if e.Err != nil {
		return
	}
	e.crc = crc32.Update(e.crc, crc32.MakeTable(crc32.Castagnoli), b)
	var head [8]byte
	binary.LittleEndian.PutUint32(head[:4], uint32(len(b)))
	binary.LittleEndian.PutUint32(head[4:], e.crc)
	for _, part := range [][]byte{head[:], b} {
		n, err := e.w.Write(part)
		e.n += int64(n)
		if err != nil {
			e.Err = fmt.Errorf("write snapshot: %w", err)
			return
		}
	}
}

// Decoder reads the values of a snapshot. The argument what names a value in errors. After the first error, a Decoder reads zeros.
type Decoder struct {
	r     io.Reader
	store []byte // memory of the chunk
	buf   []byte // unread part of the chunk
	crc   uint32
	ended bool
	Err   error

	Version uint64 // of the snapshot
}

// NewDecoder returns a decoder. The caller reads the version and sets it.
func NewDecoder(r io.Reader) *Decoder { return &Decoder{r: r} }

// Fail marks the snapshot as invalid. The first reason stays.
func (d *Decoder) Fail(format string, args ...any) {
	if d.Err == nil {
		d.Err = fmt.Errorf("%w: %s", ErrSnapshot, fmt.Sprintf(format, args...))
	}
}

func (d *Decoder) next() bool {
	if d.Err != nil || d.ended {
		return false
	}
	var head [8]byte
	if _, err := io.ReadFull(d.r, head[:]); err != nil {
		d.Fail("read chunk: %v", err)
		return false
	}
	n := binary.LittleEndian.Uint32(head[:4])
	if n > chunkBound {
		d.Fail("chunk of %d bytes, at most %d", n, chunkBound)
		return false
	}
	if cap(d.store) < int(n) {
		d.store = make([]byte, chunkBound)
	}
	d.buf = d.store[:n]
	if _, err := io.ReadFull(d.r, d.buf); err != nil {
		d.Fail("read chunk: %v", err)
		return false
	}
	d.crc = crc32.Update(d.crc, crc32.MakeTable(crc32.Castagnoli), d.buf)
	if d.crc != binary.LittleEndian.Uint32(head[4:]) {
		d.Fail("checksum mismatch")
		return false
	}
	d.ended = n == 0
	return !d.ended
}

// ReadByte implements io.ByteReader.
func (d *Decoder) ReadByte() (byte, error) {
	for len(d.buf) == 0 {
		if !d.next() {
			d.Fail("ends early")
			return 0, d.Err
		}
	}
	b := d.buf[0]
	d.buf = d.buf[1:]
	return b, nil
}

func (d *Decoder) Uint() uint64 {
	if d.Err != nil {
		return 0
	}
	if v, n := binary.Uvarint(d.buf); n > 0 {
		d.buf = d.buf[n:]
		return v
	}
	v, err := binary.ReadUvarint(d)
	if err != nil {
		d.Fail("number: %v", err)
	}
	return v
}

func (d *Decoder) Int() int64 {
	v := d.Uint()
	return int64(v>>1) ^ -int64(v&1)
}

func (d *Decoder) Bool() bool { return d.UpTo(1, "flag") == 1 }

// UpTo reads a number that is at most bound.
func (d *Decoder) UpTo(bound uint64, what string) uint64 {
	v := d.Uint()
	if v > bound {
		d.Fail("%s %d, at most %d", what, v, bound)
		return 0
	}
	return v
}

func (d *Decoder) Uint32(what string) uint32 { return uint32(d.UpTo(math.MaxUint32, what)) }

func (d *Decoder) Int32(what string) int32 {
	v := d.Int()
	if v < math.MinInt32 || v > math.MaxInt32 {
		d.Fail("%s %d", what, v)
		return 0
	}
	return int32(v)
}

func (d *Decoder) Int16(what string) int16 {
	v := d.Int32(what)
	if v < math.MinInt16 || v > math.MaxInt16 {
		d.Fail("%s %d", what, v)
		return 0
	}
	return int16(v)
}

// Count reads the number of elements that follow. Callers must not allocate memory for that many.
func (d *Decoder) Count(what string) int { return int(d.UpTo(MaxCount, what)) }

func (d *Decoder) Raw(b []byte) {
	for len(b) > 0 && d.Err == nil {
		if len(d.buf) == 0 && !d.next() {
			d.Fail("ends early")
			return
		}
		n := copy(b, d.buf)
		b, d.buf = b[n:], d.buf[n:]
	}
}

// Bytes reads a byte string. It allocates memory only for data that arrives, not for the claimed length.
func (d *Decoder) Bytes(what string) []byte {
	n := int(d.UpTo(maxBytes, what))
	var out []byte
	for len(out) < n && d.Err == nil {
		part := make([]byte, min(n-len(out), chunkSize))
		d.Raw(part)
		out = append(out, part...)
	}
	return out
}

func (d *Decoder) String(what string) string { return string(d.Bytes(what)) }

// Finish checks that nothing follows.
func (d *Decoder) Finish() error {
	if d.Err == nil && len(d.buf) > 0 {
		d.Fail("bytes follow the end")
	}
	if d.Err == nil && !d.ended && d.next() {
		d.Fail("chunks follow the end")
	}
	return d.Err
}

func (e *Encoder) Strings(v []string) {
	e.Uint(uint64(len(v)))
	for _, x := range v {
		e.String(x)
	}
}

func (d *Decoder) Strings(what string) (out []string) {
	for range d.Count(what) {
		out = append(out, d.String(what))
		if d.Err != nil {
			return nil
		}
	}
	return out
}

// Texts reads a list of exactly len(into) strings.
func (d *Decoder) Texts(what string, into ...*string) {
	if n := d.Uint(); d.Err == nil && n != uint64(len(into)) {
		d.Fail("%s of %d texts, not %d", what, n, len(into))
	}
	for _, v := range into {
		*v = d.String(what)
	}
}

func (e *Encoder) Ints(v []int64) {
	e.Uint(uint64(len(v)))
	for _, n := range v {
		e.Int(n)
	}
}

func (d *Decoder) Ints(bound uint64, what string) []int64 {
	v := make([]int64, d.UpTo(bound, what))
	for i := range v {
		v[i] = d.Int()
	}
	return v
}
