package control

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAStoppedMirrorDoesNotOutgrowItsSource(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	b.report("copy", &mirrorpb.Progress{Stop: "gone"})
	b.refused(&controlpb.CreatePartitionsCommand{Id: b.id("copy"), Partitions: 2}, "of its source")
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("copy"), Config: map[string]string{"retention.ms": "9000"}})
	b.has("copy", "0 to 0, next 0, missed 0")
}

func TestAMirroredRowThatATrimOvertakesIsErased(t *testing.T) {
	for _, stop := range []string{"", "gone"} {
		b := newMirrorBed(t)
		b.write("orders", 100)
		b.ok(b.creation("copy", "orders", "acme"))
		b.ok(b.creation("carts", "carts", "acme"))
		b.report("copy", &mirrorpb.Progress{Stop: stop})
		b.trimTo("orders", 50)
		b.now += 1000

		commit, m := &controlpb.CommitRequest{Session: b.session, Share: "acme", Sequence: 1, Nonce: make([]byte, 12)}, &segment.Manifest{}
		for i, name := range []string{"copy", "carts"} {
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
}

func TestMirrorsFollowARepeatedPartitionOnce(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.ok(b.creation("copy", "orders", "acme"))
	r := b.ok(&controlpb.DeleteRecordsCommand{
		Partition: &controlpb.Partition{TopicId: b.id("orders")}, Offset: 1, More: []*controlpb.LogStart{{Offset: 2}, {Offset: 9}, {Offset: 3}},
	})
	b.equal(len(r.Events), 3+1)
	b.has("copy", "9 to 9, next 9, missed 9")
}

func TestAMirrorCountsAgainstItsNewGroup(t *testing.T) {
	b := newMirrorBed(t)
	change := func(c proto.Message) {
		b.ok(&controlpb.ChangeWallsCommand{Change: inOneof(&controlpb.WallChange{}, c)})
	}
	b.ok(b.creation("carts", "carts", "acme"))
	b.report("carts", &mirrorpb.Progress{SourcePartitions: 2})
	change(&controlpb.Grant{Name: "heir", Group: "heir", Share: "acme", Access: controlpb.RoleProduce})
	move := b.change(&controlpb.AlterMirror{Topic: "carts", Settings: &mirrorpb.Settings{Group: "heir", FreshnessMs: mirroring.DefaultFreshness.Milliseconds()}})
	change(&controlpb.AgentGroup{Name: "heir", Quota: &controlpb.Quota{Partitions: 1}})
	b.refused(move, "by its quota")
	change(&controlpb.AgentGroup{Name: "heir", Quota: &controlpb.Quota{Partitions: 2}})
	b.ok(move)
	b.ok(move)
	b.equal([]int64{b.budgets.used("export", partitionsBudget), b.budgets.used("heir", partitionsBudget)}, "[0 2]")
}

func TestAnImportSkipsNoRecordThatTheMirrorLacks(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	b.trimTo("carts", 5)
	importing := func(group string, start, position int64) proto.Message {
		seen := seenAtKafka(&mirrorpb.SourcePartition{Start: start, End: 10, Position: &position})
		return b.change(&controlpb.ImportPositions{ConsumerGroup: group, Topics: []string{"carts"}, Seen: seen})
	}
	b.refused(importing("slow", 0, 4), "starts at offset 5")
	b.ok(importing("fast", 0, 5))
	b.ok(importing("out-of-range-there-too", 5, 4))
	b.report("carts", &mirrorpb.Progress{Stop: "truncated"})
	b.refused(importing("late", 0, 7), "has stopped")
}

func TestARequestIsApprovedOnlyWithAMirrorThatFollowsItsTopic(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	b.ok(b.creation("old", "orders", "acme"))
	b.ok(b.creation("carts", "carts", "acme"))
	b.report("old", &mirrorpb.Progress{Stop: "gone"})
	sharing := func(c proto.Message) proto.Message {
		return &controlpb.SharingCommand{Identity: "ann", Change: inOneof(&controlpb.ChangeSharingRequest{}, c)}
	}
	number := b.ok(sharing(&controlpb.Ask{Group: "lab", Share: "default", Access: controlpb.RoleFetch, Topic: "orders", Reason: "tests", Contact: "ann"})).Number
	for _, c := range [][3]string{{"old", "acme", "has stopped"}, {"copy", "more", "no mirror"}, {"carts", "acme", "no mirror"}, {"orders", "default", "no mirror"}, {"x", "acme", "no mirror"}} {
		b.refused(sharing(&controlpb.Approve{Number: number, Mirror: c[0], MirrorShare: c[1]}), c[2])
	}
	b.ok(sharing(&controlpb.Approve{Number: number, Mirror: "copy", MirrorShare: "acme"}))
	b.equal([]bool{b.access.MayFetch("lab", b.topic("copy")), b.access.MayFetch("lab", b.topic("orders"))}, "[true false]")
}

func TestARestoredMirrorKnowsTheNewNameOfItsSource(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	source, mirror := b.id("orders"), b.id("copy")
	b.ok(mirrorDeletion("copy"))
	b.ok(&controlpb.DeleteTopicCommand{Id: source})
	b.ok(&controlpb.RestoreTopicCommand{Id: source, Name: "sales"})
	b.ok(&controlpb.RestoreTopicCommand{Id: mirror})
	b.equal(b.MirrorOf(b.topic("copy").ID).GetSource().GetTopic(), "sales")
}

func TestAReviewDoesNotMultiplyMirrorsByGroups(t *testing.T) {
	b := newMirrorBed(t)
	const groups, mirrors = 25, 10
	for i := range groups {
		name := fmt.Sprintf("lab-%02d", i)
		grant := &controlpb.Grant{Name: name, Group: name, Share: "acme", Access: controlpb.RoleFetch}
		if i == 0 {
			grant.Access, grant.Topic = controlpb.AccessTable, "copy-1"
		}
		b.ok(&controlpb.ChangeWallsCommand{Change: inOneof(&controlpb.WallChange{}, grant)})
	}
	for i := range mirrors {
		b.ok(b.creation(fmt.Sprint("copy-", i), "orders", "acme"))
	}
	visits := 0
	got := b.access.Reviews(&access.Viewer{Rights: access.Rights{Admin: true}}, &controlpb.ReviewsRequest{Share: "default"}, func(n int) { visits += n }).GetReviews()[0].GetMirrors()
	b.equal(got[0].GetReaders()[19:], "[lab-19 and 5 more]")
	b.equal(got[1].GetReaders()[19:], "[lab-18 and 6 more]")
	b.equal(len(b.MirrorReaders(access.Rights{Admin: true}, "copy-1", unpaced)), groups+1)
	if visits >= groups*mirrors {
		t.Errorf("the review visits %d entries", visits)
	}
}

func TestARestoredMirrorsTableLosesRowsOnlyForATrimThatItHasMissed(t *testing.T) {
	for missed, want := range map[bool]int64{false: 10, true: 100} {
		b := newMirrorBed(t)
		b.write("orders", 100)
		b.ok(b.creation("copy", "orders", "acme"))
		b.write("copy", 100, spanOf(0, 0, 100, 100))
		create := &controlpb.ChangeTableRequest_Create{Create: &controlpb.TableSettings{Format: "raw", FreshnessMs: 60_000, RetentionMs: -1}}
		b.ok(&controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: &controlpb.ChangeTableRequest{Topic: "copy", Change: create}}, Uuid: b.newID()})
		b.report("copy", &mirrorpb.Progress{Stop: "gone"})
		b.trimTo("orders", 10)
		b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{"retention.ms": "9000"}})
		b.now += 9000
		b.ok(&controlpb.TickCommand{})

		id := b.id("copy")
		if b.ok(mirrorDeletion("copy")); missed {
			b.trimTo("orders", 100)
		}
		b.ok(&controlpb.RestoreTopicCommand{Id: id})
		b.equal(b.tables.of(topic.ID(id)).GetPartitions()[0].GetDeleted(), want)
	}
}

