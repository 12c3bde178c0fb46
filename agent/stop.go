package agent

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Stop stops an agent gracefully. It leaves the group, so that clients go to other agents, stores and answers the requests that it
// has accepted, and ends its session. Call Drain first if other agents take over.
func (a *Agent) Stop(ctx context.Context) error {
	a.waitsFor("stopping")
	if err := a.group.Leave(ctx); err != nil {
		// The last agent of a group has nobody to tell. Otherwise the others notice that this one is silent.
		a.log.Info("no agent of the group confirmed that this one is leaving", "error", err)
	}
	if a.stopMirrors != nil {
		a.stopMirrors() // other agents read again what this one has collected
	}
	// Both drain at once, because as long as producers can send more, there may always be a batch without an answer.
	var drained sync.WaitGroup
	var stored error
	if a.producer != nil {
		drained.Go(func() { stored = a.producer.Drain(ctx) })
	}
	if a.relays != nil {
		drained.Go(func() { a.relays.Drain(ctx) })
	}
	answered := a.server.Drain(ctx)
	drained.Wait()
	a.reportUsage(ctx) // before the heartbeats end: what clients fetched would count twice after a heartbeat without an answer
	a.closeParts()
	last, cancel := context.WithTimeout(ctx, endSessionTimeout)
	defer cancel()
	a.reportUsage(last) // with the bucket requests that were made until now
	a.endSession(last)
	a.closeClient()
	return errors.Join(stored, answered)
}

// Kill stops an agent as kill -9 would stop its process: it finishes no request and tells nobody.
func (a *Agent) Kill() {
	a.closeParts()
	a.closeClient()
}

// closeParts stops everything but the connection to the control plane, and waits for it.
func (a *Agent) closeParts() {
	a.cancel()
	if a.server != nil {
		a.server.Close()
	}
	if a.relays != nil {
		a.relays.Close()
	}
	if a.chunks != nil {
		a.chunks.Close()
	}
	if a.fetcher != nil {
		a.fetcher.Close()
	}
	for _, l := range a.kafka {
		_ = l.Close() // fails if the server has closed it
	}
	if a.peers != nil {
		_ = a.peers.Close() // fails if the chunk server has closed it
	}
	if a.group != nil {
		if err := a.group.Close(); err != nil {
			a.log.Warn("close gossip", "error", err)
		}
	} else if a.gossip != nil {
		a.gossip.Close()
	}
	a.running.Wait()
}

func (a *Agent) closeClient() {
	if a.client != nil {
		if err := a.client.Close(); err != nil {
			a.log.Warn("close the connection to the control plane", "error", err)
		}
	}
	if a.stores != nil {
		a.stores.close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := a.routes.Close(ctx); err != nil {
		a.log.Warn("close an HTTP address", "error", err)
	}
}
