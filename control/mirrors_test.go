package control

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrorBed has the topic orders in the share default, and an agent of the group export, which may use that share, acme and more.
type mirrorBed struct {
	*State
	t       *testing.T
	now     int64
	ids     int
	session uint64
	last    map[string]uint64
	log     []*controlpb.Command
}

func newMirrorBed(t *testing.T) *mirrorBed { return newMirrorBedWith(t, Rules) }

func newMirrorBedWith(t *testing.T, rules uint32) *mirrorBed {
	b := &mirrorBed{State: NewState(testLimits()), t: t, now: 1_000_000}
	b.ok(&controlpb.ElectCommand{Term: 1, Rules: rules})
	for _, share := range []string{"default", "acme", "more"} {
		b.ok(&controlpb.CreateShareCommand{Share: &controlpb.Share{Name: share}})
		for _, access := range []string{controlpb.RoleProduce, controlpb.RoleFetch} {
			b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{
				PutGrant: &controlpb.Grant{Name: share + "-" + access, Group: "export", Share: share, Access: access},
			}}})
		}
	}
	b.ok(&controlpb.CreateTopicCommand{Name: "orders", Id: b.newID(), Share: "default", Partitions: 1})
	b.logIn("export", controlpb.RoleProduce, controlpb.RoleMirror)
	t.Cleanup(func() { compareStates(t, "at the end", b.State, restored(t, snapshotOf(t, b.State), b.limits)) })
	return b
}

// inOneof sets the field of a message that has the type of a value.
func inOneof[M proto.Message](m M, value proto.Message) M {
	fields := m.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if fields.Get(i).Message() == value.ProtoReflect().Descriptor() {
			m.ProtoReflect().Set(fields.Get(i), protoreflect.ValueOf(value.ProtoReflect()))
		}
	}
	return m
}

func (b *mirrorBed) do(op proto.Message) Result {
	c := inOneof(&controlpb.Command{Time: b.now}, op)
	b.log = append(b.log, proto.CloneOf(c))
	return b.Apply(c)
}

func (b *mirrorBed) ok(op proto.Message) Result {
	b.t.Helper()
	r := b.do(op)
	if r.Code != 0 {
		b.t.Fatalf("%v: %d %s", op, r.Code, r.Reason)
	}
	return r
}

func (b *mirrorBed) refused(op proto.Message, words string) {
	b.t.Helper()
	if r := b.do(op); r.Code == 0 || !strings.Contains(r.Reason, words) {
		b.t.Errorf("got %d %q, want %q", r.Code, r.Reason, words)
	}
}

func (b *mirrorBed) equal(got, want any) {
	b.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		b.t.Errorf("got %v, want %v", got, want)
	}
}

func (b *mirrorBed) newID() []byte { b.ids++; return fmt.Appendf(nil, "%016d", b.ids) }

func (b *mirrorBed) topic(name string) *topic.Topic { t, _ := b.TopicByName(name); return &t }

func (b *mirrorBed) id(name string) []byte { return b.topic(name).ID[:] }

func (b *mirrorBed) logIn(group string, roles ...string) {
	r := b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{Agent: "a", Group: group, Roles: roles, FeatureLevel: FeatureLevel}})
	b.session, b.last = r.Login.GetSession(), map[string]uint64{}
}

func (b *mirrorBed) change(change proto.Message) *controlpb.MirrorsCommand {
	return &controlpb.MirrorsCommand{Change: inOneof(&controlpb.ChangeMirrorRequest{}, change), NewId: b.newID()}
}

func mirrorDeletion(name string) *controlpb.MirrorsCommand {
	return &controlpb.MirrorsCommand{Change: &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Delete{Delete: name}}}
}

func exportSettings() *mirrorpb.Settings {
	return &mirrorpb.Settings{Group: "export", FreshnessMs: 1000}
}

func seenAtKafka(p *mirrorpb.SourcePartition) *mirrorpb.Answer {
	return &mirrorpb.Answer{ClusterId: "kafka", Topics: []*mirrorpb.SourceTopic{{Name: "carts", Id: []byte("1"), Partitions: []*mirrorpb.SourcePartition{p}}}}
}

// creation creates a mirror. The source carts is at Kafka.
func (b *mirrorBed) creation(name, source, share string) *controlpb.MirrorsCommand {
	q := &controlpb.CreateMirror{Topic: name, Source: source, Share: share, Settings: exportSettings()}
	if source == "carts" {
		q.Kafka, q.Seen = "prod", seenAtKafka(&mirrorpb.SourcePartition{})
	}
	return b.change(q)
}

