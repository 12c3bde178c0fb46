package hub

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ErrClosed ends a watch whose stream has ended. ErrReplaced ends all watches when a
// snapshot has replaced the state, because the events in between are unknown.
var (
	ErrClosed   = errors.New("the watch is closed")
	ErrReplaced = errors.New("the state was replaced by a snapshot")
)

// State is the part of control.State that watches read.
// A package that mentions control.State itself compiles all of its B-trees again.
type State interface {
	AllowPartition(access.Caller, access.CallKind, topic.Partition) access.Decision
	Changed(topic.Partition) (segment.Event, bool)
}

// keptQueue is the capacity, in events, up to which a watch keeps the memory of its empty queue.
const keptQueue = 512

// Hub delivers events to the watches of their partitions.
//
// Publish runs while the state is locked for writing, and Join while it is locked for
// reading. So a watch joins between two commands.
type Hub struct {
	overrun func()

	mu      sync.Mutex
	watches map[topic.Partition][]*Watch
	all     map[*Watch]struct{}

	laterMu    sync.Mutex // locked after mu
	later      [][]segment.Event
	delivering bool // deliverLater runs
}

// Watch is the event queue of one stream.
type Watch struct {
	hub   *Hub
	limit int           // maximum of events and locations in queue
	wake  chan struct{} // holds a token when Take has events

	// The fields below are guarded by hub.mu.
	partitions map[topic.Partition]struct{}
	queue      []segment.Event
	size       int
	resets     map[topic.Partition]segment.Event // delivered before the queue
	ended      error                             // why the watch has ended
}

// New returns a hub without watches. overrun is called each time a watch's queue is full.
func New(overrun func()) *Hub {
	return &Hub{overrun: overrun, watches: map[topic.Partition][]*Watch{}, all: map[*Watch]struct{}{}}
}

// Open returns a watch without partitions. Its queue holds limit events and locations.
func (h *Hub) Open(limit int) *Watch {
	w := &Watch{
		hub: h, limit: limit, wake: make(chan struct{}, 1),
		partitions: map[topic.Partition]struct{}{}, resets: map[topic.Partition]segment.Event{},
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all[w] = struct{}{}
	return w
}

// Publish delivers events in order. The state must be locked for writing.
func (h *Hub) Publish(events []segment.Event) {
	if len(events) == 0 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.catchUp()
	h.deliver(events)
}

func (h *Hub) deliver(events []segment.Event) {
	for i := range events {
		e := &events[i]
		for _, w := range h.watches[e.Partition] {
			w.push(e)
			if e.Removed {
				delete(w.partitions, e.Partition)
			}
		}
		if e.Removed {
			delete(h.watches, e.Partition)
		}
	}
}

// Join adds a partition to the watch and queues its current ends. If the partition does
// not exist or the caller may not read it, it queues its removal. The state must be
// locked for reading.
func (w *Watch) Join(st State, who access.Caller, p topic.Partition) {
	w.add(ends(st, who, p))
}

func ends(st State, who access.Caller, p topic.Partition) segment.Event {
	if d := st.AllowPartition(who, access.CallWatch, p); !d.Allowed {
		return segment.Event{Partition: p, Removed: true}
	}
	e, _ := st.Changed(p)
	return e
}

// Partitions returns the watched partitions in order.
func (w *Watch) Partitions() []topic.Partition {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	return slices.SortedFunc(maps.Keys(w.partitions), topic.Partition.Compare)
}

// Review removes the partitions that the caller may no longer read, with their queued
// events, and reports them as removed. The state must be locked for reading.
func (w *Watch) Review(st State, who access.Caller, partitions []topic.Partition) {
	for _, p := range partitions {
		if st.AllowPartition(who, access.CallWatch, p).Allowed || !w.Watches(p) {
			continue
		}
		w.Remove(p)
		w.add(segment.Event{Partition: p, Removed: true})
	}
}

// Wake holds a token when Take has events.
func (w *Watch) Wake() <-chan struct{} { return w.wake }

func (w *Watch) add(ends segment.Event) {
	h := w.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	h.catchUp()
	if w.ended != nil {
		return
	}
	w.push(&ends)
	if _, watched := w.partitions[ends.Partition]; watched || ends.Removed {
		return
	}
	w.partitions[ends.Partition] = struct{}{}
	h.watches[ends.Partition] = append(h.watches[ends.Partition], w)
}

// Watched returns how many partitions have a watch.
func (h *Hub) Watched() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.watches)
}

