package agent

import (
	"sync"

	"github.com/isthmusdata/isthmus/internal/kafka/clientmetrics"
)

// metricsSubscriptions returns a function that returns the group's subscriptions to client metrics, as of the last heartbeat.
func (a *Agent) metricsSubscriptions() func() *clientmetrics.Subscriptions {
	var mu sync.Mutex
	compiled := clientmetrics.Compile(0, nil)
	return func() *clientmetrics.Subscriptions {
		mu.Lock()
		defer mu.Unlock()
		if now := a.client.MetricsSubscriptions(); now.GetSum() != compiled.Version {
			var configs []map[string]string
			for _, s := range now.GetAll() {
				configs = append(configs, s.GetValues())
			}
			compiled = clientmetrics.Compile(now.GetSum(), configs)
		}
		return compiled
	}
}