func spanOf(from, base, last, next int64) *mirrorpb.Span {
	return &mirrorpb.Span{From: from, Base: base, Offsets: uint32(last - base), Next: next, FromEpoch: -1, Epoch: -1, Version: 1, Incarnation: 1}
}

// write commits a row to partition 0, and returns its code, or -1 if the commit is malformed.
func (b *mirrorBed) write(name string, records uint32, spans ...*mirrorpb.Span) int16 {
	t := b.topic(name)
	row := segment.Row{Partition: topic.Partition{Topic: t.ID}, Length: 100, Records: records, Producer: segment.Producer{ID: segment.NoProducer}}
	reply := b.do(&controlpb.CommitRequest{
		Session: b.session, Share: t.Share, Sequence: b.last[t.Share] + 1, After: b.last[t.Share], Acked: b.last[t.Share], Nonce: make([]byte, 12), Spans: spans,
		Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}), Schemas: []*schemapb.Noted{{Rows: []uint32{0}, Ids: []uint32{7}}},
	}).Reply
	if b.last[t.Share] = reply.Last; reply.Outcome != segment.Answered {
		return -1
	}
	return reply.Answers[0].Code
}

func (b *mirrorBed) report(name string, p *mirrorpb.Progress, partitions ...*mirrorpb.PartitionProgress) {
	b.t.Helper()
	p.TopicId, p.Partitions = b.id(name), partitions
	b.ok(&controlpb.MirrorsCommand{Session: b.session, Progress: []*mirrorpb.Progress{p}})
}

func (b *mirrorBed) trimTo(name string, offset int64) Result {
	return b.do(&controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: b.id(name)}, Offset: offset})
}

func (b *mirrorBed) first(name string) *mirrorpb.PartitionStatus {
	return b.MirrorStatus(access.Rights{Admin: true}, name, b.now).GetPartitions()[0]
}

func (b *mirrorBed) has(name, want string) {
	b.t.Helper()
	p := b.first(name)
	b.equal(fmt.Sprintf("%d to %d, next %d, missed %d", p.GetStart(), p.GetEnd(), p.GetPosition().GetNext(), p.GetPosition().GetMissed()), want)
}

func TestI16OnlyARowThatContinuesIsPlaced(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.creation("copy", "orders", "acme"))
	for _, c := range []struct {
		spoil func(*mirrorpb.Span)
		want  int16
	}{
		{func(s *mirrorpb.Span) { s.From++ }, mirroring.Stale},
		{func(s *mirrorpb.Span) { s.FromEpoch++ }, mirroring.Stale},
		{func(s *mirrorpb.Span) { s.Version++ }, mirroring.Stale},
		{func(s *mirrorpb.Span) { s.Incarnation++ }, mirroring.Stale},
		{func(s *mirrorpb.Span) { s.Next = 101 }, mirroring.Stale},
		{func(s *mirrorpb.Span) { s.Next = 19 }, -1},
		{func(s *mirrorpb.Span) { s.Offsets = 4 }, -1},
		{func(s *mirrorpb.Span) { s.Base = -1 }, -1},
		{func(s *mirrorpb.Span) { s.Row = 1 }, -1},
		{func(*mirrorpb.Span) {}, 0},
		{func(*mirrorpb.Span) {}, mirroring.Stale},
	} {
		span := spanOf(0, 10, 20, 30)
		c.spoil(span)
		if got := b.write("copy", 5, span); got != c.want {
			t.Errorf("%v: got %d, want %d", span, got, c.want)
		}
	}
	b.has("copy", "0 to 30, next 30, missed 0")
	b.equal(b.budgets.used("export", entriesBudget), 4)

	next := spanOf(30, 30, 31, 31)
	b.equal([]int16{b.write("copy", 1), b.write("orders", 1, next)}, "[29 29]")
	b.logIn("export", controlpb.RoleProduce, controlpb.RoleFetch)
	b.equal(b.write("copy", 1, next), 29)
	b.logIn("export", controlpb.RoleMirror)
	b.equal(b.write("orders", 1), 29)
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "default-fetch"}}})
	b.equal([]any{b.write("copy", 1, next), b.Assignments(b.session, unpaced)}, "[29 []]")
}

