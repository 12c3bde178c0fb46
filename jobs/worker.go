package jobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Worker carries out tasks: one compaction, one check, and one other task at the same time.
type Worker struct {
	cfg     Config
	deps    Deps
	sched   sched.Sched
	checker Checker // nil: no checks
	m       *metrics
	markers map[string]objstore.Info // used only by deletions and sweeps
}

// taskLoop carries out one task after another.
type taskLoop struct {
	*Worker
	memory   int64              // for compactions; 0: any other task
	backoffs map[string]backoff // shares in which a task has failed
}

// backoff says until when a share is left alone.
type backoff struct {
	until time.Duration
	last  time.Duration // how long the rest is
}

// New returns a worker. Run starts it.
func New(c Config, d Deps) (*Worker, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	w := &Worker{cfg: c, deps: d, sched: d.Sched, markers: map[string]objstore.Info{}}
	w.checker, _ = d.Control.(Checker)
	if w.sched == nil {
		w.sched = sched.Machine()
	}
	if w.deps.Nonce == nil {
		w.deps.Nonce = func(b []byte) error { _, err := rand.Read(b); return err }
	}
	var err error
	if w.m, err = newMetrics(d.Registry); err != nil {
		return nil, fmt.Errorf("register metrics of jobs: %w", err)
	}
	return w, nil
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	ended := make(chan struct{}, 2)
	w.sched.Go(func() {
		if w.cfg.Memory > 0 {
			w.run(ctx, w.newTaskLoop(w.cfg.Memory).next)
		}
		ended <- struct{}{}
	})
	if w.checker != nil {
		w.sched.Go(func() {
			w.run(ctx, w.newTaskLoop(0).nextCheck)
			ended <- struct{}{}
		})
		defer w.sched.Wait(context.Background(), sched.Never, ended)
	}
	w.run(ctx, w.newTaskLoop(0).next)
	w.sched.Wait(context.Background(), sched.Never, ended)
	return nil
}

func (w *Worker) newTaskLoop(memory int64) *taskLoop {
	return &taskLoop{Worker: w, memory: memory, backoffs: map[string]backoff{}}
}

// run calls next until ctx ends, with a pause whenever there was nothing to do.
func (w *Worker) run(ctx context.Context, next func(context.Context) bool) {
	for ctx.Err() == nil {
		if !next(ctx) {
			sched.Sleep(ctx, w.sched, sched.Jitter(w.sched, w.cfg.Poll))
		}
	}
}

// next does a task, and reports whether there may be another one.
func (w *taskLoop) next(ctx context.Context) bool {
	t, err := w.deps.Control.Lease(ctx, w.memory, w.backedOff())
	if err != nil {
		if ctx.Err() == nil {
			w.deps.Log.Warn("cannot ask for a task, trying again", "error", err)
		}
		return false
	}
	if t.Number == 0 {
		return false
	}
	began := w.sched.Now()
	r, err := w.do(ctx, t)
	if ctx.Err() != nil {
		return false // the lease ends with the session, and another worker gets the task
	}
	r.Task, r.Failed = t.Number, err != nil
	over, refused, lost := w.deps.Control.Finish(ctx, r)
	w.m.refused.Add(float64(refused))
	w.m.ended(t.Kind, err != nil, w.sched.Now()-began)
	if err != nil {
		err = errors.Join(err, lost)
	}
	switch {
	case err != nil && len(r.Left) < len(t.Keys):
		w.deps.Log.Error("some objects can't be deleted, and will be tried again", "share", t.Share, "objects", len(r.Left), "error", err)
	case err != nil:
		w.backOff(t.Share)
		w.deps.Log.Error("a task has failed, and comes again", "share", t.Share, "task", string(t.Kind), "rest", w.backoffs[t.Share].last, "error", err)
	case lost != nil:
		w.deps.Log.Warn("cannot report the end of a task; it may come again", "share", t.Share, "task", string(t.Kind), "error", lost)
		return false
	case over:
		w.deps.Log.Warn("a task took too long, and comes again", "share", t.Share, "task", string(t.Kind), "took", w.sched.Now()-began)
	default:
		delete(w.backoffs, t.Share)
	}
	return true
}

func (w *Worker) do(ctx context.Context, t Task) (r Result, err error) {
	store, err := w.deps.Stores(ctx, t.Share)
	if err != nil {
		return w.nothingDone(t), err
	}
	switch t.Kind {
	case Deletion:
		if err := w.checkMarker(ctx, store, t, nil); err != nil {
			return w.nothingDone(t), err
		}
		r.Left, err = w.delete(ctx, store, t)
	case Sweep:
		err = w.sweep(ctx, store, t)
	case Compaction, LogCompaction:
		r.Compacted, err = w.compact(ctx, store, t)
		return r, err
	default:
		return r, fmt.Errorf("a task of the kind %q: a newer control plane needs newer agents", t.Kind)
	}
	r.Claimed = err == nil
	return r, err
}

// nothingDone is the result of a task that could not begin.
func (w *Worker) nothingDone(t Task) (r Result) {
	for i := range t.Keys {
		r.Left = append(r.Left, uint32(i))
	}
	return r
}

// backedOff returns the shares that are left alone now.
func (w *taskLoop) backedOff() (shares []string) {
	for share, r := range w.backoffs {
		if w.sched.Now() < r.until {
			shares = append(shares, share)
		}
	}
	slices.Sort(shares)
	return shares
}

// backOff leaves a share alone for a while.
func (w *taskLoop) backOff(share string) {
	last := min(max(2*w.backoffs[share].last, w.cfg.RestMin), w.cfg.RestMax)
	w.backoffs[share] = backoff{until: w.sched.Now() + last, last: last}
}

// attempt sends a request to the bucket, again if it may succeed later.
func (w *Worker) attempt(ctx context.Context, request func(context.Context) error) (err error) {
	return w.attemptLong(ctx, 0, request)
}

// slowest is the lowest rate at which a request may transfer its bytes, in bytes a second.
const slowest = 4 << 20

// attemptLong does the same for a request that transfers size bytes.
func (w *Worker) attemptLong(ctx context.Context, size int64, request func(context.Context) error) (err error) {
	for n := range w.cfg.Attempts {
		limited, cancel := w.sched.Timeout(ctx, w.cfg.RequestTimeout+time.Duration(size/slowest)*time.Second)
		err = request(limited)
		cancel()
		if err == nil || final(err) || ctx.Err() != nil {
			return err
		}
		if !sched.Sleep(ctx, w.sched, sched.Jitter(w.sched, time.Second<<n)) {
			return err
		}
	}
	return err
}

// final reports whether a request would fail again.
func final(err error) bool {
	for _, class := range []error{objstore.ErrDenied, objstore.ErrNoBucket, objstore.ErrNotFound, objstore.ErrExists, objstore.ErrInvalid} {
		if errors.Is(err, class) {
			return true
		}
	}
	return false
}
