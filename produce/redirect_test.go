package produce

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// staysHere is the partition that has no other leader.
const staysHere = 3

// drain returns when the agent also redirects clients whose library it doesn't know.
func (r *rig) drain() {
	redirects := r.runner.deps.Redirects
	redirects.Observe(redirect.Group{Members: 2, Listeners: map[string]redirect.Listener{wire.DefaultListener: {Successor: true}}})
	redirects.Drain(time.Minute)
	time.Sleep(10 * time.Second)
}

func TestADrainingAgentRedirectsPartitionsWithAnotherLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		c := r.listen()()
		r.drain()
		c.send(request(-1, part{"events", staysHere, sized(0, 10)}))
		c.produce(sized(0, 10))
		c.expect(0, kafka.NotLeaderForPartition)
	})
}

// Without an answer, a client wouldn't learn that its records weren't accepted.
func TestRedirectSkipsAcksZero(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		c := r.listen()()
		r.drain()
		c.send(request(0, part{"events", 0, batchOf(1)}))
		time.Sleep(time.Second)
		r.seq.mu.Lock()
		defer r.seq.mu.Unlock()
		if got := r.seq.ends[topic.Partition{Topic: topic.ID{1}}]; got != 1 {
			t.Errorf("%d records are stored, want 1", got)
		}
	})
}
