package broker

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// JoinGroup is tunnelled and parked, because the control plane answers when the consumer group is
// complete. After a failover the agent sends it again. The control plane recognizes a member by its id. A member without
// one may be added twice, and the unused one times out.
func (b *broker) joinGroup() wire.API {
	return withWeight(parkedWeight, b.api(kmsg.JoinGroup, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		req := r.Body.(*kmsg.JoinGroupRequest)
		wait := max(req.RebalanceTimeoutMillis, req.SessionTimeoutMillis, 0)
		return b.park(ctx, r, time.Duration(wait)*time.Millisecond, joinGroupFailed), nil
	}))
}

func joinGroupFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrJoinGroupResponse()
	resp.ErrorCode = f.code
	resp.Generation = -1
	resp.MemberID = r.(*kmsg.JoinGroupRequest).MemberID
	if resp.Protocol = new(""); r.GetVersion() >= 7 {
		resp.Protocol = nil
	}
	return resp
}
