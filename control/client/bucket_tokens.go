package client

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// BucketToken is a short-lived token for the bucket of a share: at Google an access token, at Azure the query of a shared access
// signature.
type BucketToken struct {
	Token string
	Life  time.Duration // how long it can be used, counted from just before the request
}

// maxTokenLife is longer than any cloud allows. A longer lifetime is an error and could overflow a time.Duration.
const maxTokenLife = 24 * time.Hour

// BucketToken gets a token for the bucket of a share, for one role of this agent.
func (c *Client) BucketToken(ctx context.Context, share, role string) (BucketToken, error) {
	var got *controlpb.BucketTokenResponse
	err := c.do(ctx, "BucketToken", always, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewMembershipServiceClient(n.conn).BucketToken(ctx, &controlpb.BucketTokenRequest{Session: c.Session(), Share: share, Role: role}, grpc.Trailer(trailer))
		if status.Code(err) == codes.Unimplemented {
			return status.Error(codes.Unimplemented, "this version of the control plane issues no tokens for buckets: upgrade it, or start the agent with other --credentials")
		}
		return err
	})
	switch {
	case err != nil:
		return BucketToken{}, fmt.Errorf("ask for a token to %s in the bucket of share %s: %w", role, share, err)
	case got.GetToken() == "" || got.GetLifeMs() <= 0 || got.GetLifeMs() > maxTokenLife.Milliseconds():
		return BucketToken{}, fmt.Errorf("ask for a token to %s in the bucket of share %s: %w: the answer contains no usable token", role, share, ErrInternal)
	}
	return BucketToken{Token: got.GetToken(), Life: time.Duration(got.GetLifeMs()) * time.Millisecond}, nil
}
