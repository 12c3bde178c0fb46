package jobs

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/throttle"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// attempt sends a request to the bucket and retries it after transient errors.
func (w *Worker) attempt(ctx context.Context, request func(context.Context) error) (err error) {
	return w.attemptLong(ctx, 0, request)
}

// minTransferRate is the lowest rate at which a request may transfer its bytes, in bytes per second.
const minTransferRate = 4 << 20

// attemptLong does the same for a request that transfers size bytes.
func (w *Worker) attemptLong(ctx context.Context, size int64, request func(context.Context) error) (err error) {
	for n := range w.cfg.Attempts {
		limited, cancel := w.sched.Timeout(ctx, w.cfg.RequestTimeout+time.Duration(size/minTransferRate)*time.Second)
		err = request(limited)
		cancel()
		if err == nil || final(err) || ctx.Err() != nil || n == w.cfg.Attempts-1 {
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
	classes := []error{objstore.ErrDenied, objstore.ErrNoBucket, objstore.ErrNotFound, objstore.ErrExists, objstore.ErrInvalid, errOverdue}
	return slices.ContainsFunc(classes, func(class error) bool { return errors.Is(err, class) })
}

// find returns the metadata of an object. It lists its key, because S3 answers a HEAD request for a missing object with 403 if the role
// may list only some prefixes.
func (w *Worker) find(ctx context.Context, store Store, key string) (now objstore.Info, err error) {
	err = w.attempt(ctx, func(ctx context.Context) error {
		page, _, err := store.List(ctx, key, "", 1)
		if err == nil && (len(page) == 0 || page[0].Key != key) {
			return objstore.ErrNotFound
		}
		if err == nil {
			now = page[0]
		}
		return err
	})
	return now, err
}

// pace sends the requests of one task at the rate that the bucket accepts.
type pace struct {
	w    *Worker
	mu   sync.Mutex
	rate throttle.Rate
}

// request sends one request as soon as the bucket's rate allows it.
func (p *pace) request(ctx context.Context, send func() error) error {
	p.mu.Lock()
	at := p.rate.At()
	p.rate.Begin(p.w.sched.Now())
	p.mu.Unlock()
	if wait := at - p.w.sched.Now(); wait > 0 && !sched.Sleep(ctx, p.w.sched, wait) {
		return objstore.ContextError(ctx)
	}
	err := send()
	p.mu.Lock()
	defer p.mu.Unlock()
	if errors.Is(err, objstore.ErrThrottled) {
		p.rate.Refused(p.w.sched.Now())
	} else {
		p.rate.Passed(p.w.sched.Now())
	}
	return err
}

// withToken calls f while it holds one of some tokens.
func (w *Worker) withToken(ctx context.Context, tokens chan struct{}, f func() error) error {
	if w.sched.Wait(ctx, sched.Never, tokens) != 0 {
		return objstore.ContextError(ctx)
	}
	defer sched.Signal(tokens)
	return f()
}

// parallel is how many requests a task sends at the same time: few while clients use the agent.
func (w *Worker) parallel() int {
	if w.deps.Busy != nil && w.deps.Busy() {
		return w.cfg.BusyParallel
	}
	return w.cfg.Parallel
}

// each calls f for all numbers below n, several at a time.
func (w *Worker) each(n int, f func(i int)) { w.eachWith(w.parallel(), n, f) }

// eachWith does the same with a given number of goroutines.
func (w *Worker) eachWith(parallel, n int, f func(i int)) {
	var mu sync.Mutex
	next := 0
	take := func() int {
		mu.Lock()
		defer mu.Unlock()
		next++
		return next - 1
	}
	parallel = min(parallel, n)
	ended := make(chan struct{}, parallel)
	for range parallel {
		w.sched.Go(func() {
			for i := take(); i < n; i = take() {
				f(i)
			}
			ended <- struct{}{}
		})
	}
	for range parallel {
		w.sched.Wait(context.Background(), sched.Never, ended) // f returns soon after its context ends
	}
}
