package raft

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
)

// No fault or size of the audit's archive may stop a restore.
const (
	laterTimeout   = 2 * time.Minute
	maxLaterEvents = 100_000
)

// eventsOfArchive returns the archived changes that are later than the restored state.
func (r *Restored) eventsOfArchive(ctx context.Context) (events []*controlpb.AuditEvent) {
	ctx, cancel := context.WithTimeout(ctx, laterTimeout)
	defer cancel()
	a := archive.New(r.options.Store, r.options.Cluster)
	for left := (archive.Range{After: r.State.LastAuditEvent(), Before: math.MaxUint64}); left.After < left.Before-1; {
		found, reached, err := a.Read(ctx, left)
		if err == nil && len(events) >= maxLaterEvents {
			err = fmt.Errorf("a restore reads only %d changes", maxLaterEvents)
		}
		if err != nil {
			r.Unread = append(r.Unread, fmt.Sprintf("the audit after event %d: %v", left.After, err))
			break
		}
		events = append(events, slices.DeleteFunc(found, func(e *controlpb.AuditEvent) bool { return e.GetKind() == access.AuditLogin })...)
		left.After = reached
	}
	return events
}
