package broker

import (
	"context"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// unknownOperations is Kafka's value for authorized operations that are unknown or were not requested.
const unknownOperations = math.MinInt32

// clusterOperations asks the control plane which operations the agent may perform on the cluster.
func (b *broker) clusterOperations(ctx context.Context, r *wire.Request) int32 {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	if resp, ok := b.authorized(ctx, r, req).(*kmsg.DescribeClusterResponse); ok {
		return resp.ClusterAuthorizedOperations
	}
	return unknownOperations
}

// topicOperations asks the control plane which operations the agent may perform on topics, by topic name. Without names it
// asks about all topics.
func (b *broker) topicOperations(ctx context.Context, r *wire.Request, names []string) map[string]int32 {
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.IncludeTopicAuthorizedOperations = 12, true
	for _, name := range names {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	resp, ok := b.authorized(ctx, r, req).(*kmsg.MetadataResponse)
	if !ok {
		return nil
	}
	operations := make(map[string]int32, len(resp.Topics))
	for _, t := range resp.Topics {
		operations[*t.Topic] = t.AuthorizedOperations
	}
	return operations
}

// authorized sends body to the control plane. It returns nil if that fails.
func (b *broker) authorized(ctx context.Context, r *wire.Request, body kmsg.Request) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.CallTimeout)
	defer cancel()
	asked := *r
	asked.Key, asked.Version = body.Key(), body.GetVersion()
	var resp kmsg.Response
	err := b.Topics.cutOff.unless(ctx, func(ctx context.Context) (err error) {
		resp, err = b.send(ctx, &asked, body)
		return err
	})
	if err != nil {
		b.logFailure(r, "operations", "cannot get authorized operations from the control plane", err)
		return nil
	}
	return resp
}
