package fetch

import (
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics are listed in the package's doc.
type metrics struct {
	requests      prometheus.Counter
	shareRequests prometheus.Counter
	records       prometheus.Counter // bytes
	waits         prometheus.Counter
	leads         prometheus.Counter
	codes         *prometheus.CounterVec
	plans         *prometheus.CounterVec
	watchRestart  prometheus.Counter

	gone       prometheus.Counter
	collectors []prometheus.Collector
}

func newMetrics() *metrics {
	m := &metrics{}
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_fetch_" + name, Help: help})
		m.collectors = append(m.collectors, c)
		return c
	}
	vec := func(name, help, label string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "isthmus_fetch_" + name, Help: help}, []string{label})
		m.collectors = append(m.collectors, c)
		return c
	}
	m.requests = counter("requests_total", "Fetch requests answered.")
	m.shareRequests = counter("share_requests_total", "ShareFetch and ShareAcknowledge requests.")
	m.records = counter("record_bytes_total", "Bytes of record batches answered.")
	m.leads = counter("leads_total", "Fetch requests that waited for other consumers of the same history.")
	m.waits = counter("waits_total", "Fetch requests that waited for records.")
	m.codes = vec("errors_total", "Partitions answered with an error, by Kafka code.", "code")
	m.plans = vec("plans_total", "Queries to the control plane for record locations, by result.", "result")
	m.watchRestart = counter("watch_restarts_total", "Watch streams that ended and were reopened.")
	m.gone = counter("gone_total", "Locations that were looked up again because their object was missing.")
	return m
}

// register adds the counters, and gauges that read from h.
func (m *metrics) register(to prometheus.Registerer, h *Handler) error {
	gauge := func(name, help string, f func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "isthmus_fetch_" + name, Help: help}, f)
	}
	all := append(m.collectors, h.reader.Collectors()...)
	all = append(all,
		gauge("sessions", "Incremental fetch sessions.", func() float64 {
			h.mu.Lock()
			defer h.mu.Unlock()
			return float64(len(h.sessions.byID))
		}),
		gauge("share_sessions", "Share sessions of members of share groups.", func() float64 {
			h.mu.Lock()
			defer h.mu.Unlock()
			return float64(len(h.shares.byKey))
		}),
		gauge("watched_partitions", "Partitions watched.", func() float64 {
			h.mu.Lock()
			defer h.mu.Unlock()
			return float64(len(h.planner.tracks))
		}),
		gauge("locations", "Locations held.", func() float64 {
			h.mu.Lock()
			defer h.mu.Unlock()
			return float64(h.planner.held)
		}),
	)
	var faults []error
	for _, c := range all {
		if err := to.Register(c); err != nil {
			faults = append(faults, fmt.Errorf("register fetch metrics: %w", err))
		}
	}
	return errors.Join(faults...)
}
