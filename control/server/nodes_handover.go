package server

import (
	"context"
	"sync"
)

// once counts requests that must not be repeated, so that this node doesn't hand over leadership while one is in progress. Its caller would
// get an error without knowing whether the request succeeded.
type once struct {
	mu      sync.Mutex
	running int
	paused  int
	idle    chan struct{} // closed when none is running; nil: nobody waits for that
}

// begin reports whether a request may start.
func (o *once) begin() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.paused > 0 {
		return false
	}
	o.running++
	return true
}

func (o *once) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.running--; o.running == 0 && o.idle != nil {
		close(o.idle)
		o.idle = nil
	}
}

// pause keeps new requests out until resume, and waits until running ones have finished or ctx ends.
func (o *once) pause(ctx context.Context) {
	o.mu.Lock()
	o.paused++
	if o.running > 0 && o.idle == nil {
		o.idle = make(chan struct{})
	}
	idle := o.idle
	o.mu.Unlock()
	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-ctx.Done():
	}
}

func (o *once) resume() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.paused--
}
