package control

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// TestProducerLists compares the lists of partitions with a search of all producers.
func TestProducerLists(t *testing.T) {
	most := 0
	for seed := uint64(0); seed < 20 || (most < 3 && seed < 400); seed++ { // few seeds get as far as three producers
		l := testLimits()
		s := NewState(l)
		c := newGenerator(seed + 900)
		for step := range 600 {
			s.Apply(c.command(s))
			if step%50 != 49 {
				continue
			}
			if step%100 == 99 {
				s = restored(t, snapshotOf(t, s), l)
			}
			want := map[uint64][]uint32{}
			for i := s.producers.list.First(); i != cow.None; i = s.producers.list.At(i).links.Next {
				n := s.producers.list.At(i).key.partition
				want[n] = append(want[n], i)
			}
			if len(s.producers.byPartition.first) != len(want) {
				t.Fatalf("seed %d step %d: lists of %d partitions, want %d", seed, step, len(s.producers.byPartition.first), len(want))
			}
			for n, slots := range want {
				got := s.producers.byPartition.slots(n)
				slices.Sort(got)
				slices.Sort(slots)
				if !slices.Equal(got, slots) {
					t.Fatalf("seed %d step %d: partition %d has producers %v, want %v", seed, step, n, got, slots)
				}
				most = max(most, len(got))
			}
		}
	}
	if most < 3 {
		t.Errorf("no partition had more than %d producers", most)
	}
}
