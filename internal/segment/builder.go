package segment

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"slices"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// RowRef is the position of an added batch in the manifest: its row, and how many records of the row come before it.
// Together with the row's Answer it gives the batch's offset.
type RowRef struct {
	Row     int
	Records uint32
}

// Sealed is a finished segment. Body and its slices must not change, because hedges send them at the same time.
type Sealed struct {
	ID       ID
	Body     [][]byte // header, batches, footer with trailer
	Size     int      // bytes of Body
	CRC      uint32   // CRC-32C of the concatenated Body
	Manifest Manifest
	// Placement has one entry for each batch, in the order of Add.
	Placement []RowRef
}

// Builder collects verified batches of one share for one segment. It keeps the slices that it gets and copies no
// records. It is not safe for concurrent use.
//
// Batches must have passed record.Verify, because the segment's CRCs are computed from theirs. Batches of topics with
// LogAppendTime must have their timestamps already.
type Builder struct {
	cluster, share string

	batches []added
	parts   map[topic.Partition]*part
	payload int // bytes of the batches
	rows    int
	// encoded is an upper limit for the encoded size of the rows and their groups, without timestamps. The size of
	// timestamps depends on their order, so it is estimated from minTime and maxTime.
	encoded          int
	minTime, maxTime int64
}

type added struct {
	partition   topic.Partition
	batch       record.Batch
	transaction uint64
	first       bool // of its row
}

// part is the open row of a partition, to which batches without a producer id are added. batches is 0 if there is
// none.
type part struct {
	batches int
	length  int
	records int64
	number  int // see RowFor
}

// NewBuilder returns an empty segment for the share.
func NewBuilder(cluster, share string) *Builder {
	return &Builder{cluster: cluster, share: share, parts: make(map[topic.Partition]*part), minTime: math.MaxInt64, maxTime: math.MinInt64}
}

// Add appends batches of one partition, in the order in which they must be placed. It accepts every batch: the caller
// checks Fits before, or seals the segment near a limit.
func (b *Builder) Add(p topic.Partition, batches ...record.Batch) {
	for _, one := range batches {
		b.AddIn(NoTransaction, p, one)
	}
}

// AddIn is Add for a batch that may be placed only in a transaction (see Row).
func (b *Builder) AddIn(transaction uint64, p topic.Partition, batch record.Batch) {
	before := b.rows
	b.count(p, batch)
	b.batches = append(b.batches, added{partition: p, batch: batch, transaction: transaction, first: b.rows > before})
}

// RowFor returns the number of the row to which the batch would be added. Rows are numbered as they begin, unlike in the manifest.
func (b *Builder) RowFor(p topic.Partition, batch record.Batch) int {
	if batch.ProducerID() < 0 {
		if open := b.parts[p]; open != nil && open.takes(batch) {
			return open.number
		}
	}
	return b.rows
}

// EndRow makes the partition's next batch begin a row.
func (b *Builder) EndRow(p topic.Partition) {
	if open := b.parts[p]; open != nil {
		*open = part{}
	}
}

// Fits reports whether the segment could still be sealed with the batch.
func (b *Builder) Fits(batch record.Batch) bool {
	return b.rows < MaxRows &&
		b.ManifestSize()+maxEncodedGroup+maxEncodedRow <= MaxManifest &&
		b.Size()+len(batch)+extentSize <= MaxSize
}

// Size is how large the segment would be if it were sealed now, in bytes.
func (b *Builder) Size() int {
	return HeaderSize(b.cluster, b.share) + b.payload + footerSize(KindLevel0, len(b.parts)) + trailerSize
}

// Rows is the number of rows of the manifest.
func (b *Builder) Rows() int { return b.rows }

// ManifestSize is an upper limit for the size of the encoded manifest, in bytes.
func (b *Builder) ManifestSize() int {
	step := 0
	if b.rows > 1 {
		step = 10
		if span := uint64(b.maxTime - b.minTime); span < 1<<62 {
			step = uvarintSize(2 * span) // a varint needs one bit for the sign
		}
	}
	return encodedHead + b.encoded + b.rows*step
}

// Empty reports whether the segment has no batches.
func (b *Builder) Empty() bool { return len(b.batches) == 0 }

// Upper limits for the parts of an encoded manifest, in bytes: see AppendManifest.
const (
	encodedHead     = 1 + 5 + 2 + 5 + 10 // version, size, rows; the first gap, and the first time
	maxEncodedGroup = 16 + 5 + 2
	maxEncodedRow   = 1 + 5 + 5 + 10 + 10 + 3 + 5 + 10
)

// count adds the batch to the totals, and decides whether it begins a row.
func (b *Builder) count(p topic.Partition, batch record.Batch) {
	b.payload += len(batch)
	b.minTime = min(b.minTime, batch.MaxTimestamp())
	b.maxTime = max(b.maxTime, batch.MaxTimestamp())
	open := b.parts[p]
	if open == nil {
		open = &part{}
		b.parts[p] = open
		b.encoded += maxEncodedGroup
	}
	pr := ProducerOf(batch)
	if pr.ID >= 0 {
		b.rows++
		b.encoded += 1 + uvarintSize(uint64(len(batch))) + uvarintSize(uint64(uint32(batch.NumRecords()))) +
			uvarintSize(uint64(pr.ID)+1) + uvarintSize(uint64(uint16(pr.Epoch))) + uvarintSize(uint64(uint32(pr.First)))
		if batch.IsTransactional() {
			b.encoded += 10
		}
		return
	}
	if open.takes(batch) {
		open.batches, open.length, open.records = open.batches+1, open.length+len(batch), open.records+int64(batch.NumRecords())
		return
	}
	*open = part{batches: 1, length: len(batch), records: int64(batch.NumRecords()), number: b.rows}
	b.rows++
	b.encoded += 1 + 5 + 5 + 1
}

