package broker

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// DescribeConfigs is tunnelled. The answer has every config of a topic with its source, synonyms
// (version 1) and documentation (version 3). Unlike Metadata, it has room to say that an unknown topic may lack a grant. An alias from
// the client's Metadata has the configs of its agent.
func (b *broker) describeConfigs() wire.API {
	return b.api(kmsg.DescribeConfigs, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		asked := b.replaceAliases(r)
		resp := b.call(ctx, r, describeConfigsFailed).(*kmsg.DescribeConfigsResponse)
		for i := range resp.Resources {
			res := &resp.Resources[i]
			if name, replaced := asked[i]; replaced {
				res.ResourceName = name
			}
			if res.ErrorCode == kafka.UnknownTopicOrPartition {
				res.ErrorMessage = new(topic.Hidden(b.GroupName, res.ResourceName))
			}
		}
		return resp, nil
	})
}

// replaceAliases puts real broker ids into a DescribeConfigs request. It returns the names that it has replaced, by their positions, which
// are the same in the response.
func (b *broker) replaceAliases(r *wire.Request) map[int]string {
	resources, asked := r.Body.(*kmsg.DescribeConfigsRequest).Resources, map[int]string{}
	aliases := Aliases(b.brokersOf(r), r.ClientID)
	for i, res := range resources {
		id, err := strconv.ParseInt(res.ResourceName, 10, 32)
		if agent := aliases.Agent(int32(id)); err == nil && res.ResourceType == kmsg.ConfigResourceTypeBroker && agent != int32(id) {
			asked[i], resources[i].ResourceName = res.ResourceName, strconv.Itoa(int(agent))
		}
	}
	return asked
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
