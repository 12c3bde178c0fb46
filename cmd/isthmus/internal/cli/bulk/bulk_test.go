package bulk

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestItemsBeginAndEndInOrderAndOverlapWithinTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const items, alone = 300, 200
		var begun, ended []int
		running, most := 0, 0
		job := Job{Items: items, Waits: func(i int) bool { return i == alone }, Ended: func(i int) { ended = append(ended, i) }}
		results, err := job.Run(t.Context(), func(ctx context.Context, i int) error {
			if i == alone && running > 0 {
				t.Errorf("item %d began beside %d others", i, running)
			}
			begun, running, most = append(begun, i), running+1, max(most, running+1)
			Pause(ctx, time.Duration(1+i*7%5)*time.Second)
			running--
			return nil
		})
		if err != nil || len(results) != items || most != AtOnce {
			t.Errorf("got %d results and %v, with %d items at once", len(results), err, most)
		}
		if len(begun) != items || !slices.IsSorted(begun) || !slices.Equal(begun, ended) {
			t.Errorf("begun: %v\nended: %v", begun, ended)
		}
	})
}

func TestNoItemBeginsAfterAFailureOrAnInterrupt(t *testing.T) {
	broken := errors.New("broken")
	for _, want := range []error{broken, context.Canceled} {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			finished := 0
			results, err := Job{Items: 200}.Run(ctx, func(ctx context.Context, i int) error {
				if i != 3 {
					Pause(context.WithoutCancel(ctx), time.Minute)
				} else if Pause(ctx, time.Second); errors.Is(want, broken) {
					return broken
				} else {
					interrupt()
				}
				finished++
				return nil
			})
			if !errors.Is(err, want) || len(results) != AtOnce || finished < AtOnce-1 || (results[3] != nil) != errors.Is(want, broken) {
				t.Errorf("want %v, got %v with %d results, of which %d are done", want, err, len(results), finished)
			}
		})
	}
}

func TestJobsWithinItemsShareTheTurnAndTheLimitOfCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		calls, most, sum := 0, 0, 0
		call := func(ctx context.Context) {
			defer ctx.Value(itemKey{}).(*item).call()()
			count := func(n int) { mu.Lock(); calls += n; most = max(most, calls); mu.Unlock() }
			count(1)
			time.Sleep(time.Second)
			count(-1)
		}
		err := Each(t.Context(), "", make([]int, 20), func(ctx context.Context, _ int) error {
			return Each(ctx, "", make([]int, 20), func(ctx context.Context, _ int) error {
				var both sync.WaitGroup
				both.Go(func() { call(ctx) })
				both.Go(func() { call(ctx) })
				both.Wait()
				sum++
				return nil
			})
		})
		if err != nil || sum != 400 || most != AtOnce {
			t.Errorf("got %v after %d items, with %d calls at once", err, sum, most)
		}
	})
}

func TestAPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if cause, _ := recover().(string); !strings.HasPrefix(cause, "a bug") {
			t.Errorf("recovered %q", cause)
		}
	}()
	t.Errorf("returned %v", Each(t.Context(), "", []int{1, 2}, func(context.Context, int) error { panic("a bug") }))
}
