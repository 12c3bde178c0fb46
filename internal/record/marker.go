package record

import (
	"encoding/binary"
	"math"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Marker is the end of a transaction, as recorded in a control batch.
type Marker struct {
	Committed   bool
	Producer    int64
	Epoch       int16
	Time        int64 // Unix milliseconds, or -1
	First, Last topic.Offset
	LeaderEpoch int32
}

// MarkerSize is the minimum size of a marker in bytes. One that covers several offsets has up to four more.
const MarkerSize = HeaderSize + 17

// AppendMarker appends a control batch with one record at the last offset.
func AppendMarker(b []byte, m Marker) []byte {
	start := len(b)
	delta := int64(m.Last - m.First)
	attributes, kind := uint16(controlBit), byte(0)
	if m.Producer >= 0 {
		attributes |= transactionalBit
	}
	if m.Committed {
		kind = 1
	}
	b = binary.BigEndian.AppendUint64(b, uint64(m.First))
	b = binary.BigEndian.AppendUint32(b, 0) // bytes after this field, set below
	b = binary.BigEndian.AppendUint32(b, uint32(m.LeaderEpoch))
	b = append(b, Magic)
	b = binary.BigEndian.AppendUint32(b, 0) // CRC, set below
	b = binary.BigEndian.AppendUint16(b, attributes)
	b = binary.BigEndian.AppendUint32(b, uint32(delta))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Time)) // first timestamp
	b = binary.BigEndian.AppendUint64(b, uint64(m.Time)) // maximum timestamp
	b = binary.BigEndian.AppendUint64(b, uint64(m.Producer))
	b = binary.BigEndian.AppendUint16(b, uint16(m.Epoch))
	b = binary.BigEndian.AppendUint32(b, math.MaxUint32) // no sequence
	b = binary.BigEndian.AppendUint32(b, 1)              // records

	var offset [binary.MaxVarintLen32]byte
	n := binary.PutVarint(offset[:], delta)
	b = binary.AppendVarint(b, int64(15+n))
	b = append(b, 0, 0) // attributes, timestamp delta
	b = append(b, offset[:n]...)
	b = binary.AppendVarint(b, 4)
	b = append(b, 0, 0, 0, kind) // key: version 0; ABORT or COMMIT
	b = binary.AppendVarint(b, 6)
	b = append(b, 0, 0, 0, 0, 0, 0) // value: version 0, epoch of the coordinator
	b = append(b, 0)                // headers

	binary.BigEndian.PutUint32(b[start+atLength:], uint32(len(b)-start-lengthEnd))
	SetCRC(b[start:])
	return b
}

// Aborts reports whether a batch is the marker of an aborted transaction.
func (b Batch) Aborts() bool {
	const kind = HeaderSize + 8 // after the record's length, attributes, two deltas, the length of its key and the key's version
	return b.IsControl() && b.IsTransactional() && b.LastOffsetDelta() == 0 && len(b) >= MarkerSize && b[kind] == 0
}
