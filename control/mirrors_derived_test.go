package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// deriving registers a text with the id 2^30 + n for a mirror. The source's schema has that id and version.
func (b *mirrorBed) deriving(name, text string, n byte, source, version int32) *controlpb.SchemasCommand {
	from := &controlpb.Derivation{Source: source, Version: version, Filter: b.MirrorOf(b.topic(name).ID).GetVersion()}
	add := &controlpb.AddDerivedSchema{Schemas: b.copyText(name, text, n, &controlpb.CopySchemaRequest{}).GetAdd().GetSchemas(), From: from}
	return inOneof(&controlpb.SchemasCommand{TopicId: b.id(name), Session: b.session}, add)
}

// texts lists a topic's schemas, with a ? for those that the leader must compare, and then the versions of its subject.
func (b *mirrorBed) texts(name string) (all []string) {
	for _, e := range b.schemas.Of(b.topic(name).ID).GetSchemas() {
		all = append(all, b.reads(name, e.GetId(), nil)+map[bool]string{false: "?"}[e.GetCompared()])
	}
	got, err := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: schema.SubjectOf(name, false)})
	b.equal(err, nil)
	for _, v := range got.GetSubjects()[0].GetVersions() {
		all = append(all, fmt.Sprintf("%d=%s", v.GetVersion(), b.reads(name, v.GetId(), nil)))
	}
	return all
}

// withVersions gives orders three schemas, with the ids from 2^30 + 1 on.
func (b *mirrorBed) withVersions() {
	b.write("orders", 100)
	b.useRegistry("orders")
	for n := range int32(3) {
		b.ok(b.copyText("orders", fmt.Sprint("v", n+1), byte(n+1), &controlpb.CopySchemaRequest{OutsideId: n + 1, Version: n + 1}))
	}
}

func TestDerivedSchemasKeepTheOrderOfTheirSource(t *testing.T) {
	for source, first := range map[string]int32{"orders": schema.FirstID, "carts": 0} {
		b := newMirrorBed(t)
		b.withVersions()
		b.ok(b.filtered("copy", source, "acme", keeping("registry", "id")))
		b.ok(b.creation("second", "copy", "more"))
		for range 2 {
			b.ok(b.deriving("copy", "b", 12, first+2, 2))
			b.ok(b.deriving("copy", "a", 11, first+1, 1))
			b.ok(b.deriving("copy", "c", 13, first+3, 3))
		}
		b.equal(b.copyNaming("copy", naming(schema.FirstID+11)), 0)
		for _, name := range []string{"copy", "second"} {
			b.equal(b.texts(name), "[a b c? 1=a 2=b 3=c]")
		}
		b.equal(b.lacking("copy"), "[]")

		wider := b.refilter("copy", keeping("registry", "id", "total"), false)
		wider.GetChange().GetAlter().HidesNothing = true
		b.ok(wider)
		b.ok(b.deriving("copy", "B", 22, first+2, 2))
		for _, name := range []string{"copy", "second"} { // earlier records still name b
			b.equal(b.texts(name), map[string]string{"copy": "[a b B? c? 1=a 2=B 3=c]", "second": "[a b B c? 1=a 2=B 3=c]"}[name])
		}
	}
}

func TestAnEmptiedMirrorAnnouncesItsNewSchema(t *testing.T) {
	b := newMirrorBed(t)
	b.withVersions()
	b.ok(b.filtered("copy", "orders", "acme", keeping("registry", "id", "email", "total")))
	b.ok(b.deriving("copy", "a", 11, schema.FirstID+1, 0))
	for _, c := range []struct {
		keep   []string
		text   string
		n      byte
		breaks int
	}{{[]string{"id", "email"}, "a", 11, 0}, {[]string{"id"}, "A", 21, 1}} {
		b.ok(b.refilter("copy", keeping("registry", c.keep...), true))
		b.equal(b.texts("copy"), "[]")
		b.ok(b.deriving("copy", c.text, c.n, schema.FirstID+1, 0))
		b.equal([]any{b.texts("copy"), len(b.schemas.Of(b.topic("copy").ID).GetBreaks())}, []any{[]string{c.text, "1=" + c.text}, c.breaks})
	}
	b.equal(b.reads("copy", schema.FirstID+11, nil), "40403")
}

