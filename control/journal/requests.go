package journal

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// job is a request that runs in its own goroutine.
type job[T any] struct {
	value T
	err   error
	done  chan struct{} // gets a token at the end
}

func begin[T any](ctx context.Context, j Place, get func(context.Context) (T, error)) *job[T] {
	one := &job[T]{done: make(chan struct{}, 1)}
	j.Sched.Go(func() {
		one.err = j.retry(ctx, func() (err error) {
			one.value, err = get(ctx)
			return err
		})
		one.done <- struct{}{}
	})
	return one
}

// wait returns the result of a job. Only one call is allowed.
func (b *job[T]) wait(ctx context.Context, s sched.Sched) (T, error) {
	if s.Wait(ctx, sched.Never, b.done) != 0 {
		var none T // the job may still write its value
		return none, context.Cause(ctx)
	}
	return b.value, b.err
}

// hedge sends a request, and a second one if the first is slow. It is for requests that all answers of the cluster wait for.
func hedge[T any](ctx context.Context, j Place, slow time.Duration, get func(context.Context) (T, error)) (none T, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := begin(ctx, j, get)
	switch j.Sched.Wait(ctx, j.Sched.Now()+slow, first.done) {
	case 0:
		return first.value, first.err
	case sched.Late:
		second := begin(ctx, j, get)
		if i := j.Sched.Wait(ctx, sched.Never, first.done, second.done); i >= 0 {
			winner := []*job[T]{first, second}[i]
			return winner.value, winner.err
		}
	}
	return none, context.Cause(ctx)
}

// sequence fetches n items in order, and prefetches the next ones while one is in use.
type sequence[T any] struct {
	place   Place
	ctx     context.Context
	cancel  context.CancelFunc
	n       int // how many there are
	begun   int
	atOnce  int
	get     func(ctx context.Context, i int) (T, error)
	pending []*job[T]
}

func newSequence[T any](ctx context.Context, j Place, n, atOnce int, get func(context.Context, int) (T, error)) *sequence[T] {
	s := &sequence[T]{place: j, n: n, atOnce: atOnce, get: get}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// next returns the next item. ok is false at the end.
func (s *sequence[T]) next() (value T, ok bool, err error) {
	for ; s.begun < s.n && len(s.pending) < s.atOnce; s.begun++ {
		i := s.begun
		s.pending = append(s.pending, begin(s.ctx, s.place, func(ctx context.Context) (T, error) { return s.get(ctx, i) }))
	}
	if len(s.pending) == 0 {
		return value, false, nil
	}
	first := s.pending[0]
	s.pending = s.pending[1:]
	value, err = first.wait(s.ctx, s.place.Sched)
	return value, err == nil, err
}

// retry repeats a request while the bucket doesn't answer, until ctx ends.
func (j Place) retry(ctx context.Context, try func() error) error {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		err := try()
		if err == nil || !objstore.Transient(err) {
			return err
		}
		if !sched.Sleep(ctx, j.Sched, sched.Jitter(j.Sched, pause)) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
