package objstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// Limited is a store that limits the rate of writes to one key. It refuses the others with ErrThrottled, whatever their
// conditions are.
type Limited interface {
	// WriteInterval returns the time for one write of a key, its deletion included.
	WriteInterval() time.Duration
}

// WriteInterval returns the time that a store needs between two writes of one key. Most have no such limit: 0.
func WriteInterval(s any) time.Duration {
	if l, ok := s.(Limited); ok {
		return l.WriteInterval()
	}
	return 0
}

// intervalAttempts is the number of attempts for a write that the store limits. Others may write the key at the same time.
const intervalAttempts = 5

// WriteAgain sends a write of a key that was written just before. With an interval, it waits before each attempt, and tries again while
// the store refuses the write because of the one before.
func WriteAgain(ctx context.Context, interval time.Duration, write func(context.Context) error) error {
	if interval == 0 {
		return write(ctx)
	}
	for attempt := 1; ; attempt++ {
		if !sched.Pause(ctx, interval+rand.N(interval/2)) {
			return ContextError(ctx)
		}
		if err := write(ctx); !errors.Is(err, ErrThrottled) || attempt == intervalAttempts {
			return err
		}
	}
}
