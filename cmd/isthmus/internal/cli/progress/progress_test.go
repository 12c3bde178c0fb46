package progress

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// screen records what a terminal gets.
type screen struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func TestLine(t *testing.T) {
	const tick = refresh + time.Millisecond
	for name, c := range map[string]struct {
		width int
		work  func(ctx context.Context, out io.Writer)
		want  string // | erases the line
	}{
		"short work is silent": {80, func(ctx context.Context, _ io.Writer) {
			Begin(ctx, "a")
			time.Sleep(after - time.Millisecond)
		}, ""},
		"long work is shown, and nothing stays": {80, func(ctx context.Context, _ io.Writer) {
			task := Begin(ctx, "a")
			time.Sleep(after + tick)
			task.Set("%d of 2", 1)
			time.Sleep(time.Second)
		}, "|[2s] a|[2s] 1 of 2|[3s] 1 of 2|"},
		"the newest task is shown until it ends": {80, func(ctx context.Context, _ io.Writer) {
			Begin(ctx, "outer")
			inner := Watch(ctx, func() string { return "inner" })
			time.Sleep(after + tick)
			inner.End()
			inner.End()
			time.Sleep(tick)
			Begin(ctx, "")
			time.Sleep(time.Minute)
		}, "|[2s] inner|[2s] outer|"},
		"output removes the line": {80, func(ctx context.Context, out io.Writer) {
			Begin(ctx, "a")
			time.Sleep(after + tick)
			fmt.Fprintln(out, "result")
			time.Sleep(2 * tick)
		}, "|[2s] a|result\n|[2s] a|"},
		"steady output needs none": {80, func(ctx context.Context, out io.Writer) {
			Begin(ctx, "a")
			for range 20 {
				fmt.Fprintln(out)
				time.Sleep(refresh - time.Millisecond)
			}
		}, strings.Repeat("\n", 20)},
		"a question stays, and the time begins again with its answer": {80, func(ctx context.Context, out io.Writer) {
			Begin(ctx, "a")
			fmt.Fprint(out, "sure? ")
			time.Sleep(time.Minute)
			answer(ctx, time.Minute-time.Millisecond)
			time.Sleep(after + tick)
		}, "sure? |[2s] a|"},
		"typing without a question stays": {80, func(ctx context.Context, _ io.Writer) {
			Begin(ctx, "a")
			answer(ctx, time.Minute)
		}, ""},
		"names can't control the terminal or wrap the line": {22, func(ctx context.Context, _ io.Writer) {
			Begin(ctx, "\x1b\n日本語日本語")
			time.Sleep(after + tick)
		}, `|[2s] \x1b\n日本語日|`},
		"a job in the background is silent": {0, func(ctx context.Context, _ io.Writer) {
			Begin(ctx, "a")
			time.Sleep(time.Minute)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s screen
				ctx, l := Start(t.Context(), &s, func() int { return c.width })
				c.work(ctx, l.Writer(&s))
				Stop(ctx)
				time.Sleep(time.Minute)
				Stop(ctx)
				if got := strings.ReplaceAll(s.text.String(), erase, "|"); got != c.want {
					t.Errorf("the terminal got %q, want %q", got, c.want)
				}
			})
		})
	}
}

func answer(ctx context.Context, thinking time.Duration) {
	in, typed := io.Pipe()
	time.AfterFunc(thinking, func() { fmt.Fprintln(typed, "y") })
	if _, err := Reader(ctx, in).Read(make([]byte, 2)); err != nil {
		panic(err)
	}
}

func TestWithoutATerminalTasksDoNothing(t *testing.T) {
	task := Watch(t.Context(), func() string { t.Error("somebody wants the text"); return "" })
	task.Set("a")
	task.End()
	if task != nil {
		t.Error("there is a task")
	}
}

func TestWaitingTellsEachReasonOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told strings.Builder
		w := Waiting{To: &told}
		for _, reason := range []string{"early", "early", "a", "too soon", "a", "a", "b\n", "a", "a", "a"} {
			w.Tell(reason)
			time.Sleep(time.Second)
		}
		if want := "a\nb\\n\n"; told.String() != want {
			t.Errorf("%q, want %q", told.String(), want)
		}
	})
}
