package jobs

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/keyset"
)

// rank decides which pass handles a key. The key's slot hardly depends on it.
func rank(h *keyset.Hash) uint64 { return uint64(h[0])<<32 | uint64(h[1]) }

// hashed is the key of a record.
type hashed struct {
	keyset.Hash
	record int64
}

// keyTable is a set of keys in a fixed amount of memory. If there are too many, it keeps those of the lowest ranks and lowers limit.
// Another pass over the records then handles the others.
type keyTable struct {
	keyset.Table // its memory may be a keyFilter instead
	secret       keyset.Secret
	from         uint64 // lowest rank of this pass
	limit        uint64 // highest rank of this pass
}

// newKeyTable returns a table for the first pass.
func newKeyTable(slots int, secret [16]byte) *keyTable {
	return &keyTable{Table: keyset.NewTable(slots), secret: keyset.NewSecret(secret), limit: math.MaxUint64}
}

// restart returns to the first pass, for at most the given number of keys. A few keys get few slots, which stay in the processor's cache.
func (t *keyTable) restart(keys int64) {
	t.Reset(int(8*keys + keyset.MinSlots))
	t.from, t.limit = 0, math.MaxUint64
}

// next starts the next pass. Hashes are spread evenly, so this pass shows how many keys are left. The passes for them get equal parts.
func (t *keyTable) next() {
	const fill = 0.98 // leaves room for chance
	ranks := math.MaxUint64 - t.limit
	keys := float64(t.Len()) * float64(ranks) / (float64(t.limit-t.from) + 1)
	passes := uint64(min(keys/(fill*float64(t.Room())), math.MaxUint32)) + 1
	t.Reset(t.Slots())
	t.from, t.limit = t.limit+1, t.limit+1+(ranks-1)/passes
}

// covers reports whether a key is for this pass.
func (t *keyTable) covers(h *keyset.Hash) bool { return rank(h)-t.from <= t.limit-t.from }

// touch prefetches the slots of some keys. The processor then waits for many cache misses at once, instead of one after another.
// Nobody needs the result, but without one the compiler would leave out the loop.
//
//go:noinline
func (t *keyTable) touch(keys []hashed) (all uint32) {
	for i := range keys {
		all |= t.Touch(&keys[i].Hash)
	}
	return all
}

// add adds a key that the table doesn't have, if the key is for this pass.
func (t *keyTable) add(h *keyset.Hash) {
	for t.Full() {
		t.limit -= (t.limit - t.from) / 4 // leaves the highest quarter of the ranks to a later pass
		t.Keep(func(h keyset.Hash) bool { return t.covers(&h) })
	}
	if t.covers(h) {
		t.Add(h)
	}
}

// keyFilter is a Bloom filter. A key sets one bit in each word of a block, so it costs one cache miss.
type keyFilter []uint32

const blockWords = 8

// filter empties the table, and returns a filter in its memory. Only restart makes it a table again.
func (t *keyTable) filter() keyFilter {
	t.from, t.limit = 0, math.MaxUint64
	return t.Lend()
}

func (f keyFilter) block(h *keyset.Hash) *[blockWords]uint32 {
	return (*[blockWords]uint32)(f[uint64(h[0])*uint64(len(f)/blockWords)>>32*blockWords:])
}

// touch is like that of the table.
//
//go:noinline
func (f keyFilter) touch(keys []hashed) (all uint32) {
	for i := range keys {
		all |= f.block(&keys[i].Hash)[0]
	}
	return all
}

// add adds a key, and reports whether it may have been added before. If it was, the answer is always true.
func (f keyFilter) add(h *keyset.Hash) (again bool) {
	block, bits, fresh := f.block(h), uint64(h[1])<<31|uint64(h[2]>>1), uint32(0)
	for i := range block {
		bit := uint32(1) << (bits & 31)
		fresh |= bit &^ block[i]
		block[i] |= bit
		bits >>= 5
	}
	return fresh == 0
}
