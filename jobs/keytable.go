package jobs

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/dchest/siphash"
)

// keyTable remembers the latest record of each key, in a fixed amount of memory. If there are too many keys, it keeps those
// with the lowest hashes and lowers limit. Another pass over the records then handles the others.
//
// It identifies keys by 88 bits of their hashes, which nobody can choose because they depend on a secret. Among 100 million keys, the
// chance that any two are confused is below 1 in 10 billion.
type keyTable struct {
	secret [2]uint64
	slots  []keySlot
	used   int
	from   uint64 // lowest hash of this pass
	limit  uint64 // highest hash of this pass

	touched uint64 // see touch
}

// keySlot is a key and its latest record. An empty slot has record 0.
type keySlot struct {
	hash uint64
	more uint64 // high bits: 24 more bits of the hash; low bits: the number of the record, from 1
}

const (
	recordBits = 40
	maxRecords = 1<<recordBits - 2
	slotBytes  = 16
)

func newKeyTable(slots int, secret [16]byte) *keyTable {
	return &keyTable{secret: [2]uint64{binary.BigEndian.Uint64(secret[:]), binary.BigEndian.Uint64(secret[8:])}, slots: make([]keySlot, max(slots, 8)), limit: math.MaxUint64}
}

// begin starts a pass for the keys whose hash is at least from.
func (t *keyTable) begin(from uint64) {
	clear(t.slots)
	t.used, t.from, t.limit = 0, from, math.MaxUint64
}

// hashed is the key of a record.
type hashed struct {
	hash, more uint64
	record     int64
}

func (t *keyTable) hash(key []byte, record int64) hashed {
	hash, more := siphash.Hash128(t.secret[0], t.secret[1], key)
	return hashed{hash, more >> recordBits << recordBits, record}
}

// touch prefetches the slots of some keys. The processor then waits for many cache misses at once, instead of one after another.
func (t *keyTable) touch(keys []hashed) {
	all := uint64(0)
	for i := range keys {
		all |= t.slots[t.home(keys[i].hash)].more
	}
	t.touched = all // otherwise the compiler would leave out the loop
}

// find returns the slot of a key, or where it belongs. It returns nil if the key is not for this pass.
func (t *keyTable) find(k *hashed) *keySlot {
	if k.hash < t.from || k.hash > t.limit {
		return nil
	}
	for i := t.home(k.hash); ; i = t.after(i) {
		if s := &t.slots[i]; s.more == 0 || s.hash == k.hash && s.more>>recordBits == k.more>>recordBits {
			return s
		}
	}
}

// home is the first slot for a hash. It depends on other bits than the pass does.
func (t *keyTable) home(hash uint64) int {
	high, _ := bits.Mul64(hash<<32, uint64(len(t.slots)))
	return int(high)
}

func (t *keyTable) after(i int) int {
	if i++; i == len(t.slots) {
		return 0
	}
	return i
}

// put notes the record of a key, and returns the key's previous record. ok is false if there was none, or if the key is not for
// this pass.
func (t *keyTable) put(k *hashed) (before int64, ok bool) {
	s := t.find(k)
	if s == nil {
		return 0, false
	}
	before = int64(s.more&(1<<recordBits-1)) - 1
	s.hash, s.more = k.hash, k.more|uint64(k.record+1)
	if before >= 0 {
		return before, true
	}
	t.used++
	for t.used > len(t.slots)-len(t.slots)/8 {
		t.shrink()
	}
	return 0, false
}

// has reports whether a key has a record.
func (t *keyTable) has(k *hashed) bool {
	s := t.find(k)
	return s != nil && s.more != 0
}

// shrink leaves the higher half of the hashes to a later pass.
func (t *keyTable) shrink() {
	t.limit = t.from + (t.limit-t.from)/2
	for i := range t.slots {
		for t.slots[i].more != 0 && t.slots[i].hash > t.limit {
			t.remove(i)
		}
	}
}

// remove empties a slot, and moves later entries up so that find still reaches them.
func (t *keyTable) remove(hole int) {
	t.used--
	t.slots[hole] = keySlot{}
	for i := t.after(hole); t.slots[i].more != 0; i = t.after(i) {
		// An entry can move unless its home is between the hole and its place.
		home := t.home(t.slots[i].hash)
		if between := hole < home && home <= i || i < hole && (hole < home || home <= i); !between {
			t.slots[hole], t.slots[i] = t.slots[i], keySlot{}
			hole = i
		}
	}
}

// bitset is a set of records.
type bitset []uint64

func newBitset(n int64) bitset { return make(bitset, (n+63)/64) }

func (b bitset) add(i int64)      { b[i/64] |= 1 << (i % 64) }
func (b bitset) has(i int64) bool { return b[i/64]&(1<<(i%64)) != 0 }

// all reports whether all records in [i, j) are in the set.
func (b bitset) all(i, j int64) bool {
	for ; i < j; i++ {
		if !b.has(i) {
			return false
		}
	}
	return true
}

// any reports whether a record in [i, j) is in the set.
func (b bitset) any(i, j int64) bool {
	for ; i < j && i%64 != 0; i++ {
		if b.has(i) {
			return true
		}
	}
	for ; i+64 <= j; i += 64 {
		if b[i/64] != 0 {
			return true
		}
	}
	for ; i < j; i++ {
		if b.has(i) {
			return true
		}
	}
	return false
}
