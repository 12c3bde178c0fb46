package record

import (
	"encoding/binary"

	"github.com/isthmusdata/isthmus/internal/record/crc32c"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Stamp copies the header of b into dst, with a new base offset and leader epoch. The CRC covers neither of them, so
// the rest of b can be sent after dst as it is stored.
func Stamp(dst *[HeaderSize]byte, b Batch, base topic.Offset, epoch int32) {
	copy(dst[:], b[:HeaderSize])
	binary.BigEndian.PutUint64(dst[:], uint64(base))
	binary.BigEndian.PutUint32(dst[atEpoch:], uint32(epoch))
}

// StampAppendTime sets the timestamp of all records to the broker's time, in place. It changes attribute bit 3, the
// maximum timestamp and the CRC. The caller must own the bytes and have verified them, because the new CRC would hide
// an error.
func StampAppendTime(b Batch, ms int64) {
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(b.Attributes()|appendTimeBit))
	binary.BigEndian.PutUint64(b[atMaxTimestamp:], uint64(ms))
	SetCRC(b)
}

// SetMaxTimestamp sets the highest timestamp of b's records and clears LogAppendTime, in place and with a new CRC. It
// does nothing if b has both values already. As with StampAppendTime, the caller must own the bytes and have verified
// them.
func SetMaxTimestamp(b Batch, ms int64) {
	if b.MaxTimestamp() == ms && !b.LogAppendTime() {
		return
	}
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(b.Attributes()&^appendTimeBit))
	binary.BigEndian.PutUint64(b[atMaxTimestamp:], uint64(ms))
	SetCRC(b)
}

// SetCRC computes the CRC-32C of the bytes and writes it in place.
func SetCRC(b Batch) {
	binary.BigEndian.PutUint32(b[atCRC:], crc32c.Checksum(b[atAttributes:]))
}
