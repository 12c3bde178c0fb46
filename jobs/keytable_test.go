package jobs

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/keyset"
)

// TestKeyTable: however few slots there are, each key is for exactly one pass, and the table then has it, and no other.
func TestKeyTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 1000).Draw(t, "records")
		keys := rapid.SliceOfN(rapid.IntRange(0, 300), n, n).Draw(t, "keys")
		table := newKeyTable(rapid.IntRange(8, 400).Draw(t, "slots"), [16]byte{rapid.Byte().Draw(t, "secret")})
		passesOf := map[int]int{}
		for passes := 0; passes == 0 || table.limit < math.MaxUint64; passes++ {
			if passes > 300 {
				t.Fatal("no end")
			} else if passes > 0 {
				table.next()
			}
			added := map[int]bool{}
			for _, k := range keys {
				h := table.secret.Hash(fmt.Append(nil, "key", k))
				has := table.Has(&h)
				if has != (added[k] && table.covers(&h)) {
					t.Fatalf("the table has key %d: %v", k, has)
				}
				if added[k] = true; !has {
					table.add(&h)
				}
			}
			for k := range added {
				if h := table.secret.Hash(fmt.Append(nil, "key", k)); table.Has(&h) {
					passesOf[k]++
				}
			}
		}
		for _, k := range keys {
			if passesOf[k] != 1 {
				t.Fatalf("key %d is for %d passes", k, passesOf[k])
			}
		}
	})
}

// TestKeyFilter: a filter knows every key that it has seen. With 29 bits for each, it mistakes few others for them.
func TestKeyFilter(t *testing.T) {
	const keys = 100_000
	table := newKeyTable(keys*29/8/keyset.SlotBytes, [16]byte{1})
	filter := table.filter()
	var again [2]int
	for i := range 2 * keys {
		if h := table.secret.Hash(fmt.Append(nil, "key", i%keys)); filter.add(&h) {
			again[i/keys]++
		}
	}
	if again[0] > 10 || again[1] != keys {
		t.Errorf("%d new keys and %d old ones count as seen", again[0], again[1])
	}
}

// TestBitset compares the questions about ranges with those about single records.
func TestBitset(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := bitset(rapid.SliceOfN(rapid.SampledFrom([]uint64{0, 1, 1 << 63, 0xff00, math.MaxUint64 - 1, math.MaxUint64}), 3, 3).Draw(t, "words"))
		i := rapid.Int64Range(0, 192).Draw(t, "from")
		all, some := true, false
		for j := i; j <= 192; j++ {
			if b.all(i, j) != all || b.any(i, j) != some {
				t.Fatalf("to %d: all %v, any %v", j, b.all(i, j), b.any(i, j))
			}
			if j < 192 {
				all, some = all && b.has(j), some || b.has(j)
			}
		}
	})
}
