package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// codeAt returns the code of a consumer's plan in a topic's first partition.
func (b *mirrorBed) codeAt(name string, offset topic.Offset) int16 {
	q := segment.PlanQuery{Partition: topic.Partition{Topic: b.topic(name).ID}, Offset: offset}
	return b.RefuseAtStop(q, b.Plan(q.Partition, offset, 1)).Code
}

func TestReadersOfAStoppedMirrorAndOfItsMirrorsGetAnErrorAtTheEnd(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.ok(b.change(&controlpb.CreateMirror{Topic: "second", Source: "carts", Share: "more", Settings: exportSettings()}))
	b.equal(b.write("second", 4, spanOf(0, 0, 4, 4)), 0)
	b.equal([]any{b.codeAt("carts", 10), b.TellsOfStop(b.session, b.at("second"))}, "[0 false]")

	stop := &mirrorpb.Progress{TopicId: b.id("carts"), Stop: "gone"}
	told := map[topic.ID]bool{}
	for _, e := range b.ok(&controlpb.MirrorsCommand{Session: b.session, Progress: []*mirrorpb.Progress{stop}}).Events {
		told[e.Partition.Topic] = b.FollowsStop(e.Partition.Topic)
	}
	b.equal([]bool{told[b.topic("carts").ID], told[b.topic("second").ID]}, "[true true]")
	b.equal([]int16{b.codeAt("carts", 9), b.codeAt("carts", 10), b.codeAt("carts", 11), b.codeAt("second", 4)}, "[0 29 0 0]")
	b.equal(b.write("second", 6, spanOf(4, 4, 10, 10)), 0)
	b.equal(b.codeAt("second", 10), 29)

	b.ok(b.change(&controlpb.FailOverMirrors{Topics: []string{"carts"}, Skip: new(int64(0))}))
	b.equal([]any{b.codeAt("carts", 10), b.codeAt("second", 10), b.FollowsStop(b.topic("second").ID)}, "[0 0 false]")
}

func TestAMirrorThatHasStoppedUnderEarlierRulesKeepsItsRecords(t *testing.T) {
	b := newMirrorBedWith(t, 17)
	b.ok(b.creation("carts", "carts", "acme"))
	b.report("carts", &mirrorpb.Progress{SourceConfig: map[string]string{"retention.ms": "1000"}})
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	b.report("carts", &mirrorpb.Progress{Stop: "gone"})
	b.raiseRules(Rules)
	b.pass(9000)
	b.has("carts", "0 to 10, next 10, missed 0")
	b.equal(b.codeAt("carts", 10), 29)
}

func TestAnOffsetInAFailoversGapIsStoredAsItsEnd(t *testing.T) {
	b := newFollowingBed(t)
	b.reportOffsets("carts", "", map[string]int64{"waiting": 10, "behind": 9})
	b.ok(b.change(&controlpb.FailOverMirrors{Topics: []string{"carts"}, Skip: new(int64(90))}))
	b.isAt("waiting", "100, epoch -1, paid by export")
	b.isAt("behind", "9, epoch -1, paid by export")
	b.write("carts", 5)
	for offset, want := range map[int64]string{9: "9, epoch 1", 10: "100, epoch -1", 99: "100, epoch -1", 100: "100, epoch 1", 103: "103, epoch 1"} {
		o := &controlpb.GroupOffset{Group: "behind", AgentGroup: "apps", TopicId: b.id("carts"), Offset: offset, LeaderEpoch: 1}
		b.ok(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{o}})
		b.isAt("behind", want+", paid by apps")
	}
	b.equal(b.Expiring(b.topic("carts"), &controlpb.Retention{}, b.now, 100, unpaced).GetPartitionRecords()[0], 15)
}
