package bench

import (
	"context"
	"time"
)

// catchUp is how long a run waits for a cluster that makes no progress.
const catchUp = 30 * time.Second

// drain calls wait until it succeeds, or until the backlog has not shrunk for catchUp. The whole time has no limit,
// because a slow cluster needs minutes for what clients have buffered at full speed, and loses none of it.
func drain(ctx context.Context, backlog func() int64, wait func(context.Context) error) error {
	least, shrunk := backlog(), time.Now()
	for {
		step, cancel := context.WithTimeout(ctx, time.Second)
		err := wait(step)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		if now := backlog(); now < least {
			least, shrunk = now, time.Now()
		} else if time.Since(shrunk) >= catchUp {
			return err
		}
	}
}
