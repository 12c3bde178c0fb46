package dedup

import (
	"context"
	"errors"
	"time"
)

// ErrLate means that a copy had no effect. A client that still waits sends the call again with a new ID.
var ErrLate = errors.New("the request arrived too late or was sent to an earlier leader")

// Overdue reports whether the client may have given up the call. now is by the leader's clock.
func (id ID) Overdue(now time.Duration) bool { return id.Until < now }

type overdueKey struct{}

// Executing returns the context for executing a call. now reads the leader's clock.
func Executing(ctx context.Context, id ID, now func() time.Duration) context.Context {
	return context.WithValue(ctx, overdueKey{}, func() bool { return id.Overdue(now()) })
}

// Check returns ErrLate if the call of ctx has become overdue while it was being executed. The call must not have changed anything yet.
func Check(ctx context.Context) error {
	if overdue, ok := ctx.Value(overdueKey{}).(func() bool); ok && overdue() {
		return ErrLate
	}
	return nil
}
