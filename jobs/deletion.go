package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// maxFailures is the number of failed deletions after which a task stops.
const maxFailures = 10

// deleter deletes objects for one task. It is safe for concurrent use.
type deleter struct {
	pace
	store Store
	slots chan struct{} // one for each request at a time
}

func (w *Worker) newDeleter(store Store) *deleter {
	return &deleter{pace: pace{w: w}, store: store, slots: sched.Tokens(w.cfg.Parallel)}
}

// delete deletes the objects of a task. left are the positions of those that may still exist.
func (d *deleter) delete(ctx context.Context, t Task) (left []uint32, err error) {
	var mu sync.Mutex
	var errs []error
	w := d.w
	w.each(len(t.Keys), func(i int) {
		mu.Lock()
		over := len(errs) >= maxFailures || ctx.Err() != nil
		mu.Unlock()
		var err error
		if !over {
			err = w.withToken(ctx, d.slots, func() error {
				return w.attempt(ctx, func(ctx context.Context) error {
					return d.request(ctx, func() error { return d.store.Delete(ctx, t.Keys[i]) })
				})
			})
		}
		mu.Lock()
		defer mu.Unlock()
		if over || (err != nil && !errors.Is(err, objstore.ErrNotFound)) {
			left = append(left, uint32(i))
			errs = append(errs, err)
		}
	})
	slices.Sort(left)
	w.m.deleted.Add(float64(len(t.Keys) - len(left)))
	if err := errors.Join(errs...); err != nil {
		return left, fmt.Errorf("delete objects of share %s: %w", t.Share, err)
	}
	return left, nil
}
