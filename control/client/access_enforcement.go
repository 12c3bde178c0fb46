package client

import (
	"context"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Enforcement reports whether groups need a grant for the default share. For other shares they always do.
type Enforcement struct {
	Off             bool // they need none
	UntilFirstGrant bool // with Off: the first grant ends that. Otherwise only EnforceGrants or the first binding does
}

// Enforcement asks whether grants are enforced. It needs admin. Older control planes never report Off.
func (c *Client) Enforcement(ctx context.Context) (Enforcement, error) {
	got, err := controlpb.NewWallsServiceClient(c.conn(always)).Walls(ctx, &controlpb.WallsRequest{})
	return Enforcement{Off: got.GetUnenforced(), UntilFirstGrant: got.GetEnforcesFirstGrant()}, err
}

// EnforceGrants makes every group need a grant for the default share, even without bindings. It can't be undone.
func (c *Client) EnforceGrants(ctx context.Context) error {
	return c.change(ctx, "enforce grants", onceATerm, &controlpb.WallChange{Change: &controlpb.WallChange_EnforceGrants{EnforceGrants: true}})
}