// takes reports whether there is an open row with room for the batch.
func (o *part) takes(batch record.Batch) bool {
	return o.batches > 0 && o.length+len(batch) <= MaxExtent && o.records+int64(batch.NumRecords()) <= math.MaxInt32
}

func uvarintSize(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }

// Finish seals the segment with the given id. Partitions are in ascending order. In each partition, batches without a
// producer id come first. They are merged into one row, or several if they exceed MaxExtent. Batches with a producer
// id follow, with a row each. Both keep the order of Add.
//
// Finish fails if the segment is empty or over a limit. It doesn't change the Builder, so it can be called again.
func (b *Builder) Finish(id ID) (Sealed, error) {
	if b.Empty() {
		return Sealed{}, errors.New("seal segment: it is empty")
	}
	if err := errors.Join(CheckName("cluster", b.cluster), CheckName("share", b.share)); err != nil {
		return Sealed{}, fmt.Errorf("seal segment %s: %w", id, err)
	}
	if b.Size() > MaxSize {
		return Sealed{}, fmt.Errorf("seal segment %s: %d bytes, at most %d", id, b.Size(), MaxSize)
	}
	s := b.layOut(id)
	if err := s.Manifest.Validate(); err != nil {
		return Sealed{}, fmt.Errorf("seal segment %s: %w", id, err)
	}
	return s, nil
}

// order returns the indexes of the batches in the order of the segment.
func (b *Builder) order() []int {
	order := make([]int, 0, len(b.batches))
	for i := range b.batches {
		order = append(order, i)
	}
	slices.SortStableFunc(order, func(i, j int) int {
		x, y := &b.batches[i], &b.batches[j]
		if c := x.partition.Compare(y.partition); c != 0 {
			return c
		}
		return rank(x.batch) - rank(y.batch)
	})
	return order
}

func rank(b record.Batch) int {
	if b.ProducerID() < 0 {
		return 0
	}
	return 1
}

func (b *Builder) layOut(id ID) Sealed {
	header := AppendHeader(nil, Header{Kind: KindLevel0, Cluster: b.cluster, Share: b.share, ID: id})
	s := Sealed{
		ID:        id,
		Body:      append(make([][]byte, 0, len(b.batches)+2), header),
		Size:      b.Size(),
		CRC:       crc32.Checksum(header, castagnoli),
		Manifest:  Manifest{Size: uint32(b.Size()), Rows: make([]Row, 0, b.rows)},
		Placement: make([]RowRef, len(b.batches)),
	}
	extents := make([]Extent, 0, len(b.parts))
	position := uint32(len(header))
	for _, i := range b.order() {
		p, batch := b.batches[i].partition, b.batches[i].batch
		if n := len(extents); n == 0 || extents[n-1].Partition != p {
			extents = append(extents, Extent{Partition: p, Position: position, MaxTimestamp: math.MinInt64})
		}
		extents[len(extents)-1].append(batch)
		s.Placement[i] = s.addRow(p, batch, position, b.batches[i].first)
		if in := b.batches[i].transaction; in != NoTransaction {
			s.Manifest.Rows[s.Placement[i].Row].Transaction = in
		}
		s.Body = append(s.Body, batch)
		position += uint32(len(batch))
	}
	for _, e := range extents {
		s.CRC = combineCRC(s.CRC, e.CRC, int(e.Length))
	}
	footer := AppendFooter(nil, KindLevel0, extents)
	tail := appendTrailer(footer, position, uint32(len(footer)))
	s.CRC = crc32.Update(s.CRC, castagnoli, tail)
	s.Body = append(s.Body, tail)
	return s
}

// addRow adds the batch to the manifest, in the open row or in a new one.
func (s *Sealed) addRow(p topic.Partition, batch record.Batch, position uint32, first bool) RowRef {
	rows := &s.Manifest.Rows
	if !first {
		return s.Manifest.extend(batch)
	}
	*rows = append(*rows, Row{
		Partition:    p,
		Position:     position,
		Length:       uint32(len(batch)),
		Records:      uint32(batch.NumRecords()),
		MaxTimestamp: batch.MaxTimestamp(),
		Producer:     ProducerOf(batch),
	})
	return RowRef{Row: len(*rows) - 1}
}

// append adds a batch to the extent.
func (e *Extent) append(b record.Batch) {
	e.CRC = combineCRC(e.CRC, batchCRC(b), len(b))
	e.Length += uint32(len(b))
	e.Records += uint64(uint32(b.NumRecords()))
	e.MaxTimestamp = max(e.MaxTimestamp, b.MaxTimestamp())
}

// batchCRC computes the CRC-32C of the whole batch from the one in its header.
func batchCRC(b record.Batch) uint32 {
	return combineCRC(crc32.Checksum(b[:record.Covered], castagnoli), b.CRC(), len(b)-record.Covered)
}
