package chunk

import (
	"math/bits"
	"sync"
)

// buffer is the memory of one read from the bucket. refs counts its users: the load that fills it, and each entry whose
// bytes are part of it. When the last user releases it, another read may overwrite it.
type buffer struct {
	bytes   []byte
	refs    int
	foreign bool // a store or a peer transport allocated it, so it isn't kept

	mu        sync.Mutex
	decrypted []keyedSpan // by position in the object, without overlaps; see decrypt.go
}

// buffers keeps a few unused buffers for later reads. Reading into new memory costs twice as much as reading into used
// memory, because the runtime zeroes it and the kernel maps each page.
//
// A large response, or the read ahead after it, evicts more than limit at once, just before as many reads start. So up to
// burst times the limit is kept, but each new allocation then drops as many kept bytes. All buffers together thus never take
// more than limit beyond the most that was ever in use.
//
// Callers must hold a lock.
type buffers struct {
	limit    int64 // bytes that are kept even while other memory is allocated
	kept     int64
	credit   int64        // bytes that makeRoom has dropped beyond what it needed
	free     []*buffer    // the latest at the end: its bytes may still be in the processor's cache
	step     int64        // the most by which a size is rounded up
	small    int64        // buffers up to this size are not kept: a search costs more than new memory
	released func([]byte) // called with bytes that no longer have users; may be nil
}

// burst is how many times the limit may be kept.
const burst = 8

// take returns a kept buffer of at least size bytes, of which at most a quarter stays empty. If it returns nil, the caller
// allocates one.
func (b *buffers) take(size int64) *buffer {
	for i := len(b.free) - 1; i >= 0; i-- {
		f := b.free[i]
		if n := int64(len(f.bytes)); n >= size && n-n/4 <= size {
			b.free = append(b.free[:i], b.free[i+1:]...)
			b.kept -= n
			f.refs, f.decrypted = 1, nil
			return f
		}
	}
	b.makeRoom(b.capacity(size))
	return nil
}

// makeRoom drops buffers beyond the limit for n bytes of new memory.
func (b *buffers) makeRoom(n int64) {
	for b.credit < n && b.kept > b.limit {
		b.credit += b.dropOldest()
	}
	b.credit = max(0, b.credit-n)
}

// dropOldest leaves a buffer to the garbage collector, and returns its size.
func (b *buffers) dropOldest() int64 {
	n := int64(len(b.free[0].bytes))
	b.kept -= n
	b.free[0] = nil
	b.free = b.free[1:]
	return n
}

// capacity returns how large to make a buffer for a read. The segments of one workload differ little in size, so it
// rounds up by at most an eighth, and the buffer fits the next one too.
func (b *buffers) capacity(size int64) int64 {
	if size <= b.small {
		return size
	}
	step := min(b.step, max(1, int64(1)<<bits.Len64(uint64(size))/16))
	return (size + step - 1) / step * step
}

// release ends one use of a buffer, which may be nil.
func (b *buffers) release(f *buffer) {
	if f == nil {
		return
	}
	f.refs--
	if f.refs > 0 || int64(len(f.bytes)) <= b.small {
		return
	}
	if b.released != nil {
		b.released(f.bytes)
	}
	if f.foreign {
		return
	}
	b.free = append(b.free, f)
	b.kept += int64(len(f.bytes))
	for b.kept > burst*b.limit {
		b.dropOldest()
	}
}

// poison keeps buffers of every size, and overwrites each when its last user releases it.
func (b *buffers) poison() {
	b.small, b.step = 0, 1
	b.released = func(bytes []byte) {
		for i := range bytes {
			bytes[i] = 0xdb
		}
	}
}
