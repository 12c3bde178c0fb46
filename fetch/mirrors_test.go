package fetch

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrored returns a batch as a mirror stores it before a gap.
func mirrored(b record.Batch, gap int32) record.Batch {
	b = record.Detach(b)
	record.SetLastOffsetDelta(b, b.LastOffsetDelta()+gap)
	return b
}

func TestAMirrorIsReadFromEveryOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, tail := w.partition("events", 0), w.handler()
		consume(t, w, tail, 12, ask{"events", 0, 0, 1}, 1)
		w.skip(p, 3)
		w.produce(frame{p, batches(
			mirrored(recordtest.Batch(recordtest.Options{Records: 2, Time: 100, LogAppendTime: true}), 5),
			mirrored(recordtest.Batch(recordtest.Options{Records: 2, Time: 200, Step: 10}), 0))})
		w.skip(p, 4)
		synctest.Wait()
		for _, h := range []*Handler{tail, w.handler()} {
			for from := range topic.Offset(16) {
				if got := consume(t, w, h, 12, ask{"events", 0, from, 1}, 1); !bytes.Equal(got, w.from(p, from)) {
					t.Errorf("from %d: %d bytes, wanted %d", from, len(got), len(w.from(p, from)))
				}
			}
		}
		for _, c := range []struct {
			from, want topic.Offset
			time       int64
		}{{0, 3, 0}, {4, 4, 0}, {6, 10, 0}, {0, 11, 205}, {6, 11, segment.TimestampMax}, {0, topic.NoOffset, 211}} {
			if got, _, err := tail.FindRecord(t.Context(), w.logs[p].locations[1], c.from, c.time); err != nil || got != c.want {
				t.Errorf("%+v: offset %d (%v)", c, got, err)
			}
		}
	})
}

func TestAQueueSkipsTheGapOfABatchInOneStep(t *testing.T) {
	for first, want := range map[int64][]int64{0: {0, 1}, 50: nil} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, "jobs")
			q := &oneQueue{t: t, at: w.partition("jobs", 0), gives: []*queuepb.Acquired{{First: first, Last: 79, Deliveries: 1}}}
			q.h = w.handler(func(_ *Config, d *Deps) { d.Queues = q })
			w.produce(frame{q.at, batches(mirrored(batchOf(1, 2, 10), 9998), mirrored(batchOf(2, 1, 10), 0))})
			got := q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1 << 20})
			q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1, ShareSessionEpoch: 1})
			q.with(func() {
				if !slices.Equal(got, want) || len(q.empty) != 1 || q.empty[0].GetFirst() != max(first, 2) || q.empty[0].GetLast() != 9999 {
					t.Errorf("from %d: records %v, empty %v", first, got, q.empty)
				}
			})
		})
	}
}

func TestTheAgentFetchesFromItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p, h := w.partition("events", 0), w.handler()
		read := func(req *kmsg.FetchRequest) kmsg.FetchResponseTopicPartition {
			t.Helper()
			resp, err := h.Read(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			return only(t, resp)
		}
		w.produce(frame{p, batches(batchOf(1, 9, 1000))})
		byName, byID := w.request(0, 10, 1, 1<<20, ask{"events", 0, 0, 1 << 20}), w.request(17, 10, 1, 1<<20, ask{"events", 0, 0, 1 << 20})
		for _, req := range []*kmsg.FetchRequest{byName, byID, byID} {
			got := read(req).RecordBatches
			if !bytes.Equal(got, w.from(p, 0)) {
				t.Errorf("version %d: %d other bytes", req.Version, len(got))
			}
			clear(got) // the cache must not notice
		}

		w.set(func() { w.incarnation, w.logs[p], w.dropEvents = 2, &fakeLog{}, true })
		w.produce(frame{p, batches(batchOf(2, 3, 10))})
		if got := read(byID); !bytes.Equal(got.RecordBatches, w.from(p, 0)) || got.HighWatermark != 3 {
			t.Errorf("after a restore: %d bytes until %d", len(got.RecordBatches), got.HighWatermark)
		}
		byID.Topics[0].Partitions[0].CurrentLeaderEpoch = 3
		if got := read(byID); got.ErrorCode != kafka.UnknownLeaderEpoch {
			t.Errorf("an incarnation that the agent doesn't have yet: code %d", got.ErrorCode)
		}

		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := h.Read(ctx, byName); !errors.Is(err, context.Canceled) {
			t.Errorf("after its context has ended: %v", err)
		}
		w.produce(frame{w.partition("events", 1), batches(batchOf(3, 1, 10))})
		w.set(func() {
			w.onGet = func(context.Context, int, string) error { w.set(func() { w.incarnation++ }); return nil }
		})
		if _, err := h.Read(t.Context(), w.request(12, 10, 1, 1<<20, ask{"events", 1, 0, 1 << 20})); err == nil {
			t.Error("a fetch has outlasted a restore")
		}
	})
}
