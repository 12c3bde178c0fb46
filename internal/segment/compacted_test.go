package segment

import (
	"bytes"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var compactedID = ID{Incarnation: 1, Session: 8, Sequence: 1<<48 + 5}

// merge compacts the locations of each partition into one extent, and returns the object and the locations of the extents.
func merge(t fataler, partitions [][]Location, bytesOf func(*Location) []byte) ([]byte, []Location) {
	c := NewCompacted(testCluster, testObject.Share, compactedID, Secret{})
	var body [][]byte
	var out []Location
	for _, inputs := range partitions {
		for i := range inputs {
			if err := c.Add(bytes.Clone(bytesOf(&inputs[i])), &inputs[i]); err != nil {
				t.Fatalf("%v", err)
			}
			body = append(body, c.Take()...)
		}
		e := c.End()
		l := Location{Partition: e.Partition, Base: inputs[0].Base, Records: uint32(e.Records), Position: e.Position, Length: e.Length,
			MaxTimestamp: e.MaxTimestamp, Stamped: true, Epoch: inputs[0].Epoch}
		l.Empty = uint32(int64(inputs[len(inputs)-1].End()-l.Base) - int64(l.Records))
		out = append(out, l)
	}
	c.Finish()
	whole := bytes.Join(append(body, c.Take()...), nil)
	if c.Size() != int64(len(whole)) {
		t.Fatalf("%d bytes, Size says %d", len(whole), c.Size())
	}
	for i := range out {
		out[i].Size = uint32(len(whole))
	}
	return whole, out
}

var sharedBatches = map[[3]int64]record.Batch{}

// sharedBatch returns a batch that the caller must not change. Building large ones again would take most of a test's time.
func sharedBatch(records, size int, time int64) record.Batch {
	key := [3]int64{int64(records), int64(size), time}
	if sharedBatches[key] == nil {
		sharedBatches[key] = recordtest.Batch(recordtest.Options{Records: records, Size: size, Time: time})
	}
	return sharedBatches[key]
}

// drawInputs draws consecutive locations without offsets in their batches, and their bytes by offset.
func drawInputs(t *rapid.T, p topic.Partition) (ls []Location, stored map[topic.Offset][]byte) {
	next := topic.Offset(rapid.Int64Range(0, 1000).Draw(t, "base"))
	stored = map[topic.Offset][]byte{}
	for range rapid.IntRange(1, 6).Draw(t, "locations") {
		var batches []record.Batch
		l := Location{Partition: p, Base: next, Epoch: 3}
		for range rapid.IntRange(1, 4).Draw(t, "batches") {
			b := sharedBatch(rapid.IntRange(1, 4).Draw(t, "records"),
				rapid.SampledFrom([]int{10, 30_000, 70_000}).Draw(t, "size"), rapid.Int64Range(0, 9).Draw(t, "time"))
			batches = append(batches, b)
			l.Records += uint32(b.NumRecords())
			l.MaxTimestamp = max(l.MaxTimestamp, b.MaxTimestamp())
		}
		stored[l.Base] = recordtest.Frame(batches...)
		l.Length = uint32(len(stored[l.Base]))
		ls = append(ls, l)
		next = l.End()
	}
	return ls, stored
}

// TestCompactedReadsBack: a compacted segment is sound, has every batch with its offset and leader epoch, and its pieces are
// the same for every reader and together the whole extent.
func TestCompactedReadsBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var partitions [][]Location
		stored := map[topic.Partition]map[topic.Offset][]byte{}
		for i := range rapid.IntRange(1, 3).Draw(t, "partitions") {
			p := topic.Partition{Topic: topic.ID{1}, Index: int32(i)}
			ls, b := drawInputs(t, p)
			partitions, stored[p] = append(partitions, ls), b
		}
		whole, extents := merge(t, partitions, func(l *Location) []byte { return stored[l.Partition][l.Base] })
		if err := Verify(bytes.NewReader(whole), int64(len(whole))); err != nil {
			t.Fatal(err)
		}
		for i, l := range extents {
			data := whole[l.Position : l.Position+l.Length]
			if err := VerifyRange(data, &l); err != nil {
				t.Fatal(err)
			}
			if b := record.Batch(data); b.BaseOffset() != int64(partitions[i][0].Base) || b.Epoch() != 3 {
				t.Fatalf("first batch: offset %d, leader epoch %d", b.BaseOffset(), b.Epoch())
			}
			at, n := MarksAt(&l)
			marks, err := ParseMarks(whole[at:at+n], &l)
			if err != nil {
				t.Fatal(err)
			}
			size := rapid.SampledFrom([]uint32{1, 64 << 10, 200 << 10, 1 << 30}).Draw(t, "piece")
			all := l.Pieces(marks, size, l.Base, 1<<40)
			next, position := l.Base, l.Position
			for _, p := range all {
				if p.Base != next || p.Position != position {
					t.Fatalf("piece at offset %d, position %d; the one before ends at %d, %d", p.Base, p.Position, next, position)
				}
				if err := VerifyRange(whole[p.Position:p.Position+p.Length], &p); err != nil {
					t.Fatal(err)
				}
				next, position = p.End(), position+p.Length
			}
			if next != l.End() || position != l.Position+l.Length {
				t.Fatalf("the pieces end at offset %d, position %d; the extent at %d, %d", next, position, l.End(), l.Position+l.Length)
			}
			from := topic.Offset(rapid.Int64Range(int64(l.Base), int64(l.End())-1).Draw(t, "from"))
			if some := l.Pieces(marks, size, from, 1); len(some) != 1 || some[0].Base > from || some[0].End() <= from {
				t.Fatalf("for offset %d: %+v", from, some)
			}
		}
	})
}

