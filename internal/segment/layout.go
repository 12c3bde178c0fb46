package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The bytes of a segment, in order. All numbers are big endian, as in record batches.
//
//	header    at  size
//	           0   8    magic "isthmseg"
//	           8   1    version: 1, plain; 2, encrypted
//	           9   1    kind: 0, batches as clients sent them, without offsets; 1, compacted
//	          10   2    length of the header, with its CRC
//	          12   4    incarnation
//	          16   8    session
//	          24   8    sequence
//	          32   1+C  cluster: length, name
//	        33+C   1+S  share: length, name
//	      34+C+S   4    CRC-32C of the header's bytes before this field
//
//	extents   record batches without gaps, one extent for each partition, in ascending order
//
//	          In a compacted segment, a partition may have several extents. Each is followed by its marks:
//	           0   4    number of marks
//	           4  28m   for each 64 KiB of batches, rounded up to whole batches:
//	                     0   8  offset of the first batch
//	                     8   4  position from the start of the object
//	                    12   4  records
//	                    16   8  maximum timestamp, Unix milliseconds
//	                    24   4  CRC-32C of the batches, with their offsets and leader epochs
//	       4+28m   4    CRC-32C of the marks' bytes before this field
//
//	footer     0   4    number of extents
//	           4  48n   for each extent:
//	                     0  16  topic id
//	                    16   4  partition
//	                    20   4  position from the start of the object
//	                    24   4  length in bytes
//	                    28   8  records
//	                    36   8  maximum timestamp, Unix milliseconds
//	                    44   4  CRC-32C of the extent
//	                    48   8  only in a compacted segment: offset of the first batch
//	                    56   8  only in a compacted segment: offset after the last batch
//	       4+48n   4    CRC-32C of the footer's bytes before this field; at 4+64n in a compacted segment
//
//	trailer    0   4    position of the footer
//	           4   4    length of the footer
//	           8   8    magic "isthmend"
//	          16   1    version
//	          17   3    zero
//	          20   4    CRC-32C of the trailer's bytes before this field; in version 2, of the object's bytes before it
//
// In version 2, everything between header and trailer is encrypted; see encryption.go.
//
// The header has no nonce, so that the hedges of a sequence have the same bytes. It has no group either: the group is
// in the key, where IAM policies can check it.
const (
	headMagic = "isthmseg"
	tailMagic = "isthmend"

	plainVersion     = 1
	encryptedVersion = 2

	// KindLevel0 is a segment with batches as clients sent them, without offsets and leader epochs.
	KindLevel0 = 0
	// KindCompacted is a segment with batches that have both, see compacted.go.
	KindCompacted = 1

	headerFixed = 32 // without the names
	headerMin   = headerFixed + 2 + 2 + 4
	headerMax   = headerFixed + 2*(1+MaxName) + 4
	extentSize  = 48
	// compactedExtentSize is extentSize and two offsets.
	compactedExtentSize = extentSize + 16
	footerMin           = 4 + 4
	trailerSize         = 24
	trailerVersion      = 16 // its position in the trailer

	// MaxExtents limits the footer. It is MaxRows, because a partition has at least one row.
	MaxExtents = MaxRows

	// MaxSize is the largest segment, in bytes, because positions have 32 bits.
	MaxSize = math.MaxUint32

	minSize = headerMin + footerMin + trailerSize
)

// ErrFormat is the error for every segment that is damaged or not the wanted one. The network is never the cause, so
// reading again doesn't help.
var ErrFormat = errors.New("corrupt segment")

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

// Header is the first part of a segment.
type Header struct {
	Kind      uint8
	Encrypted bool
	Cluster   string
	Share     string
	ID        ID
}

// Extent describes the contiguous bytes of one partition in a segment.
type Extent struct {
	Partition    topic.Partition
	Position     uint32
	Length       uint32
	Records      uint64
	MaxTimestamp int64 // Unix milliseconds
	CRC          uint32
	// Base is the offset of the first batch and End the one after the last, in a compacted segment.
	Base, End topic.Offset
}

// Footer lists the extents of a segment in the order of their positions.
type Footer struct {
	Header  Header
	Extents []Extent
	// Position is where the last extent ends and the footer begins.
	Position uint32
}

// HeaderSize is the length of the header of a segment with these names, in bytes.
func HeaderSize(cluster, share string) int {
	return headerFixed + 1 + len(cluster) + 1 + len(share) + 4
}

