package raft

import (
	"context"
	"testing"
	"time"
)

// TestTurnChecks: no entry is written if the last check is older than two intervals. Entries wait for no other check.
func TestTurnChecks(t *testing.T) {
	var now time.Duration
	var under []func() // checks in progress
	looks, fail := 0, 0
	r := &turnChecker{
		interval: 10 * time.Second, now: func() time.Duration { return now },
		check: func(context.Context) bool {
			looks++
			now += time.Second
			fail--
			return fail < 0
		},
		spawn: func(f func()) { under = append(under, f) },
	}
	finish := func() {
		for _, f := range under {
			f()
		}
		under = nil
	}
	check := func(at time.Duration, begun int, waits bool) {
		t.Helper()
		now = at
		wait := r.start(t.Context())
		if len(under) != begun || (wait != nil) != waits {
			t.Errorf("at %s: %d looks on their way, waits %t; want %d, %t", at, len(under), wait != nil, begun, waits)
		}
	}
	r.checked()
	check(9*time.Second, 0, false)
	check(10*time.Second, 1, false)
	check(19*time.Second, 1, false) // the check is slow, and the last one is still valid
	check(20*time.Second, 1, true)
	finish()
	check(29*time.Second, 0, false)
	check(time.Hour, 1, true)
	fail = 3 // the bucket does not answer, so entries wait
	finish()
	check(time.Hour+12*time.Second, 0, false) // three seconds later it did
	check(time.Hour+13*time.Second, 1, false)
	finish()
	if looks != 6 {
		t.Errorf("%d looks, want 6", looks)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	now += time.Hour
	if err := r.beforeEntry(ctx); err == nil {
		t.Error("an entry goes out after its end")
	}
}
