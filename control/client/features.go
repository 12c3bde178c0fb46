package client

import "github.com/isthmusdata/isthmus/control/controlpb"

// MetricsSubscriptions returns the subscriptions to client metrics of the agent's group as of the last heartbeat, or nil. Callers must
// not change them.
func (c *Client) MetricsSubscriptions() *controlpb.MetricsSubscriptions { return c.subscribed.Load() }

func (c *Client) learnFeatures(got *controlpb.HeartbeatResponse) {
	if all := got.GetSubscriptions(); all != nil {
		c.subscribed.Store(all)
	}
}
