package client

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// InviteNode returns a token with which a control node can join the cluster, once.
func (c *Client) InviteNode(ctx context.Context, id, address string) (token string, expires time.Time, err error) {
	got, err := controlpb.NewNodesServiceClient(c.conn(always)).Invite(ctx, &controlpb.InviteRequest{Node: id, Address: address})
	return got.GetToken(), time.UnixMilli(got.GetExpires()).UTC(), err
}

// RemoveNode removes a control node from the cluster.
func (c *Client) RemoveNode(ctx context.Context, id string) error {
	_, err := controlpb.NewNodesServiceClient(c.conn(onlyIfRefused)).RemoveNode(ctx, &controlpb.RemoveNodeRequest{Node: id})
	return err
}

// TransferLeadership makes another control node the leader and returns its id. An empty id lets the leader choose.
func (c *Client) TransferLeadership(ctx context.Context, id string) (leader string, err error) {
	again := onceATerm
	if id == "" {
		again = onlyIfRefused // the next leader would hand over once more
	}
	got, err := controlpb.NewNodesServiceClient(c.conn(again)).Transfer(ctx, &controlpb.TransferRequest{Node: id})
	if errors.Is(err, errMoved) { // another node leads, and the answer is late
		s, err := c.Status(ctx)
		return s.Leader, err
	}
	return got.GetLeader(), err
}
