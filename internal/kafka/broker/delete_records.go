package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// DeleteRecords is tunnelled. Every agent deletes the records of any partition, not only of those
// that it leads. If the control plane doesn't answer within the client's timeout, the code is REQUEST_TIMED_OUT (7),
// because the records may have been deleted.
func (b *broker) deleteRecords() wire.API {
	return b.api(kmsg.DeleteRecords, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		ctx, cancel := context.WithTimeout(ctx, b.timeout(r.Body.(*kmsg.DeleteRecordsRequest).TimeoutMillis))
		defer cancel()
		return b.call(ctx, r, deleteRecordsFailed), nil
	})
}

func deleteRecordsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrDeleteRecordsResponse()
	for _, t := range r.(*kmsg.DeleteRecordsRequest).Topics {
		rt := kmsg.NewDeleteRecordsResponseTopic()
		rt.Topic = t.Topic
		for _, p := range t.Partitions {
			rp := kmsg.NewDeleteRecordsResponseTopicPartition()
			rp.Partition, rp.LowWatermark, rp.ErrorCode = p.Partition, -1, f.code
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
