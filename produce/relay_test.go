package produce

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// trickle is the script's command.
func (s *script) trickle(t *testing.T, d *datadriven.TestData) string {
	size, every := 100, "100ms"
	d.MaybeScanArgs(t, "size", &size)
	d.MaybeScanArgs(t, "every", &every)
	var out strings.Builder
	var answerAll func()
	answerAll = func() {
		for _, e := range s.w.Effects(nil) {
			switch e.Kind {
			case OpenLink:
				fmt.Fprintf(&out, "%v %s\n", s.now, s.print(e))
			case Upload:
				s.w.PutDone(s.at(), e.Put.Object.Nonce, PutStored)
			case Send:
				s.w.Reply(s.at(), &segment.Reply{Session: s.session, Share: e.Commit.Share, Sequence: e.Commit.Sequence,
					Outcome: segment.Answered, Answers: make([]segment.Answer, len(e.Commit.Manifest.Rows))})
			}
			answerAll()
		}
	}
	for end := s.now + duration(t, d.CmdArgs[0].Key); s.now < end; {
		s.w.Append(s.at(), &Batch{Share: "default", NoAcks: d.HasArg("no-acks"), Bytes: recordtest.Batch(recordtest.Options{Size: size, Idempotent: !d.HasArg("plain")})})
		answerAll()
		s.now += duration(t, every)
		s.w.Tick(s.at())
		answerAll()
	}
	for s.w.Unanswered() > 0 {
		s.now, _ = s.w.Wake()
		s.w.Tick(s.at())
		answerAll()
	}
	return out.String()
}

// relayed is the script's command.
func (s *script) relayed(t *testing.T, name, outcome string) {
	var answer *Answer
	if outcome != "unknown" {
		var r segment.Reply
		said(t, &r, outcome)
		answer = &Answer{Code: r.Answers[0].Code, Offset: r.Answers[0].Offset, AppendTime: NoTimestamp, Text: "from the target"}
	}
	for b, its := range s.names {
		if its == name {
			s.w.Relayed(s.at(), b, answer)
		}
	}
}

// TestRelayedBatchesAreChecked: a batch that would spoil a segment is refused, and the others are stored.
func TestRelayedBatchesAreChecked(t *testing.T) {
	r := newRig(t, nil)
	defer r.stop()
	events := topic.Partition{Topic: topic.ID{1}}
	flipped := batchOf(1)
	flipped[len(flipped)-1] ^= 1
	for name, test := range map[string]struct {
		batch relay.Batch
		code  int16
	}{
		"valid":             {relay.Batch{Topic: "events", Partition: events, Bytes: idempotent(7, 0, 1)}, 0},
		"unknown topic":     {relay.Batch{Topic: "ghosts", Partition: events, Bytes: idempotent(7, 0, 1)}, kafka.UnknownTopicOrPartition},
		"former topic":      {relay.Batch{Topic: "events", Partition: topic.Partition{Topic: topic.ID{9}}, Bytes: idempotent(7, 0, 1)}, kafka.UnknownTopicOrPartition},
		"negative index":    {relay.Batch{Topic: "events", Partition: topic.Partition{Topic: topic.ID{1}, Index: -1}, Bytes: idempotent(7, 0, 1)}, kafka.UnknownTopicOrPartition},
		"internal topic":    {relay.Batch{Topic: "__consumer_offsets", Partition: topic.Partition{Topic: topic.ID{3}}, Bytes: idempotent(7, 0, 1)}, kafka.InvalidTopicException},
		"no batch":          {relay.Batch{Topic: "events", Partition: events}, kafka.InvalidRecord},
		"changed bit":       {relay.Batch{Topic: "events", Partition: events, Bytes: flipped}, kafka.CorruptMessage},
		"negative sequence": {relay.Batch{Topic: "events", Partition: events, Bytes: idempotent(7, -5, 1)}, kafka.InvalidRecord},
		"no producer":       {relay.Batch{Topic: "events", Partition: events, Transaction: 5, Bytes: batchOf(1)}, kafka.InvalidRecord},
	} {
		answers := make(chan relay.Answer, 1)
		test.batch.Patience = time.Minute
		r.handler.AcceptRelayed(t.Context(), test.batch, func(a relay.Answer) { answers <- a })
		if a := <-answers; a.Unknown || a.Code != test.code {
			t.Errorf("%s: %+v, want code %d", name, a, test.code)
		}
	}
}

// TestRelayedBatchesNeverWaitForMemory: they would hold up the link, with all its shares.
func TestRelayedBatchesNeverWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *Config) { c.FlushBytes, c.Memory = 64<<10, 128<<10 })
		defer r.stop()
		r.seq.setAway(true)
		var codes []int16
		for range 2 {
			in := relay.Batch{Topic: "events", Partition: topic.Partition{Topic: topic.ID{1}}, Bytes: recordtest.Batch(recordtest.Options{Size: 100 << 10, Idempotent: true})}
			r.handler.AcceptRelayed(t.Context(), in, func(a relay.Answer) { codes = append(codes, a.Code) })
			synctest.Wait()
		}
		if len(codes) != 1 || codes[0] != kafka.NotEnoughReplicas {
			t.Errorf("codes %v, want only that of the second batch", codes)
		}
	})
}
