package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// LeaveGroup is tunnelled. From version 3, a request can name several members.
func (b *broker) leaveGroup() wire.API {
	return b.tunnelled(kmsg.LeaveGroup, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrLeaveGroupResponse()
		resp.ErrorCode = f.code
		return resp
	})
}
