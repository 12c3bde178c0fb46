package jobs

import "math"

// bitset is a set of records.
type bitset []uint64

func newBitset(n int64) bitset { return make(bitset, (n+63)/64) }

func (b bitset) add(i int64)      { b[i/64] |= 1 << (i % 64) }
func (b bitset) has(i int64) bool { return b[i/64]&(1<<(i%64)) != 0 }

// all reports whether all records in [i, j) are in the set.
func (b bitset) all(i, j int64) bool { return !b.differs(i, j, math.MaxUint64) }

// any reports whether a record in [i, j) is in the set.
func (b bitset) any(i, j int64) bool { return b.differs(i, j, 0) }

// differs reports whether a bit in [i, j) is unlike those of a word.
func (b bitset) differs(i, j int64, word uint64) bool {
	for i < j {
		n := min(64-i%64, j-i)
		if (b[i/64]^word)>>(i%64)<<(64-n) != 0 {
			return true
		}
		i += n
	}
	return false
}
