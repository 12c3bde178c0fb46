package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// CreatePartitions is tunnelled. The number of partitions can only grow. If the control plane
// doesn't answer, the code is REQUEST_TIMED_OUT (7), because the partitions may have been created. The assignment to
// brokers is ignored, because any agent serves any partition.
func (b *broker) createPartitions() wire.API {
	return b.api(kmsg.CreatePartitions, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, createPartitionsFailed)
		for _, t := range r.Body.(*kmsg.CreatePartitionsRequest).Topics {
			b.Topics.Forget(t.Topic)
		}
		return resp, nil
	})
}

func createPartitionsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrCreatePartitionsResponse()
	for _, t := range r.(*kmsg.CreatePartitionsRequest).Topics {
		rt := kmsg.NewCreatePartitionsResponseTopic()
		rt.Topic, rt.ErrorCode, rt.ErrorMessage = t.Topic, f.code, f.text
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
