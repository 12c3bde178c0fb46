package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// AlterConfigs is tunnelled. It replaces all configs of a topic. If the control plane doesn't
// answer, the code is REQUEST_TIMED_OUT (7), because the change may have been applied.
func (b *broker) alterConfigs() wire.API {
	return b.api(kmsg.AlterConfigs, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, alterConfigsFailed)
		for _, res := range r.Body.(*kmsg.AlterConfigsRequest).Resources {
			b.forgetResource(res.ResourceType, res.ResourceName)
		}
		return resp, nil
	})
}

// forgetResource removes a topic from the cache after a change of its configs, so that this agent uses the new ones at
// once. Other agents follow within the cache's TTL.
func (b *broker) forgetResource(kind kmsg.ConfigResourceType, name string) {
	if kind == kmsg.ConfigResourceTypeTopic {
		b.Topics.Forget(name)
	}
}

func alterConfigsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrAlterConfigsResponse()
	for _, res := range r.(*kmsg.AlterConfigsRequest).Resources {
		rr := kmsg.NewAlterConfigsResponseResource()
		rr.ResourceType, rr.ResourceName = res.ResourceType, res.ResourceName
		rr.ErrorCode, rr.ErrorMessage = f.code, f.text
		resp.Resources = append(resp.Resources, rr)
	}
	return resp
}
