package base

import (
	"cmp"
	"iter"
	"strings"

	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// EachPart is how many entries Each reads at once. Those may be out of date when the last of them is used.
const EachPart = 128

// Each yields the entries of an ordered map from a key on. The map may change between two of them.
func Each[K cmp.Ordered, V any](m *cow.Map[K, V], next K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		var keys []K
		var values []V
		for more := true; more; {
			keys, values, more = keys[:0], values[:0], false
			m.Ascend(next, func(k K, v V) bool {
				if more = len(keys) == EachPart; more {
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

// AnyWith reports whether f is true for a value whose key has a prefix.
func AnyWith[V any](m *cow.Map[string, V], prefix string, f func(V) bool) bool {
	for key, v := range Each(m, prefix) {
		if has := strings.HasPrefix(key, prefix); !has || f(v) {
			return has
		}
	}
	return false
}
