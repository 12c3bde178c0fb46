package tunnel

import (
	"context"
	"fmt"
	"sync"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// queuedEntries is how many log entries the commits of one agent group may fill while they wait in the queue. All groups share the queue,
// so this is the most that others wait for.
const queuedEntries = 4

// budgetOf returns the caller's agent group, and how many consumer groups it may have. 0 means that it has no budget for them, nor for their members.
func (t *Tunnel) budgetOf(c *call) (group string, most int) {
	t.backend.Peek(func(s *control.State) { most = int(s.MaxConsumerGroups(c.who.Group)) })
	return c.who.Group, most
}

// smallRequest is the most bytes of a request that never waits for room. Heartbeats and usual commits are smaller.
const smallRequest = 32 << 10

// awaitRoom waits until the larger requests of the caller's group have no more bytes together than one request may have. Their memory is a
// multiple of that. Calling leave again does nothing.
func (t *Tunnel) awaitRoom(ctx context.Context, size int) (leave func(), err error) {
	if size <= smallRequest {
		return func() {}, nil
	}
	if leave, err = t.large.Enter(ctx, size); err != nil {
		return nil, fmt.Errorf("wait for room for a request of %d bytes: %w", size, err)
	}
	return sync.OnceFunc(leave), nil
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
