package jobs

import (
	"encoding/binary"
	"math"

	"github.com/dchest/siphash"
)

// keyHash identifies a key by 95 bits of its hash, which nobody can choose because they depend on a secret. Among 100 million keys,
// the chance that any two are confused is below 1 in a trillion. The last bit is set, so the zero value stands for no key.
type keyHash [slotWords]uint32

const (
	slotWords = 3
	slotBytes = 4 * slotWords
)

func (h *keyHash) empty() bool { return h[2] == 0 }

// rank decides which pass handles a key.
func (h *keyHash) rank() uint64 { return uint64(h[0])<<32 | uint64(h[1]) }

// hashed is the key of a record.
type hashed struct {
	keyHash
	record int64
}

// keyTable is a set of keys in a fixed amount of memory. If there are too many, it keeps those of the lowest ranks and lowers limit.
// Another pass over the records then handles the others.
type keyTable struct {
	secret [2]uint64
	words  []uint32 // the slots, or a keyFilter
	slots  int
	used   int
	from   uint64 // lowest rank of this pass
	limit  uint64 // highest rank of this pass
}

// minSlots leaves a full table an empty slot, and a filter some blocks.
const minSlots = 8

// newKeyTable returns a table for the first pass.
func newKeyTable(slots int, secret [16]byte) *keyTable {
	slots = max(slots, minSlots)
	return &keyTable{
		secret: [2]uint64{binary.BigEndian.Uint64(secret[:]), binary.BigEndian.Uint64(secret[8:])},
		words:  make([]uint32, slots*slotWords), slots: slots, limit: math.MaxUint64,
	}
}

// restart returns to the first pass, for at most the given number of keys. A few keys get few slots, which stay in the processor's cache.
func (t *keyTable) restart(keys int64) {
	t.slots = int(min(int64(len(t.words)/slotWords), 8*keys+minSlots))
	t.begin(0, math.MaxUint64)
}

// next starts the next pass. Hashes are spread evenly, so this pass shows how many keys are left. The passes for them get equal parts.
func (t *keyTable) next() {
	const fill = 0.98 // leaves room for chance
	ranks := math.MaxUint64 - t.limit
	keys := float64(t.used) * float64(ranks) / (float64(t.limit-t.from) + 1)
	passes := uint64(min(keys/(fill*float64(t.room())), math.MaxUint32)) + 1
	t.begin(t.limit+1, t.limit+1+(ranks-1)/passes)
}

func (t *keyTable) begin(from, limit uint64) {
	clear(t.words[:t.slots*slotWords])
	t.used, t.from, t.limit = 0, from, limit
}

// room is how many keys fit.
func (t *keyTable) room() int { return t.slots - t.slots/8 }

func (t *keyTable) hash(key []byte) keyHash {
	a, b := siphash.Hash128(t.secret[0], t.secret[1], key)
	return keyHash{uint32(a >> 32), uint32(a), uint32(b) | 1}
}

// covers reports whether a key is for this pass.
func (t *keyTable) covers(h *keyHash) bool { return h.rank()-t.from <= t.limit-t.from }

func (t *keyTable) slot(i int) *keyHash { return (*keyHash)(t.words[i*slotWords:]) }

// home is the first slot for a key. The rank hardly depends on its bits.
func (t *keyTable) home(h *keyHash) int { return int(uint64(h[1]) * uint64(t.slots) >> 32) }

func (t *keyTable) after(i int) int {
	if i++; i == t.slots {
		return 0
	}
	return i
}

// touch prefetches the slots of some keys. The processor then waits for many cache misses at once, instead of one after another.
// Nobody needs the result, but without one the compiler would leave out the loop.
//
//go:noinline
func (t *keyTable) touch(keys []hashed) (all uint32) {
	for i := range keys {
		all |= t.words[t.home(&keys[i].keyHash)*slotWords]
	}
	return all
}

// find returns the slot of a key, or the empty one where it belongs.
func (t *keyTable) find(h *keyHash) *keyHash {
	for i := t.home(h); ; i = t.after(i) {
		if s := t.slot(i); s.empty() || (s[2] == h[2] && s[1] == h[1] && s[0] == h[0]) {
			return s
		}
	}
}

// has reports whether a key was added in this pass, and is still for this pass.
func (t *keyTable) has(h *keyHash) bool { return !t.find(h).empty() }

// add adds a key that the table doesn't have, if the key is for this pass.
func (t *keyTable) add(h *keyHash) {
	for t.used == t.room() {
		t.shrink()
	}
	if t.covers(h) {
		*t.find(h) = *h
		t.used++
	}
}

// shrink leaves the highest quarter of the ranks to a later pass. It takes out each key, and puts back those that stay. It starts at an
// empty slot, so the slots between a key's home and its place have had their turn, and no later removal hides the key.
func (t *keyTable) shrink() {
	t.limit -= (t.limit - t.from) / 4
	i := 0
	for !t.slot(i).empty() {
		i++
	}
	for range t.slots {
		i = t.after(i)
		h := *t.slot(i)
		if h.empty() {
			continue
		}
		if *t.slot(i) = (keyHash{}); t.covers(&h) {
			*t.find(&h) = h
		} else {
			t.used--
		}
	}
}

// keyFilter is a Bloom filter. A key sets one bit in each word of a block, so it costs one cache miss.
type keyFilter []uint32

const blockWords = 8

// filter empties the table, and returns a filter in its memory. Only restart makes it a table again.
func (t *keyTable) filter() keyFilter {
	clear(t.words)
	t.from, t.limit = 0, math.MaxUint64
	return t.words
}

func (f keyFilter) block(h *keyHash) *[blockWords]uint32 {
	return (*[blockWords]uint32)(f[uint64(h[0])*uint64(len(f)/blockWords)>>32*blockWords:])
}

// touch is like that of the table.
//
//go:noinline
func (f keyFilter) touch(keys []hashed) (all uint32) {
	for i := range keys {
		all |= f.block(&keys[i].keyHash)[0]
	}
	return all
}

// add adds a key, and reports whether it may have been added before. If it was, the answer is always true.
func (f keyFilter) add(h *keyHash) (again bool) {
	block, bits, fresh := f.block(h), uint64(h[1])<<31|uint64(h[2]>>1), uint32(0)
	for i := range block {
		bit := uint32(1) << (bits & 31)
		fresh |= bit &^ block[i]
		block[i] |= bit
		bits >>= 5
	}
	return fresh == 0
}
