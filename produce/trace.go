package produce

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/internal/obs/tracing"
)

// trace adds the steps of an answered batch through the agent to the traces of its records. fault is empty if the batch was stored.
func (r *Runner) trace(s *slot, offset int64, fault string) {
	if s.traced == nil {
		return
	}
	now := r.deps.Tracer.Now()
	// at converts a time since the runner's start to wall time. It counts back from now, because the clock may have been set meanwhile.
	at := func(d time.Duration) time.Time { return now.Add(d - now.Sub(r.start)) }
	b := &s.batch
	w := tracing.Work{
		Operation: "produce", Topic: s.topic, Partition: b.Partition.Index, ClientID: s.p.clientID, Error: fault, Start: at(b.receivedAt()), End: now,
		Steps: []tracing.Step{{Name: "buffer", Start: at(b.receivedAt())}},
	}
	if b.relayed {
		w.Steps = append(w.Steps, tracing.Step{Name: "relay", Start: at(b.arrived)})
	}
	if g := b.in; g != nil {
		w.Segment = g.id.String()
		w.Steps = append(w.Steps, tracing.Step{Name: "upload", Start: at(g.sealedAt)})
		if g.storedAt != 0 {
			w.Steps = append(w.Steps, tracing.Step{Name: "commit", Start: at(g.storedAt)})
		}
	}
	for i, end := len(w.Steps)-1, now; i >= 0; i-- {
		w.Steps[i].End, end = end, w.Steps[i].Start
	}
	for _, traced := range s.traced {
		if w.Offset = offset; offset >= 0 {
			w.Offset += int64(traced.Delta)
		}
		r.deps.Tracer.Add(traced, &w)
	}
}

// errorName returns the name of a Kafka error, or "" for code 0.
func errorName(code int16) string {
	if err := kerr.TypedErrorForCode(code); err != nil {
		return err.Message
	}
	return ""
}
