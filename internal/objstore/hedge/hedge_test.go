package hedge

import (
	"testing"
	"time"
)

func newHedger() *Hedger {
	return New(Config{Sizes: []int64{1000, 2000}, Window: 64, Refresh: 1, Budget: 0.1})
}

// TestSlow: a request is slow when it takes longer than nine in ten of its size.
func TestSlow(t *testing.T) {
	h := newHedger()
	for i := range 100 {
		if _, known := h.Slow(1000); known != (i >= minSamples) {
			t.Fatalf("after %d requests: known %v", i, known)
		}
		h.Took(1000, time.Duration(i%10+1)*10*time.Millisecond)
	}
	if after, _ := h.Slow(1); after != 90*time.Millisecond && after != 100*time.Millisecond {
		t.Errorf("slow after %s", after)
	}
	for _, size := range []int64{1001, 2000, 2001} {
		if _, known := h.Slow(size); known {
			t.Errorf("%d bytes are in the class of 1000", size)
		}
	}
	for range 64 {
		h.Took(1000, time.Microsecond)
	}
	if after, _ := h.Slow(1000); after != time.Microsecond {
		t.Errorf("slow after %s, when the latest 64 took a microsecond", after)
	}
}

// TestRefresh: the threshold changes only with every eighth request.
func TestRefresh(t *testing.T) {
	h := New(Config{Window: 16, Refresh: 8, Budget: 1})
	for range 16 {
		h.Took(1, time.Second)
	}
	for i := 1; i <= 16; i++ {
		h.Took(1, time.Minute)
		want := time.Second
		if i >= 8 {
			want = time.Minute
		}
		if after, known := h.Slow(1); after != want || !known {
			t.Errorf("after %d more: %s", i, after)
		}
	}
}

// TestBudget: one hedge for ten requests, and at most ten at once.
func TestBudget(t *testing.T) {
	h := newHedger()
	spend := func() (n int) {
		for h.Spend() {
			n++
		}
		return n
	}
	for i := 1; i <= 100; i++ {
		h.Began()
		if got := spend(); (got != 0 && i%10 != 0) || (got != 1 && i%10 == 0) {
			t.Fatalf("%d hedges with request %d", got, i)
		}
	}
	for range 1000 {
		h.Began()
	}
	if n := spend(); n != maxSaved {
		t.Errorf("%d hedges at once", n)
	}
}