// addPartner gives a group a share of its own, with a mirror of orders.
func (b *mirrorBed) addPartner(name string) {
	b.ok(&controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name}})
	for group, access := range map[string]string{"export": controlpb.RoleProduce, name: controlpb.RoleFetch} {
		b.ok(&controlpb.ChangeWallsCommand{Change: inOneof(&controlpb.WallChange{}, &controlpb.Grant{Name: name + "-" + access, Group: group, Share: name, Access: access})})
	}
	b.ok(b.creation(name, "orders", name))
}

func TestReviewsAndListsOfMirrorsGrowWithThePartners(t *testing.T) {
	visits := func(partners int) (review, list int) {
		b, admin := newMirrorBed(t), access.Rights{Admin: true}
		for i := range partners {
			b.addPartner(fmt.Sprintf("partner-%03d", i))
		}
		reviews := b.access.Reviews(&access.Viewer{Rights: admin}, &controlpb.ReviewsRequest{}, func(n int) { review += n }).GetReviews()
		mirrors := reviews[slices.IndexFunc(reviews, func(r *controlpb.Review) bool { return r.GetShare() == "default" })].GetMirrors()
		b.equal(len(mirrors), partners)
		for _, m := range mirrors {
			b.equal(m.GetReaders(), []string{m.GetShare()})
			b.equal(b.MirrorReaders(admin, m.GetTopic(), func(n int) { list += n }), m.GetReaders())
		}
		return review, list
	}
	review, list := visits(20)
	if moreReview, moreList := visits(200); moreReview > 10*review || moreList > 10*list {
		t.Errorf("with ten times the partners, reviews visit %d entries instead of %d, and the list of mirrors %d instead of %d", moreReview, review, moreList, list)
	}
}

func TestAReviewListsAMirrorOnceIfItsChainPassesTheShareTwice(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("first", "orders", "acme"))
	b.ok(b.creation("second", "first", "default"))
	b.ok(b.creation("third", "second", "more"))
	b.equal(len(b.access.Reviews(&access.Viewer{Rights: access.Rights{Admin: true}}, &controlpb.ReviewsRequest{Share: "default"}, unpaced).GetReviews()[0].GetMirrors()), 3)
}

func TestI10OnlyItsOwnerUsesUpThePlacesAtATopic(t *testing.T) {
	b := newMirrorBedWith(t, 15)
	create := func(from, to int) {
		for i := from; i < to; i++ {
			b.ok(b.creation(fmt.Sprint("copy-", i), "orders", "acme"))
		}
	}
	create(0, 100)
	b.refused(b.creation("further", "orders", "acme"), "more than 100 mirrors needs the new version")
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})

	byPartner := b.creation("further", "orders", "acme")
	byPartner.Limited, byPartner.Own, byPartner.Member = true, []string{"acme"}, []string{"export"}
	b.refused(byPartner, "own for the share of topic")
	create(100, mirroring.MaxOfSource)
	b.refused(b.creation("further", "orders", "acme"), "the source has 1000 mirrors")
	b.ok(mirrorDeletion("copy-0"))
	b.ok(b.creation("further", "orders", "acme"))
}
