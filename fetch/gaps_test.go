package fetch

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// recordOffsets returns the offsets of all records in some batches from an offset on, also those of markers.
func recordOffsets(t *testing.T, data []byte, from topic.Offset) (offsets []topic.Offset) {
	t.Helper()
	for len(data) > 0 {
		b, rest, err := record.Split(data)
		if err != nil {
			t.Fatal(err)
		}
		for r, err := range record.Records(b, 1<<20) {
			if err != nil {
				t.Fatal(err)
			}
			if at := topic.Offset(b.BaseOffset()) + topic.Offset(r.OffsetDelta); at >= from {
				offsets = append(offsets, at)
			}
		}
		data = rest
	}
	return offsets
}

// asKafkaGo fetches as kafka-go's Reader does.
func (w *fixture) asKafkaGo(t *testing.T, h *Handler, offset topic.Offset, maxBytes int32) kmsg.FetchResponseTopicPartition {
	t.Helper()
	return only(t, serve(t, h, w.request(10, 9000, 1, maxBytes, ask{"events", 0, offset, maxBytes})))
}

// The reader continues after the last record that it has got, and ignores what else a batch covers.
func TestKafkaGoGetsNoMarkers(t *testing.T) {
	for seed := range uint64(12) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 3))
			w := newFixture(t, "events")
			p := w.partition("events", 0)
			for i := range uint64(60) {
				w.produce(frame{p, batches(batchOf(i, 1+rng.IntN(9), 300))})
			}
			w.compact(p, rng)
			for i := range uint64(20) {
				w.produce(frame{p, batches(mirrored(batchOf(i, 2, 300), 9*rng.Int32N(2)))})
				for range rng.IntN(3) {
					w.skip(p, 1+rng.Uint32N(3))
				}
			}
			h := w.handler(func(c *Config, _ *Deps) { c.MaxRequestLocations = 1 + rng.IntN(3) })
			start := topic.Offset(rng.IntN(20))
			var got []topic.Offset
			for at := start; ; at = got[len(got)-1] + 1 {
				began := time.Now()
				answer := w.asKafkaGo(t, h, at, rng.Int32N(2000)+1)
				some := recordOffsets(t, answer.RecordBatches, at)
				if got = append(got, some...); len(some) > 0 {
					continue
				}
				if answer.ErrorCode != 0 || len(answer.RecordBatches) > 0 || answer.HighWatermark != int64(at) || time.Since(began) != 9*time.Second {
					t.Errorf("seed %d: at %d after %s: %+v", seed, at, time.Since(began), answer)
				}
				break
			}
			if want := recordOffsets(t, w.from(p, start), start); !slices.Equal(got, want) {
				t.Errorf("seed %d: got %v, wanted %v", seed, got, want)
			}
		})
	}
}

func TestARecordAfterAFinalGapEndsTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, h := w.partition("events", 0), w.handler()
		w.skip(p, 100)
		time.AfterFunc(time.Second, func() { w.skip(p, 100) })
		time.AfterFunc(2*time.Second, func() { w.produce(frame{p, batches(batchOf(1, 1, 10))}) })
		began := time.Now()
		got := w.asKafkaGo(t, h, 0, 1)
		if !slices.Equal(recordOffsets(t, got.RecordBatches, 0), []topic.Offset{200}) || got.HighWatermark != 201 || time.Since(began) != 2*time.Second {
			t.Errorf("after %s: %+v", time.Since(began), got)
		}
	})
}

func TestI9AGapFromBeforeARestoreHidesNoRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, h := w.partition("events", 0), w.handler()
		w.skip(p, 5)
		time.AfterFunc(time.Second, func() {
			w.set(func() { w.incarnation, w.logs[p], w.dropEvents = 2, &fakeLog{}, true })
			w.produce(frame{p, batches(batchOf(1, 5, 10), batchOf(2, 1, 10))})
			w.breakWatches()
			h.mu.Lock()
			defer h.mu.Unlock()
			h.checkIncarnation()
		})
		if got := recordOffsets(t, w.asKafkaGo(t, h, 0, math.MaxInt32).RecordBatches, 0); len(got) != 6 {
			t.Errorf("got the offsets %v", got)
		}
	})
}

// The response can't wait for the partition with the gap, so its consumer gets on by markers.
func TestABusyPartitionKeepsNoOtherInAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		busy, p := w.partition("events", 0), w.partition("events", 1)
		w.produce(frame{busy, batches(batchOf(1, 1, 10))})
		for i := range uint64(60) {
			w.produce(frame{p, batches(batchOf(i, 3, 300))})
		}
		w.compact(p, rand.New(rand.NewPCG(1, 3)))
		h := w.handler(func(c *Config, _ *Deps) { c.MaxRequestLocations = 1 })
		for at := topic.Offset(0); at < 180; {
			answer := serve(t, h, w.request(12, 10, 1, 1<<20, ask{"events", 0, 0, 1 << 20}, ask{"events", 1, at, 1 << 20}))
			got := recordOffsets(t, answer.Topics[0].Partitions[1].RecordBatches, at)
			if len(got) == 0 {
				t.Fatalf("nothing at %d", at)
			}
			at = got[len(got)-1] + 1
		}
	})
}