// TestCompactedKeepsDamageOut: damaged batches are refused, and what was added before them stays sound.
func TestCompactedKeepsDamageOut(t *testing.T) {
	b := recordtest.Batch(recordtest.Options{Records: 2})
	l := Location{Base: 7, Records: 2, Length: uint32(len(b)), Epoch: 1}
	c := NewCompacted(testCluster, testObject.Share, compactedID, Secret{})
	if err := c.Add(bytes.Clone(b), &l); err != nil {
		t.Fatal(err)
	}
	bad := bytes.Clone(b)
	bad[record.HeaderSize+3] ^= 1
	l.Base = l.End()
	if err := c.Add(bad, &l); !errors.Is(err, ErrFormat) {
		t.Errorf("damage: %v", err)
	}
	if e := c.End(); e.Records != 2 || e.End != 9 {
		t.Errorf("extent: %+v", e)
	}
	c.Finish()
	whole := bytes.Join(c.Take(), nil)
	if err := Verify(bytes.NewReader(whole), int64(len(whole))); err != nil {
		t.Error(err)
	}
}

// TestEveryByteOfACompactedSegmentIsGuarded flips each byte. Offsets and leader epochs of batches are under the CRC of the
// extent.
func TestEveryByteOfACompactedSegmentIsGuarded(t *testing.T) {
	whole, _ := goldenCompacted(t)
	for i := range whole {
		whole[i] ^= 0x20
		if Verify(bytes.NewReader(whole), int64(len(whole))) == nil {
			t.Errorf("a changed byte at %d is not noticed", i)
		}
		whole[i] ^= 0x20
	}
}

func goldenCompacted(t fataler) ([]byte, []Location) {
	const noon = 1767268800000 // 2026-01-01T12:00:00Z
	events := topic.Partition{Topic: topic.ID{0: 0x0e, 15: 0x01}, Index: 3}
	batches := []record.Batch{
		recordtest.Batch(recordtest.Options{Values: []string{"login", "jump"}, Time: noon, Step: 20, Idempotent: true, ProducerID: 9, Epoch: 1, Sequence: 100}),
		recordtest.Batch(recordtest.Options{Values: []string{"fire"}, Time: noon + 30}),
	}
	var ls []Location
	next := topic.Offset(1000)
	stored := map[topic.Offset][]byte{}
	for _, b := range batches {
		ls = append(ls, Location{Partition: events, Base: next, Records: uint32(b.NumRecords()), Length: uint32(len(b)), Epoch: 1})
		stored[next] = b
		next += topic.Offset(b.NumRecords())
	}
	return merge(t, [][]Location{ls}, func(l *Location) []byte { return stored[l.Base] })
}

