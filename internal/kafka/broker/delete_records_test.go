package broker

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestDeleteRecordsTimeout: if the control plane doesn't answer within the client's timeout, each partition gets
// REQUEST_TIMED_OUT.
func TestDeleteRecordsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl("orders")
		control.serve = func(ctx context.Context, _ Call, _ kmsg.Request) (kmsg.Response, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		a := newAgent(t, Default(), control, alone(), nil)
		for timeout, want := range map[int32]time.Duration{2000: 2 * time.Second, 0: Default().CallTimeout, 1 << 30: Default().CallTimeout} {
			req := kmsg.NewPtrDeleteRecordsRequest()
			req.TimeoutMillis = timeout
			req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "orders", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: 0, Offset: 5}, {Partition: 1}}}}
			began := time.Now()
			got := a.ask(req, 2).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions
			if took := time.Since(began); took != want { // the clock is virtual
				t.Errorf("timeout of %d ms: answered after %s, want %s", timeout, took, want)
			}
			for i, p := range got {
				if len(got) != 2 || p.Partition != int32(i) || p.ErrorCode != 7 || p.LowWatermark != -1 {
					t.Errorf("timeout of %d ms: %+v", timeout, got)
				}
			}
		}
	})
}
