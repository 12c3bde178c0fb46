package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (b *mirrorBed) at(name string) topic.Partition { return topic.Partition{Topic: b.topic(name).ID} }

// copies places a row of the mirror's present version, which has the offsets from first to last.
func (b *mirrorBed) copies(name string, first, last, next int64) {
	b.t.Helper()
	span := spanOf(b.first(name).GetPosition().GetNext(), first, last, next)
	span.Version, span.Incarnation = b.MirrorOf(b.topic(name).ID).GetVersion(), b.Meta().Incarnation
	b.equal(b.write(name, uint32(last-first), span), 0)
}

// served returns what readers at some offsets get: records, a gap, the end, or an error code.
func (b *mirrorBed) served(name string, offsets ...topic.Offset) (got []string) {
	for _, offset := range offsets {
		switch plan := b.Plan(b.at(name), offset, 1); {
		case plan.Code != 0:
			got = append(got, fmt.Sprint(plan.Code))
		case len(plan.Locations) == 0:
			got = append(got, "nothing")
		case plan.Locations[0].Records == 0:
			got = append(got, "gap")
		default:
			got = append(got, "records")
		}
	}
	return got
}

func (b *mirrorBed) altering(name string, change func(*controlpb.AlterMirror), parts ...string) *controlpb.MirrorsCommand {
	c := b.refilter(name, keeping("json", parts...), false)
	change(c.GetChange().GetAlter())
	return c
}

func narrower(*controlpb.AlterMirror)      {}
func wider(q *controlpb.AlterMirror)       { q.HidesNothing, q.Widens = true, true }
func withHistory(q *controlpb.AlterMirror) { q.History = true }

func (b *mirrorBed) compaction(name, policy string) *controlpb.AlterTopicConfigCommand {
	return &controlpb.AlterTopicConfigCommand{Id: b.id(name), Config: map[string]string{"cleanup.policy": policy}}
}

func TestI17ANarrowerFilterErasesAndCopiesAgain(t *testing.T) {
	b := newCopiedBed(t, Rules)
	b.copies("copy", 10, 50, 60)
	r := b.ok(b.altering("copy", narrower, "a"))
	b.equal([]any{len(r.Events), r.Events[0].Removed}, "[1 true]")
	b.has("copy", "0 to 50, next 0, missed 0")
	b.equal(b.served("copy", 0, 49, 50), "[56 56 nothing]")
	objects, _ := b.Erasing(b.topic("copy").ID, unpaced)
	b.equal(objects, 2)
	b.equal(b.write("copy", 10, spanOf(0, 0, 10, 10)), mirroring.Stale)

	find := func(timestamp int64) string {
		found := b.FindOffset(segment.OffsetQuery{Partition: b.at("copy"), Timestamp: timestamp, ReadCommitted: true})
		return fmt.Sprint(found.Code, found.Offset)
	}
	b.equal([]string{find(segment.TimestampLatest), find(segment.TimestampEarliest), find(0), find(segment.TimestampMax)}, "[0 50 0 0 56 -1 56 -1]")

	b.copies("copy", 5, 20, 49)
	b.equal(b.served("copy", 0, 5, 20), "[gap records 56]")
	compareStates(t, "while it copies", b.State, restored(t, snapshotOf(t, b.State), testLimits()))
	gap := spanOf(49, 0, 0, 55)
	gap.Version = 2
	b.report("copy", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{Gap: gap})
	b.has("copy", "0 to 50, next 55, missed 0")
	b.equal(b.served("copy", 20, 49, 50), "[gap gap nothing]")
}

func TestAWiderFilterReachesOldRecordsOnlyWithConsent(t *testing.T) {
	b := newCopiedBed(t, Rules)
	b.ok(b.altering("copy", wider, "a", "b", "c"))
	b.has("copy", "0 to 10, next 10, missed 0")
	b.refused(b.altering("copy", narrower, "a", "c"), "--history")
	b.ok(b.altering("copy", withHistory, "a", "c"))
	b.has("copy", "0 to 10, next 0, missed 0")
	b.refused(b.altering("copy", wider, "a", "c", "d"), "--history") // the records that are still to come are old ones
	b.copies("copy", 0, 10, 10)
	b.refused(b.altering("copy", func(q *controlpb.AlterMirror) { q.Widens = true }, "a", "d"), "--history")

	b.ok(b.altering("copy", wider, "a", "c", "d"))
	b.copies("copy", 10, 20, 20)
	b.trimTo("orders", 10)
	b.ok(b.altering("copy", narrower, "d")) // the records from before the wider filter are gone
	b.has("copy", "10 to 20, next 10, missed 0")
}

