package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// IncrementalAlterConfigs is tunnelled. It sets, deletes, appends to and subtracts from single
// configs. If the control plane doesn't answer, the code is REQUEST_TIMED_OUT (7), because the change may have been
// applied.
func (b *broker) incrementalAlterConfigs() wire.API {
	return b.api(kmsg.IncrementalAlterConfigs, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, incrementalAlterConfigsFailed)
		for _, res := range r.Body.(*kmsg.IncrementalAlterConfigsRequest).Resources {
			b.forgetResource(res.ResourceType, res.ResourceName)
		}
		return resp, nil
	})
}

func incrementalAlterConfigsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrIncrementalAlterConfigsResponse()
	for _, res := range r.(*kmsg.IncrementalAlterConfigsRequest).Resources {
		rr := kmsg.NewIncrementalAlterConfigsResponseResource()
		rr.ResourceType, rr.ResourceName = res.ResourceType, res.ResourceName
		rr.ErrorCode, rr.ErrorMessage = f.code, f.text
		resp.Resources = append(resp.Resources, rr)
	}
	return resp
}
