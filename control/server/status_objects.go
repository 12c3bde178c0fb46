package server

import (
	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Objects lists the objects of a share.
func (s *service) Objects(r *controlpb.ObjectsRequest, stream grpc.ServerStreamingServer[controlpb.ObjectsResponse]) error {
	if _, err := s.authorizeCall(stream.Context(), access.Call{Kind: access.CallMeter, Share: r.GetShare()}, 0); err != nil {
		return err
	}
	list := control.ObjectList{Share: r.GetShare()}
	for done := false; !done; {
		part := &controlpb.ObjectsResponse{}
		s.node.Peek(func(st *control.State) {
			done = list.Next(st, func(o segment.Object, live bool) {
				if key := segment.Key(s.config.Cluster, o); live {
					part.Live = append(part.Live, key)
				} else {
					part.Garbage = append(part.Garbage, key)
				}
			})
		})
		if err := stream.Send(part); err != nil {
			return err
		}
	}
	return nil
}
