package control

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (b *mirrorBed) setBudgets(budgets *controlpb.Budgets) {
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{
		PutGroup: &controlpb.AgentGroup{Name: "export", Budgets: budgets},
	}}})
}

// copyNaming copies the next record of a mirror, which names the schemas in a list. Without a list, the agent is too old to note them.
func (b *mirrorBed) copyNaming(name string, list *schemapb.Noted) int16 {
	t, at := b.topic(name), b.first(name).GetPosition().GetNext()
	span := spanOf(at, at, at+1, at+1)
	span.Version = b.MirrorOf(t.ID).GetVersion()
	row := segment.Row{Partition: topic.Partition{Topic: t.ID}, Length: 100, Records: 1, Producer: segment.Producer{ID: segment.NoProducer}}
	commit := &controlpb.CommitRequest{
		Session: b.session, Share: t.Share, Sequence: b.last[t.Share] + 1, After: b.last[t.Share], Acked: b.last[t.Share], Nonce: make([]byte, 12),
		Spans: []*mirrorpb.Span{span}, Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}),
	}
	if list != nil {
		span.Counts, list.Rows, commit.Schemas = &mirrorpb.Counts{Passed: 1}, []uint32{0}, []*schemapb.Noted{list}
	}
	reply := b.do(commit).Reply
	b.last[t.Share] = reply.Last
	return reply.Answers[0].Code
}

func naming(ids ...uint32) *schemapb.Noted { return &schemapb.Noted{Ids: ids} }

func TestI10TheReservesOfMirrorsEndAtTwiceTheBudget(t *testing.T) {
	for _, budgets := range []*controlpb.Budgets{{IndexEntries: new(int64(16))}, {Segments: new(int64(16))}} {
		b := newMirrorBed(t)
		b.setBudgets(budgets)
		var placed []int
		for i := range 11 {
			name := fmt.Sprint("share-", i)
			b.ok(&controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name}})
			b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{
				PutGrant: &controlpb.Grant{Name: name, Group: "export", Share: name, Access: controlpb.RoleProduce},
			}}})
			b.ok(b.creation(name, "carts", name))
			for placed = append(placed, 0); placed[i] < 100 && b.copyNaming(name, nil) == 0; {
				placed[i]++
			}
			b.equal(b.write("orders", 1), kafka.NotEnoughReplicas) // clients have no reserve
		}
		b.equal(placed, "[16 2 2 2 2 2 2 2 2 0 0]")
	}
}

func TestASharePaysForTheSchemasThatTheGroupCannotAfford(t *testing.T) {
	b := newMirrorBed(t)
	b.useRegistry("orders")
	b.copySchemas("orders")
	b.setBudgets(&controlpb.Budgets{SchemaBytes: new(int64(1))})
	before := b.budgets.used("export", schemaBudget)
	b.ok(b.creation("inside", "orders", "acme"))
	b.ok(b.creation("carts", "carts", "more"))
	b.useRegistry("carts")
	b.copySchemas("carts")
	for name, share := range map[string]string{"inside": "default", "carts": "more"} {
		b.hasSchemas(name, "123")
		b.equal(b.budgets.pools[share].of[schemaBudget] > 0, true)
	}
	b.equal(b.budgets.used("export", schemaBudget), before)
}

func TestI19AFilteredMirrorGetsOnlyTheSchemasThatItsRecordsName(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.useRegistry("orders")
	some := &mirrorpb.Filter{Where: []string{"@key=a"}}
	b.ok(b.filtered("copy", "orders", "acme", some))
	b.ok(b.creation("second", "copy", "more"))
	b.copySchemas("orders")
	has := func(want string) {
		t.Helper()
		b.hasSchemas("copy", want)
		b.equal(b.copyNaming("second", nil), 0)
		b.hasSchemas("second", want)
	}
	awaits := func(name string) bool {
		page, _, _ := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Topics(&controlpb.ListTopicSchemasRequest{Topic: name}, b.now)
		return page[0].GetAwaitsSchema()
	}
	b.equal([]bool{awaits("orders"), awaits("copy"), awaits("second")}, "[false true true]")
	b.equal(b.copyNaming("copy", naming(3, 99)), 0) // one is for keys, and the source lacks the other
	has("")
	b.equal(b.copyNaming("copy", naming(2)), 0)
	has("2")
	b.equal(awaits("copy"), false)
	b.equal(b.copyNaming("copy", &schemapb.Noted{Key: true, Guids: [][]byte{fmt.Appendf(nil, "%016d", 2)}}), 0)
	has("23")

	b.ok(b.refilter("copy", some, true))
	b.hasSchemas("copy", "")
	b.hasSchemas("second", "")
	full := naming()
	for id := range uint32(schema.MaxOfRow) {
		full.Ids = append(full.Ids, 1000+id)
	}
	b.equal(b.copyNaming("copy", full), 0)
	has("12")
}

func TestI19AFilteredMirrorGetsASchemaThatArrivesAfterItsRecord(t *testing.T) {
	b := newMirrorBed(t)
	b.useRegistry("orders")
	b.write("orders", 100) // names the id 7
	b.ok(b.filtered("carts", "carts", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	b.useRegistry("carts")
	for _, name := range []string{"copy", "other"} {
		b.ok(b.filtered(name, "orders", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	}
	b.equal([]int16{b.copyNaming("copy", naming(7)), b.copyNaming("other", naming()), b.copyNaming("carts", naming(7))}, "[0 0 0]")
	for _, name := range []string{"orders", "carts"} {
		b.copySchemas(name) // no record names these
		s := &schemapb.Schema{Type: schema.Avro, Text: "7", Guid: fmt.Appendf(nil, "%016d", 7)}
		b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id(name), Group: "export"}, &controlpb.AddSchema{
			Schemas: []*controlpb.StoredSchema{{Schema: s, Normal: s.GetGuid()}}, Copy: &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: 7},
		}))
	}
	for name, want := range map[string]int{"copy": 1, "other": 0, "carts": 1} {
		x := b.schemas.Of(b.topic(name).ID)
		b.equal([]any{name, len(x.GetSchemas()), len(x.GetWanted())}, []any{name, want, 0})
	}
}

