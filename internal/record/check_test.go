package record_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
)

// withBody returns b with other records, or other bytes where they should be, and a checksum that fits.
func withBody(b record.Batch, body ...[]byte) record.Batch {
	out := append(bytes.Clone(b[:record.HeaderSize]), bytes.Join(body, nil)...)
	binary.BigEndian.PutUint32(out[8:], uint32(len(out)-12))
	record.SetCRC(out)
	return out
}

// TestCheckerReadsEveryRecord gives it records of all sizes, some larger than what it reads at a time.
func TestCheckerReadsEveryRecord(t *testing.T) {
	check := record.NewChecker(64<<20, 2)
	rapid.Check(t, func(t *rapid.T) {
		o := recordtest.Options{Time: rapid.Int64Range(-1<<42, 1<<42).Draw(t, "time"), Step: rapid.Int64Range(-1<<33, 1<<33).Draw(t, "step"),
			Codec: rapid.Int8Range(record.CodecNone, record.CodecZstd).Draw(t, "codec"), Xerial: rapid.Bool().Draw(t, "xerial"),
			Key: rapid.StringMatching("k{0,3}").Draw(t, "key")}
		for range rapid.IntRange(1, 200).Draw(t, "records") {
			size := rapid.SampledFrom([]int{0, 1, 60, 63, 64, 8190, 8192}).Draw(t, "size")
			o.Values = append(o.Values, strings.Repeat("v", size))
		}
		if rapid.IntRange(0, 15).Draw(t, "large") == 0 {
			o.Values = append(o.Values, strings.Repeat("large", 1<<20), "small")
		}
		b := recordtest.Batch(o)
		seen := 0
		times, err := check.Each(b, func(i int32, timestamp int64) {
			if int(i) != seen || timestamp != o.Time+o.Step*int64(i) {
				t.Fatalf("record %d: %d at %d", seen, i, timestamp)
			}
			seen++
		})
		end := o.Time + o.Step*int64(len(o.Values)-1)
		if want := (record.Times{First: min(o.Time, end), Last: max(o.Time, end)}); err != nil || seen != len(o.Values) || times != want {
			t.Fatalf("%d of %d records, %v instead of %v, %v", seen, len(o.Values), times, want, err)
		}
	})
	for codec := range codecs {
		if times, err := check.Check(byFranz(t, codec)); err != nil || times != (record.Times{First: 1000, Last: 1147}) {
			t.Errorf("%s, with headers: %v, %v", record.CodecName(codec), times, err)
		}
	}
}

