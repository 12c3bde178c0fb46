package sched

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// Sched provides the clock, random numbers and goroutines.
type Sched interface {
	// Now is the time since a fixed moment.
	Now() time.Duration
	// Rand returns a random number.
	Rand() uint64
	// Go runs f in a new goroutine.
	Go(f func())
	// Wait receives from one of the channels and returns its index. It returns Late if the deadline until comes first, and
	// Over if ctx ends first. A nil channel is never ready. There can be at most three channels.
	Wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int
	// Timeout returns a context that ends after d.
	Timeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc)
}

// Results of Wait if no channel was ready.
const (
	Late = -1
	Over = -2
)

// Never is a time for Wait that never comes.
const Never time.Duration = math.MaxInt64

// Jitter returns a random duration between half and one and a half times d.
func Jitter(s Sched, d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return d/2 + time.Duration(s.Rand()%uint64(d))
}

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, s Sched, d time.Duration) bool {
	return s.Wait(ctx, s.Now()+d) == Late
}

// Machine returns a Sched with the machine's clock, random numbers and goroutines.
func Machine() Sched { return &machine{start: time.Now()} }

type machine struct{ start time.Time }

func (m *machine) Now() time.Duration { return time.Since(m.start) }
func (m *machine) Rand() uint64       { return rand.Uint64() }
func (m *machine) Go(f func())        { go f() }

func (m *machine) Timeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, d)
}

func (m *machine) Wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int {
	var c [3]<-chan struct{}
	if len(from) > len(c) {
		panic(fmt.Sprintf("sched: wait for %d channels, at most %d", len(from), len(c)))
	}
	copy(c[:], from)
	var late <-chan time.Time
	if until != Never {
		t := time.NewTimer(until - m.Now())
		defer t.Stop()
		late = t.C
	}
	select {
	case <-c[0]:
		return 0
	case <-c[1]:
		return 1
	case <-c[2]:
		return 2
	case <-late:
		return Late
	case <-ctx.Done():
		return Over
	}
}

// Tokens returns a channel with n tokens, for use as a semaphore with Wait. Its users put each token back.
func Tokens(n int) chan struct{} {
	c := make(chan struct{}, n)
	for range n {
		c <- struct{}{}
	}
	return c
}

// Pause is Sleep on the machine's clock, for code that has no Sched.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Signal wakes whoever waits on c, and never blocks. If c is full, an earlier signal is still there and does the same.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
