package cow

import "github.com/tidwall/btree"

// Sorted is an ordered set whose copies share memory until one of them changes. Its methods are those of btree.BTreeG. It is an interface
// so that only the package that calls NewSorted compiles the tree.
type Sorted[T any] interface {
	Len() int
	Get(T) (T, bool)
	Min() (T, bool)
	Items() []T
	Scan(func(T) bool)
	Ascend(from T, f func(T) bool)

	Set(T) (old T, replaced bool)
	Load(T) (old T, replaced bool) // like Set, but faster for items in ascending order
	Delete(T) (old T, found bool)
	Clear()
	Copy() Sorted[T]
}

// NewSorted returns an empty set. Two items are the same if neither is less than the other.
func NewSorted[T any](less func(a, b T) bool) Sorted[T] {
	return sorted[T]{btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})}
}

type sorted[T any] struct{ *btree.BTreeG[T] }

func (s sorted[T]) Copy() Sorted[T] { return sorted[T]{s.BTreeG.Copy()} }
