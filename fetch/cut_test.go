package fetch

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newCutter() *cutter {
	return &cutter{records: &gathered{}, scratch: &scratch{pool: newScratchPool()}}
}

// piece is a batch that a client must get, and the offset after it.
type piece struct {
	end   topic.Offset
	batch []byte
}

// withoutRecords is the batch that covers offsets without records, as another encoder writes it.
func withoutRecords(first, end topic.Offset, epoch int32) piece {
	marker := kmsg.Record{OffsetDelta: int32(end - first - 1), Key: (&kmsg.ControlRecordKey{Type: kmsg.ControlRecordKeyTypeCommit}).AppendTo(nil),
		Value: (&kmsg.EndTxnMarker{}).AppendTo(nil)}
	marker.Length = int32(len(marker.AppendTo(nil)) - 1) // its length takes a byte
	b := kmsg.RecordBatch{FirstOffset: int64(first), PartitionLeaderEpoch: epoch, Magic: 2, Attributes: 1 << 5, LastOffsetDelta: marker.OffsetDelta,
		FirstTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: 1, Records: marker.AppendTo(nil)}
	b.Length = int32(len(b.AppendTo(nil)) - 12)
	b.CRC = int32(crc32.Checksum(b.AppendTo(nil)[record.Covered:], crc32.MakeTable(crc32.Castagnoli)))
	return piece{end, b.AppendTo(nil)}
}

// widened is a batch whose last offsets have no records, as compaction leaves it.
func widened(b record.Batch, by int) record.Batch {
	b = bytes.Clone(b)
	binary.BigEndian.PutUint32(b[23:], uint32(int(b.LastOffsetDelta())+by))
	record.SetCRC(b)
	return b
}

// drawLocation makes a location from an offset on, with its bytes and what a client must get of it. Compacted ones have gaps
// before, in and after their batches.
func drawLocation(rng *rand.Rand, first topic.Offset, stamped bool) (l segment.Location, data []byte, want []piece) {
	l = segment.Location{Base: first, Stamped: stamped, Epoch: 7}
	base := first
	gap := func() int {
		if !stamped {
			return 0
		}
		return max(0, rng.IntN(8)-4)
	}
	for range rng.IntN(12) {
		base += topic.Offset(gap())
		n, more := 1+rng.IntN(5), gap()
		o := recordtest.Options{Records: n, Size: rng.IntN(3000), Seed: rng.Uint64()}
		out := o
		out.BaseOffset, out.LeaderEpoch = int64(base), 7
		if stamped {
			o = out
		}
		data = append(data, widened(recordtest.Batch(o), more)...)
		base += topic.Offset(n + more)
		l.Records += uint32(n)
		want = append(want, piece{base, widened(recordtest.Batch(out), more)})
	}
	if after := topic.Offset(gap()); after > 0 || len(data) == 0 {
		base += max(after, 1)
	}
	l.Length, l.Empty = uint32(len(data)), uint32(base-first)-l.Records
	return l, data, want
}

// TestCutKeepsBatchesWhole: what is cut is the stamped batches from the one that ends after the offset on, whole, within the
// budget, up to the end of the location; large payloads are not copied, small ones gathered.
func TestCutKeepsBatchesWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		stamped := rapid.Bool().Draw(t, "stamped")
		const first = topic.Offset(1000)
		l, data, want := drawLocation(rng, first, stamped)
		if err := segment.VerifyRange(data, &l); err != nil {
			t.Fatal(err)
		}
		offset := first + topic.Offset(rng.Int64N(l.Offsets()))
		budget := int64(rng.IntN(2*len(data) + 100))
		due := rng.IntN(2) == 0
		c := newCutter()
		c.next, c.budget, c.due = offset, budget, due
		full, err := c.cut(data, &l)
		if err != nil {
			t.Fatal(err)
		}
		var out []byte
		end, wantFull := offset, false
		for _, p := range want {
			if p.end <= offset {
				continue
			}
			if int64(len(out)+len(p.batch)) > budget && !(due && len(out) == 0) {
				wantFull = true
				break
			}
			out, end = append(out, p.batch...), p.end
		}
		if !wantFull {
			end = l.End()
		}
		g := c.records
		if got := flat(g.slices); !bytes.Equal(got, out) || g.size != len(out) || c.next != end || full != wantFull {
			t.Fatalf("cut %d bytes to %d (full %v), wanted %d bytes to %d (full %v)", len(got), c.next, full, len(out), end, wantFull)
		}
		if stamped && g.referred > 1 {
			t.Fatalf("%d slices of bytes that stand together", g.referred)
		}
		c.scratch.release()
	})
}

