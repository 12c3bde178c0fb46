package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (b *mirrorBed) caller() access.Caller {
	x, _ := b.Session(b.session)
	return x.Caller()
}

func TestI20OnlyTheRoleMirrorReadsItsMirrorWithoutAGrant(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.filtered("copy", "orders", "acme", keeping("json", "a")))
	b.ok(b.creation("whole", "orders", "acme"))
	b.equal(b.write("copy", 10, spanOf(0, 0, 10, 10)), 0)
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch"}}})
	reach := func(name string) Reach { return b.ReachOfCopier(b.caller(), topic.Partition{Topic: b.topic(name).ID}) }
	token := func(share string) bool {
		return b.Allow(b.caller(), access.Call{Kind: access.CallBucketToken, Share: share, Role: controlpb.RoleFetch}).Allowed
	}

	b.logIn("export", controlpb.RoleFetch, controlpb.RoleMirror)
	b.equal([]bool{reach("copy").GetsKeys(), reach("whole").Allowed, reach("orders").Allowed, token("acme")}, "[true false false true]")
	b.equal(b.ReachOf(b.caller(), access.CallPlan, topic.Partition{Topic: b.topic("copy").ID}).Allowed, false) // as for its clients
	b.equal(b.MirrorReaders(access.Rights{Admin: true}, "copy", func(int) {}), "[]")

	plain := &segment.Location{Length: 1}
	b.equal(reach("copy").Names(plain), true)
	b.ok(&controlpb.CreateTopicCommand{Name: "other", Id: b.newID(), Share: "acme", Partitions: 1})
	b.equal(reach("copy").Names(plain), false) // a merged object may have that topic too

	b.logIn("export", controlpb.RoleFetch)
	b.equal([]bool{reach("copy").Allowed, token("acme")}, "[false false]")
	b.logIn("stranger", controlpb.RoleMirror)
	b.equal([]bool{reach("copy").Allowed, token("acme")}, "[false false]")
}

func TestAMirrorKnowsWhetherItHasLostRecords(t *testing.T) {
	for _, rules := range []uint32{base.DeleteRules - 1, Rules} {
		b := newMirrorBedWith(t, rules)
		b.write("orders", 100)
		b.trimTo("orders", 5)
		for _, name := range []string{"late", "trimmed"} {
			b.ok(b.filtered(name, "orders", "acme", keeping("json", "a")))
		}
		write := func(name string, at int64) {
			span := spanOf(5, at, at+10, at+10)
			span.Counts = &mirrorpb.Counts{Passed: 10}
			b.equal(b.write(name, 10, span), 0)
		}
		write("late", 30)
		write("trimmed", 10)
		b.trimTo("orders", 15)
		b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
		b.equal([]bool{b.HasLostKeys(b.topic("late").ID, 0), b.HasLostKeys(b.topic("trimmed").ID, 0)}, "[false true]")
		b.trimTo("orders", 31)
		b.equal(b.HasLostKeys(b.topic("late").ID, 0), true)
	}
}

func TestAShareThatHasHashedNumbersAsWrittenGoesOnDoingSo(t *testing.T) {
	b := newMirrorBedWith(t, base.DeleteRules-1)
	hashing := &mirrorpb.Filter{Format: "json", Hash: []string{"id"}}
	byValue := func() map[string]bool {
		all := map[string]bool{}
		for _, a := range b.Assignments(b.session, func(int) {}) {
			all[a.GetTopic()] = a.GetNumbersByValue()
		}
		return all
	}
	b.ok(b.filtered("old", "orders", "acme", hashing))
	b.ok(b.filtered("kept", "orders", "more", keeping("json", "a")))
	b.equal(byValue(), "map[kept:false old:false]")

	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
	b.ok(mirrorDeletion("old"))
	b.ok(b.filtered("again", "orders", "acme", hashing))
	b.ok(b.filtered("new", "orders", "more", hashing))
	b.equal(byValue(), "map[again:false kept:true new:true]")
}
