package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// maxFailures is the number of failed deletions after which a task stops.
const maxFailures = 10

// delete deletes the objects of a task. left are the positions of those that may still exist.
func (w *Worker) delete(ctx context.Context, store Store, t Task) (left []uint32, err error) {
	var mu sync.Mutex
	var errs []error
	pace := pace{w: w}
	w.each(len(t.Keys), func(i int) {
		mu.Lock()
		over := len(errs) >= maxFailures || ctx.Err() != nil
		mu.Unlock()
		var err error
		if !over {
			err = w.attempt(ctx, func(ctx context.Context) error {
				return pace.request(ctx, func() error { return store.Delete(ctx, t.Keys[i]) })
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
