package raft

import (
	"context"
	"sync"
)

// confirmer lets concurrent reads share leadership checks. A read waits for a round that begins after the read. A round already in progress
// may have asked the other voters before a write that the reader expects to see.
type confirmer struct {
	verify func() error

	mu      sync.Mutex
	next    *round // waits for the round in progress to end
	running bool
}

type round struct {
	done chan struct{}
	err  error // set before done is closed
}

// confirm returns nil if this node was the leader at some moment after the call.
func (c *confirmer) confirm(ctx context.Context) error {
	c.mu.Lock()
	if c.next == nil {
		c.next = &round{done: make(chan struct{})}
	}
	mine := c.next
	if !c.running {
		c.running = true
		go c.run()
	}
	c.mu.Unlock()
	select {
	case <-mine.done:
		return mine.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (c *confirmer) run() {
	for {
		c.mu.Lock()
		mine := c.next
		c.next = nil
		if mine == nil {
			c.running = false
			c.mu.Unlock()
			return
		}
		c.mu.Unlock()
		mine.err = c.verify()
		close(mine.done)
	}
}
