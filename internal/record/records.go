package record

import (
	"encoding/binary"
	"fmt"
	"iter"
)

// Record is one record of a batch. Its slices point into the decompressed batch. A nil Key or Value is Kafka's null.
type Record struct {
	OffsetDelta int32
	Timestamp   int64 // Unix milliseconds; with LogAppendTime, the batch's
	Key, Value  []byte
	Headers     int // their number
	headers     []byte
}

// Records decompresses b, to at most maxInflated bytes, and yields its records in order. It ends after an error. Bytes
// after the last record are an error, and so are fewer records than the header says.
func Records(b Batch, maxInflated int) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		body, err := Inflate(b, maxInflated)
		if err != nil {
			yield(Record{}, err)
			return
		}
		for i := range b.NumRecords() {
			var r Record
			if size := r.readPlain(b, body); size > 0 {
				body = body[size:]
			} else if r, body, err = next(b, body); err != nil {
				yield(Record{}, fmt.Errorf("record %d of %d: %w", i, b.NumRecords(), err))
				return
			}
			if !yield(r, nil) {
				return
			}
		}
		if len(body) > 0 {
			yield(Record{}, fmt.Errorf("%w: %d bytes after the last record", ErrCorrupt, len(body)))
		}
	}
}

// readPlain is a fast path for next, for a valid record with short numbers and no headers. It returns the record's size, or 0 if
// next must read it.
func (r *Record) readPlain(b Batch, body []byte) (size int) {
	const beforeKey, afterKey = 13, 3 // the most bytes that short looks at
	if len(body) < beforeKey {
		return 0
	}
	length, at := short(body, 0)
	end := at + int(length)
	timestamp, at := short(body, at+1)
	delta, at := short(body, at)
	key, keyAt := short(body, at)
	keyEnd := keyAt + int(max(key, 0))
	if keyEnd > len(body)-afterKey {
		return 0
	}
	value, valueAt := short(body, keyEnd)
	valueEnd := valueAt + int(max(value, 0))
	if valueEnd != end-1 || end > len(body) || body[valueEnd] != 0 || min(key, value) < -1 || max(length, timestamp, delta) == notShort {
		return 0
	}
	r.OffsetDelta, r.Timestamp, r.headers = int32(delta), b.FirstTimestamp()+timestamp, body[end:end:end]
	if b.LogAppendTime() {
		r.Timestamp = b.MaxTimestamp()
	}
	if key >= 0 {
		r.Key = body[keyAt:keyEnd:keyEnd]
	}
	if value >= 0 {
		r.Value = body[valueAt:valueEnd:valueEnd]
	}
	return end
}

// next reads one record of b from the front of body.
func next(b Batch, body []byte) (Record, []byte, error) {
	c := cursor{b: body}
	one := c.take(c.varint())
	if c.bad {
		return Record{}, nil, fmt.Errorf("%w: record length", ErrCorrupt)
	}
	r, err := parse(b, one)
	return r, c.b, err
}

// parse reads a record of b without its length.
func parse(b Batch, one []byte) (Record, error) {
	c := cursor{b: one}
	c.take(1) // attributes: unused by Kafka
	r := Record{Timestamp: b.FirstTimestamp() + c.varint()}
	delta := c.varint()
	r.OffsetDelta = int32(delta)
	r.Key, r.Value = c.bytes(), c.bytes()
	n := c.varint()
	r.headers = c.b
	// A header takes at least two bytes. So if the count is too high, stop before reading the first.
	if n < 0 || n > int64(len(c.b)) {
		c.bad = true
	}
	for i := int64(0); i < n && !c.bad; i++ {
		if key := c.bytes(); key == nil {
			c.bad = true // unlike a value, a header's key can't be null
		}
		c.bytes()
	}
	r.Headers = int(n)
	if c.bad || len(c.b) > 0 || int64(r.OffsetDelta) != delta {
		return Record{}, fmt.Errorf("%w: record fields", ErrCorrupt)
	}
	if b.LogAppendTime() {
		r.Timestamp = b.MaxTimestamp()
	}
	return r, nil
}

// cursor reads Kafka's varints and byte strings. After the first error, bad is set and it reads nothing more.
type cursor struct {
	b   []byte
	bad bool
}

func (c *cursor) varint() int64 {
	v, n := binary.Varint(c.b)
	if n <= 0 {
		c.bad, c.b = true, nil
		return 0
	}
	c.b = c.b[n:]
	return v
}

func (c *cursor) take(n int64) []byte {
	if n < 0 || n > int64(len(c.b)) {
		c.bad, c.b = true, nil
		return nil
	}
	b := c.b[:n:n]
	c.b = c.b[n:]
	return b
}

// bytes reads a byte string. Length -1 means null.
func (c *cursor) bytes() []byte {
	n := c.varint()
	if n == -1 || c.bad {
		return nil
	}
	return c.take(n)
}
