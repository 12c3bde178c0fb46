// Package hub delivers applied changes to watches. It forwards to control/internal/hub, which states the guarantees.
package hub

import (
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/internal/hub"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ErrClosed ends a watch whose stream has ended. ErrReplaced ends all watches when a snapshot has replaced the state.
var (
	ErrClosed   = hub.ErrClosed
	ErrReplaced = hub.ErrReplaced
)

// Hub delivers events to the watches of their partitions.
type Hub hub.Hub

// Watch is the event queue of one stream.
type Watch hub.Watch

// New returns a hub without watches. overrun is called each time a watch's queue is full.
func New(overrun func()) *Hub { return (*Hub)(hub.New(overrun)) }

// Open returns a watch without partitions. Its queue holds limit events and locations.
func (h *Hub) Open(limit int) *Watch { return (*Watch)((*hub.Hub)(h).Open(limit)) }

// Publish delivers events in order. The state must be locked for writing.
func (h *Hub) Publish(events []segment.Event) { (*hub.Hub)(h).Publish(events) }

// Watched returns how many partitions have a watch.
func (h *Hub) Watched() int { return (*hub.Hub)(h).Watched() }

// Lose ends all watches with ErrReplaced. The state must be locked for writing.
func (h *Hub) Lose() { (*hub.Hub)(h).Lose() }

// PublishLater is Publish, but may leave the work to another goroutine, so that the next command needn't wait. events must not change
// afterwards. Watches get the same events in the same order.
func (h *Hub) PublishLater(events []segment.Event) { (*hub.Hub)(h).PublishLater(events) }

// Join adds a partition to the watch and queues its current ends. If the partition does
// not exist or the caller may not read it, it queues its removal. The state must be
// locked for reading.
func (w *Watch) Join(st *control.State, who control.Caller, p topic.Partition) {
	(*hub.Watch)(w).Join(st, who, p)
}

// Partitions returns the watched partitions in order.
func (w *Watch) Partitions() []topic.Partition { return (*hub.Watch)(w).Partitions() }

// Review removes the partitions that the caller may no longer read, with their queued
// events, and reports them as removed. The state must be locked for reading.
func (w *Watch) Review(st *control.State, who control.Caller, partitions []topic.Partition) {
	(*hub.Watch)(w).Review(st, who, partitions)
}

// Wake holds a token when Take has events.
func (w *Watch) Wake() <-chan struct{} { return (*hub.Watch)(w).Wake() }

// Watches reports whether the watch contains a partition.
func (w *Watch) Watches(p topic.Partition) bool { return (*hub.Watch)(w).Watches(p) }

// Watching returns the number of partitions of the watch.
func (w *Watch) Watching() int { return (*hub.Watch)(w).Watching() }

// Remove removes a partition and its queued events.
func (w *Watch) Remove(p topic.Partition) { (*hub.Watch)(w).Remove(p) }

// Take returns queued events in order, with at most limit locations, or why the watch has
// ended.
func (w *Watch) Take(limit int) ([]segment.Event, error) { return (*hub.Watch)(w).Take(limit) }

// Close removes the watch from the hub.
func (w *Watch) Close() { (*hub.Watch)(w).Close() }
