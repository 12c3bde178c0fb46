package segment

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxFaults limits the faults that Verify reports for one segment.
const maxFaults = 100

// Verify reads a whole segment and returns all faults, joined, or nil. It keeps only the footer in memory. It doesn't
// check whether the records in a batch are well formed; record.Checker does. Of an encrypted segment, it checks the sum of all bytes.
func Verify(r io.ReaderAt, size int64) error {
	return inspect(r, size, printer{io.Discard})
}

// Dump prints a segment with explanations: the fields of header, footer and trailer with their bytes, and one line for
// each extent and batch. It prints as much of a damaged segment as it can read, and returns all faults, as Verify
// does. It stops if writing to w fails.
func Dump(w io.Writer, r io.ReaderAt, size int64) error {
	ew := &errWriter{w: w}
	err := inspect(r, size, printer{ew})
	return errors.Join(ew.err, err)
}

// ReaderAt returns a reader of an object for Dump and Verify. It reads pieces of 1 MiB and keeps the last one. It is
// not safe for concurrent use.
func ReaderAt(ctx context.Context, get RangeGetter, key string, size int64) io.ReaderAt {
	return &pieces{ctx: ctx, get: get, key: key, size: size}
}

type pieces struct {
	ctx  context.Context // of the command that reads
	get  RangeGetter
	key  string
	size int64
	from int64
	have []byte
}

func (p *pieces) ReadAt(b []byte, at int64) (int, error) {
	const piece = 1 << 20
	n := int64(len(b))
	if at < 0 || n > p.size-at {
		return 0, io.ErrUnexpectedEOF
	}
	if at < p.from || at+n > p.from+int64(len(p.have)) {
		have, err := getExactly(p.ctx, p.get, p.key, at, max(n, min(piece, p.size-at)))
		if err != nil {
			return 0, err
		}
		p.from, p.have = at, have
	}
	return copy(b, p.have[at-p.from:]), nil
}

// inspector reads a segment once and collects faults.
type inspector struct {
	r      io.ReaderAt
	size   int64
	out    printer
	faults []error
	buf    []byte
}

func inspect(r io.ReaderAt, size int64, out printer) error {
	in := &inspector{r: r, size: size, out: out, buf: make([]byte, 64<<10)}
	in.run()
	return errors.Join(in.faults...)
}

func (in *inspector) fault(err error) {
	switch {
	case err == nil:
		return
	case len(in.faults) < maxFaults:
		in.faults = append(in.faults, err)
	case len(in.faults) == maxFaults:
		in.faults = append(in.faults, fmt.Errorf("more than %d faults; the rest is not listed", maxFaults))
	}
	in.out.fault(err)
}

func (in *inspector) run() {
	if in.size < minSize || in.size > MaxSize {
		in.fault(corrupt("%d bytes; a segment has %d to %d", in.size, minSize, int64(MaxSize)))
		return
	}
	first, h := in.header()
	if h.Encrypted || (first == 0 && in.endsEncrypted()) {
		in.encrypted(first)
		return
	}
	kind := h.Kind
	extents, footer, position := in.tail(first, kind)
	switch {
	case extents != nil:
		for i := range extents {
			next := position
			if i+1 < len(extents) {
				next = extents[i+1].Position
			}
			in.extent(&extents[i], kind, next)
		}
	case first > 0:
		in.out.text("no footer: what follows the header is read as batches until that fails")
		in.batches(first, in.size, kind, func(int64, record.Batch, uint32) {})
	}
	if footer != nil {
		in.out.footer(int64(position), footer, kind)
	}
	in.trailer()
}

// header prints the header and returns where it ends, or 0 if that is unknown.
func (in *inspector) header() (end int64, _ Header) {
	b, err := in.read(0, min(in.size, headerMax))
	if err != nil {
		in.fault(err)
		return 0, Header{}
	}
	h, length, err := ParseHeader(b)
	if err != nil {
		in.fault(err)
		return 0, Header{}
	}
	in.out.header(h, b[:length], in.size)
	return int64(length), h
}

// endsEncrypted reports whether the segment has the trailer of version 2.
func (in *inspector) endsEncrypted() bool {
	b, err := in.read(in.size-trailerSize, trailerSize)
	if err != nil {
		return false // reported by tail
	}
	_, _, encrypted, err := parseTrailer(b, in.size)
	return err == nil && encrypted
}

