package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

const (
	// listPrice is how many GET requests cost as much as one LIST request, at all three clouds.
	listPrice = 12
	// readsAtOnce is how many objects a check reads individually before it tries listing again.
	readsAtOnce = 8 * listPrice
	// checkTime is how long a check runs before it reports its results so far, so that other groups get their turn.
	checkTime = 10 * time.Second
	// maxLogged is how many faults are logged for one task.
	maxLogged = 20
)

// nextCheck looks for objects that the index refers to, and reports whether there may be more.
func (w *taskLoop) nextCheck(ctx context.Context) bool {
	checks, err := w.checker.Unchecked(ctx, w.backedOff())
	if err != nil && ctx.Err() == nil {
		w.deps.Log.Warn("cannot get objects to check, retrying", "error", err)
	}
	if len(checks) == 0 {
		return false
	}
	share, began := checks[0].Share, w.sched.Now()
	checks, err = w.check(ctx, checks)
	if ctx.Err() != nil {
		return false
	}
	w.m.ended(Check, err != nil, w.sched.Now()-began)
	if err != nil {
		w.backOff(share)
		w.deps.Log.Error("task failed and will be retried", "share", share, "task", string(Check), "rest", w.backoffs[share].last, "error", err)
		return true
	}
	delete(w.backoffs, share)
	w.count(checks)
	if err := w.checker.Checked(ctx, share, checks); err != nil {
		if ctx.Err() == nil {
			w.deps.Log.Warn("cannot report the result of a task; it may run again", "share", share, "task", string(Check), "error", err)
		}
		return false
	}
	return true
}

// count counts the results of a check and logs its first fault.
func (w *Worker) count(checks []segment.Check) {
	var faults []*segment.Check
	for i := range checks {
		if w.m.checked.WithLabelValues(checks[i].Fault.String()).Inc(); checks[i].Fault != segment.NoFault {
			faults = append(faults, &checks[i])
		}
	}
	if len(faults) > 0 {
		first := faults[0]
		w.deps.Log.Error("objects with records are missing or too short", "share", first.Share, "group", first.Group, "objects", len(faults),
			"key", segment.Key(w.deps.Cluster, first.Object), "fault", first.Fault.String())
	}
}

// wanted is an object that a check looks for.
type wanted struct {
	segment.Check
	key string
}

// check looks for objects of one share and group, and returns those that it had time for. It fails if the bucket gives no definite answer.
//
// A list answers for all objects in a range of keys. It pays off if enough of them are wanted: the keys of an agent are spread over all
// folders of its group, between those that were checked before.
func (w *Worker) check(ctx context.Context, checks []segment.Check) ([]segment.Check, error) {
	share, until := checks[0].Share, w.sched.Now()+checkTime
	store, err := w.deps.Stores(ctx, share)
	if err != nil {
		return nil, err
	}
	all := make([]wanted, len(checks))
	for i, c := range checks {
		all[i] = wanted{c, segment.Key(w.deps.Cluster, c.Object)}
	}
	slices.SortFunc(all, func(a, b wanted) int { return strings.Compare(a.key, b.key) })
	pace, done := &pace{w: w}, 0
	for list := true; done < len(all) && (done == 0 || w.sched.Now() < until); {
		left := all[done:]
		n := min(len(left), readsAtOnce)
		if list && len(left) >= listPrice {
			n, err = w.checkByList(ctx, store, pace, left)
			list = n >= listPrice
		} else {
			err, list = w.checkEach(ctx, store, pace, left[:n]), true
		}
		if err != nil {
			return nil, fmt.Errorf("check the objects of share %s: %w", share, err)
		}
		done += n
	}
	found := make([]segment.Check, done)
	for i := range found {
		found[i] = all[i].Check
	}
	if slices.ContainsFunc(found, func(c segment.Check) bool { return c.Fault == segment.Missing }) {
		return found, w.checkBucket(ctx, store, share)
	}
	return found, nil
}

// checkBucket returns an error if a share has no objects but probes. A wrong bucket, or a folder that is not mounted, looks like that.
func (w *Worker) checkBucket(ctx context.Context, store Store, share string) error {
	var page []objstore.Info
	err := w.attempt(ctx, func(ctx context.Context) (err error) {
		page, _, err = store.List(ctx, segment.SharePrefix(w.deps.Cluster, share), "", w.cfg.PageKeys)
		return err
	})
	switch {
	case err != nil:
		return fmt.Errorf("list the objects of share %s: %w", share, err)
	case !slices.ContainsFunc(page, func(o objstore.Info) bool { return !canary.IsProbe(o.Key) }):
		return fmt.Errorf("share %s has no objects at all, so this may be the wrong bucket, or a folder that is not mounted: if it is right, run isthmus share claim %s", share, share)
	}
	return nil
}

// checkByList lists one page from the first object on, and returns how many objects the page covers.
func (w *Worker) checkByList(ctx context.Context, store Store, pace *pace, objects []wanted) (n int, err error) {
	first := &objects[0]
	var page []objstore.Info
	more := false
	err = w.attempt(ctx, func(ctx context.Context) error {
		return pace.request(ctx, func() (err error) {
			page, more, err = store.List(ctx, segment.GroupPrefix(w.deps.Cluster, first.Share, first.Group), first.key[:len(first.key)-1], w.cfg.PageKeys)
			return err
		})
	})
	if err != nil {
		return 0, err
	}
	for ; n < len(objects); n++ {
		o := &objects[n]
		for len(page) > 0 && page[0].Key < o.key {
			page = page[1:]
		}
		switch {
		case len(page) == 0 && more:
			return n, nil
		case len(page) > 0 && page[0].Key == o.key:
			o.Fault = segment.FaultOfSize(page[0].Size, o.Size)
		default:
			o.Fault = segment.Missing
		}
	}
	return n, nil
}

// checkEach reads the last byte of each object.
func (w *Worker) checkEach(ctx context.Context, store Store, pace *pace, objects []wanted) error {
	errs := make([]error, len(objects))
	w.each(len(objects), func(i int) {
		o := &objects[i]
		err := w.attempt(ctx, func(ctx context.Context) error {
			return pace.request(ctx, func() error { _, err := store.GetRange(ctx, o.key, max(int64(o.Size)-1, 0), 1); return err })
		})
		if errors.Is(err, objstore.ErrDenied) || errors.Is(err, objstore.ErrInvalid) { // stores also return these for missing and short objects
			var stored objstore.Info
			if stored, err = w.find(ctx, store, o.key); err == nil {
				o.Fault = segment.FaultOfSize(stored.Size, o.Size)
			}
		}
		if errors.Is(err, objstore.ErrNotFound) {
			o.Fault, err = segment.Missing, nil
		}
		errs[i] = err
	})
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return errs[i]
	}
	return nil
}
