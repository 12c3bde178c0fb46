package client

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestGraceDelaysOnlyAnInterruptOfAChangeThatHasBegun(t *testing.T) {
	interrupted := errors.New("interrupted")
	for _, c := range []struct {
		interrupt, want time.Duration
		cause           error
	}{{0, 0, interrupted}, {time.Second, 3 * time.Second, interrupted}, {time.Hour, time.Minute, context.DeadlineExceeded}} {
		synctest.Test(t, func(t *testing.T) {
			life, interrupt := context.WithCancelCause(t.Context())
			parent, cancel := context.WithTimeout(life, time.Minute)
			defer cancel()
			defer time.AfterFunc(c.interrupt, func() { interrupt(interrupted) }).Stop()
			synctest.Wait()
			began := time.Now()
			ctx, end := withGrace(parent, 2*time.Second)
			defer end()
			if <-ctx.Done(); time.Since(began) != c.want || !errors.Is(context.Cause(ctx), c.cause) {
				t.Errorf("with an interrupt after %v, it ended after %v with %v", c.interrupt, time.Since(began), context.Cause(ctx))
			}
		})
	}
}