// AppendHeader encodes h. The caller has checked the names with CheckName.
func AppendHeader(dst []byte, h Header) []byte {
	start := len(dst)
	dst = append(dst, headMagic...)
	version := byte(plainVersion)
	if h.Encrypted {
		version = encryptedVersion
	}
	dst = append(dst, version, h.Kind)
	dst = binary.BigEndian.AppendUint16(dst, uint16(HeaderSize(h.Cluster, h.Share)))
	dst = binary.BigEndian.AppendUint32(dst, h.ID.Incarnation)
	dst = binary.BigEndian.AppendUint64(dst, h.ID.Session)
	dst = binary.BigEndian.AppendUint64(dst, h.ID.Sequence)
	dst = append(append(dst, byte(len(h.Cluster))), h.Cluster...)
	dst = append(append(dst, byte(len(h.Share))), h.Share...)
	return appendCRC(dst, start)
}

// ParseHeader decodes the header at the start of b and returns its length.
func ParseHeader(b []byte) (Header, int, error) {
	switch {
	case len(b) < headerMin:
		return Header{}, 0, corrupt("header cut off at %d bytes", len(b))
	case string(b[:len(headMagic)]) != headMagic:
		return Header{}, 0, corrupt("no segment: it begins with %q", b[:len(headMagic)])
	case b[8] != plainVersion && b[8] != encryptedVersion:
		return Header{}, 0, corrupt("version %d, this program reads %d and %d", b[8], plainVersion, encryptedVersion)
	}
	length := int(binary.BigEndian.Uint16(b[10:]))
	if length < headerMin || length > headerMax || length > len(b) {
		return Header{}, 0, corrupt("header of %d bytes in %d", length, len(b))
	}
	if err := checkCRC("header", b[:length]); err != nil {
		return Header{}, 0, err
	}
	h := Header{Kind: b[9], Encrypted: b[8] == encryptedVersion, ID: ID{
		Incarnation: binary.BigEndian.Uint32(b[12:]),
		Session:     binary.BigEndian.Uint64(b[16:]),
		Sequence:    binary.BigEndian.Uint64(b[24:]),
	}}
	if h.Kind > KindCompacted {
		return Header{}, 0, corrupt("kind %d, this program reads 0 to %d", h.Kind, KindCompacted)
	}
	names := b[headerFixed : length-4]
	var err error
	if h.Cluster, names, err = cutName("cluster", names); err != nil {
		return Header{}, 0, err
	}
	if h.Share, names, err = cutName("share", names); err != nil {
		return Header{}, 0, err
	}
	if len(names) > 0 {
		return Header{}, 0, corrupt("%d bytes after the header's names", len(names))
	}
	return h, length, nil
}

func cutName(what string, b []byte) (name string, rest []byte, err error) {
	if len(b) == 0 || len(b)-1 < int(b[0]) {
		return "", nil, corrupt("%s name cut off", what)
	}
	name, rest = string(b[1:1+b[0]]), b[1+b[0]:]
	if err := CheckName(what, name); err != nil {
		return "", nil, corrupt("%v", err)
	}
	return name, rest, nil
}

// sizeOfExtent is how many bytes an extent takes in the footer.
func sizeOfExtent(kind uint8) int {
	if kind == KindCompacted {
		return compactedExtentSize
	}
	return extentSize
}

func footerSize(kind uint8, extents int) int { return footerMin + sizeOfExtent(kind)*extents }

// AppendFooter encodes the extents of a segment of a kind.
func AppendFooter(dst []byte, kind uint8, extents []Extent) []byte {
	start := len(dst)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(extents)))
	for _, e := range extents {
		dst = append(dst, e.Partition.Topic[:]...)
		dst = binary.BigEndian.AppendUint32(dst, uint32(e.Partition.Index))
		dst = binary.BigEndian.AppendUint32(dst, e.Position)
		dst = binary.BigEndian.AppendUint32(dst, e.Length)
		dst = binary.BigEndian.AppendUint64(dst, e.Records)
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.MaxTimestamp))
		dst = binary.BigEndian.AppendUint32(dst, e.CRC)
		if kind == KindCompacted {
			dst = binary.BigEndian.AppendUint64(dst, uint64(e.Base))
			dst = binary.BigEndian.AppendUint64(dst, uint64(e.End))
		}
	}
	return appendCRC(dst, start)
}

