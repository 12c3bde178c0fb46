package fetch

import (
	"bytes"
	"context"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const (
	historySegments = 1000
	cachedSegments  = 64
)

// sharedHistory has segments with four partitions of the topic events, and a little of the topic small.
type sharedHistory struct {
	*fixture
	h            *Handler
	size, gotten int // bytes of a segment, and of all GETs
	lateFull     int // responses beyond the first fifth of the history that had nearly all they asked for
}

// newSharedHistory lets the writers take turns. One that is named twice has twice as many segments.
func newSharedHistory(t *testing.T, writers ...uint64) *sharedHistory {
	sequences := map[uint64]uint64{}
	w := &sharedHistory{fixture: newFixture(t, "events", "small", "far")}
	for n := range uint64(historySegments) {
		frames := []frame{{w.partition("small", 0), batches(batchOf(n, 1, 1))}}
		for i := range int32(4) {
			frames = append(frames, frame{w.partition("events", i), batches(batchOf(n*4+uint64(i), 1, 4000))})
		}
		if len(writers) > 0 {
			w.writer = writers[int(n)%len(writers)]
			w.sequence = sequences[w.writer]
			sequences[w.writer]++
		}
		w.size = len(w.objects[w.produce(frames...)])
	}
	w.onGet = func(context.Context, int, string) error { time.Sleep(2 * time.Millisecond); return nil }
	w.corrupt = func(_ int, data []byte) []byte { w.set(func() { w.gotten += len(data) }); return data }
	w.h = w.handler(func(c *Config, _ *Deps) {
		size := int64(w.size)
		c.MaxChunk, c.CoalesceGap, c.PrefetchBytes, c.HedgeBudget = 2*size, size/8, 12*size, 0
		c.CacheBytes, c.FlightBytes = 2*size, 2*size
		c.ColdReads = 1024 // so no GET waits for the slot of a slow one
		c.ColdCacheBytes, c.ColdFlightBytes = (cachedSegments-4)*size, cachedSegments*size
	})
	return w
}

// connection passes requests to a handler as if they came on the connection with an id.
type connection struct {
	h  *Handler
	id uint64
}

func (c connection) Serve(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
	f := &fetch{h: c.h, req: r.Body.(*kmsg.FetchRequest), version: r.Version, start: c.h.now(), reader: c.id,
		refused: r.Refused, forget: r.Forget, allowance: r.Allowance}
	if f.begin(r, reply) {
		reply(f.serve(ctx))
	}
}

// consumer reads one partition, and asks for 25 segments' worth at a time.
type consumer struct {
	topic                  string
	index                  int32
	perResponse, perRecord time.Duration // what it needs after a response
	warmUp                 time.Duration // and once more after the first
}

// run returns how long each consumer took. They all start at once.
func (w *sharedHistory) run(t *testing.T, consumers ...consumer) []time.Duration {
	took, began := make([]time.Duration, len(consumers)), time.Now()
	var all sync.WaitGroup
	for i, c := range consumers {
		all.Go(func() {
			var got []byte
			want := w.from(w.partition(c.topic, c.index), 0)
			for offset := topic.Offset(0); offset < historySegments; {
				request := w.request(12, 500, 1, math.MaxInt32, ask{c.topic, c.index, offset, int32(25 * len(want) / historySegments)})
				rest := only(t, serve(t, connection{w.h, uint64(i + 1)}, request)).RecordBatches
				if offset > historySegments/5 && len(rest) > 20*len(want)/historySegments {
					w.set(func() { w.lateFull++ })
				}
				if got = append(got, rest...); offset == 0 {
					time.Sleep(c.warmUp)
				}
				for time.Sleep(c.perResponse); len(rest) > 0; offset++ {
					var err error
					if _, rest, err = record.Split(rest); err != nil {
						t.Error(err)
						return
					}
					time.Sleep(c.perRecord)
				}
			}
			if took[i] = time.Since(began); !bytes.Equal(got, want) {
				t.Errorf("%s %d: %d wrong bytes", c.topic, c.index, len(got))
			}
		})
	}
	all.Wait()
	return took
}

// members are four consumers of events. The fastest needs 2 ms for a record, and the slowest 2.9 ms.
func members() (all []consumer) {
	for i := range int32(4) {
		all = append(all, consumer{topic: "events", index: i, perRecord: time.Duration(2000+300*i) * time.Microsecond})
	}
	return all
}

func TestMembersOfAGroupShareWholeSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedHistory(t)
		took := w.run(t, members()...)
		if gets, all := w.getCount(), historySegments*w.size; gets > historySegments*3/2 || w.gotten > all*11/10 {
			t.Errorf("%d GETs for %d segments, and %d bytes of %d", gets, historySegments, w.gotten, all)
		}
		if alone := historySegments * members()[3].perRecord; took[3] > alone*11/10 {
			t.Errorf("the slowest member took %v, and needs %v itself", took[3], alone)
		}
	})
}

// The scan lasts long enough for its speed to be measured again, which would scatter the members for nothing.
func TestAConvoyThatWaitsForTheBucketStaysTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedHistory(t)
		w.set(func() {
			w.onGet = func(context.Context, int, string) error { time.Sleep(500 * time.Millisecond); return nil }
		})
		w.run(t, members()...)
		if gets := w.getCount(); w.lateFull > 0 || gets > 2*historySegments {
			t.Errorf("%d responses were full, and %d segments took %d GETs", w.lateFull, historySegments, gets)
		}
	})
}

