package client

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyASlowFirstCallIsTold(t *testing.T) {
	for takes, want := range map[time.Duration]int32{time.Second: 0, time.Minute: 1} {
		synctest.Test(t, func(t *testing.T) {
			var c Client
			var told atomic.Int32
			c.IfFirstCallWaits(2*time.Second, func() { told.Add(1) })
			for _, d := range []time.Duration{takes, time.Minute} {
				time.Sleep(time.Minute) // the command's own work
				end := c.first.begin()
				time.Sleep(d)
				end()
			}
			if told.Load() != want {
				t.Errorf("a first call of %v was told %d times", takes, told.Load())
			}
		})
	}
}
