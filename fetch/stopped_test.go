package fetch

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// stop stops all topics, as mirrors.
func (w *fixture) stop() {
	w.set(func() {
		for p, l := range w.logs {
			l.stopped = true
			for _, watch := range w.watches {
				watch.push([]*segment.Event{{Partition: p, LogStart: l.start, HighWatermark: l.high, Stopped: true}})
			}
		}
	})
}

func TestAStopIsReportedAfterAllRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, h := w.partition("events", 0), w.handler()
		w.produce(frame{p, batches(batchOf(1, 3, 10))})
		w.skip(p, 2)
		check := func(version int16, want string, asks ...ask) {
			t.Helper()
			began, got := time.Now(), ""
			for _, x := range serve(t, h, w.request(version, 9000, 1, 1<<20, asks...)).Topics[0].Partitions {
				got += fmt.Sprintf("%d %v until %d, ", x.ErrorCode, recordOffsets(t, x.RecordBatches, 0), x.HighWatermark)
			}
			if got += time.Since(began).String(); got != want {
				t.Errorf("%v: got %s, wanted %s", asks, got, want)
			}
		}
		at := func(offset topic.Offset) ask { return ask{"events", 0, offset, 1 << 20} }
		empty := ask{"events", 1, 0, 1 << 20}
		time.AfterFunc(time.Second, w.stop)
		check(12, "29 [] until 5, 1s", at(5))
		check(12, "0 [0 1 2] until 5, 0 [] until 0, 0s", at(0), empty)
		check(12, "0 [4] until 5, 0 [] until 0, 0s", at(3), empty)
		check(12, "29 [] until 5, 29 [] until 0, 500ms", at(5), empty)
		check(10, "29 [] until 5, 500ms", at(3))

		began := time.Now()
		own, err := h.Read(t.Context(), w.request(12, 9000, 1, 1<<20, at(5)))
		if err != nil || only(t, own).ErrorCode != 0 || time.Since(began) != 9*time.Second {
			t.Errorf("a mirror's own fetch after %s: %+v (%v)", time.Since(began), own, err)
		}
	})
}

// More consumers than a track has negative answers wait at different offsets, while others read what is there.
func TestConsumersWaitForOffsetsThatAreCopiedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, h := w.partition("events", 0), w.handler()
		w.produce(frame{p, batches(batchOf(1, 10, 10))})
		w.produce(frame{p, batches(batchOf(2, 90, 10))})
		w.set(func() { w.logs[p].withheld, w.slowPlans = 10, time.Millisecond })
		for version, high := range map[int16]int64{10: 50, 12: 100} {
			began := time.Now()
			got := only(t, serve(t, h, w.request(version, 500, int32(12-version), 1<<20, ask{"events", 0, 50, 1 << 20})))
			if got.ErrorCode != 0 || len(got.RecordBatches) > 0 || got.HighWatermark != high || time.Since(began) != errorHold {
				t.Errorf("version %d: %+v", version, got)
			}
		}
		const copying, count = 2 * time.Second, 60
		time.AfterFunc(copying, func() { w.set(func() { w.logs[p].withheld = 0 }) })
		var consumers sync.WaitGroup
		began := time.Now()
		for offset := range topic.Offset(count) {
			consumers.Go(func() {
				got := only(t, serve(t, h, w.request(12, 9000, 1, 1<<20, ask{"events", 0, offset, 1 << 20})))
				if took := time.Since(began); got.ErrorCode != 0 || len(got.RecordBatches) == 0 || (took < copying) != (offset < 10) || took > copying+errorHold {
					t.Errorf("offset %d after %s: code %d", offset, took, got.ErrorCode)
				}
			})
		}
		consumers.Wait()
		w.set(func() {
			if most := 3 * count * int(copying/h.cfg.AskBackoff); w.plans > most || w.lookups > count+2 {
				t.Errorf("%d plans and %d lookups", w.plans, w.lookups)
			}
		})
	})
}

func TestAShareGroupGetsErrorsOfMirrorsAfterAPause(t *testing.T) {
	for want, acquired := range map[int16][]*queuepb.Acquired{
		kafka.TopicAuthorizationFailed: nil,
		kafka.KafkaStorageError:        {{First: 40, Last: 79, Deliveries: 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, "jobs")
			q := &oneQueue{t: t, at: w.partition("jobs", 0), gives: acquired}
			q.h = w.handler(func(_ *Config, d *Deps) { d.Queues = q })
			w.produce(frame{q.at, batches(batchOf(1, 80, 10))})
			w.set(func() { w.logs[q.at].withheld = 40 * topic.Offset(len(acquired)) })
			if acquired == nil {
				w.stop()
			}
			began := time.Now()
			got := q.answer(kmsg.ShareFetchRequest{MaxBytes: 1 << 20, MaxWaitMillis: 9000}).Topics[0].Partitions[0]
			q.with(func() {
				if got.ErrorCode != want || time.Since(began) != errorHold || q.calls > 2 {
					t.Errorf("code %d after %s and %d calls, wanted %d", got.ErrorCode, time.Since(began), q.calls, want)
				}
			})
		})
	}
}
