package control

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
)

// TestDeadlinesFindTheEarliest compares them with a list. Of equal times the first one wins, because logs are replayed in that order.
func TestDeadlinesFindTheEarliest(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	some := func() int64 { return []int64{0, 1, 2, 3, base.Never}[random.IntN(5)] }
	for n := 1; n <= 33; n++ {
		list := make([]int64, n)
		d := newDeadlines(n, func(i int) int64 { list[i] = some(); return list[i] })
		for range 200 {
			if index, at := d.earliest(); at != slices.Min(list) || index != slices.Index(list, at) {
				t.Fatalf("the earliest of %v is %d, of partition %d", list, at, index)
			}
			i := random.IntN(n)
			if d.get(i) != list[i] {
				t.Fatalf("partition %d of %v has %d", i, list, d.get(i))
			}
			list[i] = some()
			d.set(i, list[i])
		}
	}
}
