package node

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/obs"
)

var errAtCopy = errors.New(raft.WaitsAtCopy)

// serveHTTP opens the configured addresses for health, metrics and profiles.
func (n *Node) serveHTTP(config Config, registry *prometheus.Registry) error {
	latched := obs.Latch(n.started)
	started := func() error {
		if err := latched(); !errors.Is(err, errAtCopy) { // there a node waits for years, and must not be replaced for that
			return err
		}
		return nil
	}
	err := n.routes.Start(obs.Routes{
		HTTP: config.HTTP, Health: config.Health, Metrics: config.Metrics, Gatherer: registry, Ready: n.ready, Warnings: n.warnings, Started: started,
	})
	if n.routes.HTTP != nil {
		n.routes.HTTP.Handle("GET /{$}", pointToConsole(config.ConsoleURL))
	}
	return err
}

// ready returns why the node is not ready. A node can wait a long time for its bucket.
func (n *Node) ready() error {
	if s := n.Server(); s != nil {
		return s.Ready()
	}
	if what := n.waiting.Load(); what != nil {
		return errors.New(*what)
	}
	return errors.New("waiting for the bucket to answer")
}

// started returns why a deployment must not count on this node yet.
func (n *Node) started() error {
	if what := n.waiting.Load(); what != nil && *what == raft.WaitsAtCopy && n.Server() == nil {
		return errAtCopy
	}
	if err := n.ready(); err != nil {
		return err
	}
	for _, hold := range n.holds {
		if err := hold(); err != nil {
			return err
		}
	}
	return nil
}

// warnings returns what an operator should look at although the node can do its work.
func (n *Node) warnings() []string {
	if s := n.Server(); s != nil {
		return s.Warnings()
	}
	return nil
}
