package server

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/fair"
)

const (
	// auditStep is how many events a search takes from the state while it holds the lock.
	auditStep = 8192
	// auditSteps is how many steps one call makes before it tells the caller where to continue.
	auditSteps = 16
	// maxAuditKinds and maxAuditWord limit the conditions of a search.
	maxAuditKinds = 32
	maxAuditWord  = 256
)

// Audit finds the events that the caller may see, in memory and in the archive.
func (s *service) Audit(ctx context.Context, r *controlpb.AuditRequest) (*controlpb.AuditResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	if len(r.GetKinds()) > maxAuditKinds || len(r.GetContains()) > maxAuditWord {
		return nil, fmt.Errorf("%w: a search of the audit has at most %d kinds and %d bytes of text", errInvalid, maxAuditKinds, maxAuditWord)
	}
	// People with the same shares and groups search one after the other, so no partner keeps another one waiting.
	leave, err := t.auditSearches.Enter(fair.With(ctx, fmt.Sprint(rights.Own, rights.Member)), 1)
	if err != nil {
		return nil, err
	}
	defer leave()

	var sees func(*controlpb.AuditEvent) bool
	s.node.Peek(func(st *control.State) { sees = st.AuditSight(rights) })
	limit := access.MaxAuditAnswer
	if n := int(r.GetLimit()); n > 0 {
		limit = min(limit, n)
	}
	answer := &controlpb.AuditResponse{Searched: true}
	left := archive.Range{
		After: r.GetAfter(), Before: cmp.Or(r.GetBefore(), math.MaxUint64), Since: r.GetSince(), Until: r.GetUntil(), NewestFirst: r.GetNewestFirst(),
	}
	for step := 0; left.After < left.Before-1; step++ {
		// Older tools, which only admins could use for this, take an answer without events for the end.
		if step >= auditSteps && (r.GetResumable() || len(answer.GetEvents()) > 0 || !rights.Admin) {
			answer.More, answer.Reached = true, left.After
			if left.NewestFirst {
				answer.Reached = left.Before
			}
			break
		}
		events, err := s.nextAuditEvents(ctx, t, &left, len(r.GetKinds()) == 0 || slices.ContainsFunc(r.GetKinds(), access.IsArchived))
		if err != nil {
			return nil, err
		}
		for _, e := range events {
			if !sees(e) {
				continue
			}
			if e = rights.AuditEvent(e); e == nil || !access.AuditMatches(r, e) { // in this order, or a search would confirm hidden names
				continue
			}
			if len(answer.GetEvents()) == limit {
				answer.More, answer.Reached = true, answer.GetEvents()[limit-1].GetNumber()
				return answer, nil
			}
			answer.Events = append(answer.Events, withValidTexts(e))
		}
	}
	return answer, nil
}

// nextAuditEvents returns the next events of a range, in its order, and removes their numbers from the range. It reads the state
// before the archive, because events move from the one to the other.
func (s *service) nextAuditEvents(ctx context.Context, t *term, left *archive.Range, withArchive bool) (events []*controlpb.AuditEvent, err error) {
	s.node.Peek(func(st *control.State) { events = st.AuditEvents(left.After, left.Before, left.NewestFirst, auditStep) })
	step := *left
	if len(events) == auditStep && step.NewestFirst {
		step.After = events[0].GetNumber() - 1
	} else if len(events) == auditStep {
		step.Before = events[auditStep-1].GetNumber() + 1
	}
	if withArchive {
		archived, reached, err := t.archive.Read(ctx, step)
		if err != nil {
			return nil, err
		}
		if step.NewestFirst {
			step.After = reached - 1
		} else {
			step.Before = reached + 1
		}
		events = slices.DeleteFunc(archive.Merge(events, archived), func(e *controlpb.AuditEvent) bool {
			return e.GetNumber() <= step.After || e.GetNumber() >= step.Before
		})
	}
	if step.NewestFirst {
		slices.Reverse(events)
		left.Before = step.After + 1
	} else {
		left.After = step.Before - 1
	}
	return events, nil
}

// withValidTexts returns an event that gRPC can send. The state cuts long texts, even in the middle of a character.
func withValidTexts(e *controlpb.AuditEvent) *controlpb.AuditEvent {
	e = proto.CloneOf(e)
	for _, text := range []*string{&e.Identity, &e.Agent, &e.Topic, &e.Share, &e.Detail} {
		*text = strings.ToValidUTF8(*text, "")
	}
	return e
}
