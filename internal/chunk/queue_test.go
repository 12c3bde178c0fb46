package chunk

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestEachShareHasItsOwnQueue: a bucket that throttles delays no other share, and nothing at all after a period without refusals.
func TestEachShareHasItsOwnQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newBucket().reader(t)
		enter := func(share string) time.Duration {
			start := time.Now()
			if _, err := r.waitTurn(t.Context(), share, Tail); err != nil {
				t.Error(err)
			}
			return time.Since(start)
		}
		r.noteResult("a", true)
		if took := enter("a"); took < time.Second {
			t.Errorf("let in after %s by a bucket that lets nothing through", took)
		}
		if took := enter("b"); took != 0 {
			t.Errorf("let in after %s by another bucket", took)
		}
		time.Sleep(10 * time.Second)
		enter("a")
		if took := enter("a"); took != 0 {
			t.Errorf("let in after %s, long after the last refusal", took)
		}
	})
}

// TestCanceledWaitsTakeNoTurn: a caller that stops waiting takes no turn from those behind it.
func TestCanceledWaitsTakeNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newBucket().reader(t)
		r.noteResult("a", true)
		ctx, cancel := context.WithCancel(t.Context())
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if _, err := r.waitTurn(ctx, "a", Cold); err == nil {
					t.Error("let in after it had gone")
				}
			})
		}
		time.Sleep(time.Millisecond)
		cancel()
		all.Wait()
		start := time.Now()
		if _, err := r.waitTurn(t.Context(), "a", Cold); err != nil || time.Since(start) > 2*time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
	})
}
