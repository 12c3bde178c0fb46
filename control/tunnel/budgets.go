package tunnel

import (
	"context"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// queuedEntries is how many log entries the commits of one agent group may fill while they wait in the queue. All groups share the queue,
// so this is the most that others wait for.
const queuedEntries = 4

// agentGroup returns the caller's group for a command that may create a consumer group. Control nodes with earlier rules would not
// understand the field.
func agentGroup(s *control.State, c *call) string {
	if s.Rules() < 7 {
		return ""
	}
	return c.who.Group
}

// budgetOf returns agentGroup, and how many consumer groups it may have. 0 means that it has no budget for them, nor for their members.
func (t *Tunnel) budgetOf(c *call) (group string, most int) {
	t.backend.Peek(func(s *control.State) {
		group = agentGroup(s, c)
		most = int(s.MaxConsumerGroups(group))
	})
	return group, most
}

// awaitQueue waits until the caller's group may queue offsets. Call done when they are in the log.
func (t *Tunnel) awaitQueue(ctx context.Context, offsets []*controlpb.GroupOffset) (done func(), err error) {
	const fixed = 64 // bytes of a command, and of an offset without its strings
	size := fixed
	for _, o := range offsets {
		size += fixed + len(o.GetGroup()) + len(o.GetMetadata())
	}
	return t.queuing.Enter(ctx, size)
}
