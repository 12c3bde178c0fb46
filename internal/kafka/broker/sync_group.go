package broker

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// syncWait is how long followers wait for their leader's assignment. The request doesn't say how long. The control
// plane ends the wait after the group's rebalance timeout, which is five minutes by default.
const syncWait = 10 * time.Minute

// SyncGroup is tunnelled and parked, because followers wait for the leader's assignment. It is
// safe to send it again: the first assignment of a generation stays valid.
func (b *broker) syncGroup() wire.API {
	return withWeight(parkedWeight, b.api(kmsg.SyncGroup, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		return b.park(ctx, r, syncWait, func(_ kmsg.Request, f fault) kmsg.Response {
			resp := kmsg.NewPtrSyncGroupResponse()
			resp.ErrorCode = f.code
			return resp
		}), nil
	}))
}