func TestAFilterThatPassedNothingGetsASecondChance(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "a")))
	b.report("copy", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{Gap: spanOf(0, 0, 0, 100)})
	b.ok(b.altering("copy", wider, "a", "b"))
	b.has("copy", "0 to 0, next 0, missed 0")
}

func TestWhatWasTrimmedIsNeverCopiedAgain(t *testing.T) {
	b := newCopiedBed(t, Rules)
	b.copies("copy", 10, 20, 30)
	b.ok(b.refilter("copy", keeping("json", "a"), true))
	b.copies("copy", 40, 50, 50)
	b.ok(b.altering("copy", withHistory, "a"))
	b.has("copy", "20 to 50, next 30, missed 0")
	b.equal(b.trimTo("copy", 45).Code, 0)
	b.has("copy", "45 to 50, next 45, missed 0")
	b.trimTo("orders", 60)
	b.has("copy", "60 to 60, next 60, missed 10")
}

func TestMirrorsOfAMirrorHideWhatItHides(t *testing.T) {
	b := newCopiedBed(t, Rules)
	for _, name := range []string{"whole", "widened", "stopped", "deleted"} {
		b.ok(b.filtered(name, "copy", "more", map[string]*mirrorpb.Filter{"widened": keeping("json", "a")}[name]))
		b.copies(name, 0, 6, 6)
	}
	b.ok(b.altering("widened", wider, "a", "b"))
	b.copies("widened", 6, 10, 10)
	b.report("stopped", &mirrorpb.Progress{Stop: "test"})
	deleted := b.id("deleted")
	b.ok(mirrorDeletion("deleted"))

	b.refused(b.altering("copy", narrower, "b"), "--delete-records")
	b.ok(b.altering("copy", func(q *controlpb.AlterMirror) { q.DeleteRows = true }, "b"))
	b.ok(&controlpb.RestoreTopicCommand{Id: deleted, Name: "deleted"})
	b.has("whole", "0 to 6, next 0, missed 0")
	b.has("widened", "6 to 10, next 6, missed 0")
	b.has("stopped", "6 to 6, next 6, missed 0")
	b.has("deleted", "6 to 6, next 6, missed 0")
	b.equal(b.MirrorStatus(access.Rights{Admin: true}, "whole", b.now).GetDelay(), "its source is being copied again")

	span := spanOf(0, 0, 6, 6)
	span.Version = 2
	b.equal(b.write("whole", 6, span), mirroring.Stale) // its agent has read the old records
}

func TestAStopEndsTheWaitOfReaders(t *testing.T) {
	b := newCopiedBed(t, Rules)
	b.ok(b.altering("copy", narrower, "a"))
	b.copies("copy", 0, 4, 4)
	b.report("copy", &mirrorpb.Progress{Stop: "test"})
	b.has("copy", "0 to 10, next 4, missed 6")
	b.equal(b.served("copy", 0, 4), "[records gap]")
	b.refused(b.altering("copy", narrower, "b"), "--trim")
	b.ok(b.refilter("copy", keeping("json", "b"), true))
	b.equal(b.served("copy", 0), "[nothing]")
}

func TestCopyingAgainLooksLikeNoTruncation(t *testing.T) {
	b := newCopiedBed(t, Rules)
	restore := func() {
		b.BeginIncarnation(b.Meta().Incarnation+1, Origin{Whole: true}, func() []byte { return []byte("key") })
		b.logIn("export", controlpb.RoleProduce, controlpb.RoleMirror)
	}
	ends := func() (all []string) {
		for epoch := range b.Meta().Incarnation {
			found, end, _ := b.EndOfEpoch(b.at("copy"), epoch+1)
			all = append(all, fmt.Sprintf("%d:%d", found, end))
		}
		return all
	}
	restore()
	b.copies("copy", 10, 30, 30)
	b.ok(b.altering("copy", narrower, "a"))
	b.equal(ends(), "[1:10 2:30]")
	b.copies("copy", 0, 5, 5)
	restore()
	b.copies("copy", 5, 15, 15)
	b.equal(ends(), "[1:10 2:30 3:30]")
	b.ok(b.altering("copy", withHistory, "a"))
	b.copies("copy", 0, 40, 40)
	b.equal(ends(), "[1:10 2:30 3:40]")
}

