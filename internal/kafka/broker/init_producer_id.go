package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// InitProducerId is tunnelled by every agent. Agents without the role produce serve it too,
// because an error would be fatal for librdkafka and make the Java client retry without pause.
//
// If the control plane doesn't answer, the code is COORDINATOR_LOAD_IN_PROGRESS (14), which every client retries. After
// COORDINATOR_NOT_AVAILABLE (15), the Java client would look for a coordinator even without transactions. Version 6
// (two-phase commit) is not supported.
func (b *broker) initProducerID() wire.API {
	return b.tunnelled(kmsg.InitProducerID, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrInitProducerIDResponse()
		resp.ErrorCode, resp.ProducerID, resp.ProducerEpoch = f.code, -1, -1
		return resp
	})
}
