package control

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func keeping(format string, parts ...string) *mirrorpb.Filter {
	return &mirrorpb.Filter{Format: format, Keep: parts}
}

func (b *mirrorBed) filtered(name, source, share string, f *mirrorpb.Filter) *controlpb.MirrorsCommand {
	c := b.creation(name, source, share)
	c.GetChange().GetCreate().GetSettings().Filter = f
	return c
}

func (b *mirrorBed) refilter(name string, f *mirrorpb.Filter, trim bool) *controlpb.MirrorsCommand {
	x := exportSettings()
	x.Filter = f
	return b.change(&controlpb.AlterMirror{Topic: name, Settings: x, Trim: trim})
}

func TestAFilteredMirrorEndsAtItsLastRecord(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "id")))
	b.write("copy", 5, spanOf(0, 10, 20, 30))
	b.report("copy", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{Gap: spanOf(30, 0, 0, 100)})
	b.has("copy", "0 to 20, next 100, missed 0")
	at := topic.Partition{Topic: b.topic("copy").ID}
	_, end, _ := b.Ends(at)
	plan := b.Plan(at, 0, 1<<20)
	b.equal([]any{end, plan.LastStable, plan.Locations[len(plan.Locations)-1].End(), b.first("copy").GetLagMs()}, "[20 20 20 0]")
}

func TestTheAuditCountsWhatAlterTrims(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "id")))
	b.write("copy", 5, spanOf(0, 10, 20, 30))
	b.ok(b.refilter("copy", keeping("json", "total"), true))
	var trims []int64
	for _, e := range b.access.AuditEvents(0, math.MaxUint64, true, 10) {
		if strings.HasPrefix(e.GetDetail(), "trim topic copy") {
			trims = append(trims, e.GetRecords())
		}
	}
	b.equal(trims, "[20]")
}

func TestUnderEarlierRulesAFilteredMirrorStopsBeforeItIsCompacted(t *testing.T) {
	b := newMirrorBedWith(t, base.RecopyRules-1)
	compact := map[string]string{"cleanup.policy": "compact"}
	b.ok(b.creation("whole", "orders", "acme"))
	for _, c := range [][3]string{{"copy", "orders", "acme"}, {"earlier", "orders", "acme"}, {"carts", "carts", "acme"}, {"second", "whole", "more"}} {
		b.ok(b.filtered(c[0], c[1], c[2], keeping("json", "id")))
	}
	b.ok(b.refilter("earlier", nil, false))
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: compact})
	b.report("carts", &mirrorpb.Progress{SourceConfig: compact})
	for _, name := range []string{"copy", "earlier", "carts", "second"} {
		m := b.MirrorOf(b.topic(name).ID)
		b.equal([]any{name, m.GetState(), strings.Contains(m.GetReason(), "compaction on"), b.topic(name).Config.Cleanup.Keyed()}, []any{name, stopped, true, false})
	}
	b.ok(b.filtered("later", "orders", "acme", keeping("json", "@key")))
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{"cleanup.policy": "compact,delete"}})
	for _, name := range []string{"whole", "later"} {
		b.equal([]any{b.MirrorOf(b.topic(name).ID).GetState(), b.topic(name).Config.Cleanup.Keyed()}, []any{following, true})
	}
}

func TestI17ATrimErasesWhatAnEarlierFilterLetPass(t *testing.T) {
	for _, policy := range []string{"delete", "compact"} {
		b := newMirrorBed(t)
		b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{"cleanup.policy": policy}})
		b.write("orders", 100)
		b.ok(b.filtered("copy", "orders", "acme", keeping("json", "@key", "email")))
		b.ok(b.creation("second", "copy", "more"))
		for _, name := range []string{"copy", "second"} {
			b.equal(b.write(name, 5, spanOf(0, 10, 20, 20)), 0)
			create := &controlpb.ChangeTableRequest_Create{Create: &controlpb.TableSettings{Format: "raw", FreshnessMs: 60_000, RetentionMs: -1}}
			b.ok(&controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: &controlpb.ChangeTableRequest{Topic: name, Change: create}}, Uuid: b.newID()})
		}
		b.ok(b.refilter("copy", keeping("json", "@key"), true))
		b.ok(&controlpb.TickCommand{})
		for name, share := range map[string]string{"copy": "acme", "second": "more"} {
			b.has(name, "20 to 20, next 20, missed 0")
			b.equal([]int64{b.tables.of(b.topic(name).ID).GetPartitions()[0].GetDeleted(), b.Garbage(share).Objects}, "[20 1]")
		}
		b.equal(b.first("copy").GetPosition().GetSourceStart(), 0)
	}
}

