// Package bulk works through many items without waiting for the control plane once for each. The leader commits the changes that arrive
// together in one write, so dozens of them take little longer than one.
//
// Only the waiting overlaps. Items take turns, and an item keeps its turn until it calls the control plane, Pause or Aside, with the context
// that it was given. So items need no locks for what they share, but what they share may change during such a call.
package bulk

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// AtOnce is how many items may begin before the oldest has ended. An owner who has used up a budget makes 5 changes a second, and an
// item competes for those with fewer than twice this many others. So it still gets through within the 30 seconds of a call.
const AtOnce = 64

// Job describes the work on some items. They begin in order, and none begins after one has failed.
type Job struct {
	Items  int
	AtOnce int              // 0: the constant
	Doing  string           // for the line of progress, such as "deleting topics"; empty: the caller reports progress
	Waits  func(i int) bool // item i begins only when all earlier ones have ended; may be nil
	Ended  func(i int)      // called in order, when item i and all earlier ones have ended; may be nil
}

// Run returns the result of each item that has begun. Those are the first ones. err is nil only if all items have succeeded.
func (j Job) Run(ctx context.Context, work func(ctx context.Context, i int) error) (results []error, err error) {
	t := &turns{turn: make(turn, 1), calls: make(chan struct{}, AtOnce)}
	if outer, nested := ctx.Value(itemKey{}).(*item); nested {
		t = outer.turns
	} else {
		t.turn.Lock()
		defer t.turn.Unlock()
	}
	var task *progress.Task
	if j.Doing != "" && j.Items > 1 {
		task = progress.Begin(ctx, j.Doing)
		defer task.End()
	}
	var (
		ended    = make([]bool, j.Items)
		oldest   int // of the items that haven't ended
		failed   bool
		panicked any
		change   = sync.NewCond(t.turn)
	)
	await := func(n int) {
		for oldest < n {
			if !ended[oldest] {
				change.Wait()
				continue
			}
			if j.Ended != nil {
				j.Ended(oldest)
			}
			oldest++
			task.Set("%s: %d of %d", j.Doing, oldest, j.Items)
		}
	}
	for i := range j.Items {
		if await(i + 1 - cmp.Or(j.AtOnce, AtOnce)); j.Waits != nil && j.Waits(i) {
			await(i)
		}
		if failed || ctx.Err() != nil {
			break
		}
		results = append(results, nil)
		go func() { // it takes over the turn, so items begin in order
			defer func() {
				if cause := recover(); cause != nil { // the console runs commands in a control node, and recovers only in its own goroutine
					failed, panicked = true, fmt.Sprintf("%v\n%s", cause, debug.Stack())
				}
				ended[i] = true
				change.Signal()
				t.turn.Unlock()
			}()
			x := &item{turns: t}
			err := work(client.WhileCalling(context.WithValue(ctx, itemKey{}, x), x.call), i)
			results[i], failed = err, failed || err != nil
		}()
		t.turn.Lock()
	}
	if await(len(results)); panicked != nil {
		panic(panicked)
	}
	if err = cmp.Or(results...); err == nil && len(results) < j.Items {
		err = context.Cause(ctx)
	}
	return results, err
}

// Each is Run for a caller who needs only the first error, such as one who reads.
func Each[T any](ctx context.Context, doing string, items []T, work func(context.Context, T) error) error {
	_, err := Job{Items: len(items), Doing: doing}.Run(ctx, func(ctx context.Context, i int) error { return work(ctx, items[i]) })
	return err
}

// Pause is sched.Pause, and lets other items work meanwhile.
func Pause(ctx context.Context, d time.Duration) (whole bool) {
	Aside(ctx, func() { whole = sched.Pause(ctx, d) })
	return whole
}

// Aside lets other items work during a wait, which must touch nothing that they share.
func Aside(ctx context.Context, wait func()) {
	if x, is := ctx.Value(itemKey{}).(*item); is {
		defer x.wait()()
	}
	wait()
}

// turns is shared by a job and the jobs within its items.
type turns struct {
	turn  turn
	calls chan struct{} // has a value for each call in progress
}

// turn is a lock that serves in order.
type turn chan struct{}

func (t turn) Lock()   { t <- struct{}{} }
func (t turn) Unlock() { <-t }

type itemKey struct{}

type item struct {
	*turns
	waiting atomic.Bool // an item may make calls from several goroutines, and has only one turn to give up
}

func (x *item) wait() (resume func()) {
	if !x.waiting.CompareAndSwap(false, true) {
		return func() {}
	}
	x.turn.Unlock()
	return func() {
		x.turn.Lock()
		x.waiting.Store(false)
	}
}

func (x *item) call() (answered func()) {
	resume := x.wait()
	x.calls <- struct{}{}
	return func() {
		<-x.calls
		resume()
	}
}
