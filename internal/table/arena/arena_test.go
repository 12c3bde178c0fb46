package arena

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSlicesBeginAsZerosAndShareNothing(t *testing.T) {
	var a Arena[int]
	rng := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		all := make([][]int, 20)
		for range 200 {
			i, n := rng.IntN(len(all)), rng.IntN(4)
			if rng.IntN(100) == 0 {
				n = most[int]() - 2 + n
			}
			before := len(all[i])
			if before == 0 {
				all[i] = a.Take(n)
			} else {
				all[i] = a.Extend(all[i], n)
			}
			if all[i] == nil || len(all[i]) != before+n {
				t.Fatalf("%d and %d more are %d, nil: %t", before, n, len(all[i]), all[i] == nil)
			}
			for k := before; k < len(all[i]); k++ {
				all[i][k] += i + 1
			}
		}
		for i, s := range all {
			if slices.ContainsFunc(s, func(v int) bool { return v != i+1 }) {
				t.Fatalf("slice %d has the values of another", i)
			}
		}
		if a.Reset(); cap(a.block) > most[int]() {
			t.Fatalf("the arena keeps %d values", cap(a.block))
		}
	}
	if n := testing.AllocsPerRun(10, func() { a.Extend(a.Take(3), 5); a.Reset() }); n > 0 {
		t.Errorf("%v allocations after Reset", n)
	}
}