// TestGoldenCompacted pins the format, as TestGolden does.
func TestGoldenCompacted(t *testing.T) {
	whole, _ := goldenCompacted(t)
	if string(golden(t, "compacted.seg.hex", []byte(hexLines(whole)))) != hexLines(whole) {
		t.Error("the bytes of a compacted segment have changed: that takes a new version")
	}
	checkDump(t, "compacted.dump", whole)
}

func TestParseMarksRefuses(t *testing.T) {
	whole, extents := goldenCompacted(t)
	l := extents[0]
	at, n := MarksAt(&l)
	marks := whole[at : at+n]
	for name, change := range map[string]func(b []byte, l *Location) []byte{
		"cut off":         func(b []byte, _ *Location) []byte { return b[:20] },
		"damage":          func(b []byte, _ *Location) []byte { b[9] ^= 1; return b },
		"no marks":        func(b []byte, _ *Location) []byte { b[3] = 0; return b },
		"too many marks":  func(b []byte, _ *Location) []byte { b[0] = 1; return b },
		"other records":   func(b []byte, l *Location) []byte { l.Records++; return b },
		"another extent":  func(b []byte, l *Location) []byte { l.Position++; return b },
		"earlier offsets": func(b []byte, l *Location) []byte { l.Base += 1000; return b },
	} {
		other := l
		if _, err := ParseMarks(change(bytes.Clone(marks), &other), &other); !errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzParseMarks(f *testing.F) {
	whole, extents := goldenCompacted(f)
	l := extents[0]
	at, n := MarksAt(&l)
	f.Add(whole[at : at+n])
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) < 4 {
			return
		}
		sealed := appendCRC(bytes.Clone(b[:len(b)-4]), 0)
		marks, err := ParseMarks(sealed, &l)
		if err != nil {
			return
		}
		for _, p := range l.Pieces(marks, 1<<20, l.Base, 1<<40) {
			if p.Length > l.Length || p.Records > l.Records || p.End() > l.End() {
				t.Fatalf("%+v is outside of %+v", p, l)
			}
		}
	})
}

// TestMarksAtTheLargestPosition: the end of a segment of 4 GiB has marks for every 64 KiB too.
func TestMarksAtTheLargestPosition(t *testing.T) {
	var m marker
	batch := recordtest.Batch(recordtest.Options{Records: 1, Size: 10})
	for _, before := range []uint32{130_000, 100_000, 60_000, 30_000, 1000} {
		m.add(-before, batch)
	}
	if len(m.marks) != 2 {
		t.Errorf("%d marks in 130,000 bytes, wanted 2", len(m.marks))
	}
}

// TestPiecesAfterTheEnd: retention may have removed all records of an extent since its location was read.
func TestPiecesAfterTheEnd(t *testing.T) {
	l := Location{Base: 10, Records: 5, Position: 100, Length: 200, Stamped: true}
	marks := []Mark{{Base: 10, Position: 100, Records: 5}}
	if got := l.Pieces(marks, 1, 15, 0); len(got) != 1 || got[0].End() != 15 {
		t.Errorf("pieces %+v, wanted the last one", got)
	}
}

// The control plane lists the topics of many tasks by name, so their ids may come in any order.
func TestCompactedTopicsInAnyOrder(t *testing.T) {
	secret, batch := Secret{1}, sharedBatch(1, 10, 0)
	c := NewCompacted(testCluster, testObject.Share, compactedID, secret)
	for _, id := range []topic.ID{{2}, {1}} {
		if err := c.Add(bytes.Clone(batch), &Location{Partition: topic.Partition{Topic: id}, Records: 1, Length: uint32(len(batch))}); err != nil {
			t.Fatal(err)
		}
		c.End()
	}
	c.Finish()
	plain, err := Decrypt(bytes.Join(c.Take(), nil), secret)
	if err == nil {
		err = Verify(bytes.NewReader(plain), int64(len(plain)))
	}
	if err != nil {
		t.Error(err)
	}
}
