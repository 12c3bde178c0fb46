package fetch

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const (
	followBackoff    = 100 * time.Millisecond // before the second attempt to open a stream
	followBackoffMax = 3 * time.Second
)

// errRestarted means that this agent ended the stream, because a new incarnation has begun or its access has ended.
var errRestarted = errors.New("watch stream restarted")

// Run follows the watch until ctx ends, and opens a new stream when one breaks. Without a stream, each fetch at the end of
// a partition asks the control plane for the end.
func (h *Handler) Run(ctx context.Context) error {
	h.sched.Go(func() { h.sweep(ctx) })
	backoff := followBackoff
	for {
		began := h.now()
		err := h.follow(ctx)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the stream ended because ctx did
		}
		h.metrics.watchRestart.Inc()
		if h.now()-began > followBackoffMax || errors.Is(err, errRestarted) {
			backoff = followBackoff
		}
		h.rate.Warn("watch", "watch stream ended, opening another", "error", err)
		if !sched.Sleep(ctx, h.sched, sched.Jitter(h.sched, backoff)) {
			return nil
		}
		backoff = min(2*backoff, followBackoffMax)
	}
}

// sweep regularly stops watching partitions that nobody fetches.
func (h *Handler) sweep(ctx context.Context) {
	for sched.Sleep(ctx, h.sched, max(h.cfg.WatchIdle/4, time.Second)) {
		h.mu.Lock()
		h.planner.idle(h.now())
		h.ask()
		h.mu.Unlock()
	}
}

// follow runs one stream until it breaks.
func (h *Handler) follow(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w, err := h.deps.Index.Watch(ctx)
	if err != nil {
		return err
	}
	h.mu.Lock()
	generation := h.generation
	h.planner.watchStarted()
	sched.Signal(h.changed)
	h.mu.Unlock()
	updated := make(chan struct{})
	h.sched.Go(func() {
		defer close(updated)
		h.updateWatch(ctx, cancel, w)
	})
	err = h.receive(w, generation)
	cancel(err)
	h.take(updated)
	h.mu.Lock()
	h.planner.watchEnded()
	h.mu.Unlock()
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

// receive applies the events of a stream until it breaks or a new incarnation has begun.
func (h *Handler) receive(w Watch, generation uint64) error {
	for {
		events, err := w.Recv()
		if err != nil {
			return err
		}
		if !h.applyEvents(events, generation) {
			return errRestarted
		}
	}
}

// applyEvents reports false if the stream belongs to an earlier generation.
func (h *Handler) applyEvents(events []segment.Event, generation uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.checkIncarnation()
	if h.generation != generation {
		return false
	}
	now := h.now()
	h.reader.Expect(h.planner.awaited(now, events))
	for i := range events {
		h.planner.event(now, &events[i])
	}
	return true
}

// updateWatch tells the stream which partitions to watch, whenever these change.
func (h *Handler) updateWatch(ctx context.Context, cancel context.CancelCauseFunc, w Watch) {
	for {
		switch h.sched.Wait(ctx, sched.Never, h.changed, h.restarts) {
		case 0:
		case 1:
			cancel(errRestarted)
			return
		default:
			return
		}
		h.mu.Lock()
		remove, add := h.planner.changes()
		h.mu.Unlock()
		var err error
		if len(remove) > 0 {
			err = w.Remove(remove)
		}
		if len(add) > 0 && err == nil {
			err = w.Add(add)
		}
		if err != nil {
			cancel(err)
			return
		}
	}
}
