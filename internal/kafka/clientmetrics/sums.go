package clientmetrics

import (
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The limits of an agent. Metrics beyond them are left out.
const (
	maxSeries       = 2000    // pairs of a name and a software
	maxClientSeries = 500     // of one push
	maxGauges       = 500_000 // latest values of all clients
	maxSoftware     = 40      // bytes of the label
	// seriesKept is how long a series stays after its last push. It is three of the longest intervals that a client gets.
	seriesKept = 3 * defaultInterval
)

// sums adds up what clients push. It is a prometheus.Collector.
type sums struct {
	mu      sync.Mutex
	series  map[seriesKey]*series
	latest  map[*client]gauges
	gauges  int // values in latest
	expired time.Time

	dropped *prometheus.CounterVec
}

type seriesKey struct {
	name, software string
	counter        bool
}

type series struct {
	total  float64 // of a counter
	pushed time.Time
}

// gauges are the values of a client's last push.
type gauges struct {
	values map[*series]gauge
	until  time.Time
}

type gauge struct {
	sum    float64
	points int
}

var (
	labels      = []string{"name", "software"}
	counterDesc = prometheus.NewDesc("isthmus_client_counter_total", "The sum of a counter that Kafka clients push.", labels, nil)
	sumDesc     = prometheus.NewDesc("isthmus_client_gauge_sum", "The sum of the latest values of a gauge that Kafka clients push.", labels, nil)
	countDesc   = prometheus.NewDesc("isthmus_client_gauge_values", "How many values isthmus_client_gauge_sum has.", labels, nil)
)

// add adds the counters of a push, and replaces the client's gauges until they expire.
func (s *sums) add(c *client, software string, samples []sample, now, until time.Time) {
	software = software[:min(len(software), maxSoftware)]
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.expired) > time.Second {
		s.expire(now)
	}
	s.forgetLocked(c)
	latest, used := gauges{map[*series]gauge{}, until}, map[*series]bool{}
	for _, x := range samples {
		key := seriesKey{x.name, software, x.counter}
		to := s.series[key]
		switch {
		case x.points == 0:
			continue
		case used[to]:
		case len(used) >= maxClientSeries, to == nil && len(s.series) >= maxSeries, !x.counter && s.gauges+len(latest.values) >= maxGauges:
			s.dropped.WithLabelValues("limit").Inc()
			continue
		case to == nil:
			to = &series{}
			s.series[key] = to
		}
		used[to], to.pushed = true, now
		if x.counter {
			to.total += x.value
		} else {
			latest.values[to] = gauge{latest.values[to].sum + x.value, latest.values[to].points + x.points}
		}
	}
	s.latest[c], s.gauges = latest, s.gauges+len(latest.values)
}

// forget removes the gauges of a client.
func (s *sums) forget(c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetLocked(c)
}

func (s *sums) forgetLocked(c *client) {
	s.gauges -= len(s.latest[c].values)
	delete(s.latest, c)
}

func (s *sums) expire(now time.Time) {
	s.expired = now
	for c, latest := range s.latest {
		if now.After(latest.until) {
			s.forgetLocked(c)
		}
	}
	maps.DeleteFunc(s.series, func(_ seriesKey, x *series) bool { return now.Sub(x.pushed) > seriesKept })
}

// Describe implements prometheus.Collector.
func (s *sums) Describe(to chan<- *prometheus.Desc) {
	to <- counterDesc
	to <- sumDesc
	to <- countDesc
}

// Collect implements prometheus.Collector.
func (s *sums) Collect(to chan<- prometheus.Metric) {
	for _, m := range s.metrics(time.Now()) {
		to <- m
	}
}

func (s *sums) metrics(now time.Time) (all []prometheus.Metric) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire(now)
	added := map[*series]gauge{}
	for _, latest := range s.latest {
		for x, g := range latest.values {
			added[x] = gauge{added[x].sum + g.sum, added[x].points + g.points}
		}
	}
	for key, x := range s.series {
		if g, ok := added[x]; ok {
			all = append(all, prometheus.MustNewConstMetric(sumDesc, prometheus.GaugeValue, g.sum, key.name, key.software),
				prometheus.MustNewConstMetric(countDesc, prometheus.GaugeValue, float64(g.points), key.name, key.software))
		} else if key.counter {
			all = append(all, prometheus.MustNewConstMetric(counterDesc, prometheus.CounterValue, x.total, key.name, key.software))
		}
	}
	return all
}
