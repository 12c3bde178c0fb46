// Package eventually lets tests wait for the effect of something that runs concurrently.
package eventually

import (
	"errors"
	"testing"
	"time"
)

// timeout limits every wait. It is long, because a machine may be busy, and tests must not depend on its speed.
const timeout = 90 * time.Second

// True waits until check returns true. what briefly describes the condition.
func True(t testing.TB, what string, check func() bool) {
	t.Helper()
	not := errors.New("still not so")
	Succeeds(t, what, func() error {
		if !check() {
			return not
		}
		return nil
	})
}

// Succeeds waits until check returns no error. If it never does, the test fails with its last error.
func Succeeds(t testing.TB, what string, check func() error) {
	t.Helper()
	pause := 2 * time.Millisecond
	for deadline := time.Now().Add(timeout); ; time.Sleep(pause) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: %v", what, err)
		}
		pause = min(2*pause, 50*time.Millisecond)
	}
}
