package control

import (
	"bytes"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// TestShortcutDecidesAsSequenceDoes: two states get the same rows. Where placeNext accepts one in the first, sequence places it in the
// second, and both stay equal. Otherwise older logs would be replayed differently.
func TestShortcutDecidesAsSequenceDoes(t *testing.T) {
	shortcuts := 0
	rapid.Check(t, func(t *rapid.T) {
		fast, slow := newIndexFixture(4<<20, 2), newIndexFixture(4<<20, 2)
		ids := []int64{12345} // of another cluster
		for _, group := range []string{"g", "g", "other", ""} {
			c := &controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Group: group}}}
			slow.apply(c)
			ids = append(ids, fast.apply(c).ProducerID)
		}
		next, end := map[[2]int64]segment.Producer{}, int64(0)
		for range rapid.IntRange(1, 20).Draw(t, "commits") {
			passes := rapid.SampledFrom([]int64{0, 1, 1, 60_000, fast.s.limits.ProducerExpiration.Milliseconds()}).Draw(t, "time")
			index := rapid.IntRange(0, 1).Draw(t, "partition")
			with, without := fast.placing(passes, index), slow.placing(passes, index)
			for _, id := range rapid.SliceOfN(rapid.SampledFrom(ids), 1, 8).Draw(t, "producers") {
				b := next[[2]int64{id, int64(index)}]
				b.ID, b.Epoch = id, max(0, b.Epoch+rapid.SampledFrom([]int16{0, 0, 0, 0, 0, 0, 1, -1}).Draw(t, "epoch"))
				b.First = (b.First + rapid.SampledFrom([]int32{0, 0, 0, 0, 0, 0, 1, -1}).Draw(t, "gap")) & math.MaxInt32
				b.Last = (b.First + rapid.SampledFrom([]int32{0, 0, 1 << 29}).Draw(t, "more records")) & math.MaxInt32
				r := &segment.Row{Producer: b, Transaction: rapid.SampledFrom([]uint64{0, 0, 0, 0, 0, 0, 0, 1}).Draw(t, "transaction")}
				end++
				want := without.sequence(r, end, 1)
				got := verdict{segment.Placed, 0, end}
				if with.placeNext(r, end) {
					shortcuts++
				} else {
					got = with.sequence(r, end, 1)
				}
				if got != want {
					t.Fatalf("%+v gets %+v, and without the shortcut %+v", r, got, want)
				}
				if got.verdict == segment.Placed {
					next[[2]int64{id, int64(index)}] = segment.Producer{Epoch: b.Epoch, First: (b.Last + 1) & math.MaxInt32}
				}
			}
			if !bytes.Equal(bytesOf(t, fast.s), bytesOf(t, slow.s)) {
				t.Fatal("the states differ")
			}
		}
	})
	if shortcuts == 0 {
		t.Error("no row took the shortcut")
	}
}

// placing lets some milliseconds pass, and begins to place rows of a partition.
func (w *indexFixture) placing(passes int64, index int) *placement {
	w.now += passes
	w.s.clock.StateTime = w.now
	x, _ := w.s.sessions.byID.Get(w.session)
	pl := &placement{state: w.s, commit: &controlpb.CommitRequest{Share: "default"}, session: x, group: x.group}
	pl.startPartition(w.parts[index])
	return pl
}

func bytesOf(t *rapid.T, s *State) []byte {
	var out bytes.Buffer
	snapshot := s.Snapshot()
	defer snapshot.Release()
	if _, err := snapshot.WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}