func TestCompactionAtTheSourceCopiesFilteredMirrorsAgain(t *testing.T) {
	b := newCopiedBed(t, Rules)
	b.ok(b.creation("whole", "orders", "more"))
	b.ok(b.creation("second", "copy", "more"))
	b.copies("whole", 0, 10, 10)
	b.copies("second", 0, 10, 10)
	b.refused(b.compaction("orders", "compact"), "drops the key")
	b.ok(b.altering("copy", wider, "a", "b", "@key"))
	b.refused(b.compaction("orders", "compact"), "show more")
	b.ok(b.altering("copy", withHistory, "a", "b", "@key"))
	b.copies("copy", 0, 10, 10)
	b.copies("second", 0, 10, 10)
	b.ok(b.compaction("orders", "compact"))
	b.has("whole", "0 to 10, next 10, missed 0")
	for _, name := range []string{"copy", "second"} {
		b.has(name, "0 to 10, next 0, missed 0")
		b.equal([]any{b.topic(name).Config.Cleanup.Keyed(), b.MirrorOf(b.topic(name).ID).GetState()}, []any{true, following})
	}
}

func TestCompactionAtKafkaStopsOnlyAMirrorThatCannotFollow(t *testing.T) {
	for key, want := range map[string]mirrorpb.State{"@key": following, "b": stopped} {
		b := newMirrorBed(t)
		b.ok(b.filtered("copy", "carts", "acme", keeping("json", "a", key)))
		b.copies("copy", 0, 10, 10)
		b.report("copy", &mirrorpb.Progress{SourceConfig: map[string]string{"cleanup.policy": "compact"}})
		b.equal([]any{b.MirrorOf(b.topic("copy").ID).GetState(), b.first("copy").GetPosition().GetNext() == 0}, []any{want, want == following})
	}
}

func TestATableIsRebuiltUnlessItHasMoreThanItsSource(t *testing.T) {
	b := newCopiedBed(t, Rules)
	settings := &controlpb.TableSettings{Format: table.JSON, FreshnessMs: base.Minute, RetentionMs: -1}
	b.ok(inOneof(&controlpb.TablesCommand{Uuid: b.newID()}, &controlpb.ChangeTableRequest{Topic: "copy", Change: &controlpb.ChangeTableRequest_Create{Create: settings}}))
	fill := func() uint64 {
		b.copies("copy", 10, 20, 20)
		x := b.TableOf(b.topic("copy").ID)
		x.Commit, x.Partitions[0].Next = &controlpb.TableCommit{Pointer: "metadata/1.json", Rows: 10}, 20
		return x.GetNumber()
	}
	number := func() uint64 { return b.TableOf(b.topic("copy").ID).GetNumber() }
	first := fill()
	b.ok(b.altering("copy", narrower, "a"))
	b.equal(number() != first, true)

	second := fill()
	b.startsRaised(b.topic("orders").ID, []*controlpb.LogStart{{Offset: 10}}, byRetention, &Result{})
	b.ok(b.altering("copy", func(q *controlpb.AlterMirror) { wider(q); withHistory(q) }, "a", "b"))
	b.equal(number(), second)
	b.refused(b.altering("copy", narrower, "b"), "table copy would lose")
	b.ok(b.altering("copy", func(q *controlpb.AlterMirror) { q.DeleteRows = true }, "b"))
	b.equal(number() != second, true)
}