func TestAMirrorThatIsEmptiedWithTheSameFilterAnnouncesNothing(t *testing.T) {
	b := newMirrorBed(t)
	b.withVersions()
	b.ok(b.filtered("copy", "orders", "acme", keeping("registry", "id", "total")))
	b.ok(b.deriving("copy", "a", 11, schema.FirstID+1, 0))
	b.ok(b.refilter("copy", keeping("registry", "id", "total"), true))
	b.ok(b.deriving("copy", "b", 12, schema.FirstID+2, 0))
	b.equal(b.schemas.Of(b.topic("copy").ID).GetBreaks(), "[]")
}

func TestI10HeadersOfProducersLeaveRoomForOtherSchemas(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.filtered("copy", "carts", "acme", keeping("registry", "id")))
	ofHeader := func(source int32) *controlpb.SchemasCommand {
		c := b.deriving("copy", "a", 11, source, 0)
		c.GetDerive().GetFrom().OfHeader = true
		return c
	}
	for source := range int32(128) {
		b.ok(ofHeader(source + 1))
	}
	b.equal(schema.Code(b.do(ofHeader(129)).Number), schema.Conflict)
	b.ok(ofHeader(1)) // as from an agent that has restarted
	b.ok(b.deriving("copy", "b", 12, 129, 0))
}

func TestI6OnlyTheAgentsThatCopyAMirrorDeriveItsSchemas(t *testing.T) {
	const v1 = schema.FirstID + 1
	b := newMirrorBed(t)
	b.withVersions()
	b.ok(b.filtered("copy", "orders", "acme", keeping("registry", "id")))
	b.ok(b.filtered("whole", "orders", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	b.ok(b.filtered("json", "orders", "acme", keeping("json", "id")))
	b.refused(b.deriving("orders", "a", 11, v1, 0), "doesn't copy")
	b.refused(b.deriving("whole", "a", 11, v1, 0), "drops no fields")
	b.refused(b.deriving("json", "a", 11, v1, 0), "contradicts")
	b.refused(b.deriving("copy", "a", 11, v1+8, 0), "has no schema")
	late, ofPerson := b.deriving("copy", "a", 11, v1, 0), b.deriving("copy", "a", 11, v1, 0)
	ofPerson.Session = 0
	b.refused(ofPerson, "doesn't copy")
	b.ok(b.refilter("copy", keeping("registry", "id", "total"), false))
	b.refused(late, "has just changed")

	for share, role := range map[string]string{"default": controlpb.RoleFetch, "acme": controlpb.RoleProduce} {
		b.ok(inOneof(&controlpb.ChangeWallsCommand{}, inOneof(&controlpb.WallChange{}, &controlpb.Grant{Name: "other-" + share, Group: "other", Share: share, Access: role})))
	}
	for group, role := range map[string]string{"other": controlpb.RoleMirror, "export": controlpb.RoleProduce} {
		b.logIn(group, role)
		b.refused(b.deriving("copy", "a", 11, v1, 0), "doesn't copy")
	}
	b.equal(b.texts("copy"), "[]")
}

func TestI10DerivedSchemasHaveABudgetAndALimit(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.filtered("copy", "carts", "acme", keeping("registry", "id")))
	b.setBudgets(&controlpb.Budgets{SchemaBytes: new(int64(1))})
	for source := range int32(schema.MaxOfTopic) {
		b.ok(b.deriving("copy", "a", 11, source+1, 0))
	}
	b.equal(b.schemas.Of(b.topic("copy").ID).GetSchemas()[0].GetPayer(), "share/acme")
	b.refused(b.deriving("copy", "a", 11, schema.MaxOfTopic+1, 0), "which is the limit")
}

func TestUnderEarlierRulesNoSchemaIsDerived(t *testing.T) {
	b := newMirrorBedWith(t, base.DerivedSchemaRules-1)
	b.ok(b.filtered("copy", "carts", "acme", keeping("registry", "id")))
	b.refused(b.deriving("copy", "a", 11, 1, 1), base.NeedsUpgrade)
}

func TestAMirrorKnowsWhetherItMayHaveZeros(t *testing.T) {
	b := newMirrorBedWith(t, base.DerivedSchemaRules-1)
	b.withVersions()
	b.ok(b.filtered("copy", "orders", "acme", keeping("registry", "id")))
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
	copies := func(level uint32, want bool) {
		t.Helper()
		login := &controlpb.LoginRequest{Agent: "a", Group: "export", Roles: []string{controlpb.RoleMirror}, FeatureLevel: level}
		b.session, b.last = b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: login}).Login.GetSession(), map[string]uint64{}
		b.equal(b.copyNaming("copy", naming(1)), 0)
		b.equal(b.MayHaveZeros(b.topic("copy").ID), want)
	}
	copies(filterLevel, false)
	copies(filterLevel-1, true)
	copies(filterLevel, true)
	for start, want := range []bool{true, true, false} {
		b.trimTo("orders", int64(start))
		b.equal(b.MayHaveZeros(b.topic("copy").ID), want)
	}
}

