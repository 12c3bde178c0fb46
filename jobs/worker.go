package jobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Worker carries out tasks: one compaction, one check, one for tables, one search, and one other task at the same time.
type Worker struct {
	cfg     Config
	deps    Deps
	sched   sched.Sched
	checker Checker     // nil: no checks
	tables  TableSource // nil: it writes none
	m       *metrics
	markers map[string]objstore.Info // used only by deletions and sweeps
	uploads map[string]uploadLimit   // by share; used only by compactions
}

// taskLoop carries out one task after another.
type taskLoop struct {
	*Worker
	memory   int64              // for compactions; 0: any other task
	backoffs map[string]backoff // shares in which a task has failed
}

// backoff is how long a share is skipped after a failure.
type backoff struct {
	until time.Duration
	last  time.Duration // length of the last pause
}

// New returns a worker. Run starts it.
func New(c Config, d Deps) (*Worker, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	w := &Worker{cfg: c, deps: d, sched: d.Sched, markers: map[string]objstore.Info{}, uploads: map[string]uploadLimit{}}
	w.checker, _ = d.Control.(Checker)
	w.tables, _ = d.Control.(TableSource)
	if w.sched == nil {
		w.sched = sched.Machine()
	}
	if w.deps.Nonce == nil {
		w.deps.Nonce = func(b []byte) error { _, err := rand.Read(b); return err }
	}
	if w.deps.WallClock == nil {
		w.deps.WallClock = func() time.Time { return time.Now().Round(0) } // without the monotonic reading
	}
	var err error
	if w.m, err = newMetrics(d.Registry); err != nil {
		return nil, fmt.Errorf("register metrics of jobs: %w", err)
	}
	return w, nil
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	ended := make(chan struct{}, 4)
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
	if w.tables != nil {
		w.sched.Go(func() {
			w.run(ctx, w.nextTables)
			ended <- struct{}{}
		})
		defer w.sched.Wait(context.Background(), sched.Never, ended)
	}
	if source, ok := w.deps.Control.(SearchSource); ok {
		w.sched.Go(func() {
			w.run(ctx, (&searcher{Worker: w, source: source}).next)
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

// next runs a task, and reports whether there may be another one.
func (w *taskLoop) next(ctx context.Context) bool {
	asked := w.deps.WallClock()
	t, err := w.deps.Control.Lease(ctx, w.memory, w.backedOff())
	t.asked = asked
	if err != nil {
		if ctx.Err() == nil {
			w.deps.Log.Warn("cannot lease a task, retrying", "error", err)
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
		w.deps.Log.Error("some objects could not be deleted and will be retried", "share", t.Share, "objects", len(r.Left), "error", err)
	case err != nil:
		level := slog.LevelError
		if _, again := w.backoffs[t.Share]; t.Kind == Sweep && !again { // a new share is swept at once, often before it has its role
			level = slog.LevelWarn
		}
		w.backOff(t.Share)
		w.deps.Log.Log(ctx, level, "task failed and will be retried", "share", t.Share, "task", string(t.Kind), "rest", w.backoffs[t.Share].last, "error", err)
	case lost != nil:
		w.deps.Log.Warn("cannot report the result of a task; it may run again", "share", t.Share, "task", string(t.Kind), "error", lost)
		return false
	case over:
		w.deps.Log.Warn("task took too long and will be retried", "share", t.Share, "task", string(t.Kind), "took", w.sched.Now()-began)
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
		r.Left, err = w.newDeleter(store).delete(ctx, t)
	case Sweep:
		err = w.sweep(ctx, store, t)
	case Compaction, LogCompaction:
		r.Compacted, err = w.compact(ctx, store, t)
		return r, err
	default:
		return r, fmt.Errorf("unknown task kind %q: a newer control plane needs newer agents", t.Kind)
	}
	r.Claimed = err == nil
	return r, err
}

// nothingDone is the result of a task that could not start.
func (w *Worker) nothingDone(t Task) (r Result) {
	for i := range t.Keys {
		r.Left = append(r.Left, uint32(i))
	}
	return r
}

// backedOff returns the shares that are currently skipped.
func (w *taskLoop) backedOff() (shares []string) {
	for share, r := range w.backoffs {
		if w.sched.Now() < r.until {
			shares = append(shares, share)
		}
	}
	slices.Sort(shares)
	return shares
}

// backOff skips a share for a while.
func (w *taskLoop) backOff(share string) {
	last := min(max(2*w.backoffs[share].last, w.cfg.RestMin), w.cfg.RestMax)
	w.backoffs[share] = backoff{until: w.sched.Now() + last, last: last}
}
