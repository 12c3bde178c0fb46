package obs

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// Routes is what a process shows to operators.
type Routes struct {
	// HTTP, Health and Metrics are the addresses of all routes, of only the health checks, and of only the metrics. Each may be empty.
	HTTP, Health, Metrics string

	Gatherer prometheus.Gatherer
	Ready    Ready
	Warnings Warnings // may be nil
	Started  Ready    // nil: no /startupz
}

// Servers serve Routes. The zero value has none.
type Servers struct {
	// HTTP has all routes. It may be nil.
	HTTP *Server

	health, metrics *Server
}

// Start listens on the addresses. The caller must call Close, also after an error.
func (s *Servers) Start(r Routes) (err error) {
	if r.HTTP != "" {
		if s.HTTP, err = Serve(r.HTTP, r.Gatherer, r.Ready, r.Warnings); err != nil {
			return err
		}
		s.HTTP.handleStartup(r.Started)
	}
	if r.Health != "" {
		if s.health, err = serveHealth(r.Health, r.Ready); err != nil {
			return err
		}
		s.health.handleStartup(r.Started)
	}
	if r.Metrics != "" {
		s.metrics, err = serveMetrics(r.Metrics, r.Gatherer)
	}
	return err
}

// Close stops the servers, and may be called again. Requests that don't end before ctx are cut off.
func (s *Servers) Close(ctx context.Context) (err error) {
	for _, server := range []*Server{s.HTTP, s.health, s.metrics} {
		if server != nil {
			err = errors.Join(err, server.Close(ctx))
		}
	}
	*s = Servers{}
	return err
}
