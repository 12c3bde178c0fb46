package produce

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// changes is a Changes that calls functions.
type changes struct{ recent, catchUp func() }

func (c changes) KeepRecent(context.Context)         { c.recent() }
func (c changes) CatchUp(context.Context, time.Time) { c.catchUp() }

func (r *rig) configure(overrides map[string]string) {
	events := aTopic("events", 1)
	var err error
	if events.Config, err = topic.ParseConfig(overrides); err != nil {
		r.t.Fatal(err)
	}
	events.Overrides = overrides
	r.topics.known["events"] = events
}

// TestAnOldConfigRefusesNothing: the batch waits for the new config, and the next one waits behind it.
func TestAnOldConfigRefusesNothing(t *testing.T) {
	for _, c := range []struct {
		key, value string
		code       int16
	}{
		{"max.message.bytes", "200", kafka.MessageTooLarge},
		{"message.timestamp.before.max.ms", "1000", kafka.InvalidTimestamp},
		{"cleanup.policy", "compact", kafka.InvalidRecord},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, nil)
			defer r.stop()
			doubtful := func() part { return part{"events", 0, recordtest.Batch(recordtest.Options{Size: 500, Time: 1})} }
			fine := part{"events", 0, recordtest.Batch(recordtest.Options{Key: "k", Time: time.Now().UnixMilli()})}

			r.runner.deps.Changes = changes{recent: func() { r.configure(map[string]string{c.key: c.value}) }, catchUp: func() {}}
			if p := partitions(t, <-r.serve(request(-1, doubtful())))[0]; p.ErrorCode != c.code {
				t.Errorf("after %s was set: code %d, want %d", c.key, p.ErrorCode, c.code)
			}

			r.runner.deps.Changes = changes{recent: func() {}, catchUp: func() { time.Sleep(time.Second); r.configure(nil) }}
			first, second := r.serve(request(-1, doubtful())), r.serve(request(-1, fine))
			if a, b := partitions(t, <-first)[0], partitions(t, <-second)[0]; a.ErrorCode != 0 || a.BaseOffset != 0 || b.BaseOffset != 1 {
				t.Errorf("after %s was removed: %+v, and then %+v", c.key, a, b)
			}
		})
	}
}