// encrypted checks what needs no key: the trailer, and its checksum of all bytes.
func (in *inspector) encrypted(first int64) {
	in.out.text(fmt.Sprintf("%d encrypted bytes at %d", in.size-trailerSize-first, first))
	b, err := in.read(in.size-trailerSize, trailerSize)
	if err == nil {
		_, _, _, err = parseTrailer(b, in.size)
	}
	if err != nil {
		in.fault(err)
		return
	}
	in.out.trailer(in.size-trailerSize, b)
	sum, err := in.sum(0, in.size-4)
	if says := binary.BigEndian.Uint32(b[trailerSize-4:]); err == nil && sum != says {
		err = corrupt("CRC-32C of the object is %08x, the trailer says %08x", sum, says)
	}
	in.fault(err)
}

// tail reads the trailer and the footer. They are printed later, in the order of the segment.
func (in *inspector) tail(first int64, kind uint8) (extents []Extent, footer []byte, position uint32) {
	b, err := in.read(in.size-trailerSize, trailerSize)
	if err != nil {
		in.fault(err)
		return nil, nil, 0
	}
	position, length, encrypted, err := parseTrailer(b, in.size)
	if encrypted {
		err = corrupt("the trailer is that of an encrypted segment, but not the header")
	}
	if err != nil {
		in.fault(err)
		return nil, nil, 0
	}
	if footer, err = in.read(int64(position), int64(length)); err != nil {
		in.fault(err)
		return nil, nil, 0
	}
	if first == 0 && len(footer) >= footerSize(kind, 1) { // without a header, trust the position of the first extent
		first = int64(parseExtent(footer[4:], kind).Position)
	}
	extents, err = ParseFooter(footer, kind, uint32(first), position)
	if err != nil {
		in.fault(err)
		return nil, nil, 0
	}
	return extents, footer, position
}

func (in *inspector) trailer() {
	b, err := in.read(in.size-trailerSize, trailerSize)
	if err != nil {
		return // reported by tail
	}
	if _, _, _, err := parseTrailer(b, in.size); err == nil {
		in.out.trailer(in.size-trailerSize, b)
	}
}

// extent reads the batches of one extent and compares their totals with the footer, and with the marks before next.
func (in *inspector) extent(e *Extent, kind uint8, next uint32) {
	in.out.extent(e)
	var marks marker
	got := Extent{Partition: e.Partition, Position: e.Position, MaxTimestamp: math.MinInt64}
	whole := in.batches(int64(e.Position), int64(e.Position)+int64(e.Length), kind, func(at int64, b record.Batch, crc uint32) {
		if kind == KindCompacted {
			m := marks.add(uint32(at), b)
			m.CRC = combineCRC(m.CRC, crc, b.Length())
			if got.Length == 0 {
				got.Base = topic.Offset(b.BaseOffset())
			}
			got.End = topic.Offset(b.BaseOffset()) + topic.Offset(b.LastOffsetDelta()) + 1
		}
		got.CRC = combineCRC(got.CRC, crc, b.Length())
		got.Length += uint32(b.Length())
		got.Records += uint64(uint32(b.NumRecords()))
		got.MaxTimestamp = max(got.MaxTimestamp, b.MaxTimestamp())
	})
	if !whole {
		return // it is reported already, and the totals would differ for the same reason
	}
	if got.CRC != e.CRC {
		in.fault(corrupt("extent %s: CRC-32C is %08x, the footer says %08x", e.Partition, got.CRC, e.CRC))
	}
	if got.Records != e.Records || got.MaxTimestamp != e.MaxTimestamp {
		in.fault(corrupt("extent %s: %d records until %s, the footer says %d until %s", e.Partition,
			got.Records, timeText(got.MaxTimestamp), e.Records, timeText(e.MaxTimestamp)))
	}
	if got.Base != e.Base || got.End != e.End {
		in.fault(corrupt("extent %s: offsets %d to %d, the footer says %d to %d", e.Partition, got.Base, got.End, e.Base, e.End))
	}
	if kind == KindCompacted {
		in.marks(int64(e.Position)+int64(e.Length), int64(next), marks.marks)
	}
}

