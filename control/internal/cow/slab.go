package cow

// pageLen is the number of values in a page. Smaller pages make the first change after a View cheaper, larger ones the
// View itself.
const pageLen = 256

type page[T any] struct {
	gen    uint64 // the generation that may write to it: older pages belong to a view
	values [pageLen]T
}

// Slab is an array that grows. The zero Slab is empty and ready to use.
type Slab[T any] struct {
	pages []*page[T]
	n     int
	gen   uint64
}

// Len is the number of values.
func (s *Slab[T]) Len() int { return s.n }

// At returns a pointer for reading, which is valid until the next change of the slab.
func (s *Slab[T]) At(i uint32) *T { return &s.pages[i/pageLen].values[i%pageLen] }

// Mut returns a pointer for writing, which is valid until the next View. It invalidates pointers from At.
func (s *Slab[T]) Mut(i uint32) *T { return &s.own(int(i / pageLen)).values[i%pageLen] }

// Append adds a value and returns its index.
func (s *Slab[T]) Append(v T) uint32 {
	i := uint32(s.n)
	if int(i/pageLen) == len(s.pages) {
		s.pages = append(s.pages, &page[T]{gen: s.gen})
	}
	s.n++
	*s.Mut(i) = v
	return i
}

func (s *Slab[T]) own(i int) *page[T] {
	p := s.pages[i]
	if p.gen != s.gen {
		p = &page[T]{gen: s.gen, values: p.values}
		s.pages[i] = p
	}
	return p
}

// View takes a view of the slab.
func (s *Slab[T]) View() View[T] {
	v := View[T]{pages: append([]*page[T](nil), s.pages...), n: s.n}
	s.gen++ // from now on, a page of the view is copied before it is written
	return v
}

// View is a Slab as it was when the view was taken. It never changes.
type View[T any] struct {
	pages []*page[T]
	n     int
}

// Len is the number of values.
func (v *View[T]) Len() int { return v.n }

// At returns a pointer for reading.
func (v *View[T]) At(i uint32) *T { return &v.pages[i/pageLen].values[i%pageLen] }