func TestMirrorsFollowTheirSource(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.creation("copy", "orders", "acme"))
	b.ok(b.creation("second", "copy", "more"))
	b.equal([]int16{b.write("copy", 5, spanOf(0, 10, 20, 30)), b.write("second", 5, spanOf(0, 10, 20, 30))}, "[0 0]")
	for _, step := range [][2]int64{{5, 0}, {15, 15}, {25, 20}} {
		b.trimTo("orders", step[0])
		b.has("second", fmt.Sprintf("%d to 30, next 30, missed 0", step[1]))
	}
	objects, _ := b.Erasing(b.topic("second").ID, unpaced)
	b.equal(objects > 0, true)

	configs := &controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{"retention.ms": "9000"}}
	b.ok(configs)
	b.ok(&controlpb.CreatePartitionsCommand{Id: b.id("orders"), Partitions: 3})
	b.equal([]any{b.topic("second").Partitions, b.topic("second").Config.RetentionMs}, "[3 9000]")
	for _, step := range [][2]int64{{10, 10}, {10_000, 9000}} {
		b.ok(b.change(&controlpb.AlterMirror{Topic: "copy", Settings: &mirrorpb.Settings{Group: "export", FreshnessMs: 100, RetentionMs: step[0]}}))
		b.equal(b.topic("second").Config.RetentionMs, step[1])
	}
	b.refused(b.change(&controlpb.AlterMirror{Topic: "copy", Settings: exportSettings(), Was: exportSettings()}), "in the meantime")
	b.refused(&controlpb.AlterTopicConfigCommand{Id: b.id("copy")}, "of its source")
	b.refused(&controlpb.CreatePartitionsCommand{Id: b.id("copy"), Partitions: 9}, "of its source")
	b.refused(&controlpb.DeleteTopicCommand{Id: b.id("orders")}, "has mirrors")

	b.now += 9000
	b.ok(&controlpb.TickCommand{})
	b.has("second", "100 to 100, next 100, missed 70")
	b.equal(b.budgets.used("export", entriesBudget), 0)
}

func TestARestoredMirrorHasNoErasedRecords(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.creation("copy", "orders", "acme"))
	b.write("copy", 50, spanOf(0, 0, 50, 50))
	restore := &controlpb.RestoreTopicCommand{Id: b.id("copy")}
	b.ok(mirrorDeletion("copy"))
	b.trimTo("orders", 20)
	b.ok(restore)
	b.equal(b.write("copy", 1, spanOf(50, 50, 51, 51)), 29)
	b.has("copy", "20 to 50, next 50, missed 0")
	b.ok(mirrorDeletion("copy"))
	b.ok(&controlpb.DeleteTopicCommand{Id: b.id("orders")})
	b.refused(restore, "source was deleted")
	b.ok(&controlpb.PurgeTopicCommand{Id: restore.GetId()})
	b.equal(b.mirrors.byID.Len()+b.mirrors.positions.Len()+len(b.mirrors.ofGroup)+len(b.mirrors.ofSource), 0)
}

func TestAMirrorStopsIfItMayHaveMissedATombstone(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.creation("behind", "orders", "acme"))
	b.ok(b.creation("ahead", "orders", "acme"))
	b.write("behind", 49, spanOf(0, 0, 49, 49))
	b.write("ahead", 50, spanOf(0, 0, 50, 50))
	task, at := &lease{share: b.names.IDs["default"]}, &controlpb.Partition{TopicId: b.id("orders")}
	b.logCompacted(task, &controlpb.CompactedPartition{Partition: at, End: 50, Tombstones: true}, nil, &Result{})
	b.now += 24 * 3_600_000
	b.ok(b.creation("later", "orders", "acme"))
	b.logCompacted(task, &controlpb.CompactedPartition{Partition: at, End: 50, Removed: 50}, nil, &Result{})
	for name, want := range map[string]mirrorpb.State{"behind": stopped, "ahead": following, "later": following} {
		b.equal(b.MirrorOf(b.topic(name).ID).GetState(), want)
	}
}

