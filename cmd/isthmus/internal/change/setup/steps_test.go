package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
)

// trace makes steps that take a second, and records what happens in which second.
type trace struct {
	began  time.Time
	events []string
	fails  string
}

var errBroken = errors.New("broken")

func (x *trace) note(what string) {
	x.events = append(x.events, fmt.Sprint(int(time.Since(x.began).Seconds()), ":", what))
}

func (x *trace) work(ctx context.Context, name string) error {
	x.note(name)
	if bulk.Pause(ctx, time.Second); name == x.fails {
		return errBroken
	}
	return nil
}

func (x *trace) part(b *Batch, name string) Step {
	return Step{Part: &Part{Batch: b, Run: func(ctx context.Context) error { return x.work(ctx, name) }, Done: func() { x.note(name + " done") }}}
}

func TestOnlyNeighboursOfOneBatchOverlap(t *testing.T) {
	const first = "0:check, 0:a, 0:b, 0:c, "
	for fails, c := range map[string]struct{ events, note string }{
		"":      {first + "1:a done, 1:b done, 1:c done, 1:d, 2:d done, 2:alone, 3:check, 3:e, 4:e done", ""},
		"b":     {first + "1:a done, 1:c done", "2 of 6 steps were made"},
		"alone": {first + "1:a done, 1:b done, 1:c done, 1:d, 2:d done, 2:alone", "4 of 6 steps were made"},
	} {
		synctest.Test(t, func(t *testing.T) {
			x := &trace{began: time.Now(), fails: fails}
			checked := &Batch{Around: func(run func() (int, error)) (int, error) {
				x.note("check")
				return run()
			}}
			var notes strings.Builder
			err := Run(&cli.Operator{Life: t.Context(), Err: &notes}, []Step{
				x.part(checked, "a"), x.part(checked, "b"), x.part(checked, "c"), x.part(&Batch{}, "d"),
				{Run: func() error { return x.work(t.Context(), "alone") }}, x.part(checked, "e"),
			})
			if got := strings.Join(x.events, ", "); got != c.events || errors.Is(err, errBroken) != (fails != "") || !strings.Contains(notes.String(), c.note) {
				t.Errorf("if %q fails: %v\n%s\n%s", fails, err, got, &notes)
			}
		})
	}
}

func TestALongBatchChecksAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, checks := &trace{began: time.Now()}, 0
		b := &Batch{Around: func(run func() (int, error)) (int, error) {
			if checks++; checks == 3 {
				return 0, errBroken
			}
			return run()
		}}
		var notes strings.Builder
		err := Run(&cli.Operator{Life: t.Context(), Err: &notes}, slices.Repeat([]Step{x.part(b, "a")}, 200))
		if want := fmt.Sprint(2*bulk.AtOnce, " of 200 steps"); !errors.Is(err, errBroken) || len(x.events) != 4*bulk.AtOnce || !strings.Contains(notes.String(), want) {
			t.Errorf("%v after %d events: %s", err, len(x.events), &notes)
		}
	})
}

func TestEachFailureOfABatchIsReported(t *testing.T) {
	var steps []Step
	b := &Batch{}
	for _, name := range []string{"a", "b", "a"} {
		steps = append(steps, Step{Part: &Part{Batch: b, Run: func(ctx context.Context) error {
			bulk.Pause(ctx, time.Second)
			return errors.New("accept " + name)
		}}})
	}
	synctest.Test(t, func(t *testing.T) {
		if err := Run(&cli.Operator{Life: t.Context()}, steps); fmt.Sprint(err) != "accept a\naccept b" {
			t.Errorf("got %q", err)
		}
	})
}

func TestStepsWithoutAnAnswerMayHaveBeenMade(t *testing.T) {
	lost := Step{Part: &Part{Batch: &Batch{}, Run: func(context.Context) error { return context.DeadlineExceeded }}}
	var notes strings.Builder
	err := Run(&cli.Operator{Life: t.Context(), Err: &notes}, []Step{lost, lost, {}})
	if err == nil || !strings.Contains(notes.String(), "0 of 3 steps were made, and perhaps up to 2 more") {
		t.Errorf("%v: %s", err, &notes)
	}
}
