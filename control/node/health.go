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
	for _, routes := range []struct {
		address string
		serve   func(address string) (*obs.Server, error)
	}{
		{config.HTTP, func(address string) (*obs.Server, error) {
			s, err := obs.Serve(address, registry, n.ready, n.warnings)
			if err == nil {
				s.Handle("GET /{$}", pointToConsole(config.ConsoleURL))
				s.HandleStartup(started)
			}
			return s, err
		}},
		{config.Health, func(address string) (*obs.Server, error) {
			s, err := obs.ServeHealth(address, n.ready)
			if err == nil {
				s.HandleStartup(started)
			}
			return s, err
		}},
		{config.Metrics, func(address string) (*obs.Server, error) { return obs.ServeMetrics(address, registry) }},
	} {
		if routes.address == "" {
			continue
		}
		s, err := routes.serve(routes.address)
		if err != nil {
			return err
		}
		n.http = append(n.http, s)
	}
	return nil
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
