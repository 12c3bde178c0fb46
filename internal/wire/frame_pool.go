package wire

import (
	"math/bits"
	"sync"
)

// frameMemory is the memory of one Produce request. The request's charge owns it and returns it to the pool when the
// answer is written and every Hold is released. Nobody may read it after that. Frames of other requests are not
// reused, because handlers keep parts of them, such as the metadata of group members.
type frameMemory struct {
	bytes []byte // as long as the request
	class int    // its pool; noClass: none
}

// framePool keeps the memory of finished requests for later ones. Allocating a large frame for each request took a
// fifth of an agent's processor time: Go clears it, its pages are touched for the first time, and it is garbage 200 ms
// later. Memory that is not used for two garbage collections is freed, so an idle agent keeps none. A frame takes up
// to a quarter more than its request, and this quarter is not charged.
type framePool struct {
	classes [frameClasses]sync.Pool // of *frameMemory
	poison  bool                    // overwrite returned memory, see Deps.Poison
}

const (
	frameSteps   = 4  // classes from one power of two to the next
	frameMinBits = 12 // the smallest frame that is kept, 4 KiB: smaller ones are cheaper to allocate than to share
	frameMaxBits = 24 // the largest, 16 MiB: larger ones are rare
	frameClasses = (frameMaxBits-frameMinBits)*frameSteps + 1
	noClass      = -1
	poisoned     = 0xdb
)

// classOfFrame returns the class of frames for size bytes, and how many bytes such a frame has.
func classOfFrame(size int) (class, room int) {
	if size < 1<<frameMinBits || size > 1<<frameMaxBits {
		return noClass, size
	}
	if size == 1<<frameMinBits {
		return 0, size
	}
	doubling := bits.Len(uint(size-1)) - 1 // size is in (1<<doubling, 2<<doubling]
	step := 1 << doubling / frameSteps
	above := (size - 1<<doubling + step - 1) / step // 1 to frameSteps
	return (doubling-frameMinBits)*frameSteps + above, 1<<doubling + above*step
}

// get returns a frame of size bytes with arbitrary content.
func (p *framePool) get(size int) *frameMemory {
	class, room := classOfFrame(size)
	if class == noClass {
		return &frameMemory{bytes: make([]byte, size), class: noClass}
	}
	if f, ok := p.classes[class].Get().(*frameMemory); ok {
		f.bytes = f.bytes[:size]
		return f
	}
	return &frameMemory{bytes: make([]byte, size, room), class: class}
}

// put returns a frame that is no longer read to the pool.
func (p *framePool) put(f *frameMemory) {
	if p.poison {
		for i := range f.bytes {
			f.bytes[i] = poisoned
		}
	}
	if f.class != noClass {
		p.classes[f.class].Put(f)
	}
}
