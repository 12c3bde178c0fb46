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

// Backup writes a copy of the control plane's state. If the connection breaks, it returns an error and the copy is incomplete. It needs
// admin.
func (c *Client) Backup(ctx context.Context, to io.Writer) error {
	begun := false
	err := c.do(ctx, "Backup", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		if begun {
			return errors.New("the connection broke: run it again")
		}
		stream, err := controlpb.NewStatusServiceClient(n.conn).Backup(ctx, &controlpb.BackupRequest{}, grpc.Trailer(trailer))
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
			begun = true
			if _, err := to.Write(part.GetData()); err != nil {
				return err
			}
		}
	})
	if err != nil {
		return fmt.Errorf("back up the control plane: %w", err)
	}
	return nil
}
