package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// ConsumerGroupHeartbeat is tunnelled. If the answer is lost, the agent doesn't send the request again, because
// that answer may have had an assignment. The client gets an error, and then asks for everything.
func (b *broker) consumerGroupHeartbeat() wire.API {
	return b.tunnelled(kmsg.ConsumerGroupHeartbeat, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}
