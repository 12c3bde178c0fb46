package raft

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSlowWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			takes time.Duration
			slow  bool
		}{{slowWrite - time.Millisecond, false}, {slowWrite + time.Millisecond, true}} {
			slow := false
			w := watchWrite(func() { slow = true })
			time.Sleep(c.takes)
			w.stop()
			time.Sleep(2 * slowWrite)
			synctest.Wait()
			if slow != c.slow {
				t.Errorf("a write of %v is slow: %v", c.takes, slow)
			}
		}
	})
}

// After a freeze, all timers that were due fire once.
func TestAFrozenProcessHasNoSlowWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchWrite(func() { t.Error("the write is slow") })
		w.step()
		time.Sleep(slowWrite / 2)
		w.stop()
		synctest.Wait()
	})
}
