package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// alterConfigs answers AlterConfigs.
//
// Replaces all overrides of a resource: configs without a value go back to their
// default. The share of a topic cannot change (40). Kafka's clients prefer
// IncrementalAlterConfigs.
func (t *Tunnel) alterConfigs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.AlterConfigsRequest)
	resp := kmsg.NewPtrAlterConfigsResponse()
	named := map[string]int{}
	for _, r := range req.Resources {
		named[resourceKey(r.ResourceType, r.ResourceName)]++
	}
	for _, r := range req.Resources {
		f := twice(named[resourceKey(r.ResourceType, r.ResourceName)])
		var err error
		switch {
		case f != nil:
		case r.ResourceType == kmsg.ConfigResourceTypeTopic:
			f, err = t.alterTopic(ctx, c, r.ResourceName, req.ValidateOnly, func(tp topic.Topic) (map[string]string, *fault) {
				return replaced(tp, r.Configs)
			})
		default:
			changes := make([]configChange, len(r.Configs))
			for i, cf := range r.Configs {
				changes[i] = configChange{Name: cf.Name, Op: kmsg.IncrementalAlterConfigOpSet, Value: cf.Value}
			}
			f, err = t.alterResource(ctx, c, r.ResourceType, r.ResourceName, changes, true, req.ValidateOnly)
		}
		if err != nil {
			return nil, err
		}
		ar := kmsg.NewAlterConfigsResponseResource()
		ar.ResourceType, ar.ResourceName = r.ResourceType, r.ResourceName
		if f != nil {
			ar.ErrorCode, ar.ErrorMessage = f.code, f.message()
		}
		resp.Resources = append(resp.Resources, ar)
	}
	return resp, nil
}

func replaced(tp topic.Topic, configs []kmsg.AlterConfigsRequestResourceConfig) (map[string]string, *fault) {
	overrides := map[string]string{}
	for _, cf := range configs {
		if _, again := overrides[cf.Name]; again {
			return nil, &fault{kafka.InvalidRequest, "config named more than once: " + safe(cf.Name)}
		}
		if cf.Value == nil {
			return nil, nullValue(cf.Name)
		}
		if cf.Name == topic.ShareConfig {
			if f := sameShare(tp, *cf.Value); f != nil {
				return nil, f
			}
			continue
		}
		overrides[cf.Name] = *cf.Value
	}
	return overrides, nil
}
