package chunk

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// slowOnce is a bucket whose next GET takes half a minute once slow is set, and then succeeds even if it was cancelled.
type slowOnce struct {
	*bucket
	slow  atomic.Bool
	begun atomic.Int64
}

func (s *slowOnce) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	s.begun.Add(1)
	if s.slow.Swap(false) {
		time.Sleep(30 * time.Second)
	}
	return s.bucket.GetRange(ctx, key, position, length)
}

// TestReadAheadIsHedgedOnlyForAConsumer: a slow read ahead costs no second GET until someone waits for it. Then the second GET
// starts at once, and the buffer of the slower one is used again.
func TestReadAheadIsHedgedOnlyForAConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &slowOnce{bucket: newBucket()}
		r := b.reader(t, func(c *Config, d *Deps) {
			c.IdleBufferBytes = 1 << 20
			d.Stores = func(string) (Getter, error) { return b, nil }
		})
		for i := range uint64(64) { // the reader learns what is slow
			if _, err := read(t, r, b.put(t, i+1, 1000), Cold); err != nil {
				t.Fatal(err)
			}
		}
		l := b.put(t, 100, 1000)
		b.begun.Store(0)
		b.slow.Store(true)
		r.ReadAhead([]segment.Location{l})
		time.Sleep(time.Second)
		if n := b.begun.Load(); n != 1 {
			t.Errorf("%d GETs while nobody waits, want 1", n)
		}

		asked := time.Now()
		data, err := read(t, r, l, Cold)
		if waited := time.Since(asked); err != nil || !bytes.Equal(data, b.bytes(l)) || waited > 0 {
			t.Errorf("%d bytes after %s, %v", len(data), waited, err)
		}

		time.Sleep(time.Minute)
		r.mu.Lock()
		defer r.mu.Unlock()
		if n := len(r.cache.buffers.free); n != 1 {
			t.Errorf("%d buffers kept, want that of the slower GET", n)
		}
	})
}
