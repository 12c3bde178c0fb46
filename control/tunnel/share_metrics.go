package tunnel

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
)

// shareGroupMetrics count what happens to the records of share groups.
type shareGroupMetrics struct {
	records      *prometheus.CounterVec
	acknowledged [queue.Renew + 1]prometheus.Counter
	first, again prometheus.Counter
}

func newShareGroupMetrics() *shareGroupMetrics {
	m := &shareGroupMetrics{records: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "isthmus_control_share_group_records_total", Help: "Records that members of share groups have acquired or acknowledged.",
	}, []string{"event"})}
	for i, event := range []string{"gap", "accepted", "released", "rejected", "renewed"} {
		m.acknowledged[i] = m.records.WithLabelValues(event)
	}
	m.first, m.again = m.records.WithLabelValues("acquired"), m.records.WithLabelValues("acquired_again")
	return m
}

func (m *shareGroupMetrics) count(c *queuepb.Call, answer *queuepb.Answer) {
	for i, a := range answer.GetPartitions() {
		for _, r := range a.GetAcquired() {
			counter := m.first
			if r.GetDeliveries() > 1 {
				counter = m.again
			}
			counter.Add(float64(r.GetLast() - r.GetFirst() + 1))
		}
		if a.GetCode() != 0 || a.GetAcknowledgeCode() != 0 {
			continue
		}
		for _, r := range c.GetPartitions()[i].GetAcknowledgements() {
			m.acknowledged[r.GetType()].Add(float64(r.GetLast() - r.GetFirst() + 1))
		}
	}
}

// shareGroupCollectors returns the metrics of share groups. The gauges are 0 at followers.
func (t *Tunnel) shareGroupCollectors() []prometheus.Collector {
	gauge := func(name, help string, read func(tm *term, groups, inFlight int) int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "isthmus_control_" + name, Help: help}, func() float64 {
			tm, err := t.serving()
			if err != nil {
				return 0
			}
			var groups, inFlight int
			t.backend.Peek(func(s *control.State) { groups, inFlight = s.ShareGroupSizes() })
			return float64(read(tm, groups, inFlight))
		})
	}
	return []prometheus.Collector{
		t.metrics.shareGroups.records,
		gauge("share_groups", "Share groups, empty ones included.", func(_ *term, groups, _ int) int { return groups }),
		gauge("share_group_records_in_flight", "Records that share groups have acquired and that aren't done.", func(_ *term, _, inFlight int) int { return inFlight }),
		gauge("share_group_members", "Members of share groups.", func(tm *term, _, _ int) int {
			tm.shareMembers.mu.Lock()
			defer tm.shareMembers.mu.Unlock()
			return len(tm.shareMembers.until)
		}),
	}
}
