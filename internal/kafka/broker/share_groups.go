package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// The requests about share groups are tunnelled, except ShareFetch and ShareAcknowledge, which package fetch answers. If the control
// plane doesn't answer, clients get COORDINATOR_NOT_AVAILABLE (15) and ask again.

// shareGroupHeartbeat serves ShareGroupHeartbeat.
func (b *broker) shareGroupHeartbeat() wire.API {
	return b.tunnelled(kmsg.ShareGroupHeartbeat, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrShareGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// shareGroupDescribe serves ShareGroupDescribe.
func (b *broker) shareGroupDescribe() wire.API {
	return b.tunnelled(kmsg.ShareGroupDescribe, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrShareGroupDescribeResponse()
		for _, name := range r.(*kmsg.ShareGroupDescribeRequest).GroupIDs {
			g := kmsg.NewShareGroupDescribeResponseGroup()
			g.GroupID, g.ErrorCode, g.ErrorMessage = name, f.code, f.text
			resp.Groups = append(resp.Groups, g)
		}
		return resp
	})
}

// describeShareGroupOffsets serves DescribeShareGroupOffsets.
func (b *broker) describeShareGroupOffsets() wire.API {
	return b.tunnelled(kmsg.DescribeShareGroupOffsets, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
		for _, asked := range r.(*kmsg.DescribeShareGroupOffsetsRequest).Groups {
			g := kmsg.NewDescribeShareGroupOffsetsResponseGroup()
			g.GroupID, g.ErrorCode, g.ErrorMessage = asked.GroupID, f.code, f.text
			resp.Groups = append(resp.Groups, g)
		}
		return resp
	})
}

// alterShareGroupOffsets serves AlterShareGroupOffsets.
func (b *broker) alterShareGroupOffsets() wire.API {
	return b.tunnelled(kmsg.AlterShareGroupOffsets, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrAlterShareGroupOffsetsResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// deleteShareGroupOffsets serves DeleteShareGroupOffsets.
func (b *broker) deleteShareGroupOffsets() wire.API {
	return b.tunnelled(kmsg.DeleteShareGroupOffsets, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDeleteShareGroupOffsetsResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}
