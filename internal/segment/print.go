package segment

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/record"
)

// printer writes the lines of a dump. Each has a position, bytes and their meaning.
type printer struct{ w io.Writer }

// errWriter remembers the first error, so that the printer doesn't check every line.
type errWriter struct {
	w   io.Writer
	err error
}

func (e *errWriter) Write(p []byte) (int, error) {
	if e.err == nil {
		_, e.err = e.w.Write(p)
	}
	return len(p), nil
}

// field is a number of bytes and their meaning.
type field struct {
	size int
	text string
}

// fields prints consecutive fields of b, which begins at position at. Long fields continue on the next line.
func (p printer) fields(at int64, b []byte, fields []field) {
	const perLine = 8
	for _, f := range fields {
		text := f.text
		for n := f.size; n > 0; {
			k := min(n, perLine)
			fmt.Fprintf(p.w, "%8d  %-23s  %s\n", at, spaced(b[:k]), text)
			at, b, n, text = at+int64(k), b[k:], n-k, "  …"
		}
	}
}

func spaced(b []byte) string { return fmt.Sprintf("% x", b) }

func (p printer) text(s string)   { fmt.Fprintf(p.w, "# %s\n", s) }
func (p printer) fault(err error) { fmt.Fprintf(p.w, "# FAULT: %v\n", err) }

var kinds = [...]string{KindLevel0: "kind 0: batches as clients sent them, without offsets", KindCompacted: "kind 1: compacted, batches with offsets"}

func (p printer) header(h Header, b []byte, size int64) {
	p.text(fmt.Sprintf("segment %s of share %s of cluster %s, %d bytes", h.ID, h.Share, h.Cluster, size))
	p.fields(0, b, []field{
		{8, fmt.Sprintf("magic %q", headMagic)},
		{1, fmt.Sprintf("version %d", b[8])},
		{1, kinds[h.Kind]},
		{2, fmt.Sprintf("header of %d bytes", len(b))},
		{4, fmt.Sprintf("incarnation %d", h.ID.Incarnation)},
		{8, fmt.Sprintf("session %d", h.ID.Session)},
		{8, fmt.Sprintf("sequence %d", h.ID.Sequence)},
		{1, fmt.Sprintf("length of the cluster's name: %d", len(h.Cluster))},
		{len(h.Cluster), "cluster " + h.Cluster},
		{1, fmt.Sprintf("length of the share's name: %d", len(h.Share))},
		{len(h.Share), "share " + h.Share},
		{4, "CRC-32C of the header"},
	})
}

func (p printer) extent(e *Extent) {
	p.text(fmt.Sprintf("extent of %s: %d bytes, %d records", e.Partition, e.Length, e.Records))
}

// marks prints the marks of an extent, whose bytes are b.
func (p printer) marks(at int64, b []byte, marks []Mark) {
	p.text("marks of the extent")
	fields := []field{{4, fmt.Sprintf("marks: %d", len(marks))}}
	for _, m := range marks {
		fields = append(fields, field{8, fmt.Sprintf("  offset %d", m.Base)}, field{4, fmt.Sprintf("  position %d", m.Position)},
			field{4, fmt.Sprintf("  records %d", m.Records)}, field{8, "  maximum timestamp " + timeText(m.MaxTimestamp)},
			field{4, fmt.Sprintf("  CRC-32C %08x", m.CRC)})
	}
	p.fields(at, b, append(fields, field{4, "CRC-32C of the marks"}))
}

// batch prints one line for a batch: its position, the offsets of its records, and the fields of its header. In a segment
// without offsets, they count from the beginning of the extent.
func (p printer) batch(at, delta int64, h record.Batch, kind uint8, intact bool) {
	var b strings.Builder
	format := "records +%d to +%d, %s"
	if kind == KindCompacted {
		format = "records %d to %d, %s"
	}
	fmt.Fprintf(&b, format, delta, delta+int64(h.LastOffsetDelta()), record.CodecName(h.Codec()))
	if h.ProducerID() >= 0 {
		fmt.Fprintf(&b, ", producer %d epoch %d sequences %d to %d",
			h.ProducerID(), h.ProducerEpoch(), h.FirstSequence(), h.LastSequence())
	}
	fmt.Fprintf(&b, ", %s to %s", timeText(h.FirstTimestamp()), timeText(h.MaxTimestamp()))
	for _, flag := range []struct {
		text string
		set  bool
	}{
		{"append time", h.LogAppendTime()},
		{"transactional", h.IsTransactional()},
		{"control", h.IsControl()},
		{fmt.Sprintf("mirrored, %d present", h.NumRecords()), h.Mirrored()},
	} {
		if flag.set {
			b.WriteString(", " + flag.text)
		}
	}
	crc := "intact"
	if !intact {
		crc = "DAMAGED"
	}
	fmt.Fprintf(p.w, "%8d  %-23s  %s\n", at, fmt.Sprintf("batch, %d bytes", h.Length()), b.String()+", "+crc)
}

func (p printer) footer(at int64, b []byte, kind uint8) {
	n := int(binary.BigEndian.Uint32(b))
	p.text("footer")
	p.fields(at, b, []field{{4, fmt.Sprintf("extents: %d", n)}})
	for i := range n {
		from := 4 + sizeOfExtent(kind)*i
		p.fields(at+int64(from), b[from:], extentFields(b[from:], kind))
	}
	p.fields(at+int64(len(b)-4), b[len(b)-4:], []field{{4, "CRC-32C of the footer"}})
}

func (p printer) trailer(at int64, b []byte) {
	covered := "trailer"
	if b[trailerVersion] == encryptedVersion {
		covered = "object"
	}
	p.text("trailer")
	p.fields(at, b, []field{
		{4, fmt.Sprintf("footer at %d", binary.BigEndian.Uint32(b))},
		{4, fmt.Sprintf("footer of %d bytes", binary.BigEndian.Uint32(b[4:]))},
		{8, fmt.Sprintf("magic %q", tailMagic)},
		{1, fmt.Sprintf("version %d", b[16])},
		{3, "zero"},
		{4, "CRC-32C of the " + covered},
	})
}

// timeText formats Unix milliseconds as a time, or as a number if they are out of range.
func timeText(ms int64) string {
	const lastYear = 253402300799999 // 9999-12-31T23:59:59.999Z
	if ms < 0 || ms > lastYear {
		return fmt.Sprint(ms)
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}
