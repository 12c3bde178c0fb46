package eventually

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
)

// failing panics where a test would fail.
type failing struct{ testing.TB }

func (failing) Helper() {}

func (failing) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func TestWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		True(t, "the third call", func() bool { calls++; return calls == 3 })
		if calls != 3 {
			t.Errorf("%d calls, want 3", calls)
		}
		defer func() {
			if got, want := recover(), "the door opens: it is locked"; got != want {
				t.Errorf("failed with %v, want %q", got, want)
			}
		}()
		Succeeds(failing{t}, "the door opens", func() error { return errors.New("it is locked") })
	})
}
