package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// The requests about share groups are tunnelled, except ShareFetch and ShareAcknowledge, which package fetch answers. If the control
// plane doesn't answer, clients get COORDINATOR_NOT_AVAILABLE (15) and ask again.

func (b *broker) aboutShareGroups(key kmsg.Key, minVersion, maxVersion int16, failed failedResponse) wire.API {
	a := b.tunnelled(key, minVersion, maxVersion, kafka.CoordinatorNotAvailable, failed)
	a.Rules = wire.ShareGroupRules
	return a
}

// ShareGroupHeartbeat, key 76, version 1.
func (b *broker) shareGroupHeartbeat() wire.API {
	return b.aboutShareGroups(kmsg.ShareGroupHeartbeat, 1, 1, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrShareGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// ShareGroupDescribe, key 77, version 1.
func (b *broker) shareGroupDescribe() wire.API {
	return b.aboutShareGroups(kmsg.ShareGroupDescribe, 1, 1, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrShareGroupDescribeResponse()
		for _, name := range r.(*kmsg.ShareGroupDescribeRequest).GroupIDs {
			g := kmsg.NewShareGroupDescribeResponseGroup()
			g.GroupID, g.ErrorCode, g.ErrorMessage = name, f.code, f.text
			resp.Groups = append(resp.Groups, g)
		}
		return resp
	})
}

// DescribeShareGroupOffsets, key 90, versions 0 and 1.
func (b *broker) describeShareGroupOffsets() wire.API {
	return b.aboutShareGroups(kmsg.DescribeShareGroupOffsets, 0, 1, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
		for _, asked := range r.(*kmsg.DescribeShareGroupOffsetsRequest).Groups {
			g := kmsg.NewDescribeShareGroupOffsetsResponseGroup()
			g.GroupID, g.ErrorCode, g.ErrorMessage = asked.GroupID, f.code, f.text
			resp.Groups = append(resp.Groups, g)
		}
		return resp
	})
}

// AlterShareGroupOffsets, key 91, version 0.
func (b *broker) alterShareGroupOffsets() wire.API {
	return b.aboutShareGroups(kmsg.AlterShareGroupOffsets, 0, 0, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrAlterShareGroupOffsetsResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// DeleteShareGroupOffsets, key 92, version 0.
func (b *broker) deleteShareGroupOffsets() wire.API {
	return b.aboutShareGroups(kmsg.DeleteShareGroupOffsets, 0, 0, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDeleteShareGroupOffsetsResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}
