package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// seenID is the id of the built-in schema "ours".
const seenID = schema.FirstID + 5

// newSeenBed has the topics local and orders, whose registry the group export copies. The agent is of the group shop, which writes both.
func newSeenBed(t *testing.T) *mirrorBed {
	b := newMirrorBed(t)
	b.ok(&controlpb.CreateTopicCommand{Name: "local", Id: b.newID(), Share: "default", Partitions: 1})
	b.useRegistry("local")
	b.useRegistry("orders")
	b.ok(inOneof(&controlpb.ChangeWallsCommand{}, inOneof(&controlpb.WallChange{}, &controlpb.Grant{Name: "shop", Group: "shop", Share: "default", Access: controlpb.RoleProduce})))
	b.logIn("shop", controlpb.RoleProduce)
	return b
}

func (b *mirrorBed) storeOurs() {
	b.ok(b.copyText("local", "ours", 5, &controlpb.CopySchemaRequest{OutsideId: seenID}))
}

// reportMissing logs in an agent of the group export, which says that the registry has no schema to copy for seenID.
func (b *mirrorBed) reportMissing(level uint32, key, taken bool) {
	login := &controlpb.LoginRequest{Agent: "copier", Group: "export", Roles: []string{controlpb.RoleProduce}, FeatureLevel: level}
	session := b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: login}).Login.GetSession()
	report := &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: seenID, Key: key, Missing: true, Taken: taken}
	b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id("orders"), Session: session}, report))
}

func TestI10TheWriterPaysForASchemaThatItHasSeen(t *testing.T) {
	b := newSeenBed(t)
	b.storeOurs()
	b.ok(b.creation("copy", "orders", "acme"))
	budget := func(bytes int64) {
		group := &controlpb.AgentGroup{Name: "shop", Budgets: &controlpb.Budgets{SchemaBytes: &bytes}}
		b.ok(inOneof(&controlpb.ChangeWallsCommand{}, inOneof(&controlpb.WallChange{}, group)))
	}
	budget(1)
	b.equal(b.produceNaming("orders", naming(seenID)), kafka.PolicyViolation)
	budget(1 << 20)
	b.equal(b.produceNaming("orders", naming(seenID)), 0)
	compareStates(t, "while the id is wanted", b.State, restored(t, snapshotOf(t, b.State), b.limits))
	shown := b.SchemasFor(access.Caller{Admin: true}, "export", unpaced).ToCopy("corp", false)
	b.equal([]any{shown[0].GetWanted()[0].GetSeenHere(), shown[0].GetWanted()[0].GetPayer()}, []any{true, ""})

	paid := b.budgets.used("shop", schemaBudget)
	budget(1) // the row is placed, so nothing may keep its schema from the topic
	b.schemas.ForgetTopic(b.topic("local").ID)
	b.reportMissing(filterLevel, false, false)
	for name, payer := range map[string]string{"orders": "shop", "copy": "export"} {
		b.equal([]any{b.reads(name, seenID, nil), b.schemas.Of(b.topic(name).ID).GetSchemas()[0].GetPayer()}, []any{"ours", payer})
	}
	b.equal([]any{paid > 0, b.budgets.used("shop", schemaBudget)}, []any{true, paid})
}

func TestADeletedGroupPaysForNoSchemaThatItHasSeen(t *testing.T) {
	b := newSeenBed(t)
	b.storeOurs()
	b.equal(b.produceNaming("orders", naming(seenID)), 0)
	b.schemas.ForgetGroup("shop")
	b.equal([]any{b.budgets.used("shop", schemaBudget), b.schemas.Of(b.topic("orders").ID).GetWanted()[0].GetPayer()}, "[0 share/default]")
}

func TestI19AMissingIDIsAskedAboutAgainOnceAWriterSeesIt(t *testing.T) {
	for _, key := range []bool{false, true} {
		b := newSeenBed(t)
		named := &schemapb.Noted{Ids: []uint32{seenID}, Key: key}
		for range 2 { // a repeated id is likely
			b.equal(b.produceNaming("orders", named), 0)
		}
		b.reportMissing(filterLevel, key, false)
		b.equal(b.reads("orders", seenID, nil), "40403")
		b.storeOurs()
		b.equal(b.produceNaming("orders", named), 0)
		b.equal(b.reads("orders", seenID, nil), "50301")
		b.reportMissing(filterLevel, key, false)
		b.equal(fmt.Sprint(b.reads("orders", seenID, nil), b.lacking("orders")), "ours[]")
	}
}

func TestI19NoOtherIDsDisplaceOneThatAWriterHasSeen(t *testing.T) {
	b := newSeenBed(t)
	b.storeOurs()
	b.equal(b.produceNaming("orders", naming(seenID)), 0)
	for n := range uint32(schema.MaxWanted + 1) {
		b.equal(b.produceNaming("orders", naming(seenID+1+n)), 0)
	}
	b.reportMissing(filterLevel, false, false)
	b.equal([]any{b.reads("orders", seenID, nil), len(b.schemas.Of(b.topic("orders").ID).GetWanted())}, []any{"ours", schema.MaxWanted})
}

func TestI19ATopicThatDoesWithoutItsRegistryTakesWhatWritersHaveSeen(t *testing.T) {
	for _, q := range []*controlpb.AlterTopicSchemasRequest{{Registry: new("")}, {Promoted: new(true)}} {
		for collides, want := range map[bool]string{false: "ours", true: "40403"} {
			b := newSeenBed(t)
			b.storeOurs()
			if b.equal(b.produceNaming("orders", naming(seenID)), 0); collides {
				b.reportMissing(filterLevel, false, true)
			}
			b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id("orders")}, q))
			b.equal(b.reads("orders", seenID, nil), want)
		}
	}
}

func TestI18AnOlderAgentsReportBringsNoBuiltInSchema(t *testing.T) {
	b := newSeenBed(t)
	b.storeOurs()
	b.equal(b.produceNaming("orders", naming(seenID)), 0)
	b.reportMissing(filterLevel-1, false, false)
	b.equal(b.reads("orders", seenID, nil), "40403")
	b.reportMissing(filterLevel, false, false)
	b.equal(b.reads("orders", seenID, nil), "ours")
}
