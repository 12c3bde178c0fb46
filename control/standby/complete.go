package standby

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// attempts is how often a Completion tries a step whose bucket answers, but too late or with damaged bytes.
const attempts = 8

// Completion copies what the standby lacks for a switch. Its first Run lists the buckets, because the copy's journal may name objects
// that the process has given up, or that somebody has deleted. Later ones, which clients wait for, look only at what is new.
type Completion struct {
	// LeaveBehind are the shares that may lack what a bucket refuses.
	LeaveBehind []string

	have inventory
}

// Run makes sure that the standby's buckets have all objects of a state, which was read from the journal in the bucket from. It deletes
// nothing and writes no journal, so it is safe beside a running process. It waits for buckets that don't answer. It leaves out objects
// that nobody can read in the active bucket: a restore finds those when it compares the buckets with the index.
func (x *Completion) Run(ctx context.Context, config Config, from, to Bucket, final *control.State) (err error) {
	c := newCopier(&config, final.Meta(), config.sideOf(from), config.sideOf(to), newMetrics())
	defer func() { err = errors.Join(err, c.close()) }()
	if err := c.checkPair(final); err != nil {
		return err
	}
	if _, err := c.updateRoutes(final); err != nil {
		return err
	}
	moved := func(r *route) bool {
		was, known := x.have.places[r.share]
		return known && was != place.Of(r.standby.GetBucket())
	}
	if x.have.places == nil || slices.ContainsFunc(c.allRoutes(), moved) {
		x.have = inventory{segments: map[segment.Object]bool{}, pointers: map[uint64]string{}, places: map[string]place.Place{}}
	}
	err = each(c.Sched, c.allRoutes(), filesAtOnce, func(r *route) error {
		return x.unlessLeft(ctx, c, ofShare(r, c.retry(ctx, func(ctx context.Context) error { return x.survey(ctx, c, r) })))
	})
	if err != nil {
		return err
	}
	jobs := c.lacking(final, &x.have, func(share string) bool { return c.routes[share].prepared.Load() })
	if err := each(c.Sched, jobs, maxWorkers, func(j *job) error { return x.unlessLeft(ctx, c, x.copy(ctx, c, j)) }); err != nil {
		return err
	}
	return c.retry(ctx, c.copyArchive)
}

// survey prepares a route, and lists its second bucket unless an earlier Run has.
func (x *Completion) survey(ctx context.Context, c *copier, r *route) error {
	if err := c.prepareAndMark(ctx, r); err != nil {
		return err
	}
	c.mu.Lock()
	_, known := x.have.places[r.share]
	c.mu.Unlock()
	if known {
		return nil
	}
	listed, err := c.listSegments(ctx, r.to, r.share, c.meta.Incarnation)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for o := range listed {
		x.have.segments[o] = true
	}
	x.have.places[r.share] = place.Of(r.standby.GetBucket())
	return nil
}

func (x *Completion) copy(ctx context.Context, c *copier, j *job) error {
	err := c.run(ctx, j, c.patience())
	if isGone(err) {
		c.Logger.Warn(lacksToo, "error", err)
		return nil
	} else if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if j.table != nil {
		x.have.pointers[j.table.GetNumber()] = pointerOf(j.table)
	} else {
		x.have.segments[j.segment] = true
	}
	return nil
}

func (x *Completion) unlessLeft(ctx context.Context, c *copier, err error) error {
	failed, ofShare := errors.AsType[*ShareError](err)
	if !ofShare || ctx.Err() != nil || mayPass(err) || !slices.Contains(x.LeaveBehind, failed.Share) {
		return err
	}
	c.Logger.Warn("something is left behind in the old bucket", "error", err)
	return nil
}

// mayPass reports whether the next attempt may succeed without anybody's help.
func mayPass(err error) bool {
	return objstore.Transient(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errChecksum) || errors.Is(err, objstore.ErrShort)
}

// patience returns a function that says whether one step of a Completion gets another attempt.
func (c *copier) patience() func(error) bool {
	tries := 0
	return func(err error) bool {
		if tries++; tries == attempts && objstore.Transient(err) {
			c.Logger.Warn("a bucket does not answer, trying again", "error", err)
		}
		return objstore.Transient(err) || (tries < attempts && mayPass(err))
	}
}

func (c *copier) retry(ctx context.Context, step func(context.Context) error) error {
	for again := c.patience(); ; {
		if err := step(ctx); !again(err) || !sched.Sleep(ctx, c.Sched, time.Second/2) {
			return err
		}
	}
}
