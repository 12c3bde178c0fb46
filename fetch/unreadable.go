package fetch

import (
	"errors"
	"maps"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// reportEvery is how often the agent reports to the control plane that consumers of a partition are stuck. A report
	// stays valid for longer.
	reportEvery = 30 * time.Second
	// maxReported is the maximum number of partitions that it reports in that time.
	maxReported = 16
)

// readError says which location could not be read.
type readError struct {
	location segment.Location
	error
}

func (e *readError) Unwrap() error { return e.error }

// faultOf returns the fault of the object that an error proves. Denied access, an outage or an unknown refusal proves none.
func faultOf(err error) segment.Fault {
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return segment.Missing
	case errors.Is(err, objstore.ErrShort):
		return segment.Short
	case errors.Is(err, segment.ErrFormat):
		return segment.Damaged
	}
	return segment.NoFault
}

// unreadable handles an error that blocks a consumer. If the object is at fault, the next request asks again where the records are,
// because an operator may have skipped them.
func (h *Handler) unreadable(err error) {
	if failed := (*readError)(nil); errors.As(err, &failed) && faultOf(err) != segment.NoFault {
		h.mu.Lock()
		h.planner.gone(failed.location.Partition)
		h.mu.Unlock()
		h.report(err)
	}
}

// report notifies the control plane if an object caused the error.
func (h *Handler) report(err error) {
	reporter, ok := h.deps.Index.(Reporter)
	var failed *readError
	if !ok || !errors.As(err, &failed) || faultOf(err) == segment.NoFault {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	now, at := h.now(), failed.location.Partition
	maps.DeleteFunc(h.reported, func(_ topic.Partition, when time.Duration) bool { return now-when >= reportEvery })
	if _, recent := h.reported[at]; recent || len(h.reported) >= maxReported || h.closed {
		return
	}
	if h.reported == nil {
		h.reported = map[topic.Partition]time.Duration{}
	}
	h.reported[at] = now
	h.asks.Add(1)
	h.sched.Go(func() {
		defer h.asks.Done()
		ctx, cancel := h.sched.Timeout(h.ctx, h.cfg.PlanTimeout)
		defer cancel()
		if lost := reporter.ReportUnreadable(ctx, failed.location, faultOf(err)); lost != nil && h.ctx.Err() == nil {
			h.rate.Warn("report", "cannot report unreadable records to the control plane", "error", lost)
		}
	})
}