// ParseFooter decodes a whole footer. It checks that the extents are in order, and that they fill the bytes from the end
// of the header (first) to the footer (position), together with the marks of a compacted segment.
func ParseFooter(b []byte, kind uint8, first, position uint32) ([]Extent, error) {
	if len(b) < footerMin {
		return nil, corrupt("footer of %d bytes", len(b))
	}
	n := binary.BigEndian.Uint32(b)
	if n == 0 || n > MaxExtents || len(b) != footerSize(kind, int(n)) {
		return nil, corrupt("footer of %d bytes for %d extents", len(b), n)
	}
	if err := checkCRC("footer", b); err != nil {
		return nil, err
	}
	extents := make([]Extent, n)
	end := uint64(first)
	marks := func(next uint32) bool { // reports whether there is room for exactly the marks of the extent before
		n := int64(next) - int64(end)
		return n >= int64(marksSize(1)) && (n-int64(marksSize(0)))%markSize == 0
	}
	for i := range extents {
		e := parseExtent(b[4+sizeOfExtent(kind)*i:], kind)
		if kind == KindCompacted && i > 0 && marks(e.Position) {
			end = uint64(e.Position)
		}
		if uint64(e.Position) != end {
			return nil, corrupt("extent %d at %d, the one before ends at %d", i, e.Position, end)
		}
		if e.Partition.Index < 0 || e.Length < record.HeaderSize || e.Records == 0 {
			return nil, corrupt("extent %d: partition %d, %d bytes, %d records", i, e.Partition.Index, e.Length, e.Records)
		}
		if i > 0 && !extents[i-1].before(&e, kind) {
			return nil, corrupt("extent %d: partition %s out of order", i, e.Partition)
		}
		if kind == KindCompacted && (e.Base < 0 || e.End <= e.Base) {
			return nil, corrupt("extent %d: offsets %d to %d", i, e.Base, e.End)
		}
		end += uint64(e.Length)
		extents[i] = e
	}
	if kind == KindCompacted && marks(position) {
		end = uint64(position)
	}
	if end != uint64(position) {
		return nil, corrupt("extents end at %d, the footer begins at %d", end, position)
	}
	return extents, nil
}

// before reports whether an extent may come before another one. Workers write topics in the order of their task, which often
// follows their names.
func (e *Extent) before(next *Extent, kind uint8) bool {
	c := e.Partition.Compare(next.Partition)
	if kind == KindCompacted {
		return c != 0 || e.End <= next.Base
	}
	return c < 0
}

func parseExtent(b []byte, kind uint8) Extent {
	e := Extent{
		Position:     binary.BigEndian.Uint32(b[20:]),
		Length:       binary.BigEndian.Uint32(b[24:]),
		Records:      binary.BigEndian.Uint64(b[28:]),
		MaxTimestamp: int64(binary.BigEndian.Uint64(b[36:])),
		CRC:          binary.BigEndian.Uint32(b[44:]),
	}
	copy(e.Partition.Topic[:], b)
	e.Partition.Index = int32(binary.BigEndian.Uint32(b[16:]))
	if kind == KindCompacted {
		e.Base, e.End = topic.Offset(binary.BigEndian.Uint64(b[48:])), topic.Offset(binary.BigEndian.Uint64(b[56:]))
	}
	return e
}

// appendTrailer encodes the position of the footer.
func appendTrailer(dst []byte, position, length uint32) []byte {
	start := len(dst)
	dst = binary.BigEndian.AppendUint32(dst, position)
	dst = binary.BigEndian.AppendUint32(dst, length)
	dst = append(dst, tailMagic...)
	dst = append(dst, plainVersion, 0, 0, 0)
	return appendCRC(dst, start)
}

// parseTrailer decodes the last bytes of a segment and checks them against its size. It can't check the CRC of an encrypted one.
func parseTrailer(b []byte, size int64) (position, length uint32, encrypted bool, err error) {
	switch {
	case len(b) != trailerSize:
		return 0, 0, false, corrupt("trailer of %d bytes", len(b))
	case string(b[8:16]) != tailMagic:
		return 0, 0, false, corrupt("no trailer: it holds %q", b[8:16])
	}
	encrypted = b[trailerVersion] == encryptedVersion
	if err := checkCRC("trailer", b); err != nil && !encrypted {
		return 0, 0, false, err
	}
	if (b[trailerVersion] != plainVersion && !encrypted) || b[17]|b[18]|b[19] != 0 {
		return 0, 0, false, corrupt("trailer version % x, this program reads %d and %d", b[16:20], plainVersion, encryptedVersion)
	}
	position, length = binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])
	if position < headerMin || length < footerMin || length > uint32(footerSize(KindCompacted, MaxExtents)) ||
		int64(position)+int64(length)+trailerSize != size {
		return 0, 0, false, corrupt("footer at %d of %d bytes in %d", position, length, size)
	}
	return position, length, encrypted, nil
}

// appendCRC appends the checksum of the bytes since start.
func appendCRC(dst []byte, start int) []byte {
	return binary.BigEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
}

// checkCRC checks that b ends with the checksum of the bytes before it.
func checkCRC(what string, b []byte) error {
	body, sum := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	if got := crc32.Checksum(body, castagnoli); got != sum {
		return corrupt("%s CRC-32C is %08x, it says %08x", what, got, sum)
	}
	return nil
}
