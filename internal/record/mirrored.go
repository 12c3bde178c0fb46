package record

import (
	"encoding/binary"
	"fmt"
	"math"
)

// mirroredEpoch is the stored leader epoch of a batch that a mirror has copied. Consumers get the real one.
const mirroredEpoch = 0xff4d4952

// Mirrored reports whether a batch of a segment without offsets comes from Detach.
func (b Batch) Mirrored() bool { return uint32(b.Epoch()) == mirroredEpoch }

// Detach returns a copy of b for a mirror, without its offset, leader epoch, producer and transaction. The caller has checked the CRC.
func Detach(b Batch) Batch {
	out := append(Batch(nil), b...)
	binary.BigEndian.PutUint64(out, 0)
	binary.BigEndian.PutUint32(out[atEpoch:], mirroredEpoch)
	binary.BigEndian.PutUint16(out[atAttributes:], uint16(b.Attributes()&^transactionalBit))
	for i := atProducerID; i < atNumRecords; i++ {
		out[i] = 0xff // id, epoch and sequence are all -1
	}
	SetCRC(out)
	return out
}

// SetLastOffsetDelta sets where b ends, in place and with a new CRC. That must not be before its last record.
func SetLastOffsetDelta(b Batch, delta int32) {
	if delta != b.LastOffsetDelta() {
		binary.BigEndian.PutUint32(b[atLastDelta:], uint32(delta))
		SetCRC(b)
	}
}

// Skip returns a batch that begins n offsets later than b, or nil if no record is left. Records keep their offsets and timestamps.
// Decompressed, b may have at most maxInflated bytes.
func Skip(b Batch, n int32, maxInflated int) (Batch, error) {
	body, err := Inflate(b, maxInflated)
	if err != nil {
		return nil, err
	}
	var left, delta []byte
	kept, highest := 0, int64(math.MinInt64)
	for i := range b.NumRecords() {
		r, rest, err := next(b, body)
		if err != nil {
			return nil, fmt.Errorf("record %d of %d: %w", i, b.NumRecords(), err)
		}
		c := cursor{b: body[:len(body)-len(rest)]}
		if body = rest; r.OffsetDelta < n {
			continue
		}
		c.varint() // length
		head := c.b
		c.take(1)  // attributes
		c.varint() // timestamp
		head = head[:len(head)-len(c.b)]
		c.varint() // the old offset delta
		delta = binary.AppendVarint(delta[:0], int64(r.OffsetDelta-n))
		left = binary.AppendVarint(left, int64(len(head)+len(delta)+len(c.b)))
		left = append(append(append(left, head...), delta...), c.b...)
		kept, highest = kept+1, max(highest, r.Timestamp)
	}
	if len(body) > 0 {
		return nil, fmt.Errorf("%w: %d bytes after the last record", ErrCorrupt, len(body))
	}
	if kept == 0 {
		return nil, nil
	}
	header := [HeaderSize]byte(b)
	binary.BigEndian.PutUint64(header[:], uint64(b.BaseOffset()+int64(n)))
	binary.BigEndian.PutUint32(header[atLastDelta:], uint32(b.LastOffsetDelta()-n))
	return rebuild(header[:], left, kept, highest)
}
