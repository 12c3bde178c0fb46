package client

import (
	"context"
	"time"
)

// FinishChanges lets a change that has begun go on for some time after its context is cancelled. The leader would make it anyway, and a
// command could then not say which of its changes it has made. It must be called before the first call.
func (c *Client) FinishChanges(grace time.Duration) { c.grace = grace }

// withGrace returns a context that has the same deadline, and is cancelled later.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	if grace == 0 || parent.Err() != nil {
		return parent, func() {}
	}
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() { time.AfterFunc(grace, func() { cancel(context.Cause(parent)) }) })
	expire := context.CancelFunc(func() {})
	if deadline, has := parent.Deadline(); has {
		ctx, expire = context.WithDeadline(ctx, deadline)
	}
	return ctx, func() {
		stop()
		expire()
		cancel(nil)
	}
}
