package rows

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var checker = record.NewChecker(8<<20, 1)

type tester interface{ Fatalf(string, ...any) }

// shown is a record as a consumer gets it.
type shown struct {
	offset, time int64
	text         string
}

func show(t tester, b record.Batch, base int64) (all []shown) {
	for r, err := range record.Records(b, 8<<20) {
		if err != nil {
			t.Fatalf("batch at %d: %v", base, err)
		}
		all = append(all, shown{base + int64(r.OffsetDelta), r.Timestamp, string(r.Key) + string(r.Value) + string(r.Header("h"))})
	}
	return all
}

// placed is a partition of a mirror, which demands what the control plane and readers do.
type placed struct {
	position
	records []shown
}

func (p *placed) add(t tester, rows ...Row) {
	for _, r := range rows {
		s := r.Span
		if s.From != p.next || s.FromEpoch != p.epoch || s.FromChecksum != p.checksum || s.Next <= s.From || s.Offsets > math.MaxInt32 {
			t.Fatalf("the span %v follows %+v", s, p.position)
		}
		if p.position = (position{s.Next, s.Epoch, s.Checksum}); len(r.Batches) == 0 {
			continue
		}
		data, at := recordtest.Frame(r.Batches...), s.Base
		l := segment.Location{Base: topic.Offset(at), Length: uint32(len(data))}
		for _, b := range r.Batches {
			if b.ProducerID() != -1 || b.ProducerEpoch() != -1 || b.FirstSequence() != -1 || b.IsTransactional() || b.IsControl() {
				t.Fatalf("the header at %d is %x", at, b[:record.HeaderSize])
			}
			for _, one := range show(t, b, at) {
				if n := len(p.records); one.offset < at || one.offset >= at+offsets(b) || (n > 0 && p.records[n-1].offset >= one.offset) {
					t.Fatalf("the batch at %d has a record at %d", at, one.offset)
				}
				p.records = append(p.records, one)
			}
			at, l.Records = at+offsets(b), l.Records+uint32(b.NumRecords())
		}
		l.Empty = s.Offsets - l.Records
		if err := segment.VerifyRange(data, &l); err != nil || s.Base < s.From || at > s.Next || (len(r.Batches) > 1 && len(data) > segment.MaxExtent) {
			t.Fatalf("the span %v has %d bytes until %d: %v", s, len(data), at, err)
		}
	}
}

// cleaned encodes a batch as Kafka's cleaner leaves it: only with these offset deltas, and with a delete horizon as its first timestamp.
func cleaned(b record.Batch, key []byte, deltas ...int32) record.Batch {
	const horizon, day = 1 << 6, 86_400_000
	var k kmsg.RecordBatch
	k.ReadFrom(b)
	k.Attributes, k.FirstTimestamp, k.Records, k.NumRecords = k.Attributes&^7|horizon, k.MaxTimestamp+day, nil, int32(len(deltas))
	for _, delta := range deltas {
		r := kmsg.Record{OffsetDelta: delta, TimestampDelta64: -day, Key: key}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		k.Records = r.AppendTo(k.Records)
	}
	k.Length = int32(record.HeaderSize - 12 + len(k.Records))
	b = k.AppendTo(nil)
	record.SetCRC(b)
	return b
}

func batchAt(base int64, records int) record.Batch {
	return recordtest.Batch(recordtest.Options{BaseOffset: base, Records: records, Size: 20})
}

func markerAt(at, producer int64, committed bool) record.Batch {
	return record.AppendMarker(nil, record.Marker{Committed: committed, Producer: producer, First: topic.Offset(at), Last: topic.Offset(at)})
}

func answer(batches ...record.Batch) *kmsg.FetchResponseTopicPartition {
	return &kmsg.FetchResponseTopicPartition{RecordBatches: recordtest.Frame(batches...)}
}

// source is a partition at Kafka.
type source struct {
	batches []record.Batch
	aborted []*segment.AbortedTransaction
	visible []shown
	end     int64
}