func TestAMirrorThatCopiesAgainHasNoZerosEvenIfNothingPasses(t *testing.T) {
	b := newMirrorBedWith(t, base.DerivedSchemaRules-1)
	b.withVersions()
	b.ok(b.filtered("copy", "orders", "acme", keeping("registry", "id")))
	b.equal(b.copyNaming("copy", naming(1)), 0)
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
	b.equal(b.MayHaveZeros(b.topic("copy").ID), true)
	again := b.refilter("copy", keeping("registry", "id"), false)
	again.GetChange().GetAlter().History = true
	b.ok(again)
	b.ok(b.deriving("copy", "a", 11, schema.FirstID+1, 0))
	b.giveUpCopying(b.topics.byID[b.topic("copy").ID]) // a gap up to the former end, and no row
	b.equal(b.MayHaveZeros(b.topic("copy").ID), false)
}

func TestI18AnIDOfAnotherClusterGetsNoSchemaOfThisOne(t *testing.T) {
	const high = schema.FirstID + 5
	for _, c := range []struct {
		answer *controlpb.CopySchemaRequest // nil: the registry has the same text
		want   string
	}{
		{nil, "ours[]"},
		{&controlpb.CopySchemaRequest{Missing: true}, "ours[]"},
		{&controlpb.CopySchemaRequest{Missing: true, Taken: true}, "40403[1073741829]"},
	} {
		b := newMirrorBed(t)
		b.ok(&controlpb.CreateTopicCommand{Name: "local", Id: b.newID(), Share: "default", Partitions: 1})
		for _, name := range []string{"local", "orders"} {
			b.useRegistry(name)
		}
		b.ok(b.copyText("local", "ours", 5, &controlpb.CopySchemaRequest{OutsideId: high}))
		for range 2 {
			b.equal(b.produceNaming("orders", naming(high)), 0)
			b.equal(b.reads("orders", high, nil), "50301")
		}
		b.refused(b.copyText("orders", "theirs", 5, &controlpb.CopySchemaRequest{OutsideId: high}), "can't have the id")
		if c.answer == nil {
			b.ok(b.copyText("orders", "ours", 5, &controlpb.CopySchemaRequest{OutsideId: high}))
		} else {
			c.answer.Registry, c.answer.OutsideId = "corp", high
			b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id("orders"), Group: "export"}, c.answer))
		}
		b.equal(b.produceNaming("orders", naming(high)), 0)
		b.equal(fmt.Sprint(b.reads("orders", high, nil), b.lacking("orders")), c.want)
	}
}

// produceNaming commits a client's row whose records name schemas.
func (b *mirrorBed) produceNaming(name string, list *schemapb.Noted) int16 {
	t := b.topic(name)
	row := segment.Row{Partition: topic.Partition{Topic: t.ID}, Length: 100, Records: 1, Producer: segment.Producer{ID: segment.NoProducer}}
	list.Rows = []uint32{0}
	reply := b.do(&controlpb.CommitRequest{
		Session: b.session, Share: t.Share, Sequence: b.last[t.Share] + 1, After: b.last[t.Share], Acked: b.last[t.Share], Nonce: make([]byte, 12),
		Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}), Schemas: []*schemapb.Noted{list},
	}).Reply
	b.last[t.Share] = reply.Last
	return reply.Answers[0].Code
}