// TestOffsetsWithoutRecords: the bytes of a marker, and how many of them cover a range that is longer than a batch can
// be.
func TestOffsetsWithoutRecords(t *testing.T) {
	c := newCutter()
	c.next, c.budget, c.epoch = 5, 78, 2
	c.cover(8)
	const want = "0000000000000005" + "00000042" + "00000002" + "02" + "c4550fe4" + "0020" + "00000002" +
		"ffffffffffffffff" + "ffffffffffffffff" + "ffffffffffffffff" + "ffff" + "ffffffff" + "00000001" +
		"20" + "00" + "00" + "04" + "08" + "00000001" + "0c" + "000000000000" + "00"
	if got := hex.EncodeToString(flat(c.records.slices)); got != want || got != hex.EncodeToString(withoutRecords(5, 8, 2).batch) {
		t.Errorf("got %s, wanted %s", got, want)
	}

	l := segment.Location{Base: 100, Empty: math.MaxUint32, Epoch: 2}
	for offset, batches := range map[topic.Offset]int{l.Base: 3, l.Base + 1: 2, l.Base + math.MaxInt32: 2, l.End() - 1: 1} {
		c := newCutter()
		c.next, c.budget = offset, 1000
		if c.cover(l.End()); c.next != l.End() {
			t.Errorf("from %d: %d bytes to %d, wanted them to %d", offset, c.records.size, c.next, l.End())
		}
		next := offset
		for rest := flat(c.records.slices); len(rest) > 0; batches-- {
			b, more, err := record.Split(rest)
			if err != nil || record.CheckCRC(b) != nil || b.BaseOffset() > int64(next) || b.LastOffsetDelta() < 0 {
				t.Errorf("from %d: batch at %d with last offset delta %d", offset, b.BaseOffset(), b.LastOffsetDelta())
			}
			next = topic.Offset(b.BaseOffset()) + topic.Offset(b.LastOffsetDelta()) + 1
			rest = more
		}
		if batches != 0 {
			t.Errorf("from %d: %d batches are missing", offset, batches)
		}
	}
}

// TestSmallBatchesAreGathered: a thousand small batches are a few slices.
func TestSmallBatchesAreGathered(t *testing.T) {
	var data []byte
	for i := range uint64(1000) {
		data = append(data, recordtest.Batch(recordtest.Options{Size: 100, Seed: i})...)
	}
	c := newCutter()
	c.budget = 1 << 20
	if _, err := c.cut(data, &segment.Location{}); err != nil {
		t.Fatal(err)
	}
	if g := c.records; len(g.slices) > 4 || g.referred != 0 {
		t.Errorf("%d slices, %d of them parts of the chunk", len(g.slices), g.referred)
	}
}

// FuzzCut: no bytes make it panic, give out what is not whole batches, or leave a client before the end of the location.
func FuzzCut(f *testing.F) {
	f.Add(recordtest.Frame(recordtest.Batch(recordtest.Options{Records: 3}), recordtest.Batch(recordtest.Options{Size: 5000})), int64(0), int64(1000), false)
	f.Add([]byte{}, int64(5), int64(0), true)
	f.Fuzz(func(t *testing.T, data []byte, offset, budget int64, stamped bool) {
		c := newCutter()
		c.next, c.budget, c.due = topic.Offset(offset), budget, true
		l := segment.Location{Empty: math.MaxUint32, Stamped: stamped}
		full, err := c.cut(data, &l)
		if !full && err == nil && c.next < l.End() {
			t.Fatalf("cut to %d, the location ends at %d", c.next, l.End())
		}
		rest := flat(c.records.slices)
		if len(rest) != c.records.size {
			t.Fatalf("%d bytes counted, %d there", c.records.size, len(rest))
		}
		for len(rest) > 0 {
			if _, rest, err = record.Split(rest); err != nil {
				t.Fatal(err)
			}
		}
	})
}