func TestAgentsReportWhatHappensAtKafka(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.equal(b.write("carts", 1, spanOf(0, 1<<41, 1<<41+1, 1<<41+1)), kafka.PolicyViolation)
	b.equal(b.write("carts", 9, spanOf(0, 1<<33, 1<<33+9, 1<<33+9)), 0)
	p := &mirrorpb.Progress{SourcePartitions: 2, SourceConfig: map[string]string{"cleanup.policy": "compact,delete"}}
	b.report("carts", p, &mirrorpb.PartitionProgress{SourceStart: 1<<33 + 1, Gap: spanOf(1<<33+9, 0, 0, 1<<33+10), CompleteMsAgo: new(int64(5))}, &mirrorpb.PartitionProgress{Index: 7, SourceStart: 1})
	b.has("carts", "8589934593 to 8589934602, next 8589934602, missed 0")
	b.equal([]any{b.topic("carts").Partitions, b.topic("carts").Config.Cleanup.Keyed()}, "[2 true]")
	b.now += 5
	b.report("carts", p, p.GetPartitions()...) // complete, now that compaction is on
	if news, fault := b.MirrorNews(b.session, p, b.now+60_000); news != nil || fault != "" {
		t.Errorf("a repeated report would be logged: %v %s", news, fault)
	}
	b.now += 3 * 3_600_000
	b.report("carts", p, p.GetPartitions()...)
	b.equal(b.first("carts").GetPosition().GetCompleteAt(), b.now-5)
	p.SourcePartitions = 1 << 30
	if news, fault := b.MirrorNews(b.session, p, b.now); news != nil || !strings.Contains(fault, "new partitions") {
		t.Errorf("%v %q", news, fault)
	}
	for _, step := range [][2]string{{"other", ""}, {"export", "gone"}} {
		b.logIn(step[0], controlpb.RoleMirror)
		b.report("carts", &mirrorpb.Progress{Stop: "gone"}, &mirrorpb.PartitionProgress{SourceStart: 1 << 34})
		b.equal(b.MirrorOf(b.topic("carts").ID).GetReason(), step[1])
	}
	b.has("carts", "8589934593 to 8589934602, next 8589934602, missed 0")
}

func TestMovingOverFromKafka(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	importing := func(position int64, members int32) proto.Message {
		seen := seenAtKafka(&mirrorpb.SourcePartition{End: 20, Position: &position})
		seen.Members = members
		return b.change(&controlpb.ImportPositions{ConsumerGroup: "billing", Topics: []string{"carts"}, Seen: seen})
	}
	b.refused(importing(5, 1), "members at Kafka")
	b.refused(importing(11, 0), "is at offset 10")
	b.refused(importing(21, 0), "beyond its end")
	b.ok(importing(5, 0))
	b.refused(importing(4, 0), "already has")
	got, _ := b.Offset("billing", topic.Partition{Topic: b.topic("carts").ID})
	b.equal([]any{got.Offset, got.LeaderEpoch}, "[5 -1]")

	promotion := func(stable, end int64) proto.Message {
		return b.change(&controlpb.PromoteMirrors{Topics: []string{"carts"}, Seen: seenAtKafka(&mirrorpb.SourcePartition{Stable: stable, End: end})})
	}
	b.refused(promotion(10, 11), "open transaction")
	b.refused(promotion(11, 11), "is at offset 10")
	b.equal(b.write("carts", 1), kafka.NotEnoughReplicas)
	b.ok(promotion(10, 10))
	b.equal([]int16{b.write("carts", 1, spanOf(10, 10, 11, 11)), b.write("carts", 2)}, "[29 0]")
	b.report("carts", &mirrorpb.Progress{Stop: "gone"}, &mirrorpb.PartitionProgress{SourceStart: 13, SourceEnd: new(int64(13))})
	b.has("carts", "0 to 12, next 10, missed 0")
	b.equal(b.first("carts").GetPosition().GetLate(), 3)

	other := &mirrorBed{State: restored(t, snapshotOf(t, b.State), testLimits()), t: t, now: b.now + mirroring.Watch.Milliseconds()}
	other.ok(&controlpb.TickCommand{})
	b.ok(mirrorDeletion("carts"))
	b.equal([]any{b.mirrors.byID.Len(), b.topic("carts").Name, other.mirrors.byID.Len(), other.topic("carts").Name}, "[0 carts 0 carts]")
}

func TestI6AnOwnerMirrorsOnlyWhatIsTheirs(t *testing.T) {
	b := newMirrorBed(t)
	as := func(c *controlpb.MirrorsCommand, own, member string) *controlpb.MirrorsCommand {
		c.Limited, c.Own, c.Member = true, strings.Fields(own), strings.Fields(member)
		return c
	}
	b.refused(as(b.creation("copy", "orders", "acme"), "acme", "export"), `own for the share of topic "orders"`)
	b.refused(as(b.creation("copy", "missing", "acme"), "acme", "export"), `own for the share of topic "missing"`)
	b.refused(as(b.creation("copy", "orders", "acme"), "default", "export"), `own for share "acme"`)
	b.refused(as(b.creation("copy", "carts", "acme"), "acme", ""), "member of group")
	b.refused(as(b.creation("copy", "orders", "acme"), "acme default", ""), "no binding gives group export the role mirror")
	b.refused(b.creation("copy", "orders", "default"), "another share")
	b.ok(as(b.creation("copy", "orders", "acme"), "acme default", "export"))
	b.refused(as(b.change(&controlpb.AlterMirror{Topic: "copy", Settings: exportSettings()}), "acme", "export"), "own for the share of topic")
	b.refused(as(mirrorDeletion("copy"), "more", "export"), "there is no mirror")
	b.ok(as(mirrorDeletion("copy"), "default", ""))

	b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{Agent: "old", Group: "lab", Roles: []string{controlpb.RoleProduce}, FeatureLevel: 4}})
	b.equal(b.do(&controlpb.LoginCommand{Request: &controlpb.LoginRequest{Agent: "old", Group: "lab", Roles: []string{controlpb.RoleFetch}, FeatureLevel: 4}}).Code != 0, true)
}

