package client

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// withBeats runs a membership whose regular heartbeats never come. beats counts the answered ones.
func withBeats(t *testing.T, test func(t *testing.T, m *Membership, s *script, beats *atomic.Int64)) {
	inVirtualTime(t, func(t *testing.T) {
		s := &script{beatMs: time.Hour.Milliseconds()}
		var beats atomic.Int64
		m := NewMembership(serve(t, s), LoginRequest{Agent: "a", Group: "g"}, Hooks{
			Granted: func(Grant) {}, Seeds: func([]string) {}, LoginVersion: func(uint64) { beats.Add(1) },
		}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		ran := make(chan error, 1)
		go func() { ran <- m.Run(ctx) }()
		synctest.Wait()
		test(t, m, s, &beats)
		cancel()
		if err := <-ran; err != nil {
			t.Error(err)
		}
	})
}

func TestRequestsKnowChangesOfASecondAgo(t *testing.T) {
	withBeats(t, func(t *testing.T, m *Membership, _ *script, beats *atomic.Int64) {
		for _, step := range []struct {
			after time.Duration
			want  int64
		}{{0, 1}, {500 * time.Millisecond, 1}, {501 * time.Millisecond, 2}, {time.Minute, 3}} {
			time.Sleep(step.after)
			if m.KeepRecent(t.Context()); beats.Load() != step.want {
				t.Errorf("after %s: %d heartbeats, want %d", step.after, beats.Load(), step.want)
			}
		}
	})
}

// TestCatchingUpHasABudget: each refused request waits for a later heartbeat, and however many there are, they share a few.
func TestCatchingUpHasABudget(t *testing.T) {
	withBeats(t, func(t *testing.T, m *Membership, _ *script, beats *atomic.Int64) {
		const seconds = 5
		end := time.Now().Add(seconds * time.Second)
		var clients sync.WaitGroup
		for range 50 {
			clients.Go(func() {
				for time.Now().Before(end) {
					before, read := beats.Load(), time.Now()
					time.Sleep(time.Millisecond)
					if m.CatchUp(t.Context(), read); beats.Load() == before {
						t.Error("a request went on without a heartbeat")
						return
					}
				}
			})
		}
		clients.Wait()
		if n := beats.Load(); n > (seconds+1)*askedBeats {
			t.Errorf("%d heartbeats in %d seconds", n, seconds)
		}
	})
}

func TestRequestsWaitOnceForAnAbsentControlPlane(t *testing.T) {
	withBeats(t, func(t *testing.T, m *Membership, s *script, _ *atomic.Int64) {
		s.away.Store(true)
		began := time.Now()
		for range 100 {
			m.KeepRecent(t.Context())
			m.CatchUp(t.Context(), time.Now().Add(-time.Nanosecond))
		}
		if waited := time.Since(began); waited != catchUpTimeout {
			t.Errorf("100 requests waited for %s", waited)
		}
	})
}
