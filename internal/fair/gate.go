package fair

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Gate limits how much work of each group is in progress. Further work waits, in order. It is safe for concurrent use.
type Gate struct {
	size int64

	mu     sync.Mutex
	groups map[string]*groupGate
}

type groupGate struct {
	room  *semaphore.Weighted
	users int // that are running or waiting
}

// NewGate returns a gate that admits up to size units of work for each group.
func NewGate(size int) *Gate { return &Gate{size: int64(size), groups: map[string]*groupGate{}} }

// Enter waits until there is room for work of the context's group. Work that is larger than the gate runs alone. Call leave when it is
// done, unless there is an error.
func (g *Gate) Enter(ctx context.Context, size int) (leave func(), err error) {
	group, n := Group(ctx), min(int64(size), g.size)
	g.mu.Lock()
	e := g.groups[group]
	if e == nil {
		e = &groupGate{room: semaphore.NewWeighted(g.size)}
		g.groups[group] = e
	}
	e.users++
	g.mu.Unlock()
	if e.room.Acquire(ctx, n) != nil {
		g.forget(group, e)
		return nil, context.Cause(ctx)
	}
	return func() {
		e.room.Release(n)
		g.forget(group, e)
	}, nil
}

func (g *Gate) forget(group string, e *groupGate) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if e.users--; e.users == 0 {
		delete(g.groups, group)
	}
}
