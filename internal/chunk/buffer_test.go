package chunk

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// TestBuffers: a buffer has at most one reader, is never much larger than what is asked for, and what is kept is bounded.
func TestBuffers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := buffers{limit: 100, small: 10, step: 32}
		peak := int64(0) // of the bytes in use
		var held []*buffer
		t.Repeat(map[string]func(*rapid.T){
			"take": func(t *rapid.T) {
				size := rapid.Int64Range(1, 400).Draw(t, "size")
				f := b.take(size)
				if f == nil {
					f = &buffer{bytes: make([]byte, b.capacity(size)), refs: 1}
				}
				if n := int64(len(f.bytes)); n < size || n-n/4 > size {
					t.Fatalf("%d bytes for %d", n, size)
				}
				for _, other := range held {
					if other == f {
						t.Fatal("a buffer that is held was given away")
					}
				}
				held = append(held, f)
			},
			"let go": func(t *rapid.T) {
				if len(held) == 0 {
					return
				}
				i := rapid.IntRange(0, len(held)-1).Draw(t, "which")
				b.release(held[i])
				held = append(held[:i], held[i+1:]...)
			},
			"": func(t *rapid.T) {
				kept := int64(0)
				for _, f := range b.free {
					kept += int64(len(f.bytes))
				}
				if kept != b.kept || kept > burst*b.limit {
					t.Fatalf("%d bytes kept, %d counted, limit %d", kept, b.kept, b.limit)
				}
				used := int64(0)
				for _, f := range held {
					used += int64(len(f.bytes))
				}
				if peak = max(peak, used); used+kept > peak+b.limit {
					t.Fatalf("%d bytes in use and %d kept, but at most %d were in use, limit %d", used, kept, peak, b.limit)
				}
			},
		})
	})
}

// TestEvictedBuffersServeTheNextReads: when many reads evict more than the limit at once, none of them needs new memory.
func TestEvictedBuffersServeTheNextReads(t *testing.T) {
	b := buffers{limit: 1000, small: 10, step: 1}
	for range 40 {
		b.release(&buffer{bytes: make([]byte, 100), refs: 1})
	}
	for i := range 40 {
		if b.take(100) == nil {
			t.Fatalf("read %d needs new memory", i)
		}
	}
}

// TestForeignMemoryIsNotKept: a store that ignores lent buffers would otherwise add one with every read.
func TestForeignMemoryIsNotKept(t *testing.T) {
	r := newBucket().reader(t, func(c *Config, _ *Deps) { c.IdleBufferBytes = 1 << 20 })
	for range 5 {
		r.releaseBuffer(r.bufferOf(make([]byte, 1000), r.newBuffer(1000)))
	}
	if kept := r.cache.buffers.kept; kept != 1000 {
		t.Errorf("%d bytes kept, want only the lent buffer", kept)
	}
}

// TestPeersFillKeptBuffers: bytes from another agent go into a kept buffer, like those from the bucket.
func TestPeersFillKeptBuffers(t *testing.T) {
	b := newBucket()
	l := b.put(t, 1, 1000)
	owner := servePeers(t, b.reader(t))
	r := b.reader(t, func(c *Config, d *Deps) { c.IdleBufferBytes, d.Owners = 1<<20, ring{owner} })
	kept := r.newBuffer(int64(l.Length))
	r.releaseBuffer(kept)
	one := &Read{Location: l}
	r.Acquire(t.Context(), []*Read{one})
	defer r.Release(one)
	data, err := r.Await(t.Context(), one)
	if err != nil || !bytes.Equal(data, b.bytes(l)) || one.entry.peer != owner {
		t.Fatalf("%d bytes, %v", len(data), err)
	}
	if &data[0] != &kept.bytes[0] {
		t.Error("the bytes are in new memory")
	}
}
