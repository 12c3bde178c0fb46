package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// OffsetDelete is tunnelled. A topic to which the consumer group subscribes keeps its offsets, and its
// partitions get GROUP_SUBSCRIBED_TO_TOPIC (86).
func (b *broker) offsetDelete() wire.API {
	return b.tunnelled(kmsg.OffsetDelete, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrOffsetDeleteResponse()
		resp.ErrorCode = f.code
		return resp
	})
}
