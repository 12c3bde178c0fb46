package server

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// kafka sends a request of a Kafka client.
func (a *agent) kafka(t testing.TB, req kmsg.Request, version int16) kmsg.Response {
	t.Helper()
	req.SetVersion(version)
	body, err := a.Call(t.Context(), client.TunnelCall{Key: req.Key(), Version: version, Body: req.AppendTo(nil), ClientID: "app", ClientHost: "/10.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	resp := req.ResponseKind()
	resp.SetVersion(version)
	if err := resp.ReadFrom(body); err != nil {
		t.Fatal(err)
	}
	return resp
}

// begin begins a process of a transactional id.
func (a *agent) begin(t testing.TB, id string) segment.Producer {
	t.Helper()
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, 60_000
	resp := a.kafka(t, req, 4).(*kmsg.InitProducerIDResponse)
	if resp.ErrorCode != 0 {
		t.Fatalf("begin %s: code %d", id, resp.ErrorCode)
	}
	return segment.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
}

// enter adds a partition to the transaction of an older client.
func (a *agent) enter(t testing.TB, id string, p segment.Producer, name string) {
	t.Helper()
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = id, p.ID, p.Epoch
	req.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: name, Partitions: []int32{0}}}
	if code := a.kafka(t, req, 3).(*kmsg.AddPartitionsToTxnResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		t.Fatalf("add %s to the transaction of %s: code %d", name, id, code)
	}
}

func (a *agent) end(t testing.TB, id string, p segment.Producer, commit bool) {
	t.Helper()
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = id, p.ID, p.Epoch, commit
	if code := a.kafka(t, req, 4).(*kmsg.EndTxnResponse).ErrorCode; code != 0 {
		t.Fatalf("end the transaction of %s: code %d", id, code)
	}
}

// TestTransactionFromProducerToReader: a batch names the transaction that was open when it arrived. Readers hear where undecided records
// begin, how each transaction ended, and which records they must leave out. A new watch and a plan say the same.
func TestTransactionFromProducerToReader(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	p, f := b.agent("producer", controlpb.RoleProduce), b.agent("fetcher", controlpb.RoleFetch)
	events := topic.Partition{Topic: p.topic(t, "events").ID}
	w, err := f.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if err := w.Add([]topic.Partition{events}); err != nil {
		t.Fatal(err)
	}
	hear := func(want string) {
		t.Helper()
		all, err := w.Recv()
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, e := range all {
			got += fmt.Sprintf("end %d undecided %d aborted %v", e.HighWatermark, e.Undecided, e.Aborted)
			for _, l := range e.Locations {
				got += fmt.Sprintf(" [%d,%d) marker %d", l.Base, l.End(), l.Marker.Kind)
			}
			if e.Age < 0 {
				t.Errorf("age %v", e.Age)
			}
		}
		if got != want {
			t.Errorf("told %s, want %s", got, want)
		}
	}
	hear("end 0 undecided 0 aborted []")

	x, idle := p.begin(t, "x"), p.begin(t, "idle")
	s := p.commits(t)
	for i, ending := range []struct {
		commit bool
		want   string
	}{
		{true, "end 4 undecided 0 aborted [] [3,4) marker 2"},
		{false, fmt.Sprintf("end 8 undecided 0 aborted [{%d 4 7}] [7,8) marker 1", x.ID)},
	} {
		p.enter(t, "x", x, "events")
		numbers, codes, err := p.OpenTransactions(t.Context(), []segment.Producer{x, {ID: x.ID, Epoch: x.Epoch + 1}, idle, {ID: 1 << 40}})
		if err != nil || !slices.Equal(codes, []int16{0, 47, 48, 49}) || numbers[0] < segment.FirstTransaction || !slices.Equal(numbers[1:], []uint64{0, 0, 0}) {
			t.Fatalf("open transactions %v, codes %v: %v", numbers, codes, err)
		}
		c := p.commit(uint64(i+1), events, 3)
		c.Manifest.Rows[0].Producer, c.Manifest.Rows[0].Transaction = segment.Producer{ID: x.ID, Epoch: x.Epoch, First: int32(3 * i), Last: int32(3*i + 2)}, numbers[0]
		if r := send(t, s, c); r.Outcome != segment.Answered || r.Answers[0].Verdict != segment.Placed {
			t.Fatalf("commit: %+v", r)
		}
		hear(fmt.Sprintf("end %d undecided 3 aborted [] [%d,%d) marker 0", 4*i+3, 4*i, 4*i+3))
		p.end(t, "x", x, ending.commit)
		hear(ending.want)
	}

	plans, err := f.Plan(t.Context(), []segment.PlanQuery{{Partition: events, MaxBytes: 1 << 20}})
	if err != nil {
		t.Fatal(err)
	}
	if got := plans[0]; got.HighWatermark != 8 || len(got.Locations) != 4 || got.Locations[3].Marker != (segment.Marker{Kind: segment.Aborted, Producer: x.ID, Epoch: x.Epoch}) ||
		!slices.Equal(got.Aborted, []segment.AbortedTransaction{{Producer: x.ID, First: 4, Last: 7}}) {
		t.Errorf("plan: %+v", got)
	}
}

// TestWhoMayAskForOpenTransactions: only agents that may commit records, and not for any number of producers.
func TestWhoMayAskForOpenTransactions(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	if _, _, err := b.agent("fetcher", controlpb.RoleFetch).OpenTransactions(t.Context(), []segment.Producer{{ID: 7}}); !errors.Is(err, client.ErrDenied) {
		t.Errorf("an agent that reads: %v", err)
	}
	if _, _, err := b.agent("producer", controlpb.RoleProduce).OpenTransactions(t.Context(), make([]segment.Producer, b.config.PlanPartitions+1)); !errors.Is(err, client.ErrInvalid) {
		t.Errorf("too many producers: %v", err)
	}
}
