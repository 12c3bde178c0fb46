package segment

import (
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Compaction merges segments into one with long extents. Their batches have offsets and leader epochs, so readers get them
// unchanged. The index entry of a long extent does not say where an offset or a time is, so each extent has marks.

const (
	// markEvery is the minimum number of bytes that a mark covers, unless it is the last one.
	markEvery = 64 << 10
	markSize  = 28
)

// Mark describes consecutive batches of an extent.
type Mark struct {
	Base         topic.Offset // of the first batch
	Position     uint32
	Records      uint32
	MaxTimestamp int64
	CRC          uint32 // of all bytes of the batches. The batches' own CRCs don't cover offsets and leader epochs
}

// marker makes the marks of an extent.
type marker struct {
	marks []Mark
	next  uint64 // where the next mark may begin, which may be past the largest position
}

// add returns the mark of a batch, whose header is b. The caller updates the CRC.
func (m *marker) add(position uint32, b record.Batch) *Mark {
	if len(m.marks) == 0 || uint64(position) >= m.next {
		m.marks = append(m.marks, Mark{Base: topic.Offset(b.BaseOffset()), Position: position, MaxTimestamp: math.MinInt64})
		m.next = uint64(position) + markEvery
	}
	last := &m.marks[len(m.marks)-1]
	last.Records += uint32(b.NumRecords())
	last.MaxTimestamp = max(last.MaxTimestamp, b.MaxTimestamp())
	return last
}

func marksSize(n int) int { return 4 + markSize*n + 4 }

func appendMarks(dst []byte, marks []Mark) []byte {
	start := len(dst)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(marks)))
	for _, m := range marks {
		dst = binary.BigEndian.AppendUint64(dst, uint64(m.Base))
		dst = binary.BigEndian.AppendUint32(dst, m.Position)
		dst = binary.BigEndian.AppendUint32(dst, m.Records)
		dst = binary.BigEndian.AppendUint64(dst, uint64(m.MaxTimestamp))
		dst = binary.BigEndian.AppendUint32(dst, m.CRC)
	}
	return appendCRC(dst, start)
}

// MarksAt returns the range of the object that has the marks of a location in a compacted segment. The marks may end before
// the range does.
func MarksAt(l *Location) (position, length int64) {
	position = int64(l.Position) + int64(l.Length)
	return position, min(int64(marksSize(int(l.Length/markEvery)+1)), int64(l.Size)-position)
}

// ParseMarks decodes the marks of a location, from the start of b.
func ParseMarks(b []byte, l *Location) ([]Mark, error) {
	if len(b) < marksSize(1) {
		return nil, corrupt("%s at %d: marks of %d bytes", l.Partition, l.Base, len(b))
	}
	n := binary.BigEndian.Uint32(b)
	if n == 0 || uint64(n) > uint64(len(b)-8)/markSize {
		return nil, corrupt("%s at %d: %d marks in %d bytes", l.Partition, l.Base, n, len(b))
	}
	b = b[:marksSize(int(n))]
	if err := checkCRC("marks", b); err != nil {
		return nil, err
	}
	marks := make([]Mark, n)
	records := uint64(0)
	for i := range marks {
		at := b[4+markSize*i:]
		m := Mark{
			Base: topic.Offset(binary.BigEndian.Uint64(at)), Position: binary.BigEndian.Uint32(at[8:]),
			Records: binary.BigEndian.Uint32(at[12:]), MaxTimestamp: int64(binary.BigEndian.Uint64(at[16:])), CRC: binary.BigEndian.Uint32(at[24:]),
		}
		ordered := m.Position == l.Position && m.Base >= l.Base
		if i > 0 {
			ordered = uint64(m.Position) >= uint64(marks[i-1].Position)+markEvery && m.Base > marks[i-1].Base
		}
		if !ordered || m.Base >= l.End() || uint64(m.Position) >= uint64(l.Position)+uint64(l.Length) {
			return nil, corrupt("%s at %d: mark %d at %d for offset %d is out of order", l.Partition, l.Base, i, m.Position, m.Base)
		}
		records += uint64(m.Records)
		marks[i] = m
	}
	if records != uint64(l.Records) {
		return nil, corrupt("%s at %d: marks of %d records, the index says %d", l.Partition, l.Base, records, l.Records)
	}
	return marks, nil
}

// Pieces splits a location in a compacted segment into parts of about size bytes. It returns those that end after from,
// up to most bytes but at least one. If all end before from, it returns the last one. Every reader gets the same
// pieces, so they can share what they read.
func (l *Location) Pieces(marks []Mark, size uint32, from topic.Offset, most int64) []Location {
	var pieces []Location
	end := uint64(l.Position) + uint64(l.Length)
	for i := 0; i < len(marks) && (most > 0 || len(pieces) == 0); {
		p := *l
		p.Position, p.Records, p.MaxTimestamp, p.CRC, p.Summed = marks[i].Position, 0, math.MinInt64, 0, l.Empty > 0
		if i > 0 {
			p.Base = marks[i].Base
		}
		limit := uint64(l.Position) + (uint64(p.Position-l.Position)/uint64(size)+1)*uint64(size)
		for first := true; i < len(marks) && (first || uint64(marks[i].Position) < limit); first = false {
			next := end
			if i+1 < len(marks) {
				next = uint64(marks[i+1].Position)
			}
			p.Records += marks[i].Records
			p.MaxTimestamp = max(p.MaxTimestamp, marks[i].MaxTimestamp)
			if p.Summed {
				p.CRC = combineCRC(p.CRC, marks[i].CRC, int(next-uint64(marks[i].Position)))
			}
			i++
		}
		after, to := l.End(), end
		if i < len(marks) {
			after, to = marks[i].Base, uint64(marks[i].Position)
		}
		if after <= from && i < len(marks) {
			continue
		}
		p.Empty = uint32(int64(after-p.Base) - int64(p.Records))
		p.Length = uint32(to - uint64(p.Position))
		pieces = append(pieces, p)
		most -= int64(p.Length)
	}
	return pieces
}

