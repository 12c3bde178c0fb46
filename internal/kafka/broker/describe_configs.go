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
		var unknown []*kmsg.DescribeConfigsResponseResource
		for i := range resp.Resources {
			res := &resp.Resources[i]
			if name, replaced := asked[i]; replaced {
				res.ResourceName = name
			}
			if res.ErrorCode == kafka.UnknownTopicOrPartition {
				unknown = append(unknown, res)
			}
		}
		b.explainUnknown(ctx, unknown)
		return resp, nil
	})
}

// explainUnknown sets the messages of unknown topics. For a single one, as a person asks for it, it also finds out whether the group may
// create that name.
func (b *broker) explainUnknown(ctx context.Context, unknown []*kmsg.DescribeConfigsResponseResource) {
	var f topic.Found
	if len(unknown) == 1 && topic.CheckName(unknown[0].ResourceName) == nil {
		ctx, cancel := context.WithTimeout(ctx, b.cfg.CallTimeout)
		defer cancel()
		found, err := b.Topics.ask(ctx, topic.Query{Names: []string{unknown[0].ResourceName}})
		if err == nil && found[0].Code != 0 { // the message is true without the answer
			f = found[0]
		}
	}
	for _, res := range unknown {
		res.ErrorMessage = new(topic.Unknown(b.GroupName, res.ResourceName, f))
	}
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
