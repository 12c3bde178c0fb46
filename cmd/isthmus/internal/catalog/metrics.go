package catalog

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	requests, overBudget, loads, sessions, reads *prometheus.CounterVec
	seconds                                      *prometheus.HistogramVec
	glueFailing                                  *prometheus.GaugeVec
}

func newMetrics(r prometheus.Registerer) *metrics {
	with := promauto.With(r)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return with.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	m := &metrics{
		requests:   counter("isthmus_catalog_requests_total", "Requests of query engines, by HTTP status.", "route", "code"),
		overBudget: counter("isthmus_catalog_over_budget_total", "Requests and connections that a budget refused.", "budget"),
		loads:      counter("isthmus_catalog_loads_total", "Tables that engines have loaded.", "group"),
		sessions:   counter("isthmus_catalog_sessions_total", "Requests for credentials to a cloud.", "result"),
		reads:      counter("isthmus_catalog_metadata_reads_total", "Reads of metadata files from buckets.", "result"),
		seconds: with.NewHistogramVec(prometheus.HistogramOpts{
			Name: "isthmus_catalog_request_duration_seconds", Help: "Time until the answer to an engine is sent.", Buckets: prometheus.ExponentialBuckets(0.001, 4, 8),
		}, []string{"route"}),
		glueFailing: with.NewGaugeVec(prometheus.GaugeOpts{Name: "isthmus_catalog_glue_failing", Help: "1 if the last update of the group's tables in Glue failed."}, []string{"group"}),
	}
	for _, result := range []string{"ok", "failed"} { // so that an alert sees the first failure as an increase
		m.sessions.WithLabelValues(result)
		m.reads.WithLabelValues(result)
	}
	return m
}

func resultOf(err error) string {
	if err != nil {
		return "failed"
	}
	return "ok"
}
