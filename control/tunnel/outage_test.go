package tunnel

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// A client that has dropped its id while the leader was frozen gets its partitions before the old id's session of 10 s ends.
func TestAClientJoinsAgainAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, start := newFixture(t), time.Now()
		var frozen atomic.Int64
		f.Resigned()
		f.awake = awake.New(func() time.Duration { return time.Since(start) + time.Duration(frozen.Load()) })
		before, after := &member{f: f, group: "g"}, &member{f: f, group: "g"}
		if err := f.Elected(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := before.settle(t.Context()); err != nil {
			t.Fatal(err)
		}
		frozen.Store(int64(time.Minute))
		if err := after.settle(t.Context()); err != nil {
			t.Fatal(err)
		}
		if waited := time.Since(start); waited != 4*time.Second {
			t.Errorf("the client has waited %v of virtual time, want 4s", waited)
		}
		if code := before.heartbeat(t); code != kafka.UnknownMemberID {
			t.Errorf("the old id gets code %d", code)
		}
	})
}