// marks compares the marks after an extent with those that its batches should have.
func (in *inspector) marks(from, to int64, want []Mark) {
	b, err := in.read(from, to-from)
	if err != nil {
		in.fault(err)
		return
	}
	if !bytes.Equal(b, appendMarks(nil, want)) {
		in.fault(corrupt("marks at %d are not those of the batches before", from))
		return
	}
	in.out.marks(from, b, want)
}

// batches reads the batches from one position to another, and reports whether they fill that range. f gets the batch's
// header and the CRC of all its bytes.
func (in *inspector) batches(from, to int64, kind uint8, f func(at int64, header record.Batch, crc uint32)) bool {
	delta := int64(0)
	for at := from; at < to; {
		if to-at < record.HeaderSize {
			in.fault(corrupt("%d bytes at %d are less than a batch", to-at, at))
			return false
		}
		b, err := in.read(at, record.HeaderSize)
		if err != nil {
			in.fault(err)
			return false
		}
		h := record.Batch(b)
		length := int64(h.Length())
		if h.Magic() != record.Magic || length < record.HeaderSize || length > to-at {
			in.fault(corrupt("batch at %d: magic %d, %d bytes of %d", at, h.Magic(), length, to-at))
			return false
		}
		sum, err := in.sum(at+record.Covered, at+length)
		if err != nil {
			in.fault(err)
			return false
		}
		if kind == KindCompacted {
			if at > from && h.BaseOffset() < delta {
				in.fault(corrupt("batch at %d: offset %d, the one before ends at %d", at, h.BaseOffset(), delta))
			}
			delta = h.BaseOffset()
		}
		in.out.batch(at, delta, h, kind, sum == h.CRC())
		if sum != h.CRC() {
			in.fault(corrupt("batch at %d: CRC-32C is %08x, its header says %08x", at, sum, h.CRC()))
		}
		if n, last := h.NumRecords(), h.LastOffsetDelta(); n < 1 || int64(n) > int64(last)+1 || (kind == KindLevel0 && !h.Mirrored() && int64(n) != int64(last)+1) {
			in.fault(corrupt("batch at %d: %d records, last offset delta %d", at, n, last))
		}
		f(at, h, combineCRC(crc32.Checksum(h[:record.Covered], castagnoli), sum, int(length)-record.Covered))
		at += length
		delta += int64(h.LastOffsetDelta()) + 1
	}
	return true
}

// sum computes the CRC-32C of the bytes from one position to another. It reads them in pieces.
func (in *inspector) sum(from, to int64) (crc uint32, err error) {
	for from < to {
		piece := in.buf[:min(int64(len(in.buf)), to-from)]
		if err := in.readInto(piece, from); err != nil {
			return 0, err
		}
		crc = crc32.Update(crc, castagnoli, piece)
		from += int64(len(piece))
	}
	return crc, nil
}

// read returns bytes in new memory. Callers limit length.
func (in *inspector) read(at, length int64) ([]byte, error) {
	b := make([]byte, length)
	return b, in.readInto(b, at)
}

func (in *inspector) readInto(b []byte, at int64) error {
	n, err := in.r.ReadAt(b, at)
	if n == len(b) {
		return nil
	}
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read %d bytes at %d: %w", len(b), at, err)
}

// extentFields are the fields of an extent in the footer, for printing.
func extentFields(b []byte, kind uint8) []field {
	e := parseExtent(b, kind)
	fields := []field{
		{16, "  topic " + e.Partition.Topic.String()},
		{4, fmt.Sprintf("  partition %d", e.Partition.Index)},
		{4, fmt.Sprintf("  position %d", e.Position)},
		{4, fmt.Sprintf("  length %d bytes", e.Length)},
		{8, fmt.Sprintf("  records %d", e.Records)},
		{8, "  maximum timestamp " + timeText(e.MaxTimestamp)},
		{4, fmt.Sprintf("  CRC-32C %08x", binary.BigEndian.Uint32(b[44:]))},
	}
	if kind == KindCompacted {
		fields = append(fields, field{8, fmt.Sprintf("  first offset %d", e.Base)}, field{8, fmt.Sprintf("  offset after the last %d", e.End)})
	}
	return fields
}
