package client

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Objects calls f with the keys of the objects of a share that the control plane knows: those that the index refers to, and
// those that wait for deletion. If the connection breaks, it starts over, so f may get a key twice. It needs admin.
func (c *Client) Objects(ctx context.Context, share string, f func(live, garbage []string)) error {
	err := c.do(ctx, "Objects", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		stream, err := controlpb.NewStatusServiceClient(n.conn).Objects(ctx, &controlpb.ObjectsRequest{Share: share}, grpc.Trailer(trailer))
		if err != nil {
			return err
		}
		for {
			part, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return err
			}
			f(part.GetLive(), part.GetGarbage())
		}
	})
	if err != nil {
		return fmt.Errorf("list the objects of share %s: %w", share, err)
	}
	return nil
}
