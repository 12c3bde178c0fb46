package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// consumerProtocolRules are the first rules of the control plane with the consumer protocol, and with topic ids in the requests for
// committed offsets.
const consumerProtocolRules = 9

// withConsumerProtocol advertises versions above maxBefore only if the control plane has these rules. 0 means all versions.
func withConsumerProtocol(maxBefore int16, a wire.API) wire.API {
	a.Rules, a.MaxBefore = consumerProtocolRules, maxBefore
	return a
}

// ConsumerGroupHeartbeat is tunnelled. If the answer is lost, the agent doesn't send the request again, because
// that answer may have had an assignment. The client gets an error, and then asks for everything.
func (b *broker) consumerGroupHeartbeat() wire.API {
	return withConsumerProtocol(0, b.tunnelled(kmsg.ConsumerGroupHeartbeat, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	}))
}