// drawSource takes the values of a batch from draw, if that is not nil.
func drawSource(t *rapid.T, draw func(t *rapid.T, n int) []string) (s source) {
	pick := func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
	open := map[int64]*segment.AbortedTransaction{} // nil: it will be committed
	for i := range 1 + pick(20) {
		s.end += []int64{0, 0, 0, 0, 3, math.MaxInt32 - 4, 1 << 33}[pick(7)]
		producer := int64(pick(3))
		o := recordtest.Options{
			BaseOffset: s.end, LeaderEpoch: int32(i), Records: 3 + pick(3), Size: 20, Seed: uint64(i), Time: 100, Step: 1, LogAppendTime: pick(4) == 0,
			Idempotent: true, ProducerID: producer, Transactional: producer > 0,
		}
		if draw != nil {
			o.Values, o.Codec = draw(t, o.Records), int8(pick(3))*record.CodecSnappy
		}
		b := recordtest.Batch(o)
		doomed, began := open[producer]
		if producer > 0 && !began {
			if pick(2) == 0 {
				doomed = &segment.AbortedTransaction{Producer: producer, First: topic.Offset(s.end), Last: math.MaxInt64}
				s.aborted = slices.Insert(s.aborted, pick(len(s.aborted)+1), doomed)
			}
			open[producer] = doomed
		}
		switch {
		case began && pick(2) == 0:
			delete(open, producer)
			if b = markerAt(s.end, producer, doomed == nil); doomed != nil {
				if doomed.Last = topic.Offset(s.end); pick(2) == 0 {
					b = cleaned(b, make([]byte, 4), 0)
				}
			}
		case pick(3) == 0:
			b = cleaned(b, []byte("k"), [][]int32{nil, {0}, {1}, {0, 2}}[pick(4)]...)
		case pick(3) == 0:
			b, _ = record.Retain(b, 1<<20, func(i int, _ record.Record) bool { return i != 1 })
		}
		if doomed == nil && !b.IsControl() {
			s.visible = append(s.visible, show(t, b, s.end)...)
		}
		s.batches, s.end = append(s.batches, b), s.end+offsets(b)
	}
	return s
}

// fetch returns the batch that reaches from, and some more bytes.
func (s *source) fetch(from int64, more int) *kmsg.FetchResponseTopicPartition {
	i := slices.IndexFunc(s.batches, func(b record.Batch) bool { return b.BaseOffset()+offsets(b) > from })
	p := answer(s.batches[i:]...)
	p.RecordBatches = p.RecordBatches[:min(len(p.RecordBatches), len(s.batches[i])+more)]
	for _, a := range s.aborted {
		if int64(a.Last) >= from {
			p.AbortedTransactions = append(p.AbortedTransactions, abortedTransaction{ProducerID: a.Producer, FirstOffset: int64(a.First)})
		}
	}
	return p
}

// Two mirrors begin anywhere, and share the fetches of the one that is behind.
func TestI16RowsHaveTheCommittedRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSource(t, nil)
		var builders [2]*Builder
		var mirrors [2]placed
		for i, cfg := range []Config{{Kafka: true, Epoch: 77, Checker: checker}, {Epoch: mirroring.NoEpoch}} {
			cfg.From = min(max(0, rapid.SampledFrom(s.batches).Draw(t, "first").BaseOffset()+rapid.Int64Range(-2, 4).Draw(t, "into")), s.end-1)
			builders[i], mirrors[i].position = NewBuilder(cfg), position{next: cfg.From, epoch: cfg.Epoch}
		}
		for min(builders[0].Next(), builders[1].Next()) < s.end {
			p := s.fetch(min(builders[0].Next(), builders[1].Next()), rapid.IntRange(0, 2000).Draw(t, "bytes"))
			before := bytes.Clone(p.RecordBatches)
			for i, b := range builders {
				if _, err := b.Add(p); err != nil || !bytes.Equal(before, p.RecordBatches) {
					t.Fatalf("the answer has changed, or: %v", err)
				}
				if b.Next() == s.end || rapid.Bool().Draw(t, "gap") {
					if gap := b.TakeGap(); gap != nil {
						mirrors[i].add(t, Row{Span: gap})
					}
				}
				if b.Next() == s.end || rapid.Bool().Draw(t, "take") {
					mirrors[i].add(t, b.Take()...)
				}
			}
			clear(p.RecordBatches)
		}
		for i, epoch := range []int32{s.batches[len(s.batches)-1].Epoch(), mirroring.NoEpoch} {
			want := slices.DeleteFunc(slices.Clone(s.visible), func(r shown) bool { return r.offset < builders[i].cfg.From })
			if m := mirrors[i]; !slices.Equal(m.records, want) || m.next != s.end || m.epoch != epoch {
				t.Fatalf("mirror %d has %v, wanted %v until %d of epoch %d", i, m, want, s.end, epoch)
			}
		}
	})
}

func TestTheFirstBatchIsCutInEveryCodec(t *testing.T) {
	for codec := range int8(5) {
		batch := recordtest.Batch(recordtest.Options{
			BaseOffset: 1 << 35, Records: 200, Key: "k", Size: 50, Codec: codec, Xerial: true, Time: 1000, Step: -1,
			Headers: slices.Repeat([][]recordtest.Pair{{{Key: "h", Value: "v"}}}, 200),
		})
		m := placed{position: position{next: 1<<35 + 100}}
		b := NewBuilder(Config{From: m.next, Kafka: true})
		if _, err := b.Add(answer(batch)); err != nil {
			t.Fatal(err)
		}
		rows := b.Take()
		m.add(t, rows...)
		if cut := rows[0].Batches[0]; !slices.Equal(m.records, show(t, batch, 1<<35)[100:]) || cut.Codec() != codec || cut.MaxTimestamp() != 900 {
			t.Errorf("codec %d: %d records until %d", codec, len(m.records), cut.MaxTimestamp())
		}
	}
}

