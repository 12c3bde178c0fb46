package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// DescribeGroups is tunnelled. An unknown consumer group is Dead, without an error before
// version 6 and with GROUP_ID_NOT_FOUND (69) from then on.
func (b *broker) describeGroups() wire.API {
	return b.tunnelled(kmsg.DescribeGroups, describeGroupsFailed)
}

func describeGroupsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrDescribeGroupsResponse()
	for _, g := range r.(*kmsg.DescribeGroupsRequest).Groups {
		rg := kmsg.NewDescribeGroupsResponseGroup()
		rg.Group, rg.ErrorCode, rg.ErrorMessage = g, f.code, f.text
		resp.Groups = append(resp.Groups, rg)
	}
	return resp
}