func TestOlderAgentsGetNoFilterOfTheNewRules(t *testing.T) {
	b := newCopiedBed(t, base.RecopyRules-1)
	b.ok(b.altering("copy", func(q *controlpb.AlterMirror) { q.HidesNothing = true }, "a", "b", "c"))
	b.refused(b.altering("copy", withHistory, "a"), "upgrade")
	older := b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{
		Agent: "old", Group: "export", Roles: []string{controlpb.RoleMirror}, FeatureLevel: filterLevel - 1,
	}}).Login.GetSession()
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
	b.equal(len(b.Assignments(older, unpaced)), 1)
	b.refused(b.altering("copy", narrower, "a"), "--history") // nobody knows whether 0.6 has widened it
	b.refused(b.altering("copy", withHistory, "a"), "too old")
	b.logIn("export", controlpb.RoleMirror)
	b.ok(b.altering("copy", withHistory, "a"))
	b.equal([]int{len(b.Assignments(older, unpaced)), len(b.Assignments(b.session, unpaced))}, "[0 1]")
}

func TestI16AMirrorWaitsUntilAnAgentHasFoundItsStart(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	c := b.creation("copy", "orders", "acme")
	c.GetChange().GetCreate().Start = 500
	b.ok(c)
	found := func(time, offset int64) {
		b.report("copy", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{FoundStart: &mirrorpb.FoundStart{Time: time, Offset: offset}})
	}
	found(400, 20)
	found(500, 101)
	b.equal(b.write("copy", 10, spanOf(0, 0, 10, 10)), mirroring.Stale)
	found(500, 30)
	found(500, 40)
	b.has("copy", "30 to 30, next 30, missed 0")
	b.copies("copy", 30, 80, 80)

	startAt := func(start int64) *controlpb.MirrorsCommand {
		return b.change(&controlpb.AlterMirror{Topic: "copy", Settings: exportSettings(), Start: start})
	}
	b.refused(startAt(499), "needs a new mirror")
	b.ok(startAt(600))
	b.equal(b.served("copy", 30), "[56]")
	found(600, 50)
	b.has("copy", "50 to 80, next 80, missed 0")
	b.equal(b.served("copy", 50), "[records]")
	b.ok(startAt(700))
	b.report("copy", &mirrorpb.Progress{Stop: "test"})
	b.has("copy", "80 to 80, next 80, missed 0")
}

func TestAMirrorThatStartsNowStoresTheTime(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	c := b.creation("copy", "orders", "acme")
	c.GetChange().GetCreate().Start = mirroring.StartNow
	b.ok(c)
	b.has("copy", "100 to 100, next 100, missed 0")
	b.write("orders", 50)
	b.now++
	b.ok(b.change(&controlpb.AlterMirror{Topic: "copy", Settings: exportSettings(), Start: mirroring.StartNow}))
	b.has("copy", "150 to 150, next 150, missed 0")
	b.equal(b.MirrorOf(b.topic("copy").ID).GetStart(), b.now)
}

func TestI16TheEndOfAMirrorThatLagsIsNoStart(t *testing.T) {
	b := newCopiedBed(t, Rules)
	for name, start := range map[string]int64{"dated": 500, "now": mirroring.StartNow} {
		c := b.creation(name, "copy", "more")
		c.GetChange().GetCreate().Start = start
		b.ok(c)
	}
	b.copies("copy", 10, 50, 50)
	for _, name := range []string{"dated", "now"} {
		for _, found := range []*mirrorpb.FoundStart{{Offset: 20, AtEnd: true}, {Offset: 40}} {
			b.equal(b.first(name).GetPosition().GetSeeksStart(), true)
			found.Time = b.MirrorOf(b.topic(name).ID).GetStart()
			b.report(name, &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{FoundStart: found})
		}
		b.has(name, "40 to 40, next 40, missed 0")
		b.equal(b.first(name).GetPosition().GetSeeksStart(), false)
	}
}

func TestLogCompactionWaitsWhileAMirrorCopiesAgain(t *testing.T) {
	b := newCopiedBed(t, Rules)
	waits := func(now int64) bool { return b.neededByMirrors(b.at("orders"), now) == 4 }
	b.ok(b.altering("copy", narrower, "a"))
	b.copies("copy", 0, 4, 4)
	b.equal([]bool{waits(b.now), waits(b.now + compactionWait)}, "[true false]")
	b.copies("copy", 4, 10, 10)
	b.equal(b.neededByMirrors(b.at("orders"), b.now) > 100, true)
}
