package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// newCopiedBed has the mirror copy, with 10 of 100 records.
func newCopiedBed(t *testing.T, rules uint32) *mirrorBed {
	b := newMirrorBedWith(t, rules)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "a", "b")))
	b.equal(b.write("copy", 10, spanOf(0, 0, 10, 10)), 0)
	return b
}

func (b *mirrorBed) hasOlder(want mirrorpb.Older) {
	b.t.Helper()
	b.equal(b.MirrorStatus(access.Rights{Admin: true}, "copy", b.now).GetOlder(), want)
}

func (b *mirrorBed) widen(parts ...string) {
	c := b.refilter("copy", keeping("json", parts...), false)
	c.GetChange().GetAlter().HidesNothing = true
	b.ok(c)
}

func TestAMirrorKnowsOfRecordsFromBeforeANarrowerFilter(t *testing.T) {
	const none = mirrorpb.Older_OLDER_UNSPECIFIED
	b := newCopiedBed(t, base.PartnerRules)
	b.widen("a", "b", "c")
	b.hasOlder(none)
	b.ok(b.refilter("copy", keeping("json", "a"), false))
	b.hasOlder(mirrorpb.Older_OLDER_PRESENT)
	b.widen("a", "b")
	span := spanOf(10, 10, 20, 20)
	span.Version = 4
	b.equal(b.write("copy", 10, span), 0)
	b.trimTo("orders", 9)
	b.hasOlder(mirrorpb.Older_OLDER_PRESENT)
	b.trimTo("orders", 10)
	b.hasOlder(none)
	b.ok(b.refilter("copy", keeping("json", "a"), true))
	b.hasOlder(none)
}

func TestAMirrorThatWasAlteredUnderEarlierRulesMayHaveOlderRecords(t *testing.T) {
	b := newCopiedBed(t, base.PartnerRules-1)
	b.ok(b.refilter("copy", keeping("json", "a"), false))
	b.equal([]any{b.first("copy").GetPosition().GetOlderEnd(), b.MirrorOf(b.topic("copy").ID).GetKnowsOlder()}, "[0 false]")
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
	b.widen("a", "b")
	b.hasOlder(mirrorpb.Older_OLDER_POSSIBLE)
	b.ok(b.altering("copy", func(q *controlpb.AlterMirror) { q.HidesNothing, q.History = true, true }, "a", "b"))
	b.hasOlder(mirrorpb.Older_OLDER_UNSPECIFIED)
}

func TestDeletingAMirrorCanPurgeIt(t *testing.T) {
	for rules, want := range map[uint32]int{base.PartnerRules - 1: 1, base.PartnerRules: 0} {
		b, c := newCopiedBed(t, rules), mirrorDeletion("copy")
		c.GetChange().Purge = true
		b.ok(c)
		b.equal(b.deleted.byID.Len(), want)
	}
	b, c := newCopiedBed(t, Rules), mirrorDeletion("copy")
	c.Limited, c.Own, c.GetChange().Purge = true, []string{"default"}, true
	b.ok(c)
	b.equal(b.deleted.byID.Len(), 1) // only an owner of its own share may purge a topic
}
