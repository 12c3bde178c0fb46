package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// InviteNode returns a token with which a control node can join the cluster, once.
func (c *Client) InviteNode(ctx context.Context, id, address string) (token string, expires time.Time, err error) {
	var got *controlpb.InviteResponse
	err = c.do(ctx, "Invite", always, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewNodesServiceClient(n.conn).Invite(ctx, &controlpb.InviteRequest{Node: id, Address: address}, grpc.Trailer(trailer))
		return err
	})
	return got.GetToken(), time.UnixMilli(got.GetExpires()).UTC(), err
}

// RemoveNode removes a control node from the cluster.
func (c *Client) RemoveNode(ctx context.Context, id string) error {
	return c.do(ctx, "RemoveNode", onlyIfRefused, func(ctx context.Context, n node, trailer *metadata.MD) error {
		_, err := controlpb.NewNodesServiceClient(n.conn).RemoveNode(ctx, &controlpb.RemoveNodeRequest{Node: id}, grpc.Trailer(trailer))
		return err
	})
}

// TransferLeadership makes another control node the leader and returns its id. An empty id lets the leader choose.
func (c *Client) TransferLeadership(ctx context.Context, id string) (leader string, err error) {
	again := onceATerm
	if id == "" {
		again = onlyIfRefused // the next leader would hand over once more
	}
	var got *controlpb.TransferResponse
	err = c.do(ctx, "Transfer", again, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewNodesServiceClient(n.conn).Transfer(ctx, &controlpb.TransferRequest{Node: id}, grpc.Trailer(trailer))
		return err
	})
	if errors.Is(err, errMoved) { // another node leads, and the answer is late
		s, err := c.Status(ctx)
		return s.Leader, err
	}
	return got.GetLeader(), err
}
