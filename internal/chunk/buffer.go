package chunk

// buffer is the memory of one read from the bucket. refs counts its users: the load that fills it, and each entry whose
// bytes are part of it. When the last user releases it, another read may overwrite it.
type buffer struct {
	bytes []byte
	refs  int
}

// buffers keeps a few unused buffers for later reads. Reading into new memory costs twice as much as reading into used
// memory, because the runtime zeroes it and the kernel maps each page.
//
// Callers must hold a lock.
type buffers struct {
	limit    int64 // maximum bytes kept
	kept     int64
	free     []*buffer    // the latest at the end: its bytes may still be in the processor's cache
	step     int64        // larger buffers are multiples of it
	small    int64        // buffers up to this size are not kept: a search costs more than new memory
	released func([]byte) // called with bytes that no longer have users; may be nil
}

// take returns a kept buffer of at least size bytes, or nil. At most a quarter of it stays empty.
func (b *buffers) take(size int64) *buffer {
	for i := len(b.free) - 1; i >= 0; i-- {
		f := b.free[i]
		if n := int64(len(f.bytes)); n >= size && n-n/4 <= size {
			b.free = append(b.free[:i], b.free[i+1:]...)
			b.kept -= n
			f.refs = 1
			return f
		}
	}
	return nil
}

// capacity returns how large to make a buffer for a read. The segments of one workload differ little in size, so it
// rounds up, and the buffer fits the next one too.
func (b *buffers) capacity(size int64) int64 {
	if size <= b.small {
		return size
	}
	return (size + b.step - 1) / b.step * b.step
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
	n := int64(len(f.bytes))
	for len(b.free) > 0 && b.kept+n > b.limit {
		b.kept -= int64(len(b.free[0].bytes))
		b.free[0] = nil
		b.free = b.free[1:]
	}
	if b.kept+n <= b.limit {
		b.free = append(b.free, f)
		b.kept += n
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
