package client

import (
	"context"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// ListLate lists the late records at Kafka and the failovers of a pair, or else describes the topics that were found in an old bucket.
func (c *Client) ListLate(ctx context.Context, found ...*controlpb.LateTopic) (*controlpb.ListLateResponse, error) {
	return controlpb.NewLateServiceClient(c.conn(always)).ListLate(ctx, &controlpb.ListLateRequest{Found: found})
}

// ChangeLate notes a step of a recovery, and returns its progress. A refusal wraps *Refused.
func (c *Client) ChangeLate(ctx context.Context, r *controlpb.ChangeLateRequest) (*controlpb.Recovery, error) {
	got, err := controlpb.NewLateServiceClient(c.conn(always)).ChangeLate(ctx, r)
	if err != nil {
		return nil, err
	}
	return got.GetRecovery(), refusalOf(got)
}
