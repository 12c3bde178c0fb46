package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// DeleteGroups is tunnelled. Only empty consumer groups can be deleted.
func (b *broker) deleteGroups() wire.API {
	return b.tunnelled(kmsg.DeleteGroups, deleteGroupsFailed)
}

func deleteGroupsFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrDeleteGroupsResponse()
	for _, g := range r.(*kmsg.DeleteGroupsRequest).Groups {
		rg := kmsg.NewDeleteGroupsResponseGroup()
		rg.Group, rg.ErrorCode = g, f.code
		resp.Groups = append(resp.Groups, rg)
	}
	return resp
}
