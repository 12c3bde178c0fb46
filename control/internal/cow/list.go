package cow

// None is an index that no value has.
const None = ^uint32(0)

// Links holds the indexes of a value's neighbours in a List.
type Links struct{ Prev, Next uint32 }

// Linked is a pointer to a value that has Links.
type Linked[T any] interface {
	*T
	Chain() *Links
}

// List is a slab whose values are also a linked list. It reuses the indexes of removed values. Touch moves a value to
// the end, so the front is the least recently used value. Use NewList to create one.
type List[T any, P Linked[T]] struct {
	slab             Slab[T]
	head, tail, free uint32
	n                int
}

// NewList returns an empty list.
func NewList[T any, P Linked[T]]() List[T, P] {
	return List[T, P]{head: None, tail: None, free: None}
}

// Len is the number of values.
func (l *List[T, P]) Len() int { return l.n }

// First is the index of the first value, or None.
func (l *List[T, P]) First() uint32 { return l.head }

// At returns a pointer for reading, which is valid until the next change of the list.
func (l *List[T, P]) At(i uint32) *T { return l.slab.At(i) }

// Mut returns a pointer for writing, which is valid until the next View. The caller must not change the value's links.
func (l *List[T, P]) Mut(i uint32) *T { return l.slab.Mut(i) }

// Has reports whether At may be called with i. The element may be free, and is zero then.
func (l *List[T, P]) Has(i uint32) bool { return int64(i) < int64(l.slab.Len()) }

// Generation returns what Mut reads besides the element. It is for callers that want that in the processor's cache.
func (l *List[T, P]) Generation(i uint32) uint64 { return l.slab.pages[i/pageLen].gen }

func (l *List[T, P]) links(i uint32) *Links { return P(l.slab.Mut(i)).Chain() }

// Push adds a value at the end and returns its index.
func (l *List[T, P]) Push(v T) uint32 {
	i := l.free
	if i == None {
		i = l.slab.Append(v)
	} else {
		l.free = P(l.slab.At(i)).Chain().Next
		*l.slab.Mut(i) = v
	}
	l.append(i)
	l.n++
	return i
}

// Touch moves a value to the end.
func (l *List[T, P]) Touch(i uint32) {
	if l.tail == i {
		return
	}
	l.unlink(i)
	l.append(i)
}

// Remove removes a value. Its index will be reused.
func (l *List[T, P]) Remove(i uint32) {
	l.unlink(i)
	var zero T
	*l.slab.Mut(i) = zero
	*l.links(i) = Links{Prev: None, Next: l.free}
	l.free = i
	l.n--
}

func (l *List[T, P]) append(i uint32) {
	*l.links(i) = Links{Prev: l.tail, Next: None}
	if l.tail == None {
		l.head = i
	} else {
		l.links(l.tail).Next = i
	}
	l.tail = i
}

func (l *List[T, P]) unlink(i uint32) {
	k := *P(l.slab.At(i)).Chain()
	if k.Prev == None {
		l.head = k.Next
	} else {
		l.links(k.Prev).Next = k.Next
	}
	if k.Next == None {
		l.tail = k.Prev
	} else {
		l.links(k.Next).Prev = k.Prev
	}
}

// View takes a view of the list.
func (l *List[T, P]) View() ListView[T, P] {
	return ListView[T, P]{view: l.slab.View(), head: l.head, n: l.n}
}

// ListView is a List as it was when the view was taken.
type ListView[T any, P Linked[T]] struct {
	view View[T]
	head uint32
	n    int
}

// Len is the number of values.
func (v *ListView[T, P]) Len() int { return v.n }

// At returns a pointer for reading.
func (v *ListView[T, P]) At(i uint32) *T { return v.view.At(i) }

// Each calls f for every value, from the first to the last.
func (v *ListView[T, P]) Each(f func(*T)) {
	for i := v.head; i != None; {
		t := v.view.At(i)
		f(t)
		i = P(t).Chain().Next
	}
}