func TestCompactionIsNoticed(t *testing.T) {
	for name, c := range map[string]struct {
		batch record.Batch
		want  bool
	}{
		"a whole batch":          {batchAt(10, 3), false},
		"a marker":               {markerAt(10, 1, false), false},
		"a hole that was passed": {cleaned(batchAt(8, 4), nil, 2, 3), false},
		"a missing batch":        {batchAt(11, 3), true},
		"a missing record":       {cleaned(batchAt(10, 3), nil, 0, 2), true},
		"the rest of a batch":    {cleaned(batchAt(8, 4), nil, 0), true},
		"an empty batch":         {cleaned(batchAt(10, 1), nil), true},
	} {
		if got, err := NewBuilder(Config{From: 10}).Add(answer(c.batch)); err != nil || got != c.want {
			t.Errorf("%s: %t, %v", name, got, err)
		}
	}
}

func TestFaultsNameTheirCause(t *testing.T) {
	changed := func(at int, to ...byte) record.Batch {
		b := batchAt(1, 3)
		copy(b[at:], to)
		record.SetCRC(b)
		return b
	}
	flipped := batchAt(1, 3)
	flipped[70]++
	for want, bad := range map[string]record.Batch{
		"message format 0":                 changed(16, 0)[:26],
		"message format 1":                 changed(16, 1),
		"magic: 3":                         changed(16, 3),
		"at most 100 MiB":                  changed(8, binary.BigEndian.AppendUint32(nil, MaxBatch)...),
		"CRC-32C":                          flipped,
		"unknown compression codec":        changed(22, 7),
		"decompress gzip":                  changed(22, 1),
		"4 records, last offset delta 2":   changed(60, 4),
		"it begins at offset":              batchAt(math.MaxInt64, 1),
		"can skip at most":                 batchAt(1+mirroring.MaxGap, 1),
		"record 1: its offset delta is 1":  cleaned(batchAt(1, 3), nil, 1, 1),
		"record 1: its offset delta is 3":  cleaned(batchAt(1, 3), nil, 0, 3),
		"record 0: its offset delta is -1": cleaned(batchAt(1, 3), nil, -1),
	} {
		b := NewBuilder(Config{Partition: topic.Partition{Index: 4}, Checker: checker})
		_, err := b.Add(answer(batchAt(0, 1), bad))
		if text := fmt.Sprint(err); !strings.Contains(text, want) || !strings.HasPrefix(text, "partition 4, offset ") {
			t.Errorf("wanted %q, got %v", want, err)
		}
		if rows := b.Take(); len(rows) != 1 || rows[0].Span.Next != 1 || b.Next() != 1 {
			t.Errorf("%s: rows %v", want, rows)
		}
	}
}

func TestRowsEndAtTheirLimits(t *testing.T) {
	var large, tagged []record.Batch
	for i := range int64(3) {
		large = append(large, recordtest.Batch(recordtest.Options{BaseOffset: 2 * i, Values: []string{strings.Repeat("x", segment.MaxExtent/3)}}))
	}
	for i := range int32(schema.MaxOfRow + 1) {
		tagged = append(tagged, recordtest.Batch(recordtest.Options{BaseOffset: int64(i), Values: []string{string(schema.AppendID(nil, i+1))}}))
	}
	for ids, batches := range map[int][]record.Batch{0: large, len(tagged): tagged} {
		b, p := NewBuilder(Config{Kafka: true, Checker: checker, Registry: "prod"}), answer(batches...)
		if _, err := b.Add(p); err != nil || b.Bytes() != len(p.RecordBatches) {
			t.Fatalf("%d bytes, %v", b.Bytes(), err)
		}
		rows := b.Take()
		new(placed).add(t, rows...)
		if len(rows) != 2 || len(rows[1].Batches) != 1 || len(rows[0].Tags.Values+rows[1].Tags.Values) != 5*ids || b.Bytes() != 0 {
			t.Errorf("%d batches with %d ids make %d rows", len(batches), ids, len(rows))
		}
	}
}

// FuzzBuilder: whatever a source sends, consumers can read the rows.
func FuzzBuilder(f *testing.F) {
	in := recordtest.Batch(recordtest.Options{BaseOffset: 4, Idempotent: true, ProducerID: 1, Transactional: true})
	f.Add(recordtest.Frame(batchAt(0, 3), in, markerAt(5, 1, false), cleaned(batchAt(9, 5), nil, 1, 3)), uint8(1))
	f.Add(recordtest.Frame(recordtest.Batch(recordtest.Options{Records: 3, Codec: record.CodecSnappy})), uint8(2))
	f.Fuzz(func(t *testing.T, data []byte, from uint8) {
		p := answer(data)
		for b, rest, err := record.Split(p.RecordBatches); err == nil; b, rest, err = record.Split(rest) {
			record.SetCRC(b)
		}
		p.AbortedTransactions = []abortedTransaction{{ProducerID: 1, FirstOffset: 4}}
		m := placed{position: position{next: int64(from)}}
		b := NewBuilder(Config{From: m.next, Kafka: true, Checker: checker})
		b.Add(p)
		m.add(t, b.Take()...)
	})
}