// Watches reports whether the watch contains a partition.
func (w *Watch) Watches(p topic.Partition) bool {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	_, ok := w.partitions[p]
	return ok
}

// Watching returns the number of partitions of the watch.
func (w *Watch) Watching() int {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	return len(w.partitions)
}

// Remove removes a partition and its queued events.
func (w *Watch) Remove(p topic.Partition) {
	h := w.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	w.unsubscribe(p)
	delete(w.resets, p)
	w.queue = slices.DeleteFunc(w.queue, func(e segment.Event) bool {
		if e.Partition != p {
			return false
		}
		w.size -= eventSize(&e)
		return true
	})
}

func (w *Watch) unsubscribe(p topic.Partition) {
	delete(w.partitions, p)
	if others := slices.DeleteFunc(w.hub.watches[p], func(o *Watch) bool { return o == w }); len(others) > 0 {
		w.hub.watches[p] = others
	} else {
		delete(w.hub.watches, p)
	}
}

// push queues an event. If the queue is full, it replaces the queue by one reset for each
// partition, with the current end. The reader then plans the records in between. So a watch
// holds at most limit locations and one event for each partition.
func (w *Watch) push(e *segment.Event) {
	if w.ended != nil {
		return
	}
	if w.size+eventSize(e) > w.limit {
		w.hub.overrun()
		for i := range w.queue {
			w.reset(&w.queue[i])
		}
		w.queue, w.size = nil, 0
		w.reset(e)
	} else {
		w.queue = append(w.queue, *e)
		w.size += eventSize(e)
	}
	w.signal()
}

// reset adds an event to the reset of its partition.
func (w *Watch) reset(e *segment.Event) {
	r := w.resets[e.Partition]
	w.resets[e.Partition] = segment.Event{
		Partition: e.Partition, Reset: !e.Removed, Removed: e.Removed,
		LogStart: max(r.LogStart, e.LogStart), HighWatermark: max(r.HighWatermark, e.HighWatermark), Undecided: e.Undecided,
	}
}

// Take returns queued events in order, with at most limit locations, or why the watch has
// ended.
func (w *Watch) Take(limit int) ([]segment.Event, error) {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	if len(w.resets) == 0 && len(w.queue) == 0 {
		return nil, w.ended
	}
	var out []segment.Event
	for _, r := range w.resets {
		out = append(out, r)
	}
	slices.SortFunc(out, func(a, b segment.Event) int { return a.Partition.Compare(b.Partition) })
	clear(w.resets)
	n, size := 0, 0
	for n < len(w.queue) && (n == 0 || size+eventSize(&w.queue[n]) <= limit) {
		size += eventSize(&w.queue[n])
		n++
	}
	out = append(out, w.queue[:n]...)
	w.size -= size
	switch {
	case n < len(w.queue):
		w.queue = w.queue[n:]
		w.signal()
	case cap(w.queue) <= keptQueue: // Publish holds up all commands, so it shouldn't have to allocate
		clear(w.queue)
		w.queue = w.queue[:0]
	default:
		w.queue = nil
	}
	return out, nil
}

// Close removes the watch from the hub.
func (w *Watch) Close() {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	for p := range w.partitions {
		w.unsubscribe(p)
	}
	delete(w.hub.all, w)
	w.ended = ErrClosed // its stream may still add partitions
}

func (w *Watch) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func eventSize(e *segment.Event) int { return 1 + len(e.Locations) }

// Lose ends all watches with ErrReplaced. The state must be locked for writing.
func (h *Hub) Lose() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for w := range h.all {
		w.ended = ErrReplaced
		w.signal()
	}
}
