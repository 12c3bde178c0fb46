package control

import (
	"math/bits"

	"github.com/isthmusdata/isthmus/control/base"
)

// deadlines holds a time for each partition of a topic, and finds the earliest. It is a tournament tree: the second half holds
// the times, and element i of the first half is the smaller one of elements 2i and 2i+1. Building it takes one pass, which is
// much faster than adding each time to an ordered map.
type deadlines []int64

func newDeadlines(n int, at func(index int) int64) deadlines {
	half := 1 << bits.Len(uint(max(n, 1)-1))
	d := make(deadlines, 2*half)
	for i := range half {
		if d[half+i] = base.Never; i < n {
			d[half+i] = at(i)
		}
	}
	for i := half - 1; i > 0; i-- {
		d[i] = min(d[2*i], d[2*i+1])
	}
	return d
}

func (d deadlines) get(index int) int64 { return d[len(d)/2+index] }

func (d deadlines) set(index int, at int64) {
	i := len(d)/2 + index
	d[i] = at
	for i /= 2; i > 0; i /= 2 {
		d[i] = min(d[2*i], d[2*i+1])
	}
}

// earliest returns the earliest time, and the first partition that has it.
func (d deadlines) earliest() (index int, at int64) {
	i := 1
	for i < len(d)/2 {
		if i *= 2; d[i] != d[1] {
			i++
		}
	}
	return i - len(d)/2, d[1]
}
