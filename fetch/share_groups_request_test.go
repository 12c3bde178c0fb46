package fetch

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/queue"
)

// FuzzShareAcknowledgements: what the agent passes on ascends, and says the same about each offset as the client's batch.
func FuzzShareAcknowledgements(f *testing.F) {
	f.Add(int64(3), int64(6), []byte{1, 1, 2, 0}, false)
	f.Add(int64(3), int64(900), []byte{4}, true)
	f.Add(int64(-1), int64(1<<63-1), []byte{}, false)
	f.Fuzz(func(t *testing.T, first, last int64, raw []byte, renews bool) {
		types := make([]int8, len(raw))
		for i, b := range raw {
			types[i] = int8(b)
		}
		r, code, _ := parseShare(&kmsg.ShareAcknowledgeRequest{GroupID: new("g"), MemberID: new("m"), IsRenewAck: renews, Topics: []kmsg.ShareAcknowledgeRequestTopic{{
			Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
				AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types}},
			}},
		}}})
		if code != 0 || r.named[0].ackCode != 0 {
			return
		}
		next := first
		for _, a := range r.named[0].acknowledgements {
			sent := types[min(a.GetLast()-first, int64(len(types)-1))]
			if a.GetFirst() != next || a.GetType() != int32(sent) || (queue.Type(sent) == queue.Renew && !renews) {
				t.Fatalf("%v of %d to %d become %v", types, first, last, r.named[0].acknowledgements)
			}
			next = a.GetLast() + 1
		}
		if next != last+1 {
			t.Fatalf("the acknowledgements end before %d, not after %d", next, last)
		}
	})
}
