package record

import (
	"encoding/binary"
	"math"
)

// Content is what a Writer stores of a record, beside its offset and timestamp. A nil Key or Value is Kafka's null.
type Content struct {
	Key, Value []byte
	Headers    []Header
}

// Header is a header of a record.
type Header struct{ Key, Value []byte }

// Writer builds a batch for a mirror from records of several others. Of those it takes only the codec and the type of timestamps, so
// nothing in the result tells of records that were left out. The zero value is ready, and Take makes it so again.
type Writer struct {
	records, one   []byte
	count          int
	attributes     int16
	base, last     int64 // offsets
	first, highest int64 // timestamps
}

// Len returns the bytes of the records before compression.
func (w *Writer) Len() int { return len(w.records) }

func keptAttributes(b Batch) int16 { return b.Attributes() & (codecMask | appendTimeBit) }

// Fits reports whether a record of from can follow those that were added.
func (w *Writer) Fits(from Batch, r Record) bool {
	return w.count == 0 || (keptAttributes(from) == w.attributes && from.BaseOffset()+int64(r.OffsetDelta)-w.base < math.MaxInt32 &&
		(!from.LogAppendTime() || r.Timestamp == w.first))
}

// Add adds a record of from with other content. It must fit.
func (w *Writer) Add(from Batch, r Record, c *Content) {
	w.last = from.BaseOffset() + int64(r.OffsetDelta)
	if w.count++; w.count == 1 {
		w.attributes, w.base, w.first, w.highest = keptAttributes(from), w.last, r.Timestamp, -1
	}
	w.highest = max(w.highest, r.Timestamp)
	one := binary.AppendVarint(binary.AppendVarint(append(w.one[:0], 0), r.Timestamp-w.first), w.last-w.base)
	one = binary.AppendVarint(appendNullable(appendNullable(one, c.Key), c.Value), int64(len(c.Headers)))
	for _, h := range c.Headers {
		one = appendNullable(appendNullable(one, h.Key), h.Value)
	}
	w.one, w.records = one, appendNullable(w.records, one)
}

func appendNullable(out, b []byte) []byte {
	if b == nil {
		return binary.AppendVarint(out, -1)
	}
	return append(binary.AppendVarint(out, int64(len(b))), b...)
}

// Take returns the batch as Detach would, and the offset of its first record. It ends at its last record. Without records, it is nil.
func (w *Writer) Take() (b Batch, base int64, err error) {
	if w.count == 0 {
		return nil, 0, nil
	}
	var header [HeaderSize]byte
	header[atMagic] = Magic
	binary.BigEndian.PutUint16(header[atAttributes:], uint16(w.attributes))
	binary.BigEndian.PutUint32(header[atLastDelta:], uint32(w.last-w.base))
	binary.BigEndian.PutUint64(header[atFirstTimestamp:], uint64(w.first))
	binary.BigEndian.PutUint64(header[atMaxTimestamp:], uint64(w.highest))
	b, err = rebuild(header[:], w.records, w.count, w.highest)
	if cap(w.records) > 1<<20 { // an agent has a Writer for each mirror, and counts only Len
		w.records, w.one = nil, nil
	}
	if w.records, w.count = w.records[:0], 0; err != nil {
		return nil, 0, err
	}
	return Detach(b), w.base, nil // the copy has no spare capacity
}
