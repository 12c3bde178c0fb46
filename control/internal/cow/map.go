package cow

import (
	"cmp"

	"github.com/tidwall/btree"
)

// Map is an ordered map whose copies share memory until one of them changes. The zero Map is empty.
//
// The tree holds its values as interfaces to save build time. Every package that mentions a generic type compiles all of its methods
// again, for each set of type arguments. A tree has over sixty, and the control plane's state has over fifty types of values.
type Map[K cmp.Ordered, V any] struct{ tree btree.Map[K, any] }

// Len returns the number of entries.
func (m *Map[K, V]) Len() int { return m.tree.Len() }

// Get returns the value of a key.
func (m *Map[K, V]) Get(key K) (value V, found bool) {
	stored, found := m.tree.Get(key)
	value, _ = stored.(V)
	return value, found
}

// Set stores the value of a key, and returns the value that it replaces.
func (m *Map[K, V]) Set(key K, value V) (old V, replaced bool) {
	stored, replaced := m.tree.Set(key, value)
	old, _ = stored.(V)
	return old, replaced
}

// Delete removes a key, and returns its value.
func (m *Map[K, V]) Delete(key K) (old V, found bool) {
	stored, found := m.tree.Delete(key)
	old, _ = stored.(V)
	return old, found
}

// Copy returns a map with the same entries, in constant time. It counts as a change of m, so no other goroutine may use m meanwhile.
func (m *Map[K, V]) Copy() *Map[K, V] { return &Map[K, V]{*m.tree.Copy()} }

// Scan calls f for the entries in ascending order, until f returns false. f must not change the map.
func (m *Map[K, V]) Scan(f func(K, V) bool) {
	m.tree.Scan(func(key K, stored any) bool { return f(key, stored.(V)) })
}

// Ascend is like Scan, but leaves out the keys below from.
func (m *Map[K, V]) Ascend(from K, f func(K, V) bool) {
	m.tree.Ascend(from, func(key K, stored any) bool { return f(key, stored.(V)) })
}

// Descend is like Scan in descending order, but leaves out the keys above from.
func (m *Map[K, V]) Descend(from K, f func(K, V) bool) {
	m.tree.Descend(from, func(key K, stored any) bool { return f(key, stored.(V)) })
}

// Max returns the entry with the largest key.
func (m *Map[K, V]) Max() (key K, value V, found bool) {
	key, stored, found := m.tree.Max()
	value, _ = stored.(V)
	return key, value, found
}

// Keys returns the keys in ascending order.
func (m *Map[K, V]) Keys() []K { return m.tree.Keys() }

// Values returns the values in the order of their keys.
func (m *Map[K, V]) Values() []V {
	values := make([]V, 0, m.tree.Len())
	m.tree.Scan(func(_ K, stored any) bool {
		values = append(values, stored.(V))
		return true
	})
	return values
}
