package bench

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDrainWaitsWhileTheBacklogShrinks(t *testing.T) {
	for name, c := range map[string]struct {
		stuck    int64         // records that never leave
		deadline time.Duration // of the caller
		took     time.Duration
		err      error
	}{
		"slow cluster":    {0, time.Hour, 200 * time.Second, nil},
		"stalls halfway":  {5, time.Hour, 100*time.Second + catchUp, context.DeadlineExceeded},
		"never answers":   {10, time.Hour, catchUp, context.DeadlineExceeded},
		"caller gives up": {0, 45 * time.Second, 45 * time.Second, context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.deadline)
				defer cancel()
				began := time.Now()
				backlog := func() int64 { return max(10-int64(time.Since(began)/(20*time.Second)), c.stuck) }
				err := drain(ctx, backlog, func(ctx context.Context) error {
					if <-ctx.Done(); backlog() > 0 {
						return ctx.Err()
					}
					return nil
				})
				if took := time.Since(began); took != c.took || !errors.Is(err, c.err) {
					t.Errorf("ended after %v with %v, want %v and %v", took, err, c.took, c.err)
				}
			})
		})
	}
}
