package client

import "github.com/isthmusdata/isthmus/control/controlpb"

// Rules returns the rules that the control plane had in effect at the last login or heartbeat; see control.Rules. Control nodes
// before rules 9 don't report them, and the result is 0.
func (c *Client) Rules() uint32 { return c.rules.Load() }

// JudgesJoined reports whether every control node accepts or refuses each of the commits that an OffsetCommit joins.
func (c *Client) JudgesJoined() bool { return c.Rules() >= joinedCommitRules }

const joinedCommitRules = 12

// MetricsSubscriptions returns the subscriptions to client metrics of the agent's group as of the last heartbeat, or nil. Callers must
// not change them.
func (c *Client) MetricsSubscriptions() *controlpb.MetricsSubscriptions { return c.subscribed.Load() }

func (c *Client) learnFeatures(got *controlpb.HeartbeatResponse) {
	if got.GetEnded() {
		return
	}
	c.rules.Store(got.GetRules())
	if all := got.GetSubscriptions(); all != nil {
		c.subscribed.Store(all)
	}
}
