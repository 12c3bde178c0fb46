package control

import (
	"cmp"
	"iter"

	"github.com/tidwall/btree"
)

// The iterators of State, such as Topics and Groups, allow the state to change between two values. So a long list can be read
// in parts, while commands are applied. Entries that are added or removed meanwhile may be missing.

// eachPart is how many entries the function each reads at once. Those may be out of date when the last of them is used.
const eachPart = 128

// each yields the entries of an ordered map from a key on.
func each[K cmp.Ordered, V any](m *btree.Map[K, V], next K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		var keys []K
		var values []V
		for more := true; more; {
			keys, values, more = keys[:0], values[:0], false
			m.Ascend(next, func(k K, v V) bool {
				if more = len(keys) == eachPart; more {
					next = k
					return false
				}
				keys, values = append(keys, k), append(values, v)
				return true
			})
			for i := range keys {
				if !yield(keys[i], values[i]) {
					return
				}
			}
		}
	}
}
