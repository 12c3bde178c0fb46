package standby

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// attempts is how often Complete tries a step that fails in a way that may pass.
const attempts = 8

// Complete makes sure that the standby's buckets have all objects of a state, which was read from the journal in the bucket from. It
// deletes nothing and writes no journal, so it is safe beside a running process, and can be repeated. It leaves out objects that the
// active bucket lacks too: a restore finds those when it compares the buckets with the index.
func Complete(ctx context.Context, config Config, from, to Bucket, final *control.State) (err error) {
	c := newCopier(&config, final.Meta(), config.sideOf(from), config.sideOf(to), newMetrics())
	defer func() { err = errors.Join(err, c.close()) }()
	if err := c.checkPair(final); err != nil {
		return err
	}
	if _, err := c.updateRoutes(final); err != nil {
		return err
	}
	var have *inventory
	err = c.retry(ctx, func(ctx context.Context) (err error) {
		if have, _, err = c.readCopy(ctx); errors.Is(err, journal.ErrDamaged) {
			return nil
		}
		return err
	})
	if err == nil {
		err = c.retry(ctx, c.copyMarkers)
	}
	if err != nil {
		return err
	}
	err = each(c.Sched, c.lacking(final, have, func(string) bool { return true }), maxWorkers, func(j *job) error {
		tries := 0
		err := c.run(ctx, j, func(err error) bool { tries++; return tries < attempts && mayPass(err) })
		if isGone(err) {
			c.Logger.Warn("the active bucket lacks something that the cluster needs, so the standby does too", "error", err)
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.retry(ctx, c.copyArchive)
}

// mayPass reports whether the next attempt may succeed without anybody's help.
func mayPass(err error) bool {
	return objstore.Transient(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errChecksum) || errors.Is(err, objstore.ErrShort)
}

func (c *copier) retry(ctx context.Context, step func(context.Context) error) error {
	for tries := 1; ; tries++ {
		if err := step(ctx); tries == attempts || !mayPass(err) || !sched.Sleep(ctx, c.Sched, time.Duration(tries)*200*time.Millisecond) {
			return err
		}
	}
}