// TestCheckerRefuses lists batches that Apache Kafka 4.3 refuses too. The exception is wrong offset deltas in
// uncompressed records, after which consumers skip records.
func TestCheckerRefuses(t *testing.T) {
	plain := recordtest.Batch(recordtest.Options{Values: []string{"first", "second"}})
	body := []byte(plain[record.HeaderSize:])
	changed := func(at int, to byte) record.Batch {
		b := bytes.Clone(plain)
		b[at] = to
		return withBody(b, b[record.HeaderSize:])
	}
	packed := func(codec int8, parts ...[]byte) record.Batch {
		b := bytes.Clone(plain)
		b[22] = byte(codec)
		return withBody(b, parts...)
	}
	framed := packedBy(t, body)
	nested := framed.lz4(lz4.ChecksumOption(false))
	nested[4] &^= 1 << 5
	xerial := recordtest.Batch(recordtest.Options{Codec: record.CodecSnappy, Xerial: true})
	version0 := bytes.Clone(xerial)
	version0[record.HeaderSize+11] = 0
	gzipped, zipped := framed.gzip(), framed.zstd()
	wide := bytes.Clone(zipped)
	wide[5] = (28 - 10) << 3 // the window's size: 256 MiB
	badSum := bytes.Clone(gzipped)
	badSum[len(badSum)-8] ^= 1
	for name, c := range map[string]struct {
		batch  record.Batch
		record int32 // the one that is to blame, or -1
		says   string
	}{
		"a record longer than the batch":        {changed(73, 0x18+18), 1, "its length is 21"},
		"a record shorter than its fields":      {changed(61, 0x14), 0, "its length is 10, but its fields take 11 bytes"},
		"a record longer than its fields":       {changed(61, 0x18), 0, "its length is 12"},
		"a record of length -1":                 {changed(61, 1), 0, "its length is -1"},
		"a key longer than the record":          {changed(65, 0x0a), 0, ""},
		"a key of length -2":                    {changed(65, 3), 0, "it contains a length of -2"},
		"a value longer than the batch":         {changed(66, 0x7e), 0, "the batch ends before it does"},
		"more headers than there are":           {changed(72, 2), 0, "fewer headers"},
		"-1 headers":                            {changed(72, 1), 0, "-1 headers"},
		"a wrong offset delta":                  {changed(64, 2), 0, "offset delta is 1"},
		"a second offset delta that is wrong":   {changed(76, 4), 1, "offset delta is 2"},
		"a number of six bytes":                 {withBody(plain, []byte{0x96, 0x80, 0x80, 0x80, 0x80, 0}, body[1:]), 0, "too long"},
		"bytes after the last record":           {withBody(plain, body, []byte{0}), -1, "more bytes follow"},
		"fewer records than the header says":    {withBody(plain, body[:12]), 1, "the batch ends before it does"},
		"no records":                            {withBody(plain), 0, "the batch ends before it does"},
		"gzip that is none":                     {packed(record.CodecGzip, body), -1, "gzip"},
		"gzip cut short":                        {packed(record.CodecGzip, gzipped[:len(gzipped)-9]), -1, "unexpected EOF"},
		"gzip with a wrong checksum":            {packed(record.CodecGzip, badSum), -1, "checksum"},
		"gzip of a wrong delta":                 {packed(record.CodecGzip, packedBy(t, changed(76, 4)[record.HeaderSize:]).gzip()), 1, "offset delta is 2"},
		"snappy that is none":                   {packed(record.CodecSnappy, body), -1, "snappy"},
		"snappy framed by version 0":            {withBody(xerial, version0[record.HeaderSize:]), -1, "invalid framing version 0"},
		"snappy framed, cut short":              {withBody(xerial, xerial[record.HeaderSize:len(xerial)-3]), -1, "unexpected EOF"},
		"lz4 that is none":                      {packed(record.CodecLZ4, body), -1, "not an lz4 frame"},
		"lz4 of blocks that depend on others":   {packed(record.CodecLZ4, nested), -1, "depend on each other"},
		"lz4 in two frames":                     {packed(record.CodecLZ4, packedBy(t, body[:12]).lz4(), packedBy(t, body[12:]).lz4()), -1, "after the frame"},
		"lz4 without its end":                   {packed(record.CodecLZ4, framed.lz4()[:30]), -1, "unexpected EOF"},
		"zstd that is none":                     {packed(record.CodecZstd, body), -1, "magic number"},
		"zstd that needs too large a window":    {packed(record.CodecZstd, wide), -1, "window size exceeded"},
		"zstd with bytes after it":              {packed(record.CodecZstd, zipped, []byte("none")), -1, "magic number"},
		"a compression that does not exist yet": {packed(5, body), -1, "codec"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := record.NewChecker(limit, 1).Check(c.batch)
			if !errors.Is(err, record.ErrRecords) || !strings.Contains(err.Error(), c.says) {
				t.Fatalf("got %v, want %q", err, c.says)
			}
			if fault, ok := errors.AsType[*record.Fault](err); ok != (c.record >= 0) || (ok && fault.Record != c.record) {
				t.Errorf("%v blames %+v, want record %d", err, fault, c.record)
			}
		})
	}
}

// packing compresses bytes as no producer of recordtest does.
type packing struct {
	t    *testing.T
	body []byte
}

func packedBy(t *testing.T, body []byte) packing { return packing{t, body} }

func (p packing) gzip() []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(p.body)
	p.must(err, w.Close())
	return out.Bytes()
}

func (p packing) lz4(options ...lz4.Option) []byte {
	var out bytes.Buffer
	w := lz4.NewWriter(&out)
	p.must(w.Apply(options...))
	_, err := w.Write(p.body)
	p.must(err, w.Close())
	return out.Bytes()
}

