package server

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/control/raft"
)

// copiesBed is a leader whose calls the test executes itself.
type copiesBed struct {
	s *service
	t *term
}

func newCopiesBed(t *testing.T) *copiesBed {
	return &copiesBed{&service{stopping: t.Context()}, &term{ctx: t.Context(), calls: newCalls(func() time.Duration { return 0 })}}
}

// send sends a copy of the first call of a client.
func (b *copiesBed) send(stream context.Context, execute func(context.Context) (any, error)) (any, error) {
	e, end := b.s.execution(stream, b.t)
	defer end()
	m := memory{b.t.calls, "g"}
	return m.once(stream, &controlpb.CallId{Caller: 1, Number: 1, Term: b.t.calls.leader.Moment(0).Term}, e, execute)
}

// answers returns a call that counts its executions.
func answers(n *int, err error) func(context.Context) (any, error) {
	return func(context.Context) (any, error) {
		*n++
		return &controlpb.CallResponse{Body: fmt.Append(nil, *n)}, err
	}
}

// TestCopiesGetOneOutcome: only a call that was certainly not executed may run again.
func TestCopiesGetOneOutcome(t *testing.T) {
	for _, c := range []struct {
		name       string
		first      error
		executions int
		then       error
	}{
		{"answered", nil, 1, nil},
		{"denied", errDenied, 1, errDenied},
		{"failed", errors.New("no room on the disk"), 1, nil},
		{"refused for now", raft.ErrOverloaded, 2, nil},
		{"session ended", errEnded, 2, nil},
		{"not finished", context.DeadlineExceeded, 1, errForgotten},
	} {
		b, n := newCopiesBed(t), 0
		if _, err := b.send(t.Context(), answers(&n, c.first)); !errors.Is(err, c.first) {
			t.Errorf("%s: the first copy gets %v", c.name, err)
		}
		got, err := b.send(t.Context(), answers(&n, nil))
		if n != c.executions || (c.then != nil && !errors.Is(err, c.then)) {
			t.Errorf("%s: %d executions, the second copy gets %v, %v", c.name, n, got, err)
		}
	}
}

// TestACallOutlivesItsStream: a call that has begun to change something runs to its end, and the next copy gets its answer. Another call is
// interrupted, and the next copy executes it.
func TestACallOutlivesItsStream(t *testing.T) {
	for _, begins := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			b, n := newCopiesBed(t), 0
			stream, breaks := context.WithCancel(t.Context())
			stored := make(chan struct{})
			first := make(chan error)
			go func() {
				_, err := b.send(stream, func(ctx context.Context) (any, error) {
					if begins {
						if err := begin(ctx); err != nil {
							return nil, err
						}
					}
					select {
					case <-stored:
					case <-ctx.Done():
						return nil, context.Cause(ctx)
					}
					return answers(&n, begin(ctx))(ctx)
				})
				first <- err
			}()
			synctest.Wait()
			second := make(chan string)
			go func() {
				got, err := b.send(t.Context(), answers(&n, nil))
				second <- fmt.Sprintf("%s %v", got.(*controlpb.CallResponse).GetBody(), err)
			}()
			synctest.Wait()
			breaks()
			synctest.Wait()
			close(stored)
			if err := <-first; errors.Is(err, context.Canceled) == begins {
				t.Errorf("begun %v: the first copy gets %v", begins, err)
			}
			if got := <-second; got != "1 <nil>" || n != 1 {
				t.Errorf("begun %v: %d executions, the second copy gets %s", begins, n, got)
			}
		})
	}
}

// TestACallBecomesOverdue: the call came in time, and learns while it runs that its client has given up.
func TestACallBecomesOverdue(t *testing.T) {
	b, now := newCopiesBed(t), time.Duration(0)
	b.t.calls.now = func() time.Duration { return now }
	_, err := b.send(t.Context(), func(ctx context.Context) (any, error) {
		if err := dedup.Check(ctx); err != nil {
			t.Errorf("in time: %v", err)
		}
		now++
		return nil, dedup.Check(ctx)
	})
	if !errors.Is(err, errLate) || !refusedForNow(err) {
		t.Errorf("too late: %v", err)
	}
}
