package broker

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// errCutOff is the error of a read that doesn't wait for the control plane. It is no answer, so it confirms nothing.
var errCutOff = errors.New("the agent is cut off from the control plane")

// probeTimeout limits a probe. It is short, because the pauses between the attempts of a call grow.
const probeTimeout = time.Second

// cutOff spares requests the wait for a control plane that is silent, if the agent can answer them without it.
//
// The agent is cut off from the moment when its heartbeats are overdue until a heartbeat, a tunnelled request or a probe is answered.
// Probes are reads that it sends while requests arrive. They are faster than the next heartbeat, and they may work while heartbeats fail.
// Only reads would then tell the agent of a revoked grant.
type cutOff struct {
	source TopicSource

	mu      sync.Mutex
	overdue bool            // heartbeats get no answer
	reached context.Context // ends when the agent is cut off
	cut     context.CancelFunc
	probing bool
}

func newCutOff(source TopicSource) *cutOff {
	c := &cutOff{source: source}
	c.reached, c.cut = context.WithCancel(context.Background())
	return c
}

// setOverdue notes whether the agent's heartbeats are overdue.
func (c *cutOff) setOverdue(overdue bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.overdue = overdue; overdue {
		c.cut()
	} else {
		c.reconnect()
	}
}

// answered notes that the control plane has answered a tunnelled request. That may have changed topics, so the cache won't do any more.
func (c *cutOff) answered() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reconnect()
}

// reconnect lets reads wait again. The caller holds mu.
func (c *cutOff) reconnect() {
	if c.reached.Err() != nil {
		c.reached, c.cut = context.WithCancel(context.Background())
	}
}

// unless calls read unless the agent is cut off, and cancels it if that happens meanwhile.
func (c *cutOff) unless(ctx context.Context, read func(context.Context) error) error {
	c.mu.Lock()
	reached := c.reached
	cut := reached.Err() != nil
	if cut && !c.probing {
		c.probing = true
		go c.probe()
	}
	c.mu.Unlock()
	if cut {
		return errCutOff
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(reached, cancel)()
	err := read(ctx)
	switch {
	case err == nil || refused(err):
	case reached.Err() != nil:
		return errCutOff
	case errors.Is(err, context.DeadlineExceeded):
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.overdue { // no heartbeat was answered since the agent was last cut off
			c.cut()
		}
	}
	return err
}

func (c *cutOff) probe() {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	_, err := c.source.Topics(ctx, topic.Query{})
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.probing = false; err == nil || refused(err) {
		c.reconnect()
	}
}
