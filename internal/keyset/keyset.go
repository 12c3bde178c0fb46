// Package keyset holds sets of the keys of records, at 12 bytes for each slot whatever the length of a key.
package keyset

import (
	"encoding/binary"

	"github.com/dchest/siphash"
)

// Hash identifies a key by 95 bits of its hash, which nobody can choose because they depend on a secret. Among 100 million keys,
// the chance that any two are confused is below 1 in a trillion. The last bit is set, so the zero value stands for no key.
type Hash [slotWords]uint32

const (
	slotWords = 3
	// SlotBytes is the memory for one slot.
	SlotBytes = 4 * slotWords
	// MinSlots leaves a full table an empty slot.
	MinSlots = 8
)

// Empty reports whether h stands for no key.
func (h *Hash) Empty() bool { return h[2] == 0 }

// Secret makes the hashes of keys.
type Secret [2]uint64

// NewSecret returns the Secret for some random bytes.
func NewSecret(random [16]byte) Secret {
	return Secret{binary.BigEndian.Uint64(random[:]), binary.BigEndian.Uint64(random[8:])}
}

// Hash returns the hash of a key.
func (s *Secret) Hash(key []byte) Hash {
	a, b := siphash.Hash128(s[0], s[1], key)
	return Hash{uint32(a >> 32), uint32(a), uint32(b) | 1}
}

// Table is a set of keys in a fixed amount of memory. It is not safe for concurrent use.
type Table struct {
	words       []uint32
	slots, used int
}

// NewTable returns an empty table with at least MinSlots slots.
func NewTable(slots int) Table {
	slots = max(slots, MinSlots)
	return Table{words: make([]uint32, slots*slotWords), slots: slots}
}

// Len returns the number of keys.
func (t *Table) Len() int { return t.used }

// Slots returns how many slots are in use, with or without a key.
func (t *Table) Slots() int { return t.slots }

// Room returns how many keys fit.
func (t *Table) Room() int { return t.slots - t.slots/8 }

// Full reports whether no further key fits.
func (t *Table) Full() bool { return t.used == t.Room() }

// Reset empties the table, and uses at most so many of its slots from now on.
func (t *Table) Reset(slots int) {
	t.slots, t.used = min(len(t.words)/slotWords, max(slots, MinSlots)), 0
	clear(t.words[:t.slots*slotWords])
}

// Lend returns all of the table's memory, cleared. Only Reset makes it a table again.
func (t *Table) Lend() []uint32 {
	clear(t.words)
	return t.words
}

func (t *Table) slot(i int) *Hash { return (*Hash)(t.words[i*slotWords:]) }

// home is the first slot for a key.
func (t *Table) home(h *Hash) int { return int(uint64(h[1]) * uint64(t.slots) >> 32) }

func (t *Table) after(i int) int {
	if i++; i == t.slots {
		return 0
	}
	return i
}

// Touch reads a word of the first slot for a key, which brings that slot into the processor's cache.
func (t *Table) Touch(h *Hash) uint32 { return t.words[t.home(h)*slotWords] }

// find returns the slot of a key, or the empty one where it belongs.
func (t *Table) find(h *Hash) int {
	for i := t.home(h); ; i = t.after(i) {
		if s := t.slot(i); s.Empty() || (s[2] == h[2] && s[1] == h[1] && s[0] == h[0]) {
			return i
		}
	}
}

// Has reports whether the table has a key.
func (t *Table) Has(h *Hash) bool { return !t.slot(t.find(h)).Empty() }

// Add adds a key that the table doesn't have. The table must not be full.
func (t *Table) Add(h *Hash) {
	*t.slot(t.find(h)) = *h
	t.used++
}

// Remove removes a key that the table has. The gap could hide the keys behind it, so they are put in again.
func (t *Table) Remove(h *Hash) {
	i := t.find(h)
	t.take(i)
	for i = t.after(i); !t.slot(i).Empty(); i = t.after(i) {
		moved := t.take(i)
		t.Add(&moved)
	}
}

func (t *Table) take(i int) Hash {
	h := *t.slot(i)
	*t.slot(i) = Hash{}
	t.used--
	return h
}

// Keep removes the keys that don't stay. It takes out each key, and puts back those that stay. It starts at an empty slot, so the slots
// between a key's home and its place have had their turn, and no later removal hides the key.
func (t *Table) Keep(stays func(Hash) bool) {
	i := 0
	for !t.slot(i).Empty() {
		i++
	}
	for range t.slots {
		if i = t.after(i); t.slot(i).Empty() {
			continue
		}
		if h := t.take(i); stays(h) {
			t.Add(&h)
		}
	}
}

// Grown returns a table with the same keys in more slots. Homes keep their order, so both tables are passed from start to end.
func (t *Table) Grown(slots int) Table {
	larger := NewTable(slots)
	for i := range t.slots {
		if h := t.slot(i); !h.Empty() {
			larger.Add(h)
		}
	}
	return larger
}
