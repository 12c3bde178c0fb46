// Package arena allocates many short slices at the cost of few, for values that are dropped together.
package arena

import (
	"slices"
	"unsafe"
)

// maxBlock limits what an Arena keeps after Reset, in bytes. Longer slices are allocated on their own.
const maxBlock = 256 << 10

// Arena hands out slices of zeros, which never move. The zero Arena is ready. Only one goroutine may use it.
type Arena[T any] struct {
	block []T // its length is what has been taken
}

func most[T any]() int { return maxBlock / int(unsafe.Sizeof(*new(T))) }

// Take returns n zeros. The slice is never nil.
func (a *Arena[T]) Take(n int) []T {
	if n >= cap(a.block)-len(a.block) {
		if n >= most[T]() {
			return make([]T, n)
		}
		a.block = make([]T, 0, min(max(2*cap(a.block), n+1), most[T]()))
	}
	at := len(a.block)
	a.block = a.block[:at+n]
	return a.block[at : at+n : at+n]
}

// Extend appends n zeros to a slice that is nil, or that Take or Extend has returned.
func (a *Arena[T]) Extend(s []T, n int) []T {
	switch size := max(len(s)+n, 2*cap(s)); {
	case n <= cap(s)-len(s):
	case size >= most[T]():
		s = slices.Grow(s, n)
	default:
		s = append(a.Take(size)[:0], s...)
	}
	return s[:len(s)+n]
}

// Reset lets the arena use the memory of its slices again.
func (a *Arena[T]) Reset() {
	clear(a.block)
	a.block = a.block[:0]
}