func TestTheAuditHasTheWholeFilter(t *testing.T) {
	b := newMirrorBed(t)
	name := strings.Repeat("m", 249)
	b.ok(b.creation(name, "orders", "acme"))
	backup, f := restored(t, snapshotOf(t, b.State), testLimits()), keeping("json", strings.Repeat("ä", 2000))
	for i := range 1000 {
		f.Keep = append(f.Keep, fmt.Sprint("field", i))
	}
	b.ok(b.refilter(name, f, false))
	events, want := b.AuditEvents(backup.LastAuditEvent(), math.MaxUint64, false, math.MaxInt), describeSettings(b.MirrorOf(b.topic(name).ID).GetSettings())
	for _, about := range []string{name, "orders"} {
		whole, number := "", regexp.MustCompile(`\(part 1 of \d+\)$|^part \d+ of \d+: `)
		for _, e := range events {
			if e.GetTopic() == about {
				whole += number.ReplaceAllString(e.GetDetail(), "")
			}
		}
		b.equal(strings.HasSuffix(whole, "alter mirror "+name+": "+want), true)
		for _, field := range f.GetKeep()[1:] {
			found, _ := b.Audit(&controlpb.AuditRequest{Topic: about, Contains: `"` + field + `"`, After: backup.LastAuditEvent()})
			b.equal(len(found), 1)
		}
	}
	b.equal(slices.ContainsFunc(events, func(e *controlpb.AuditEvent) bool { return len(e.GetDetail()) > 1020 }), false)
	undone := backup.Undoes(events)
	b.equal([]any{len(undone), strings.Contains(undone[0].Change, "(part 1 of ")}, "[1 true]")
}

func TestI16AMirrorCanStartLater(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.trimTo("orders", 10)
	starting := func(name, source string, starts ...int64) *controlpb.MirrorsCommand {
		c := b.creation(name, source, "acme")
		q := c.GetChange().GetCreate()
		if q.Starts = starts; source == "carts" {
			q.Seen = seenAtKafka(&mirrorpb.SourcePartition{Start: 10, Stable: 90, End: 100})
		}
		return c
	}
	for _, source := range []string{"orders", "carts"} {
		b.refused(starting("x", source, 101), "ends at offset 100")
		b.refused(starting("x", source, -1), "can't start at -1")
		b.refused(starting("x", source, 50, 50), "has 1 partitions")
		for start, want := range map[int64]int64{5: 10, 42: 42, 100: 100} {
			name := fmt.Sprint(source, start)
			b.ok(starting(name, source, start))
			b.has(name, fmt.Sprintf("%d to %[1]d, next %[1]d, missed 0", want))
		}
		b.equal(b.write(source+"42", 10, spanOf(40, 40, 50, 50)) != 0, true)
		b.equal(b.write(source+"42", 8, spanOf(42, 42, 50, 50)), 0)
	}
	b.trimTo("orders", 30)
	b.has("orders42", "42 to 50, next 50, missed 0")
	found, _ := b.Audit(&controlpb.AuditRequest{Topic: "orders42", Contains: "starting after the first 32 offsets"})
	b.equal(len(found), 1)
}

func TestAnOlderSchemaThatAFilteredMirrorGetsLateIsNoBreak(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	add := func(name string, id uint32) {
		s := &schemapb.Schema{Type: schema.Avro, Text: fmt.Sprint(id), Guid: fmt.Appendf(nil, "%016d", id)}
		b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id(name), Group: "export"}, &controlpb.AddSchema{
			Schemas: []*controlpb.StoredSchema{{Schema: s, Normal: s.GetGuid()}}, Copy: &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: int32(id)},
		}))
	}
	b.useRegistry("orders")
	for id := range uint32(3) {
		add("orders", id+1)
	}
	b.ok(b.filtered("copy", "orders", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	b.ok(b.creation("second", "copy", "more"))
	b.ok(b.filtered("carts", "carts", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	b.useRegistry("carts")
	for _, id := range []uint32{2, 1, 3} {
		b.equal([]int16{b.copyNaming("copy", naming(id)), b.copyNaming("second", nil), b.copyNaming("carts", naming(id))}, "[0 0 0]")
		add("carts", id)
	}
	for _, name := range []string{"copy", "second", "carts"} {
		var got []any
		for _, e := range b.schemas.Of(b.topic(name).ID).GetSchemas() {
			got = append(got, e.GetOutsideId(), e.GetCompared() && e.GetUsed())
		}
		b.equal([]any{name, got}, []any{name, "[1 true 2 true 3 false]"})
	}
}

func TestAStartAndAnEnvelopeWaitForAllControlNodes(t *testing.T) {
	b := newMirrorBedWith(t, 13)
	f, later := keeping("json", "id"), b.creation("later", "orders", "acme")
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "id")))
	f.Envelope, later.GetChange().GetCreate().Starts = "debezium", []int64{0}
	for _, c := range []*controlpb.MirrorsCommand{later, b.filtered("other", "orders", "acme", f), b.refilter("copy", f, false)} {
		b.refused(c, "upgrade them first")
	}
}
