package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// DescribeConfigs is tunnelled. The answer has every config of a topic with its source, synonyms
// (version 1) and documentation (version 3). Unlike Metadata, it has room to say that an unknown topic may lack a grant.
func (b *broker) describeConfigs() wire.API {
	return b.api(kmsg.DescribeConfigs, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, describeConfigsFailed).(*kmsg.DescribeConfigsResponse)
		for i := range resp.Resources {
			if res := &resp.Resources[i]; res.ErrorCode == kafka.UnknownTopicOrPartition {
				res.ErrorMessage = new(topic.Hidden(b.GroupName, res.ResourceName))
			}
		}
		return resp, nil
	})
}

func describeConfigsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrDescribeConfigsResponse()
	for _, res := range r.(*kmsg.DescribeConfigsRequest).Resources {
		rr := kmsg.NewDescribeConfigsResponseResource()
		rr.ResourceType, rr.ResourceName = res.ResourceType, res.ResourceName
		rr.ErrorCode, rr.ErrorMessage = f.code, f.text
		resp.Resources = append(resp.Resources, rr)
	}
	return resp
}
