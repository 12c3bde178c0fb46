package segment

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestWithout: the rows have exactly the batches that stay, and each of those is where its placement says.
func TestWithout(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		b := NewBuilder("c", "s")
		var batches []record.Batch
		var gone []bool
		for i := range 1 + rng.IntN(20) {
			one := recordtest.Batch(recordtest.Options{Records: 1 + rng.IntN(3), Size: 8, Seed: uint64(i), Time: rng.Int64N(1000), Idempotent: rng.IntN(3) == 0})
			batches, gone = append(batches, one), append(gone, rng.IntN(3) == 0)
			b.Add(topic.Partition{Index: rng.Int32N(3)}, one)
		}
		s, err := b.Finish(ID{Incarnation: 1, Session: 1, Sequence: 1})
		if err != nil {
			t.Fatal(err)
		}
		m, placement, fits := s.Without(func(i int) bool { return gone[i] })
		if err := m.Validate(); err != nil || !fits {
			t.Fatalf("seed %d: %v, fits %v", seed, err, fits)
		}
		want, content := make([]Row, len(m.Rows)), make([][]byte, len(m.Rows))
		for i, one := range batches {
			if gone[i] {
				continue
			}
			at, before := placement[i], s.Manifest.Rows[s.Placement[i].Row]
			r := &want[at.Row]
			if at.Records != r.Records {
				t.Fatalf("seed %d: batch %d follows %d records, and its placement says %d", seed, i, r.Records, at.Records)
			}
			r.Partition, r.Producer, r.Position = before.Partition, before.Producer, m.Rows[at.Row].Position
			r.Length, r.Records, r.MaxTimestamp = r.Length+uint32(len(one)), r.Records+uint32(one.NumRecords()), max(r.MaxTimestamp, one.MaxTimestamp())
			content[at.Row] = append(content[at.Row], one...)
		}
		if !slices.Equal(m.Rows, want) {
			t.Fatalf("seed %d: rows %+v, want %+v", seed, m.Rows, want)
		}
		object := slices.Concat(s.Body...)
		for i, r := range m.Rows {
			if !bytes.Equal(object[r.Position:r.Position+r.Length], content[i]) {
				t.Fatalf("seed %d: row %d has other bytes than its batches", seed, i)
			}
		}
	}
}

func TestHolesCanMakeAManifestTooLarge(t *testing.T) {
	b, one := NewBuilder("c", "s"), recordtest.Batch(recordtest.Options{})
	for range 2*MaxRows + 1 {
		b.Add(topic.Partition{}, one)
	}
	s, err := b.Finish(ID{Incarnation: 1, Session: 1, Sequence: 1})
	if err != nil {
		t.Fatal(err)
	}
	if m, _, fits := s.Without(func(i int) bool { return i%2 == 1 }); fits {
		t.Errorf("%d rows fit", len(m.Rows))
	}
}
