package chunk

import (
	"testing"

	"pgregory.net/rapid"
)

// TestBuffers: a buffer has at most one reader, is never much larger than what is asked for, and what is kept is bounded.
func TestBuffers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := buffers{limit: 1000, small: 10, step: 1}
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
				if kept != b.kept || kept > b.limit {
					t.Fatalf("%d bytes kept, %d counted, limit %d", kept, b.kept, b.limit)
				}
			},
		})
	})
}
