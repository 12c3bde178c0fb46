package record

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/record/crc32c"
)

// Every error of this package wraps one of these, and adds details.
var (
	// ErrTruncated means that the bytes end before the batch does.
	ErrTruncated = errors.New("truncated batch")
	// ErrMagic means that the batch has a format other than 2.
	ErrMagic = errors.New("unsupported batch magic")
	// ErrCorrupt means that the length, the checksum and the records don't match.
	ErrCorrupt = errors.New("corrupt batch")
	// ErrRecords means that the checksum is correct, but the records don't have Kafka's format.
	ErrRecords = errors.New("invalid records")
	// ErrCount means that the number of records and the last offset delta don't match.
	ErrCount = errors.New("wrong record count")
	// ErrCodec means that the attributes have an unknown codec.
	ErrCodec = errors.New("unknown compression codec")
	// ErrTooLarge means that the decompressed records are larger than the caller allows.
	ErrTooLarge = errors.New("decompressed records exceed the limit")
)

// Split cuts the first batch from b. It allocates nothing and checks only the length and the format; Verify checks
// more. An old message format gives ErrMagic even if b is shorter than a header. An empty b gives ErrTruncated.
func Split(b []byte) (first Batch, rest []byte, err error) {
	if len(b) <= atMagic {
		return nil, nil, fmt.Errorf("%w: %d bytes", ErrTruncated, len(b))
	}
	if m := Batch(b).Magic(); m != Magic {
		return nil, nil, fmt.Errorf("%w: %d", ErrMagic, m)
	}
	length := int64(int32(binary.BigEndian.Uint32(b[atLength:]))) + lengthEnd
	if length < HeaderSize {
		return nil, nil, fmt.Errorf("%w: length %d below the header's", ErrCorrupt, length)
	}
	if length > int64(len(b)) {
		return nil, nil, fmt.Errorf("%w: %d of %d bytes", ErrTruncated, len(b), length)
	}
	return Batch(b[:length:length]), b[length:], nil
}

// Verify checks that b is one whole batch that a producer may send: length, magic, codec, CRC-32C, and as many records
// as offsets, at least one. It doesn't check the records, which needs decompression; see Checker.
func Verify(b Batch) error {
	first, rest, err := Split(b)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: %d bytes after the batch", ErrCorrupt, len(rest))
	}
	if err := CheckCRC(first); err != nil {
		return err
	}
	if c := b.Codec(); c > CodecZstd {
		return fmt.Errorf("%w: %d", ErrCodec, c)
	}
	n, last := b.NumRecords(), b.LastOffsetDelta()
	if n < 1 || int64(n) != int64(last)+1 {
		return fmt.Errorf("%w: %d records, last offset delta %d", ErrCount, n, last)
	}
	return nil
}

// CheckCRC checks the stored CRC of a batch that Split returned.
func CheckCRC(b Batch) error {
	if got := crc32c.Checksum(b[atAttributes:]); got != b.CRC() {
		return fmt.Errorf("%w: CRC-32C %08x, header says %08x", ErrCorrupt, got, b.CRC())
	}
	return nil
}
