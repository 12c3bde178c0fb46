package keyset

import (
	"testing"

	"pgregory.net/rapid"
)

func TestTableIsASet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		secret := NewSecret([16]byte{rapid.Byte().Draw(t, "secret")})
		table, model := NewTable(0), map[Hash]bool{}
		for _, key := range rapid.SliceOfN(rapid.ByteMax(60), 100, 400).Draw(t, "keys") {
			switch h := secret.Hash([]byte{key}); {
			case model[h]:
				table.Remove(&h)
				delete(model, h)
			case table.Full():
				table = table.Grown(table.Slots() + 2)
			default:
				table.Add(&h)
				model[h] = true
			}
			for other := range byte(61) {
				if h := secret.Hash([]byte{other}); table.Has(&h) != model[h] || table.Len() != len(model) {
					t.Fatalf("the table has %d keys, and key %d: %v", table.Len(), other, table.Has(&h))
				}
			}
		}
	})
}

// TestEveryBitTellsKeysApart: the chance to confuse two keys is that of all their 95 bits.
func TestEveryBitTellsKeysApart(t *testing.T) {
	secret, table := NewSecret([16]byte{1}), NewTable(MinSlots)
	h := secret.Hash([]byte("key"))
	for i := range table.Room() { // every search meets the key
		*table.slot(i) = h
	}
	for bit := range 95 {
		other := h
		if other[bit/32] ^= 1 << (31 - bit%32); table.Has(&other) {
			t.Errorf("bit %d makes no difference", bit)
		}
	}
}
