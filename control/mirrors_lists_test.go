package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestI10TheListsOfEachOwnerHaveABudget(t *testing.T) {
	b := newMirrorBed(t)
	list := func(values int) *mirrorpb.Filter {
		return &mirrorpb.Filter{Where: []string{"@key in list x"}, Lists: []*mirrorpb.List{{Name: "x", Values: strings.Repeat("\n1", values)[1:]}}}
	}
	b.refused(b.filtered("huge", "carts", "acme", list(mirroring.MaxListValues+1)), "more than 100000 values")
	for i := range maxOwnerListValues / mirroring.MaxListValues {
		b.ok(b.filtered(fmt.Sprint("copy-", i), "carts", "acme", list(mirroring.MaxListValues)))
	}
	b.refused(b.filtered("last", "carts", "acme", list(1)), "the lists in the filters of share acme in group export")
	b.ok(b.refilter("copy-0", list(mirroring.MaxListValues), false))
	b.ok(b.filtered("other", "carts", "more", list(1)))
	b.equal(b.MirrorStatus(access.Rights{Admin: true}, "copy-0", b.now).GetMirror().GetSettings().GetFilter().GetLists()[0].GetValues(), "")

	b.report("copy-0", &mirrorpb.Progress{Stop: "it is over"})
	b.equal(b.MirrorOf(b.topic("copy-0").ID).GetSettings().GetFilter().GetLists()[0].GetValues(), "")
	b.ok(b.filtered("last", "carts", "acme", list(1)))
}

func TestAStoredStarBecomesAListOnceAndKeepsItsRecords(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", &mirrorpb.Filter{Format: "json", Keep: []string{"*"}, Hash: []string{"email"}}))
	span := spanOf(0, 10, 20, 30)
	span.Counts = &mirrorpb.Counts{Passed: 5, Seen: []int64{5, 0}, Since: []int64{0, 5}}
	b.write("copy", 5, span)
	lists := func(version uint32, keep, want string) {
		t.Helper()
		b.report("copy", &mirrorpb.Progress{Listed: &mirrorpb.Listed{Version: version, Keep: []string{keep}}})
		m := b.MirrorOf(b.topic("copy").ID)
		b.equal([]any{m.GetVersion(), m.GetSettings().GetFilter().GetKeep()}, want)
	}
	b.rules = base.ListRules - 1
	lists(1, "id", "[1 [*]]")
	b.rules = base.ListRules
	lists(2, "id", "[1 [*]]")
	lists(1, "id", "[1 [id]]")
	lists(1, "mail", "[1 [id]]")
	b.has("copy", "0 to 20, next 30, missed 0")
	counts := b.first("copy").GetPosition().GetCounts()
	b.equal([]any{counts.GetPassed(), counts.GetSince()}, "[5 []]")
}

func TestAMirrorNotesThatNothingHasReplacedItsStar(t *testing.T) {
	b := newMirrorBed(t)
	for name, keep := range map[string][]string{"bare": {"id"}, "listed": {"id", "c.city"}} {
		b.ok(b.filtered(name, "orders", "acme", &mirrorpb.Filter{Format: "json", Keep: []string{"id", "c.*"}, Hash: []string{"c.email"}}))
		b.report(name, &mirrorpb.Progress{Listed: &mirrorpb.Listed{Version: 1, Keep: keep}})
		b.equal(b.MirrorOf(b.topic(name).ID).GetListedNothing(), fmt.Sprint(name == "bare"))
	}
}
