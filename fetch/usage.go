package fetch

import (
	"maps"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Usage is how much of a topic was served.
type Usage struct {
	Topic          topic.ID
	Bytes, Records int64
}

// usage adds up what was served of each topic since the last TakeUsage.
type usage struct {
	mu  sync.Mutex
	sum map[topic.ID]Usage
}

// count adds the records of a response.
func (u *usage) count(parts []part) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for i := range parts {
		p := &parts[i]
		if p.out.records.size == 0 || p.internal {
			continue
		}
		if u.sum == nil {
			u.sum = map[topic.ID]Usage{}
		}
		s := u.sum[p.partition.Topic]
		u.sum[p.partition.Topic] = Usage{p.partition.Topic, s.Bytes + int64(p.out.records.size), s.Records + p.out.records.count}
	}
}

// TakeUsage returns what was served of each topic since the last call.
func (h *Handler) TakeUsage() []Usage {
	h.usage.mu.Lock()
	defer h.usage.mu.Unlock()
	all := slices.AppendSeq(make([]Usage, 0, len(h.usage.sum)), maps.Values(h.usage.sum))
	h.usage.sum = nil
	return all
}

// count adds a response to the meter: its records by share, and one request for each share.
func (d *Deps) count(parts []part) {
	var tally meter.Request
	for i := range parts {
		if p := &parts[i]; p.share != "" {
			tally.Add(p.share, p.out.records.size)
		}
	}
	tally.Tell(d.Meter, meter.FetchRequests, meter.FetchBytes)
}
