package fetch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// oneQueue is a member of a share group at a handler, and the control plane's part for its only partition.
type oneQueue struct {
	t  *testing.T
	h  *Handler
	at topic.Partition

	mu       sync.Mutex
	gives    []*queuepb.Acquired // to the next call that acquires
	away     bool
	refusal  int16 // of calls for the client
	calls    int
	released bool
	empty    []*queuepb.Range
}

// newOneQueue stores one batch of 80 records.
func newOneQueue(t *testing.T, codec int8) *oneQueue {
	w := newFixture(t, "jobs")
	q := &oneQueue{t: t, at: w.partition("jobs", 0)}
	q.h = w.handler(func(_ *Config, d *Deps) { d.Queues = q })
	w.produce(frame{q.at, batches(recordtest.Batch(recordtest.Options{Records: 80, Size: 1000, Seed: 1, Codec: codec}))})
	return q
}

func (q *oneQueue) with(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
}

func (q *oneQueue) CallQueues(_ context.Context, _ *wire.Request, c *queuepb.Call) (*queuepb.Answer, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch q.calls++; {
	case q.away:
		return nil, errors.New("no leader")
	case q.refusal != 0 && !c.GetAbandoned():
		return &queuepb.Answer{Code: int32(q.refusal)}, nil
	}
	q.empty = append(q.empty, c.GetPartitions()[0].GetEmpty()...)
	a := &queuepb.PartitionAnswer{Next: 80, Bytes: 80_000}
	if q.released = q.released || c.GetClose(); c.GetPartitions()[0].GetAcquire() {
		a.Acquired, q.gives = q.gives, nil
	}
	return &queuepb.Answer{LockMs: 30_000, Partitions: []*queuepb.PartitionAnswer{a}}, nil
}

func (q *oneQueue) answer(req kmsg.ShareFetchRequest) kmsg.ShareFetchResponse {
	req.Version, req.GroupID, req.MemberID, req.MaxRecords = 2, new("g"), new("m"), 500
	req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: q.at.Topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	replies := make(chan wire.Reply, 1)
	q.h.serveShare(q.t.Context(), &wire.Request{Key: req.Key(), Version: 2, Body: &req}, func(r wire.Reply) { replies <- r })
	reply, resp := <-replies, kmsg.ShareFetchResponse{Version: 2}
	defer reply.Done()
	if err := resp.ReadFrom(bytes.Join(reply.Gathered, nil)); err != nil {
		q.t.Fatal(err)
	}
	return resp
}

// fetch sends a request, and returns the offsets of the records in its answer.
func (q *oneQueue) fetch(req kmsg.ShareFetchRequest) (offsets []int64) {
	resp := q.answer(req)
	if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions[0].Records) == 0 {
		return nil
	}
	b := record.Batch(resp.Topics[0].Partitions[0].Records)
	for r, err := range record.Records(b, 1<<20) {
		if err := errors.Join(err, record.CheckCRC(b)); err != nil {
			q.t.Fatal(err)
		}
		offsets = append(offsets, b.BaseOffset()+int64(r.OffsetDelta))
	}
	return offsets
}

func TestAMemberGetsLittleMoreThanItsRecords(t *testing.T) {
	for codec := range int8(5) {
		synctest.Test(t, func(t *testing.T) {
			q := newOneQueue(t, codec)
			q.gives = []*queuepb.Acquired{{First: 3, Last: 4, Deliveries: 2}, {First: 70, Last: 70, Deliveries: 3}}
			if got := fmt.Sprint(q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1})); got != "[3 4 70]" {
				t.Errorf("codec %d: released records come as %s", codec, got)
			}
			q.gives = []*queuepb.Acquired{{First: 76, Last: 77, Deliveries: 1}}
			if got := fmt.Sprint(q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1, ShareAcquireMode: recordLimitMode})); got != "[76 77]" {
				t.Errorf("codec %d: with an exact limit, records come as %s", codec, got)
			}
			q.gives = []*queuepb.Acquired{{First: 76, Last: 77, Deliveries: 1}}
			if got := fmt.Sprint(q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1})); got != "[76 77 78 79]" {
				t.Errorf("codec %d: records with the rest of their batch come as %s", codec, got)
			}
		})
	}
}

func TestAMemberThatAllowsNoBytesGetsNoRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, start := newOneQueue(t, 0), time.Now()
		q.gives = []*queuepb.Acquired{{Last: 79, Deliveries: 1}}
		if got := q.fetch(kmsg.ShareFetchRequest{MaxWaitMillis: 200}); got != nil || q.gives == nil || time.Since(start) != 200*time.Millisecond {
			t.Errorf("got %v after %s, and %v is left", got, time.Since(start), q.gives)
		}
	})
}

func TestRecordsOfASessionThatHasEndedAreReleased(t *testing.T) {
	for name, c := range map[string]struct {
		epoch   int32
		refusal int16
		outage  time.Duration
		lost    bool // the answer to the first call
		want    bool
	}{
		"closed before any answer":     {epoch: epochFinal, outage: 20 * time.Second, lost: true, want: true},
		"closed in an outage":          {epoch: epochFinal, outage: 20 * time.Second, want: true},
		"closed without the right":     {epoch: epochFinal, refusal: kafka.GroupAuthorizationFailed, want: true},
		"ended by a refusal":           {epoch: 1, refusal: kafka.GroupAuthorizationFailed, want: true},
		"an outage outlasts the locks": {epoch: epochFinal, outage: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			q := newOneQueue(t, 0)
			q.gives, q.away = []*queuepb.Acquired{{Last: 79, Deliveries: 1}}, c.lost
			q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1})
			q.with(func() { q.away, q.refusal = c.outage > 0, c.refusal })
			q.fetch(kmsg.ShareFetchRequest{MaxBytes: 1, ShareSessionEpoch: c.epoch})
			time.Sleep(c.outage) // virtual
			q.with(func() { q.away = false })
			time.Sleep(time.Second)
			q.with(func() {
				if q.released != c.want || q.calls > 100 {
					t.Errorf("%s: released: %t, after %d calls", name, q.released, q.calls)
				}
			})
		})
	}
}
