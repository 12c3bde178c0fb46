package broker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// ListGroups is tunnelled. Clients ask every broker and join the lists, so an agent lists only the consumer groups
// and share groups that it coordinates.
func (b *broker) listGroups() wire.API {
	return b.api(kmsg.ListGroups, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		resp := b.call(ctx, r, func(_ kmsg.Request, f fault) kmsg.Response {
			resp := kmsg.NewPtrListGroupsResponse()
			resp.ErrorCode = f.code
			return resp
		}).(*kmsg.ListGroupsResponse)
		elsewhere := b.listedElsewhere(r, RoleFetch)
		resp.Groups = slices.DeleteFunc(resp.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return elsewhere(g.Group) })
		return resp, nil
	})
}