// Compacted writes a compacted segment. For each extent, its caller calls Add with every location, and then End. Take
// returns the next bytes to store.
type Compacted struct {
	header  Header
	size    int64
	body    [][]byte
	extents []Extent
	open    *Extent
	marker  marker

	secret Secret
	stream cipher.Stream // of the open extent; nil in a plain segment
	crc    uint32        // of the bytes so far, in an encrypted segment
}

// NewCompacted begins a segment, which is plain if the secret is zero. The caller has checked the names with CheckName.
func NewCompacted(cluster, share string, id ID, secret Secret) *Compacted {
	c := &Compacted{header: Header{Kind: KindCompacted, Encrypted: !secret.IsZero(), Cluster: cluster, Share: share, ID: id}, secret: secret}
	c.write(AppendHeader(nil, c.header))
	return c
}

// write appends bytes, and encrypts those of an extent in place.
func (c *Compacted) write(b []byte) {
	if c.header.Encrypted {
		for part := range slices.Chunk(b, pass) {
			if c.stream != nil {
				c.stream.XORKeyStream(part, part)
			}
			c.crc = crc32.Update(c.crc, castagnoli, part)
		}
	}
	c.body = append(c.body, b)
	c.size += int64(len(b))
}

// Add appends the batches of a location to the open extent, and begins one if there is none. It keeps b, writes offsets
// and leader epochs into batches that have none, and encrypts them. It refuses damaged batches and then adds nothing from the location.
func (c *Compacted) Add(b []byte, l *Location) error {
	if l.Length == 0 {
		return nil
	}
	if err := VerifyRange(b, l); err != nil {
		return err
	}
	if c.size+int64(len(b)) > MaxSize-int64(marksSize(len(c.marker.marks)+len(b)/markEvery+2))-int64(c.footerSize()) {
		return fmt.Errorf("segment %s would exceed %d bytes", c.header.ID, int64(MaxSize))
	}
	if c.open == nil {
		c.open = &Extent{Partition: l.Partition, Position: uint32(c.size), MaxTimestamp: math.MinInt64}
		c.marker = marker{}
		if c.header.Encrypted {
			c.stream = c.secret.keyOf(KindCompacted, c.open).streamAt(c.size)
		}
	}
	e, base := c.open, l.Base
	for at := 0; at < len(b); {
		batch := record.Batch(b[at:])
		batch = batch[:batch.Length()]
		if !l.Stamped {
			record.Stamp((*[record.HeaderSize]byte)(batch), batch, base, l.LeaderEpoch())
		}
		base = topic.Offset(batch.BaseOffset()) + topic.Offset(batch.LastOffsetDelta()) + 1
		if e.Length == 0 {
			e.Base = topic.Offset(batch.BaseOffset())
		}
		m := c.marker.add(e.Position+e.Length, batch)
		m.CRC = crc32.Update(m.CRC, castagnoli, batch)
		e.Length += uint32(len(batch))
		e.Records += uint64(uint32(batch.NumRecords()))
		e.MaxTimestamp = max(e.MaxTimestamp, batch.MaxTimestamp())
		e.End = base
		at += len(batch)
	}
	c.write(b)
	return nil
}

// End closes the open extent and returns it. It has no bytes if nothing was added.
func (c *Compacted) End() (e Extent) {
	if c.open == nil {
		return e
	}
	e, c.open = *c.open, nil
	for i, m := range c.marker.marks {
		next := e.Position + e.Length
		if i+1 < len(c.marker.marks) {
			next = c.marker.marks[i+1].Position
		}
		e.CRC = combineCRC(e.CRC, m.CRC, int(next-m.Position))
	}
	c.write(appendMarks(nil, c.marker.marks))
	c.stream = nil
	c.extents = append(c.extents, e)
	return e
}

// Size is how many bytes the segment has so far.
func (c *Compacted) Size() int64 { return c.size }

// Extents is how many extents have ended.
func (c *Compacted) Extents() int { return len(c.extents) }

// Take returns the bytes since the last call.
func (c *Compacted) Take() [][]byte {
	b := c.body
	c.body = nil
	return b
}

func (c *Compacted) footerSize() int {
	return footerMin + compactedExtentSize*(len(c.extents)+1) + trailerSize
}

// Finish completes the segment, which must have an extent.
func (c *Compacted) Finish() {
	position := uint32(c.size)
	footer := AppendFooter(nil, KindCompacted, c.extents)
	tail := appendTrailer(footer, position, uint32(len(footer)))
	if c.header.Encrypted {
		encryptTail(tail, c.size, c.secret, c.crc)
	}
	c.write(tail)
}
