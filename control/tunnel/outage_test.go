package tunnel

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/control/controlpb"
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

// After an election, a member is in doubt only if the log was silent for so long that its client may have dropped its id. Otherwise a
// new member with its host and client id would evict it.
func TestOnlyALongOutageShortensSessions(t *testing.T) {
	for name, c := range map[string]struct {
		elections []time.Duration // the time before each
		want      time.Duration
	}{
		"short":         {[]time.Duration{time.Second}, 10 * time.Second},
		"long":          {[]time.Duration{time.Minute}, 4 * time.Second},
		"two elections": {[]time.Duration{time.Minute, time.Second}, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t)
				before, after := &member{f: f, group: "g"}, &member{f: f, group: "g"}
				if err := before.settle(t.Context()); err != nil {
					t.Fatal(err)
				}
				f.Resigned()
				for _, silence := range c.elections {
					f.m.now += silence.Milliseconds()
					f.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
				}
				if err := f.Elected(t.Context()); err != nil {
					t.Fatal(err)
				}
				start := time.Now()
				if err := after.settle(t.Context()); err != nil {
					t.Fatal(err)
				}
				if waited := time.Since(start); waited != c.want {
					t.Errorf("the group has waited %v of virtual time for the silent member, want %v", waited, c.want)
				}
			})
		})
	}
}
