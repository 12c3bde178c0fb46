package sched

import context "context"
import time "time"

type Sched interface {
	Go(f func())
	Now() time.Duration
	Rand() uint64
	Timeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc)
	Wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int
}
