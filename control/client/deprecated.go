package client

import "context"

// Walls is AccessConfig.
//
// Deprecated: Use AccessConfig.
type Walls = AccessConfig

// Walls is AccessConfig.
//
// Deprecated: Use AccessConfig.
func (c *Client) Walls(ctx context.Context) (AccessConfig, error) { return c.AccessConfig(ctx) }
