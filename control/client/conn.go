package client

import (
	"context"
	"fmt"
	"path"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// conn returns a connection to the leader, for the generated clients of package controlpb. Its calls log in, retry as the policy allows,
// and return this package's errors, such as ErrOlder.
//
// Each attempt sends the same request. A request that names the current session needs do, because the session may change between attempts.
func (c *Client) conn(again retryPolicy) grpc.ClientConnInterface { return leaderConn{c, again} }

type leaderConn struct {
	client *Client
	again  retryPolicy
}

// changesAccess are the calls that can change who reaches the records of a topic.
var changesAccess = []string{
	controlpb.WallsService_Change_FullMethodName, controlpb.SharingService_ChangeSharing_FullMethodName, controlpb.MirrorsService_ChangeMirror_FullMethodName,
	controlpb.InvitationsService_InviteAccount_FullMethodName, controlpb.InvitationsService_ChangeInvitations_FullMethodName,
	controlpb.DeletedTopicsService_Restore_FullMethodName, // the topic may be a mirror
}

type beforeAccessChangeKey struct{}

// BeforeAccessChange returns a context in which a client calls before ahead of each request that can change who reaches a topic's records.
// If that fails, the request is not sent.
func BeforeAccessChange(ctx context.Context, before func(request any) error) context.Context {
	return context.WithValue(ctx, beforeAccessChangeKey{}, before)
}

type whileCallingKey struct{}

// WhileCalling returns a context in which a client calls begin before it waits for the answer to a command's call, and then what that returns.
func WhileCalling(ctx context.Context, begin func() (answered func())) context.Context {
	return context.WithValue(ctx, whileCallingKey{}, begin)
}

// Invoke makes a call. Errors and metrics name the method without its service.
func (l leaderConn) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	if before, ok := ctx.Value(beforeAccessChangeKey{}).(func(any) error); ok && slices.Contains(changesAccess, method) {
		if err := before(request); err != nil {
			return err
		}
	}
	return l.client.do(ctx, path.Base(method), l.again, func(ctx context.Context, n node, trailer *metadata.MD) error {
		return n.conn.Invoke(ctx, method, request, answer, append([]grpc.CallOption{grpc.Trailer(trailer)}, options...)...)
	})
}

// NewStream refuses streams. Only a stream's reader knows whether it can start again, so streams need do.
func (leaderConn) NewStream(_ context.Context, _ *grpc.StreamDesc, method string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, fmt.Errorf("%s: %w: this connection can't retry a stream", path.Base(method), ErrInvalid)
}
