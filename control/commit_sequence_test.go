package control

import (
	"math"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestSequencesWrap: sequences continue from 2^31-1 with 0, between batches and within one, and repeats and
// gaps are recognised across the wrap.
func TestSequencesWrap(t *testing.T) {
	const (
		half = 1 << 30
		top  = math.MaxInt32 // the last sequence before 0
	)
	type step struct {
		first, last int32
		want        segment.Verdict
		code        int16
		offset      int64
	}
	for name, steps := range map[string][]step{
		"between two batches": {
			{0, half - 1, segment.Placed, 0, 0},
			{half, top, segment.Placed, 0, half},
			{1, 1, segment.Refused, kafka.NotEnoughReplicas, -1}, // 0 is missing
			{0, 0, segment.Placed, 0, 2 * half},
			{half, top, segment.Duplicate, 0, half},
			{0, 0, segment.Duplicate, 0, 2 * half},
			{1, 1, segment.Placed, 0, 2*half + 1},
		},
		"inside a batch": {
			{0, half - 1, segment.Placed, 0, 0},
			{half, top - 2, segment.Placed, 0, half},
			{top - 1, 1, segment.Placed, 0, 2*half - 2},
			{top - 1, 1, segment.Duplicate, 0, 2*half - 2},
			{top - 1, 2, segment.Refused, kafka.OutOfOrderSequenceNumber, -1}, // overlaps the last batch
			{top, 0, segment.Refused, kafka.OutOfOrderSequenceNumber, -1},
			{3, 3, segment.Refused, kafka.NotEnoughReplicas, -1},
			{2, 3, segment.Placed, 0, 2*half + 2},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newScript(testLimits())
			w.apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: "mem://"}}}})
			session := w.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
				Request: &controlpb.LoginRequest{Agent: "a", Group: "g", Roles: []string{controlpb.RoleProduce}}, GossipKey: []byte("k"),
			}}}).Login.Session
			id := topic.ID{1}
			w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "t", Id: id[:], Partitions: 1, Share: "default"}}})
			producer := w.apply(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1}}}).ProducerID
			for i, x := range steps {
				m := segment.Manifest{Size: 220, Rows: []segment.Row{{
					Partition: topic.Partition{Topic: id}, Position: 20, Length: 100, MaxTimestamp: w.now,
					Records:  uint32((int64(x.last)-int64(x.first))&math.MaxInt32) + 1,
					Producer: segment.Producer{ID: producer, First: x.first, Last: x.last},
				}}}
				reply := w.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
					Session: session, Share: "default", Sequence: uint64(i + 1), After: uint64(i), Nonce: make([]byte, 12), Manifest: segment.AppendManifest(nil, &m),
				}}}).Reply
				if len(reply.Answers) != 1 {
					t.Fatalf("sequences %d to %d: %+v", x.first, x.last, reply)
				}
				if got := reply.Answers[0]; got.Verdict != x.want || got.Code != x.code || int64(got.Offset) != x.offset {
					t.Errorf("sequences %d to %d: %+v, want verdict %v, code %d, offset %d", x.first, x.last, got, x.want, x.code, x.offset)
				}
				w.restart(nil) // a snapshot must keep this too
			}
		})
	}
}
