package fetch

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// roundTrip is the virtual time that a far control plane and bucket take.
const roundTrip = 160 * time.Millisecond

func newFarFixture(t *testing.T, topics ...string) *fixture {
	w := newFixture(t, topics...)
	w.slowPlans = roundTrip
	w.onGet = func(context.Context, int, string) error { time.Sleep(roundTrip); return nil }
	return w
}

// extents gives a partition n extents of compacted history, each in an object of its own.
func (w *fixture) extents(p topic.Partition, n, size int) {
	l := &fakeLog{high: topic.Offset(n)}
	for i := range n {
		loc := segment.Location{Partition: p, Base: topic.Offset(i), Records: 1}
		w.storeStamped(&loc, batches(recordtest.Batch(recordtest.Options{Records: 1, Size: size, BaseOffset: int64(i)})))
		l.locations = append(l.locations, loc)
	}
	w.logs[p] = l
}

func TestMarksTakeOneRoundTrip(t *testing.T) {
	for _, c := range []struct{ partitions, extents int }{{64, 1}, {1, 64}, {8, 8}} {
		synctest.Test(t, func(t *testing.T) {
			w := newFarFixture(t, "events")
			var asks []ask
			for i := range int32(c.partitions) {
				w.extents(topic.Partition{Topic: w.topics[0].ID, Index: i}, c.extents, 2000)
				asks = append(asks, ask{"events", i, 0, 1 << 20})
			}
			w.topics[0].Partitions = int32(c.partitions)
			h := w.handler(func(c *Config, _ *Deps) { c.LongExtent = 1000 })
			began := time.Now()
			answer := serve(t, h, w.request(12, 5000, 1, 50<<20, asks...))
			if trips := time.Since(began) / roundTrip; trips != 3 {
				t.Errorf("%+v: %d round trips, not one each for plan, marks and records", c, trips)
			}
			for _, p := range answer.Topics[0].Partitions {
				if p.ErrorCode != 0 || len(p.RecordBatches) < 2000*c.extents {
					t.Errorf("%+v: partition %d has code %d and %d bytes", c, p.Partition, p.ErrorCode, len(p.RecordBatches))
				}
			}
		})
	}
}

func TestUnreadableMarksStopOnlyTheirOwnRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p := w.partition("events", 0)
		w.extents(p, 3, 2000)
		broken := segment.Key(cluster, w.logs[p].locations[1].Object)
		w.onGet = func(_ context.Context, _ int, key string) error {
			if key == broken {
				return objstore.ErrUnavailable
			}
			return nil
		}
		h := w.handler(func(c *Config, _ *Deps) { c.LongExtent = 1000 })
		for offset, want := range []bool{true, false, true} {
			got := only(t, serve(t, h, w.request(12, 2000, 1, 1<<20, ask{"events", 0, topic.Offset(offset), 1 << 20})))
			if n := len(got.RecordBatches); (n > 0) != want || n > 3000 {
				t.Errorf("offset %d: %d bytes", offset, n)
			}
		}
	})
}

// The sizes are a 64th of real ones.
func TestReadingAheadFollowsTheConsumer(t *testing.T) {
	const piece, pieces, prefetch = 2 << 20 / 64, 200, 4 << 20 / 64
	for _, c := range []struct {
		about string
		pause time.Duration // of the consumer, after each piece
		ahead int           // pieces at the end, at most
		trips time.Duration // beyond the pauses, at most
	}{{"a fast consumer", 0, 16, 22}, {"a slow consumer", roundTrip + time.Millisecond, 2, 2}} {
		synctest.Test(t, func(t *testing.T) {
			w := newFarFixture(t, "events")
			w.extents(w.partition("events", 0), pieces+50, piece)
			h := w.handler(func(c *Config, _ *Deps) { c.PrefetchBytes, c.HedgeBudget = prefetch, 0 })
			began := time.Now()
			for offset := range topic.Offset(pieces) {
				if p := only(t, serve(t, h, w.request(12, 500, 1, piece, ask{"events", 0, offset, piece}))); len(p.RecordBatches) < piece {
					t.Fatalf("offset %d: code %d, %d bytes", offset, p.ErrorCode, len(p.RecordBatches))
				}
				time.Sleep(c.pause)
			}
			trips := (time.Since(began) - pieces*c.pause) / roundTrip
			time.Sleep(time.Second)
			if ahead := w.getCount() - pieces; trips > c.trips || ahead > c.ahead {
				t.Errorf("%s waited for %d round trips, and %d pieces were read ahead", c.about, trips, ahead)
			}
		})
	}
}

// Small plans must not push out the one that is being read.
func TestPlansAheadLeaveTheCurrentOne(t *testing.T) {
	cfg := Default()
	p, part := newPlanner(&cfg), topic.Partition{}
	for range 2 * plansPerPartition {
		v := p.look(0, 0, part, 0, 1, 1, false)
		if t0 := p.tracks[part]; t0.confirmed && v.verdict != ready {
			t.Fatalf("verdict %d with %d plans", v.verdict, len(t0.plans))
		}
		for _, q := range p.take() {
			p.answer(0, q, &segment.PartitionPlan{HighWatermark: 1000, Locations: []segment.Location{loc(part, uint64(q.Offset)+1, q.Offset, 10, 0)}})
		}
	}
}

func TestConsumersOfASmallTopicShareOneSmallGet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFarFixture(t, "small", "large")
		read := 0
		w.corrupt = func(_ int, data []byte) []byte { w.set(func() { read += len(data) }); return data }
		h := w.handler()
		const segments = 10
		got := make([][]byte, 4)
		var consumers sync.WaitGroup
		for i := range int32(4) {
			consumers.Go(func() {
				for offset := range topic.Offset(segments) {
					got[i] = append(got[i], only(t, serve(t, h, w.request(12, 60_000, 1, 1<<20, ask{"small", i, offset, 1 << 20}))).RecordBatches...)
				}
			})
		}
		for n := range uint64(segments) {
			time.Sleep(time.Second)
			frames := []frame{{w.partition("large", 0), []record.Batch{batchOf(n, 1, 200_000)}}}
			for i := range int32(4) {
				frames = append(frames, frame{w.partition("small", i), batches(batchOf(n, 1, 2500))})
			}
			w.produce(frames...)
		}
		consumers.Wait()
		delivered := 0
		for i := range int32(4) {
			if !bytes.Equal(got[i], w.from(w.partition("small", i), 0)) {
				t.Errorf("partition %d: %d wrong bytes", i, len(got[i]))
			}
			delivered += len(got[i])
		}
		if w.getCount() != segments || read != delivered {
			t.Errorf("%d GETs of %d bytes to deliver %d of %d segments", w.getCount(), read, delivered, segments)
		}
	})
}
