package raft

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
)

// A restore looks for later changes only to report them, so no fault or size of what it reads may stop it.
const (
	laterTimeout   = 2 * time.Minute // for the journals, and again for the archive
	maxLaterEvents = 100_000         // from the archive
)

// eventsOfJournals returns the audit events at the ends of some incarnations. The archive lacks those of the last hour.
func (r *Restored) eventsOfJournals(ctx context.Context, first, last uint32) (events []*controlpb.AuditEvent) {
	ctx, cancel := context.WithTimeout(ctx, laterTimeout)
	defer cancel()
	for i := first; i <= last; i++ {
		end := &Restored{Identity: r.Identity, options: r.options, claim: r.claim}
		end.options.AcceptGap = true
		t, err := end.readJournal(ctx, i, i)
		if err != nil {
			r.Unread = append(r.Unread, fmt.Sprintf("the journal of incarnation %d is missing or can't be read: %v", i, err))
			continue
		}
		if t.Gap != nil {
			r.Unread = append(r.Unread, t.Gap.Error())
		}
		events = append(events, end.machine.state.AuditEvents(0, math.MaxUint64, false, math.MaxInt)...)
	}
	return events
}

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
		events = append(events, slices.DeleteFunc(found, func(e *controlpb.AuditEvent) bool { return e.GetKind() == control.AuditLogin })...)
		left.After = reached
	}
	return events
}