func TestI17ARefusedRowOfAnEarlierFilterIsErased(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "id", "email")))
	b.ok(b.creation("other", "orders", "acme"))
	b.ok(b.refilter("copy", keeping("json", "id"), true))
	b.now += 1000

	commit, m := &controlpb.CommitRequest{Session: b.session, Share: "acme", Sequence: 1, Nonce: make([]byte, 12)}, &segment.Manifest{}
	for i, name := range []string{"copy", "other"} {
		m.Rows = append(m.Rows, segment.Row{
			Partition: topic.Partition{Topic: b.topic(name).ID}, Position: m.Size, Length: 100, Records: 5, Producer: segment.Producer{ID: segment.NoProducer},
		})
		m.Size, commit.Spans = m.Size+100, append(commit.Spans, spanOf(0, 0, 5, 5))
		commit.Spans[i].Row = uint32(i)
	}
	commit.Manifest = segment.AppendManifest(nil, m)
	answers := b.do(commit).Reply.Answers
	objects, _ := b.Erasing(b.topic("copy").ID, unpaced)
	b.equal([]any{answers[0].Verdict, answers[1].Verdict, objects}, []any{segment.Refused, segment.Placed, 1})
}

func TestI10TheFiltersOfEachOwnerHaveABudget(t *testing.T) {
	b := newMirrorBed(t)
	long := keeping("json", strings.Repeat("x", 16_000))
	b.refused(b.filtered("huge", "carts", "acme", keeping("json", strings.Repeat("x", mirroring.MaxFilterBytes))), "more than 16 KiB")
	for i := range maxOwnerFilterBytes / proto.Size(long) {
		b.ok(b.filtered(fmt.Sprint("copy-", i), "carts", "acme", long))
	}
	b.refused(b.filtered("last", "carts", "acme", long), "the filters of share acme in group export would have more than 2 MiB")
	b.ok(b.refilter("copy-0", long, false))
	b.ok(b.filtered("other", "carts", "more", long))
	b.ok(b.filtered("inside", "orders", "acme", keeping("json", "id")))
	b.ok(b.refilter("inside", long, false))
}

func TestUnderEarlierRulesTheFiltersOfAGroupShareOneBudget(t *testing.T) {
	b := newMirrorBedWith(t, 10)
	storyOfLongFilters(b)
	b.refused(b.filtered("last", "carts", "more", keeping("json", strings.Repeat("x", 16_000))), "the filters of group export would have more than 2 MiB")
}

// copySchemas gives a topic with the registry corp the outside ids 1 (Avro) and 2 (JSON) for values, and 3 for keys.
func (b *mirrorBed) copySchemas(name string) {
	for i, kind := range []string{schema.Avro, schema.JSON, schema.Avro} {
		s := &schemapb.Schema{Type: kind, Text: fmt.Sprint(i), Guid: fmt.Appendf(nil, "%016d", i)}
		b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id(name), Group: "export"}, &controlpb.AddSchema{
			Schemas: []*controlpb.StoredSchema{{Schema: s, Normal: s.GetGuid()}},
			Copy:    &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: int32(i + 1), Version: int32(i + 1), Key: i == 2},
		}))
	}
}

func (b *mirrorBed) useRegistry(name string) {
	b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id(name)}, &controlpb.AlterTopicSchemasRequest{Registry: new("corp"), RegistryGroup: "export"}))
}

// hasSchemas compares the outside ids of a topic's schemas, and of the versions of its subjects.
func (b *mirrorBed) hasSchemas(name, want string) {
	b.t.Helper()
	var entries, versions [4]string
	for _, e := range b.schemas.Of(b.topic(name).ID).GetSchemas() {
		entries[e.GetOutsideId()] = fmt.Sprint(e.GetOutsideId())
	}
	for _, key := range []bool{false, true} {
		got, err := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: schema.SubjectOf(name, key)})
		b.equal(err, nil)
		for _, v := range got.GetSubjects()[0].GetVersions() {
			versions[v.GetOutsideId()] = fmt.Sprint(v.GetOutsideId())
		}
	}
	b.equal([]string{name, strings.Join(entries[:], ""), strings.Join(versions[:], "")}, []string{name, want, want})
}

