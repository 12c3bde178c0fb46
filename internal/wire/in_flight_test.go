package wire

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

// unanswering is a server whose handlers answer only when the test calls what it finds in handed.
type unanswering struct {
	*rig
	handed chan func()
}

func newUnanswering(t *testing.T, cfg Config) unanswering {
	handed := make(chan func(), 5000)
	h := HandlerFunc(func(_ context.Context, _ *Request, reply func(Reply)) {
		handed <- func() { reply(Reply{None: true}) }
	})
	return unanswering{newRig(t, cfg, wiretest.NewPipes(), heartbeats(h), ProduceAPI(h)), handed}
}

// send sends frames on a new connection, and returns how many more requests the handlers have got.
func (u unanswering) send(frames ...[]byte) int {
	c, before := u.dial(), len(u.handed)
	go func() {
		for _, f := range frames {
			if _, err := c.Write(f); err != nil {
				return
			}
		}
	}()
	synctest.Wait()
	return len(u.handed) - before
}

func copies(n int, frame []byte) (all [][]byte) {
	for range n {
		all = append(all, frame)
	}
	return all
}

func produceOfSize(size int) []byte {
	req := kmsg.NewPtrProduceRequest()
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, size)}}}}
	return request(req, 9, 1)
}

func TestOnlyProduceGoesBeyondMaxInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Default()
		cfg.MaxInFlight, cfg.MaxWithProduce = 3, 10
		u := newUnanswering(t, cfg)
		if got := u.send(append(copies(5, produceOfSize(1)), copies(5, beat(1))...)...); got != 5+3 {
			t.Fatalf("%d requests of a mix", got)
		}
		for range 6 { // with the first heartbeat
			(<-u.handed)()
		}
		if synctest.Wait(); len(u.handed) != 3 {
			t.Errorf("%d heartbeats after an answer", len(u.handed))
		}
		if got := u.send(copies(20, beat(1))...); got != 3 {
			t.Errorf("%d heartbeats", got)
		}
		if got := u.send(copies(20, produceOfSize(1))...); got != 10 {
			t.Errorf("%d Produce requests", got)
		}
	})
}

// A producer whose bucket is down gets no answers. Even its smallest requests take memory, and it must leave some to others.
func TestReadingAheadLeavesMemoryToOthers(t *testing.T) {
	for _, size := range []int{1, 2 * readBuffer} {
		synctest.Test(t, func(t *testing.T) {
			cfg := Default()
			cfg.MaxInFlight, cfg.MaxWithProduce, cfg.MaxFrame, cfg.MaxMemory = 3, 4096, 1<<20, 8<<20 // 1 MiB for small requests
			u := newUnanswering(t, cfg)
			got := u.send(copies(4096, produceOfSize(size))...)
			if most := 1 + 512<<10/(size+1<<10); got < most/2 || got > most {
				t.Errorf("%d requests of %d bytes, want up to %d", got, size, most)
			}
			if others := u.send(copies(3, produceOfSize(size))...); others != 3 {
				t.Errorf("%d requests of another client", others)
			}
			time.Sleep(2 * cfg.FrameTimeout)
			for range got {
				(<-u.handed)()
			}
			if synctest.Wait(); len(u.handed) < got/2 {
				t.Errorf("%d requests after a long wait: %s", len(u.handed), u.logs)
			}
		})
	}
}

// With acks=0, a request counts as answered at once, but takes memory until its records are stored.
func TestHeldRequestsLeaveMemoryToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Default()
		cfg.MaxInFlight, cfg.MaxWithProduce, cfg.MaxFrame, cfg.MaxMemory = 3, 4096, 1<<20, 8<<20 // 1 MiB for small requests
		releases := make(chan func(), 5000)
		h := HandlerFunc(func(_ context.Context, r *Request, reply func(Reply)) {
			releases <- r.Hold()
			reply(Reply{None: true})
		})
		u := unanswering{newRig(t, cfg, wiretest.NewPipes(), ProduceAPI(h)), releases}
		u.send(copies(2000, produceOfSize(1))...)
		if others := u.send(copies(3, produceOfSize(1))...); others != 3 {
			t.Errorf("%d requests of another client", others)
		}
		for range 2000 + 3 { // no answer is left that could wake the reader
			(<-releases)()
		}
	})
}
