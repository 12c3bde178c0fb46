package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Heartbeat, key 12, versions 0 to 4: tunnelled. The agent forwards every heartbeat, because only the control plane knows
// whether the consumer group rebalances.
func (b *broker) heartbeat() wire.API {
	return b.tunnelled(kmsg.Heartbeat, 0, 4, kafka.CoordinatorNotAvailable, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrHeartbeatResponse()
		resp.ErrorCode = f.code
		return resp
	})
}
