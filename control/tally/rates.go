package tally

import (
	"maps"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// RateWindow is the time over which Rates averages. Agents report what they have served every 2 s.
	RateWindow = rateSlots * rateSlot
	rateSlot   = 2 * time.Second
	rateSlots  = 5
	// maxRated is the maximum number of topics, and of sessions, that Rates counts. Further topics count only in the sums of their sessions.
	maxRated = 100_000
)

// Volume is an amount of data that agents received from producers and sent to consumers. As a rate, it is the amount per second.
type Volume struct{ BytesIn, BytesOut, RecordsIn, RecordsOut int64 }

// Add adds another volume.
func (v *Volume) Add(o Volume) {
	v.BytesIn, v.BytesOut, v.RecordsIn, v.RecordsOut = v.BytesIn+o.BytesIn, v.BytesOut+o.BytesOut, v.RecordsIn+o.RecordsIn, v.RecordsOut+o.RecordsOut
}

// flow holds the volumes of the last time slots. The newest one is still being filled, and does not count.
type flow struct {
	slots [rateSlots + 1]Volume
	last  int64 // number of the newest slot
}

func (f *flow) at(slot int64) *Volume { return &f.slots[slot%int64(len(f.slots))] }

func (f *flow) add(slot int64, v Volume) {
	for n := max(f.last+1, slot-rateSlots); n <= slot; n++ {
		*f.at(n) = Volume{}
	}
	f.last = max(f.last, slot)
	f.at(slot).Add(v)
}

// sum adds up the slots before this one.
func (f *flow) sum(slot int64) (sum Volume) {
	for n := max(slot-rateSlots, 0); n < slot && n <= f.last; n++ {
		sum.Add(*f.at(n))
	}
	return sum
}

// Rates measures the live traffic of agents, by session and by topic. Times come from a monotonic clock.
// Its zero value is ready to use.
type Rates struct {
	mu       sync.Mutex
	began    time.Duration
	swept    int64 // the slot in which idle entries were removed last
	sessions map[uint64]*flow
	topics   map[topic.ID]*flow
}

// Reset forgets everything. Data is counted from now on.
func (r *Rates) Reset(now time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.began, r.swept, r.sessions, r.topics = now, slotOf(now), map[uint64]*flow{}, map[topic.ID]*flow{}
}

func slotOf(now time.Duration) int64 { return int64(now / rateSlot) }

// Add counts traffic of a topic at the agent of a session.
func (r *Rates) Add(now time.Duration, session uint64, id topic.ID, v Volume) {
	r.mu.Lock()
	defer r.mu.Unlock()
	slot := slotOf(now)
	if r.sessions == nil {
		r.sessions, r.topics = map[uint64]*flow{}, map[topic.ID]*flow{}
	}
	if slot-r.swept > rateSlots {
		r.swept = slot
		sweep(r.sessions, slot)
		sweep(r.topics, slot)
	}
	addTo(r.sessions, session, slot, v)
	addTo(r.topics, id, slot, v)
}

func addTo[K comparable](flows map[K]*flow, key K, slot int64, v Volume) {
	f := flows[key]
	if f == nil {
		if len(flows) >= maxRated {
			return
		}
		f = &flow{last: slot}
		flows[key] = f
	}
	f.add(slot, v)
}

// sweep removes idle entries.
func sweep[K comparable](flows map[K]*flow, slot int64) {
	maps.DeleteFunc(flows, func(_ K, f *flow) bool { return slot-f.last > rateSlots })
}

// Now returns the rates of the sessions and topics that had traffic in the last RateWindow. If counting began later, the rates are
// averages since then. ok is false until there is something to average.
func (r *Rates) Now(now time.Duration) (sessions map[uint64]Volume, topics map[topic.ID]Volume, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	slot := slotOf(now)
	since := max(r.began, time.Duration(slot-rateSlots)*rateSlot)
	span := time.Duration(slot)*rateSlot - since
	if span < rateSlot/2 {
		return nil, nil, false
	}
	return perSecond(r.sessions, slot, span), perSecond(r.topics, slot, span), true
}

func perSecond[K comparable](flows map[K]*flow, slot int64, span time.Duration) map[K]Volume {
	rates := make(map[K]Volume, len(flows))
	a := func(n int64) int64 { return int64(float64(n)/span.Seconds() + 0.5) }
	for key, f := range flows {
		if v := f.sum(slot); v != (Volume{}) {
			rates[key] = Volume{a(v.BytesIn), a(v.BytesOut), a(v.RecordsIn), a(v.RecordsOut)}
		}
	}
	return rates
}
