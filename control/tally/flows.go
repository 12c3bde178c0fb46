package tally

import (
	"maps"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// maxGroupTopics is the maximum number of topics that Flows counts for one group, so that one group can't use up maxRated.
	maxGroupTopics = 20_000
	// maxHistories is the maximum number of topics that have a history.
	maxHistories = 20_000
	// historyMinutes is the length of a history.
	historyMinutes = 60
)

// GroupTopic is a topic as one group uses it.
type GroupTopic struct {
	Group string
	Topic topic.ID
}

// history holds the bytes of a topic in each of the last minutes. A chart needs no more precision than float32 has.
type history struct {
	minutes [historyMinutes]struct{ in, out float32 }
	last    int64 // number of the newest minute
}

// Flows measures the live traffic of each group in each topic, and keeps each topic's last hour. Times come from a monotonic clock.
// Its zero value is ready to use.
type Flows struct {
	mu        sync.Mutex
	began     time.Duration
	swept     int64 // the slot in which idle entries were removed last
	flows     map[GroupTopic]*flow
	topics    map[string]int // entries in flows, by group
	histories map[topic.ID]*history
}

// Reset forgets everything. Data is counted from now on.
func (f *Flows) Reset(now time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.began, f.swept, f.flows, f.topics, f.histories = now, slotOf(now), nil, nil, nil
}

func minuteOf(now time.Duration) int64 { return int64(now / time.Minute) }

// Add counts traffic of a group in a topic.
func (f *Flows) Add(now time.Duration, at GroupTopic, v Volume) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.flows == nil {
		f.flows, f.topics, f.histories = map[GroupTopic]*flow{}, map[string]int{}, map[topic.ID]*history{}
	}
	slot, minute := slotOf(now), minuteOf(now)
	if slot-f.swept > rateSlots {
		f.sweep(slot, minute)
	}
	live := f.flows[at]
	if live == nil && len(f.flows) < maxRated && f.topics[at.Group] < maxGroupTopics {
		live = &flow{last: slot}
		f.flows[at] = live
		f.topics[at.Group]++
	}
	if live != nil {
		live.add(slot, v)
	}
	h := f.histories[at.Topic]
	if h == nil && len(f.histories) < maxHistories {
		h = &history{last: minute}
		f.histories[at.Topic] = h
	}
	if h != nil {
		h.add(minute, v)
	}
}

func (h *history) add(minute int64, v Volume) {
	for n := max(h.last+1, minute-historyMinutes+1); n <= minute; n++ {
		h.minutes[n%historyMinutes].in, h.minutes[n%historyMinutes].out = 0, 0
	}
	h.last = max(h.last, minute)
	h.minutes[minute%historyMinutes].in += float32(v.BytesIn)
	h.minutes[minute%historyMinutes].out += float32(v.BytesOut)
}

func (f *Flows) sweep(slot, minute int64) {
	f.swept = slot
	sweep(f.flows, slot)
	clear(f.topics)
	for at := range f.flows {
		f.topics[at.Group]++
	}
	maps.DeleteFunc(f.histories, func(_ topic.ID, h *history) bool { return minute-h.last >= historyMinutes })
}

// Now returns the rates of the last RateWindow, or since counting began. It is empty until there is something to average.
func (f *Flows) Now(now time.Duration) map[GroupTopic]Volume {
	f.mu.Lock()
	defer f.mu.Unlock()
	slot := slotOf(now)
	span := time.Duration(slot)*rateSlot - max(f.began, time.Duration(slot-rateSlots)*rateSlot)
	if span < rateSlot/2 {
		return nil
	}
	return perSecond(f.flows, slot, span)
}

// History returns a topic's bytes per second in each minute of the last hour, or since counting began. The oldest comes first. It leaves
// out a first or last minute that was counted for less than RateWindow.
func (f *Flows) History(now time.Duration, id topic.ID) (in, out []int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := f.histories[id]
	for n := max(minuteOf(f.began), minuteOf(now)-historyMinutes+1); n <= minuteOf(now); n++ {
		span := min(now, time.Duration(n+1)*time.Minute) - max(f.began, time.Duration(n)*time.Minute)
		switch {
		case span < RateWindow:
		case h == nil || n > h.last:
			in, out = append(in, 0), append(out, 0)
		default:
			m := h.minutes[n%historyMinutes]
			in, out = append(in, int64(float64(m.in)/span.Seconds())), append(out, int64(float64(m.out)/span.Seconds()))
		}
	}
	return in, out
}