func TestASlowBucketNarrowsNoOtherConvoy(t *testing.T) {
	var alone, beside time.Duration
	synctest.Test(t, func(t *testing.T) { alone = newSharedHistory(t).run(t, pausing(100 * time.Millisecond)[0])[0] })
	synctest.Test(t, func(t *testing.T) {
		w := newSharedHistory(t)
		far, all := map[string]bool{}, pausing(100*time.Millisecond)
		w.writer = 1
		for n := range uint64(historySegments) {
			var frames []frame
			for i := range int32(4) {
				frames = append(frames, frame{w.partition("far", i), batches(batchOf(n*4+uint64(i), 1, 4000))})
			}
			far[w.produce(frames...)] = true
		}
		w.set(func() {
			w.onGet = func(_ context.Context, _ int, key string) error {
				if far[key] {
					time.Sleep(500 * time.Millisecond)
				}
				return nil
			}
		})
		for i := range int32(4) {
			all = append(all, consumer{topic: "far", index: i})
		}
		beside = w.run(t, all...)[0]
	})
	if float64(beside) > aboutTwice*float64(alone) {
		t.Errorf("a member takes %v alone, and %v in its convoy while another waits for its bucket", alone, beside)
	}
}

// pausing are four consumers of events that need about the same time for each response, however small it is.
func pausing(pause time.Duration) (all []consumer) {
	for i := range int32(4) {
		all = append(all, consumer{topic: "events", index: 3 - i, perResponse: pause + time.Duration(3-i)*time.Millisecond})
	}
	return all
}

// slowdown returns how many times longer the first consumer takes beside the others than alone.
func slowdown(t *testing.T, consumers []consumer, writers ...uint64) float64 {
	var alone, together time.Duration
	synctest.Test(t, func(t *testing.T) { alone = newSharedHistory(t, writers...).run(t, consumers[0])[0] })
	synctest.Test(t, func(t *testing.T) { together = newSharedHistory(t, writers...).run(t, consumers...)[0] })
	return float64(together) / float64(alone)
}

// aboutTwice leaves room for the order of goroutines, which changes the number of GETs. Without a limit, the slowdowns are 4 or more.
const aboutTwice = 2.5

func TestAConsumerKeepsAboutHalfOfItsSpeed(t *testing.T) {
	for about, c := range map[string]struct {
		consumers []consumer
		writers   []uint64
		most      float64
	}{
		"a fast member":                     {append([]consumer{{topic: "events", perRecord: 300 * time.Microsecond}}, members()[1:]...), nil, aboutTwice},
		"a consumer of a small topic":       {append([]consumer{{topic: "small", perResponse: 20 * time.Millisecond}}, members()...), nil, aboutTwice},
		"members that take long to respond": {pausing(time.Second), nil, aboutTwice},
		"members that are far away":         {pausing(100 * time.Millisecond), nil, aboutTwice},
		"the same with several writers":     {pausing(100 * time.Millisecond), []uint64{0, 1, 0, 2}, aboutTwice},
		"members that pause between scans":  {pausing(scanIdle + time.Second), nil, 1.1}, // each request begins a new scan, whose speed is unknown
	} {
		if got := slowdown(t, c.consumers, c.writers...); got > c.most {
			t.Errorf("%s: it takes %.2f times as long as alone", about, got)
		}
	}
}

// The first response is often the slowest, so it must not stand for the consumer's full speed for ever.
func TestASlowStartIsForgotten(t *testing.T) {
	all := pausing(100 * time.Millisecond)
	for i := range all {
		all[i].warmUp = time.Second
	}
	if got := slowdown(t, all); got > aboutTwice {
		t.Errorf("it takes %.2f times as long as alone", got)
	}
}

// A request waits once for all its scans. One that took the wait for the consumer's own time would make the next wait longer.
func TestAWaitCountsInAllScansOfItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedHistory(t)
		w.run(t, members()...)
		w.h.mu.Lock()
		defer w.h.mu.Unlock()
		if s := w.h.planner.tracks[w.partition("events", 0)].scans[0]; s.waited == 0 {
			t.Errorf("the scan of the fastest member's partition has no waits: %+v", s)
		}
	})
}

func TestASpanHasWholeSegments(t *testing.T) {
	at := func(sequence uint64) segment.Location {
		return segment.Location{Object: segment.Object{ID: segment.ID{Session: 1, Sequence: sequence}}, Size: 100}
	}
	locations := []segment.Location{at(1), at(1), at(2), at(3), at(3), at(4)}
	for size, want := range map[int64]int{0: 2, 1: 2, 100: 2, 101: 3, 300: 5, 301: 6, 1000: 6} {
		if got := len(spanning(locations, size)); got != want {
			t.Errorf("%d bytes span %d locations, want %d", size, got, want)
		}
	}
}

// A member's first response is full. If the agent also read ahead of it in full, the member would leave the others behind at once.
func TestAFullResponseInAConvoyReadsLittleAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSharedHistory(t)
		w.h.mu.Lock()
		other := scan{reader: 2, first: 1, position: 1, at: w.h.now(), wants: 0.5}
		w.h.planner.writers[writer{7, "s1"}] = &readers{scans: scans{other}}
		w.h.mu.Unlock()
		const asked, ahead = 25, cachedSegments * convoyAhead / convoyUnits
		request := w.request(12, 500, 1, math.MaxInt32, ask{"events", 0, 0, int32(asked * w.size / 4)})
		if got := len(only(t, serve(t, connection{w.h, 1}, request)).RecordBatches); got < (asked-2)*w.size/4 {
			t.Errorf("the response has only %d bytes", got)
		}
		time.Sleep(time.Second) // of the fake clock: all GETs have ended
		if gets := w.getCount(); gets <= asked || gets > asked+ahead+3 {
			t.Errorf("%d GETs, want about %d", gets, asked+ahead)
		}
	})
}
