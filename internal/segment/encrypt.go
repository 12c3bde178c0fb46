package segment

import (
	"bytes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/record/crc32c"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ErrChanged means that the bytes of a sealed segment have changed in memory since their batches were verified.
var ErrChanged = errors.New("the segment's bytes have changed in memory")

// pass is how many bytes are encrypted before they are summed, so that they are still in the processor's cache.
const pass = 64 << 10

// Encrypt writes the segment in version 2 to dst, which has Size bytes, and returns their CRC-32C. The same secret always gives the
// same bytes. It is a pointer, because a copy would stay on the stack of a long upload, and show in a stack trace.
//
// The store can no longer compare its bytes with the clients' checksums, so Encrypt does.
func (s *Sealed) Encrypt(dst []byte, secret *Secret) (crc uint32, err error) {
	header, batches, tail := s.Body[0], s.Body[1:len(s.Body)-1], s.Body[len(s.Body)-1]
	plain := crc32c.Checksum(header)
	at, summed := copy(dst, header), 0
	setVersion(dst[:at], encryptedVersion)

	var stream cipher.Stream
	var id topic.ID
	rows := s.Manifest.Rows
	for _, batch := range batches {
		if len(rows) > 0 && int(rows[0].Position) == at {
			if next := rows[0].Partition.Topic; stream == nil || next != id {
				id, stream = next, secret.key(forTopic, next, 0).streamAt(int64(at))
			}
			rows = rows[1:]
		}
		for len(batch) > 0 {
			n := min(len(batch), pass)
			stream.XORKeyStream(dst[at:], batch[:n])
			plain = crc32c.Update(plain, batch[:n])
			batch, at = batch[n:], at+n
			if at-summed >= pass {
				crc, summed = crc32c.Update(crc, dst[summed:at]), at
			}
		}
	}
	if crc32c.Update(plain, tail) != s.CRC || len(rows) > 0 {
		return 0, fmt.Errorf("encrypt segment %s: %w", s.ID, ErrChanged)
	}
	crc = crc32c.Update(crc, dst[summed:at])
	copy(dst[at:], tail)
	return encryptTail(dst[at:], int64(at), *secret, crc), nil
}

// setVersion changes the version in an encoded header.
func setVersion(header []byte, version byte) {
	header[len(headMagic)] = version
	appendCRC(header[:len(header)-4], 0)
}

// encryptTail converts a footer with its trailer to version 2. crc is that of the stored bytes before them, and the result that of the
// whole object.
func encryptTail(tail []byte, position int64, secret Secret, crc uint32) uint32 {
	footer, trailer := tail[:len(tail)-trailerSize], tail[len(tail)-trailerSize:]
	secret.key(forFooter, topic.ID{}, 0).streamAt(position).XORKeyStream(footer, footer)
	trailer[trailerVersion] = encryptedVersion
	crc = crc32c.Update(crc, tail[:len(tail)-4])
	binary.BigEndian.PutUint32(tail[len(tail)-4:], crc)
	return crc32c.Update(crc, tail[len(tail)-4:])
}

// Decrypt returns a whole object in version 1, with every byte at the same position. If the object is damaged, so is the result.
func Decrypt(object []byte, secret Secret) ([]byte, error) {
	h, first, err := ParseHeader(object)
	if err != nil || !h.Encrypted {
		return object, err
	}
	if len(object) < minSize {
		return nil, corrupt("%d bytes; a segment has at least %d", len(object), minSize)
	}
	position, length, _, err := parseTrailer(object[len(object)-trailerSize:], int64(len(object)))
	if err != nil {
		return nil, err
	}
	plain := bytes.Clone(object)
	footer := plain[position:][:length]
	secret.key(forFooter, topic.ID{}, 0).streamAt(int64(position)).XORKeyStream(footer, footer)
	extents, err := ParseFooter(footer, h.Kind, uint32(first), position)
	if err != nil && Verify(bytes.NewReader(object), int64(len(object))) == nil {
		err = ErrNoKey // the object is as it was written
	}
	if err != nil {
		return nil, err
	}
	for i, e := range extents {
		end := position
		if i+1 < len(extents) {
			end = extents[i+1].Position
		}
		secret.keyOf(h.Kind, &e).streamAt(int64(e.Position)).XORKeyStream(plain[e.Position:end], plain[e.Position:end])
	}
	setVersion(plain[:first], plainVersion)
	return appendTrailer(plain[:position+length], position, length), nil
}

// keyOf returns the key of an extent in a segment of a kind.
func (s Secret) keyOf(kind uint8, e *Extent) key {
	if kind == KindCompacted {
		return s.key(forExtent, e.Partition.Topic, e.Position)
	}
	return s.key(forTopic, e.Partition.Topic, 0)
}