func TestAnOlderAgentsRowBringsAllSchemasThatItsRecordsCanName(t *testing.T) {
	for _, c := range []struct {
		filter *mirrorpb.Filter
		want   string
	}{
		{&mirrorpb.Filter{Where: []string{"@key=a"}}, "123"},
		{keeping("registry", "id"), "1"},
		{keeping("registry", "id", "@KEY"), "13"},
		{keeping("json", "@key"), "3"},
		{&mirrorpb.Filter{Format: "json", Hash: []string{"@key"}}, ""},
	} {
		b := newMirrorBedWith(t, base.RecopyRules-1) // later, such an agent gets no new filter
		b.write("orders", 100)
		b.ok(b.filtered("before", "orders", "acme", c.filter))
		b.ok(b.creation("second", "before", "more"))
		b.useRegistry("orders")
		b.copySchemas("orders")
		b.ok(b.filtered("after", "orders", "acme", c.filter))
		change := func(f *mirrorpb.Filter, trim bool, want string) {
			for _, name := range []string{"before", "after"} {
				b.ok(b.refilter(name, f, trim))
			}
			for _, name := range []string{"before", "second", "after"} {
				b.equal(b.copyNaming(name, nil), 0)
				b.hasSchemas(name, want)
			}
		}
		change(c.filter, false, c.want)
		change(nil, false, "123")
		change(c.filter, false, "123") // earlier records name them
		change(c.filter, true, c.want)
	}
}

func TestAMirrorSaysThatItsValuesArePlainJSON(t *testing.T) {
	b := newMirrorBed(t)
	b.useRegistry("orders")
	b.copySchemas("orders") // the latest for values is JSON
	b.ok(b.filtered("json", "orders", "acme", keeping("json", "id")))
	b.ok(b.filtered("untagged", "orders", "acme", keeping("registry", "id")))
	b.ok(b.filtered("tagged", "orders", "acme", &mirrorpb.Filter{Format: "registry", Where: []string{"id=1"}}))
	b.ok(b.creation("second", "json", "more"))
	for name, want := range map[string]string{"orders": "", "json": schema.JSON, "untagged": schema.JSON, "tagged": "", "second": schema.JSON} {
		page, _, err := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Topics(&controlpb.ListTopicSchemasRequest{Topic: name}, b.now)
		b.equal([]any{name, page[0].GetType(), err}, []any{name, want, nil})
	}
}

func TestUnderEarlierRulesAFirstFilterNeedsATrimIfCompactionHasOvertakenIt(t *testing.T) {
	b := newMirrorBedWith(t, base.RecopyRules-1)
	b.ok(b.creation("copy", "orders", "acme"))
	b.ok(b.creation("other", "orders", "acme"))
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{"cleanup.policy": "compact"}})
	hashed := &mirrorpb.Filter{Format: "json", Hash: []string{"@key"}}
	b.refused(b.refilter("copy", hashed, false), "compaction on")
	b.refused(b.refilter("copy", &mirrorpb.Filter{Where: []string{"@key=a"}}, false), "compaction on")
	b.ok(b.refilter("copy", nil, false))
	b.ok(b.refilter("copy", hashed, true))
	b.ok(b.refilter("copy", hashed, false))
	b.ok(b.refilter("other", keeping("json", "@key", "id"), false))
}

func TestARenamedMirrorGetsItsSchemasBeforeItIsPromoted(t *testing.T) {
	b := newMirrorBed(t)
	promotion := func(name string) proto.Message {
		return b.change(&controlpb.PromoteMirrors{Topics: []string{name}, Seen: seenAtKafka(&mirrorpb.SourcePartition{Stable: 10, End: 10})})
	}
	for _, name := range []string{"carts", "renamed"} {
		b.ok(b.creation(name, "carts", "acme"))
		b.useRegistry(name)
		b.equal(b.write(name, 10, spanOf(0, 0, 10, 10)), 0)
	}
	b.ok(promotion("carts"))
	b.refused(promotion("renamed"), "yet to get schema 7")
	b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id("renamed"), Group: "export"}, &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: 7, Missing: true}))
	b.ok(promotion("renamed"))
}
