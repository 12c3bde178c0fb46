package hub

import "github.com/isthmusdata/isthmus/internal/segment"

const (
	// manyEvents is the number of events from which a goroutine is worth its start.
	manyEvents = 32
	// maxLater bounds the commands whose events wait for that goroutine.
	maxLater = 64
)

// PublishLater is Publish, but may leave the work to another goroutine, so that the next command needn't wait. events must not change
// afterwards. Watches get the same events in the same order.
func (h *Hub) PublishLater(events []segment.Event) {
	if len(events) == 0 {
		return
	}
	h.laterMu.Lock()
	later := (h.delivering || len(events) >= manyEvents) && len(h.later) < maxLater
	if later {
		h.later = append(h.later, events)
		if !h.delivering {
			h.delivering = true
			go h.deliverLater()
		}
	}
	h.laterMu.Unlock()
	if !later {
		h.Publish(events)
	}
}

func (h *Hub) deliverLater() {
	for more := true; more; {
		h.mu.Lock()
		h.catchUp()
		h.mu.Unlock()
		h.laterMu.Lock()
		more = len(h.later) > 0
		h.delivering = more
		h.laterMu.Unlock()
	}
}

// catchUp delivers the events that PublishLater has left. The caller holds mu, and calls it before it adds any other event.
func (h *Hub) catchUp() {
	h.laterMu.Lock()
	all := h.later
	h.later = nil
	h.laterMu.Unlock()
	for _, events := range all {
		h.deliver(events)
	}
}
