package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// Heartbeat is tunnelled. The agent forwards every heartbeat, because only the control plane knows
// whether the consumer group rebalances.
func (b *broker) heartbeat() wire.API {
	return b.tunnelled(kmsg.Heartbeat, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrHeartbeatResponse()
		resp.ErrorCode = f.code
		return resp
	})
}
