package server

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestRevocationIsArchivedAtOnce: the archive interval is an hour, which the test would never wait for.
func TestRevocationIsArchivedAtOnce(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	must(t, w.op.RevokeGroup(t.Context(), "prod"))
	s := w.node.service
	eventually.True(t, "the bucket has the revocation", func() bool {
		events, _, err := archive.New(s.store, s.node.Identity().Cluster).Read(t.Context(), archive.Range{Before: math.MaxUint64, NewestFirst: true})
		must(t, err)
		return slices.ContainsFunc(events, func(e *controlpb.AuditEvent) bool { return e.GetDetail() == "revoke group prod" })
	})
}

// archiving plays runArchive.
type archiving struct {
	*urgentEvents
	now     int64
	objects int
}

// look lets some time pass, adds events, and reports whether that causes an object.
func (a *archiving) look(after time.Duration, events ...*controlpb.AuditEvent) bool {
	a.now += after.Milliseconds()
	for i, e := range events {
		e.Number = a.seen + uint64(i) + 1
	}
	if a.note(events); !a.due(a.now) {
		return false
	}
	a.archived(a.seen, a.now)
	a.objects++
	return true
}

func trimBy(group string) *controlpb.AuditEvent {
	return &controlpb.AuditEvent{Kind: "topic", Group: group, Topic: "t", Detail: "trim topic t"}
}

func TestOnlyChangesThatTakeAwayAreUrgent(t *testing.T) {
	for e, want := range map[*controlpb.AuditEvent]bool{
		{Kind: access.AuditChange, Detail: "delete grant g"}:             true,
		{Kind: access.AuditChange, Topic: "t", Detail: "alter mirror t"}: true,
		{Kind: "topic", Topic: "t", Detail: "delete topic t"}:            true,
		{Kind: "topic", Topic: "t", Detail: "create topic t"}:            false,
		{Kind: access.AuditLogin, Group: "prod"}:                         false,
		{Kind: "denied", Group: "prod", Topic: "t", Detail: "delete it"}: false,
	} {
		if got := (&archiving{urgentEvents: newUrgentEvents(), now: 1}).look(0, e); got != want {
			t.Errorf("%v is urgent: %t", e, got)
		}
	}
}

func TestGroupsThatTrimAllDayCauseFewObjectsAndDelayNoRevocation(t *testing.T) {
	a := &archiving{urgentEvents: newUrgentEvents(), now: 1}
	const groups = 5
	for i := range 24 * 60 * 30 {
		a.look(2*time.Second, trimBy(fmt.Sprint("group", i%groups)))
	}
	if most := groups*int(causeLimit.burst) + 24; a.objects > most {
		t.Errorf("%d objects in a day, want at most %d", a.objects, most)
	}
	if !a.look(0, &controlpb.AuditEvent{Kind: access.AuditChange, Group: "group0", Detail: "revoke group group0"}) {
		t.Error("the revocation of such a group waits")
	}
	if !a.look(0, trimBy("another")) {
		t.Error("the trim of another group waits")
	}
}

func TestNewGroupsCauseAnObjectAMinute(t *testing.T) {
	a := &archiving{urgentEvents: newUrgentEvents(), now: 1}
	for i := range 2 * 60 * 30 {
		a.look(2*time.Second, trimBy(fmt.Sprint("group", i)))
	}
	if want := int(totalLimit.burst) + 2*60; a.objects > want || a.objects < want-2 {
		t.Errorf("%d objects in two hours, want about %d", a.objects, want)
	}
}
