package record

import (
	"encoding/binary"
	"fmt"
	"math"
)

// Retain returns a batch with only the records that keep accepts. They keep their offsets, timestamps and codec, and the
// batch its last offset. It returns b itself if all are kept, and nil if none is. Decompressed, b may have at most maxInflated bytes.
func Retain(b Batch, maxInflated int, keep func(index int, r Record) bool) (Batch, error) {
	body, err := Inflate(b, maxInflated)
	if err != nil {
		return nil, err
	}
	total, kept, highest := int(b.NumRecords()), 0, int64(math.MinInt64)
	var left []byte // the kept records, once one is dropped
	all := body
	for i := range total {
		r, rest, err := next(b, body)
		if err != nil {
			return nil, fmt.Errorf("record %d of %d: %w", i, total, err)
		}
		switch {
		case keep(i, r):
			if left != nil {
				left = append(left, body[:len(body)-len(rest)]...)
			}
			kept++
			highest = max(highest, r.Timestamp)
		case left == nil:
			left = append(make([]byte, 0, len(all)), all[:len(all)-len(body)]...)
		}
		body = rest
	}
	switch kept {
	case total:
		return b, nil
	case 0:
		return nil, nil
	}
	return rebuild(b, left, kept, highest)
}

// rebuild returns a batch with the header and codec of b, and with other records. highest is their maximum timestamp.
func rebuild(b Batch, records []byte, kept int, highest int64) (out Batch, err error) {
	out = append(make(Batch, 0, HeaderSize+len(records)), b[:HeaderSize]...)
	if out, err = appendDeflated(out, b.Codec(), records); err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint32(out[atLength:], uint32(len(out)-lengthEnd))
	binary.BigEndian.PutUint32(out[atNumRecords:], uint32(kept))
	if !b.LogAppendTime() {
		binary.BigEndian.PutUint64(out[atMaxTimestamp:], uint64(highest))
	}
	SetCRC(out)
	return out, nil
}
