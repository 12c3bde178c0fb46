package produce

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/contract/contracttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// withContract gives the topic events a contract, and 200 schemas that accept "ok". It must hold even if only headers are checked.
func withContract(t *testing.T, test func(*testing.T, *rig, *contracttest.Source)) {
	synctest.Test(t, func(t *testing.T) {
		r, source := newRig(t, func(c *Config) { c.Validation = ValidateHeaders }), new(contracttest.Source)
		defer r.stop()
		for i := range int32(200) {
			source.Schemas.Store(schema.FirstID+i, contracttest.Schema{Text: "ok", Used: true})
		}
		events := aTopic("events", 1)
		events.Contract = true
		r.topics.known["events"], r.runner.deps.Contracts = events, contract.NewCache(source, 64<<20)
		test(t, r, source)
	})
}

func TestAContractNamesTheRecordsThatBreakIt(t *testing.T) {
	withContract(t, func(t *testing.T, r *rig, _ *contracttest.Source) {
		o := recordtest.Options{Pairs: []recordtest.Pair{{Key: "tombstone"}}}
		for i := range 199 {
			o.Pairs = append(o.Pairs, recordtest.Pair{Value: tagged(i, "ok")})
		}
		valid := recordtest.Batch(o)
		o.Pairs = append(o.Pairs, recordtest.Pair{Value: tagged(199, "no")}, recordtest.Pair{Value: tagged(200, "ok")})
		got := partitions(t, <-r.serve(request(-1, part{"events", 0, recordtest.Batch(o)}, part{"events", 1, valid})))
		if p := got[0]; p.ErrorCode != kafka.InvalidRecord || len(p.ErrorRecords) != 2 || !strings.Contains(*p.ErrorMessage, "record 200 breaks the contract of topic events") {
			t.Errorf("the broken batch: %+v", p)
		}
		if got[1].ErrorCode != 0 {
			t.Errorf("the valid batch: %+v", got[1])
		}
	})
}

func TestAnEndedContractRefusesNothing(t *testing.T) {
	withContract(t, func(t *testing.T, r *rig, _ *contracttest.Source) {
		r.runner.deps.Changes = changes{recent: func() {}, catchUp: func() { r.configure(nil) }}
		if p := partitions(t, <-r.serve(request(-1, part{"events", 0, batchWith("plain")})))[0]; p.ErrorCode != 0 {
			t.Errorf("%+v", p)
		}
	})
}

func TestOnlyTheLowestBatchIsRefusedForItsSchemas(t *testing.T) {
	for payload, code := range map[string]int16{"no": kafka.InvalidRecord, "ok": kafka.PolicyViolation} {
		withContract(t, func(_ *testing.T, r *rig, _ *contracttest.Source) {
			r.seq.refuse[topic.Partition{Topic: topic.ID{1}}] = kafka.PolicyViolation
			c := r.listen()()
			for i, want := range []int16{code, kafka.NotEnoughReplicas, code} {
				c.produce(recordtest.Batch(recordtest.Options{Values: []string{tagged(0, payload)}, Idempotent: true, ProducerID: 7, Sequence: int32(min(i, 1))}))
				c.expect(want)
			}
		})
	}
}

func TestI5NothingPassesABatchThatWaitsForItsSchema(t *testing.T) {
	for _, withID := range []bool{true, false} {
		withContract(t, func(t *testing.T, r *rig, source *contracttest.Source) {
			batch := func(sequence int32, n int) []byte {
				return recordtest.Batch(recordtest.Options{Values: []string{tagged(n, "ok")}, Idempotent: withID, ProducerID: 7, Sequence: sequence})
			}
			dial := r.listen()
			c := dial()
			c.produce(batch(0, 0))
			c.expect(0)

			source.Away.Store(true)
			var both []byte // so that the agent has the second in its buffer
			for _, b := range [][]byte{batch(1, 1), batch(2, 0)} {
				both = append(both, kmsg.NewRequestFormatter().AppendRequest(nil, request(-1, part{"events", 0, b}), 0)...)
			}
			go c.conn.Write(both)
			if withID {
				c.expect(kafka.NotEnoughReplicas, kafka.NotEnoughReplicas)
			} else if code, err := c.read(); err == nil {
				t.Fatalf("code %d, want a closed connection", code)
			}
			time.Sleep(time.Minute)
			if rows := append(r.committed(7), r.committed(-1)...); len(rows) != 1 {
				t.Fatalf("committed %+v", rows)
			}

			c = dial()
			c.produce(batch(1, 0))
			c.expect(0)
			c.produce(batch(2, 1))
			time.Sleep(time.Second)
			source.Away.Store(false)
			c.expect(0)
		})
	}
}