func TestI19AMirrorGetsTheSchemasOfItsSource(t *testing.T) {
	b := newMirrorBed(t)
	command := func(name string, op proto.Message) proto.Message {
		return inOneof(&controlpb.SchemasCommand{TopicId: b.id(name), Group: "export"}, op)
	}
	useRegistry := &controlpb.AlterTopicSchemasRequest{Registry: new("corp"), RegistryGroup: "export"}
	copied := &controlpb.AddSchema{Schemas: collidingSchemas(5), Copy: &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: 7}}
	b.ok(b.creation("copy", "orders", "acme"))
	b.ok(command("orders", useRegistry))
	b.write("orders", 1)
	b.write("copy", 1, spanOf(0, 0, 1, 1))
	b.equal(b.schemas.Of(b.topic("copy").ID).GetWanted()[0].GetId(), 7)
	b.refused(command("copy", useRegistry), "is a mirror")
	b.refused(command("copy", copied), "is a mirror")
	b.refused(command("copy", &controlpb.AlterTopicSchemasRequest{Contract: new(true)}), "is a mirror")
	b.ok(command("orders", copied))
	got := b.schemas.Of(b.topic("copy").ID)
	b.equal([]any{got.GetRegistry(), got.GetWanted(), got.GetSchemas()[0].GetOutsideId()}, "[corp [] 7]")
}

// A state that is read from its snapshot after every few commands must stay equal to one that never was.
func TestI4MirrorsSurviveSnapshots(t *testing.T) {
	placed := 0
	for seed := range uint64(10) {
		var ends [2][]byte
		for reads := range ends {
			b, c := newMirrorBed(t), newGenerator(seed)
			for step := range 600 {
				placed += b.anything(c)
				if reads == 1 && step%25 == 0 {
					b.State = restored(t, snapshotOf(t, b.State), testLimits())
				}
			}
			ends[reads] = snapshotOf(t, b.State)
		}
		if !bytes.Equal(ends[0], ends[1]) {
			t.Errorf("seed %d: the states differ", seed)
		}
	}
	if placed < 200 {
		t.Errorf("only %d mirrored rows were placed", placed)
	}
}

func (b *mirrorBed) anything(c *generator) (placed int) {
	name := c.one("orders", "a", "b", "c")
	next := b.mirrors.position(b.topic(name).ID, 0).GetNext()
	b.anythingAboutSources(c, name, next)
	base := next + int64(c.n(3))
	switch b.now += int64(c.n(100)); c.n(24) {
	case 0, 1, 2:
		b.do(b.creation(name, c.one("orders", "a", "carts"), c.one("acme", "more")))
	case 3:
		b.do(mirrorDeletion(name))
	case 4:
		b.do(&controlpb.RestoreTopicCommand{Id: fmt.Appendf(nil, "%016d", c.n(b.ids+1))})
	case 5:
		b.trimTo(name, int64(c.n(300)))
	case 6:
		b.do(&controlpb.TickCommand{})
	case 7:
		b.do(&controlpb.AlterTopicConfigCommand{Id: b.id(name), Config: map[string]string{"retention.ms": fmt.Sprint(c.n(9000))}})
	case 8:
		b.do(&controlpb.CreatePartitionsCommand{Id: b.id(name), Partitions: int32(c.n(5))})
	case 9:
		b.report(name, &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{SourceStart: next + int64(c.n(12)-8), Gap: spanOf(next, 0, 0, base)})
	case 10:
		b.do(b.change(&controlpb.PromoteMirrors{Topics: []string{name}, Seen: seenAtKafka(&mirrorpb.SourcePartition{Stable: base, End: base})}))
	case 11:
		b.do(b.refilter(name, []*mirrorpb.Filter{nil, nil, keeping("json", "id"), keeping("registry", "@key")}[c.n(4)], c.n(3) > 0))
	case 12:
		b.do(c.schemas(b.State).Schemas)
	case 13, 14, 15:
		b.write(c.one("orders", name), 9)
	default:
		if b.write(name, 2, spanOf(next, base, base+3, base+3+int64(c.n(2)))) == 0 {
			return 1
		}
	}
	return 0
}