func (p packing) zstd(options ...zstd.EOption) []byte {
	var out bytes.Buffer
	w, err := zstd.NewWriter(&out, append(options, zstd.WithEncoderConcurrency(1))...)
	p.must(err)
	_, err = w.Write(p.body)
	p.must(err, w.Flush(), w.Close()) // flushed before its end, it does not know its size
	return out.Bytes()
}

func (p packing) must(errs ...error) {
	p.t.Helper()
	if err := errors.Join(errs...); err != nil {
		p.t.Fatal(err)
	}
}

func TestCheckerAllocatesNothing(t *testing.T) {
	check := record.NewChecker(limit, 1)
	for codec := range codecs {
		for _, framed := range []bool{false, true} {
			b := recordtest.Batch(recordtest.Options{Records: 100, Size: 300, Codec: codec, Xerial: framed})
			if n := testing.AllocsPerRun(100, func() {
				if _, err := check.Check(b); err != nil {
					t.Fatal(err)
				}
			}); n > 1 { // the garbage collector occasionally empties the pool
				t.Errorf("%s: %v allocations", record.CodecName(codec), n)
			}
		}
	}
}

// TestCheckerBoundsBombs: what a batch decompresses to is bounded, and not held in memory.
func TestCheckerBoundsBombs(t *testing.T) {
	one := kmsg.Record{Value: make([]byte, 24<<20)}
	one.Length = int32(len(one.AppendTo(nil)) - 1)
	whole := recordtest.Batch(recordtest.Options{})
	records := packedBy(t, one.AppendTo(nil))
	for codec, body := range map[int8][]byte{
		record.CodecGzip: records.gzip(), record.CodecLZ4: records.lz4(), record.CodecZstd: records.zstd(zstd.WithWindowSize(1 << 20)),
	} {
		b := bytes.Clone(whole)
		b[22] = byte(codec)
		b = withBody(b, body)
		for _, most := range []int64{16 << 20, 32 << 20} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := record.NewChecker(most, 1).Check(b)
			runtime.ReadMemStats(&after)
			if most < int64(len(one.Value)) != errors.Is(err, record.ErrTooLarge) || (most > int64(len(one.Value)) && err != nil) {
				t.Errorf("%s, at most %d MiB: %v", record.CodecName(codec), most>>20, err)
			}
			if used := after.TotalAlloc - before.TotalAlloc; used > 14<<20 {
				t.Errorf("%s: %d MiB allocated to check %d bytes", record.CodecName(codec), used>>20, len(b))
			}
		}
	}
}

func TestCheckerIsConcurrent(t *testing.T) {
	check := record.NewChecker(limit, 2)
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			for codec := range codecs {
				o := recordtest.Options{Records: i + 1, Size: 1000 * i, Codec: codec, Seed: uint64(i), Time: int64(i)}
				if times, err := check.Check(recordtest.Batch(o)); err != nil || times.Last != int64(i) {
					t.Errorf("%d, %s: %v, %v", i, record.CodecName(codec), times, err)
				}
			}
		})
	}
	all.Wait()
}

// FuzzCheck: every accepted batch can be read to its end, with the same records.
func FuzzCheck(f *testing.F) {
	for codec := range codecs {
		f.Add([]byte(recordtest.Batch(recordtest.Options{Records: 3, Size: 20, Codec: codec, Xerial: true, Key: "k", Time: 9, Step: -4})))
		f.Add([]byte(recordtest.Batch(recordtest.Options{Records: 3, Size: 20, Codec: codec})))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		b, _, err := record.Split(data)
		if err != nil {
			return
		}
		record.SetCRC(b)
		if record.Verify(b) != nil {
			return
		}
		var got []string
		if _, err := record.NewChecker(1<<16, 1).Each(b, func(i int32, timestamp int64) { got = append(got, fmt.Sprint(i, timestamp)) }); err != nil {
			return
		}
		compareVisit(t, b, 1<<16)
		i := 0
		for r, err := range record.Records(b, 1<<16) {
			if err != nil {
				t.Fatalf("accepted, but %v", err)
			}
			if want := fmt.Sprint(r.OffsetDelta, r.Timestamp); i >= len(got) || (!b.LogAppendTime() && got[i] != want) {
				t.Fatalf("record %d: %s is not among %q", i, want, got)
			}
			i++
		}
		if i != len(got) {
			t.Fatalf("%d records instead of %d", len(got), i)
		}
	})
}
