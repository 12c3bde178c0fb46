package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (b *mirrorBed) failover(names ...string) *controlpb.MirrorsCommand {
	return b.change(&controlpb.FailOverMirrors{Topics: names})
}

func (b *mirrorBed) sourceEndsAt(end int64) {
	b.report("carts", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{SourceEnd: &end, SeenAt: b.now})
}

func TestI16AFailoverSkipsOffsetsAndRefusesLateRows(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.sourceEndsAt(10)
	b.pass(10_000)
	b.sourceEndsAt(10_010)
	b.State = restored(t, snapshotOf(t, b.State), testLimits())
	b.pass(60_000)
	b.equal(b.write("carts", 1), kafka.NotEnoughReplicas)
	b.ok(b.failover("carts"))
	b.has("carts", "0 to 130010, next 10, missed 0")
	b.equal([]int16{b.write("carts", 5, spanOf(10, 10, 15, 15)), b.write("carts", 1)}, "[29 0]")
	b.ok(b.failover("carts"))
	b.has("carts", "0 to 130011, next 10, missed 0")

	b.sourceEndsAt(20_000)
	b.equal([]int64{b.first("carts").GetPosition().GetLate(), b.first("carts").GetPosition().GetLateGrew()}, "[19990 0]")
	b.sourceEndsAt(20_001)
	b.equal(b.first("carts").GetPosition().GetLateGrew(), b.now)
}

func TestAnEndFromBeforeTheFailoverIsNoReturnOfTheSource(t *testing.T) {
	b := newKafkaBed(t, nil)
	last := &mirrorpb.PartitionProgress{SourceEnd: new(int64(32)), SeenAt: b.now}
	b.report("carts", &mirrorpb.Progress{}, last)
	b.pass(40_000)
	b.ok(b.failover("carts"))
	b.report("carts", &mirrorpb.Progress{}, last)
	b.equal(b.first("carts").GetPosition().GetLate(), 0)
	b.pass(1000)
	b.sourceEndsAt(40)
	b.equal([]int64{b.first("carts").GetPosition().GetLate(), b.first("carts").GetPosition().GetLateGrew()}, "[30 0]")
}

func TestMissingSchemasAreSoughtUnderTheNameOfTheLostSource(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("eu-carts", "carts", "acme"))
	b.ok(b.failover("eu-carts"))
	b.equal(registryHost{accessHost{b.State}}.OutsideName(b.topic("eu-carts")), "carts")
}

func TestAGapOutlastsTheRecordsBeforeItAndReachesFurtherMirrors(t *testing.T) {
	b := newKafkaBed(t, map[string]string{"retention.ms": "100000"})
	b.ok(b.change(&controlpb.CreateMirror{Topic: "copy", Source: "carts", Share: "more", Settings: exportSettings()}))
	b.write("copy", 10, spanOf(0, 0, 10, 10))
	b.pass(60_000)
	b.ok(b.failover("carts"))
	b.equal([]int16{b.write("carts", 1), b.write("copy", 1, spanOf(10, 10_010, 10_011, 10_011))}, "[0 0]")
	b.pass(60_000)
	b.has("carts", "10 to 10011, next 10, missed 0") // a checkpoint in the gap is still in range
	b.has("copy", "10 to 10011, next 10011, missed 0")
}

func TestOnlyWholeMirrorsOfKafkaFailOver(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.ok(b.creation("copy", "orders", "acme"))
	b.ok(b.filtered("some", "carts", "more", keeping("json", "id")))
	b.refused(b.failover("carts", "copy"), "is in this cluster")
	b.refused(b.failover("carts", "some"), "has had a filter")
	b.refused(b.change(&controlpb.FailOverMirrors{Topics: []string{"carts"}, Skip: new(int64(-1))}), "can skip 0 to")
	owner := b.failover("carts")
	owner.Limited, owner.Own = true, []string{"acme"}
	b.refused(owner, "member of group")
	b.has("carts", "0 to 10, next 10, missed 0")

	b.report("carts", &mirrorpb.Progress{Stop: "gone"})
	b.ok(b.change(&controlpb.FailOverMirrors{Topics: []string{"carts"}, Skip: new(int64(5))}))
	b.equal(b.write("carts", 1), 0)
	b.has("carts", "0 to 16, next 10, missed 0")
}

func TestAFailoverLetsSubjectsBeWritten(t *testing.T) {
	b := newMirrorBed(t)
	c := b.creation("carts", "carts", "acme")
	c.GetChange().GetCreate().Seen.HasRegistry = true
	b.ok(c)
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	b.ok(b.failover("carts"))
	b.equal([]any{b.schemas.Of(b.topic("carts").ID).GetPromoted(), b.MirrorStatus(access.Rights{Admin: true}, "carts", b.now).GetMissingSchemas()}, "[true [7]]")
}

func TestI4EarlierRulesKnowNoFailover(t *testing.T) {
	b := newMirrorBedWith(t, base.FailoverRules-1)
	b.ok(b.creation("carts", "carts", "acme"))
	b.sourceEndsAt(10)
	b.equal(b.first("carts").GetPosition().GetSourceEnds(), "[]")
	b.refused(b.failover("carts"), base.NeedsUpgrade)
	b.refused(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod"}), base.NeedsUpgrade)
}

func newFollowingBed(t *testing.T) *mirrorBed {
	b := newKafkaBed(t, map[string]string{"retention.ms": "-1"})
	b.ok(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod"}))
	return b
}

// reportOffsets reports the offsets of consumer groups in a mirror, as the leader would.
func (b *mirrorBed) reportOffsets(mirror, fault string, offsets map[string]int64) OffsetNews {
	report := &mirrorpb.SourceOffsets{ClusterId: "kafka", Fault: fault}
	for name, offset := range offsets {
		report.Groups = append(report.Groups, &mirrorpb.GroupOffsets{
			Name: name, Topics: []*mirrorpb.TopicOffsets{{TopicId: b.id(mirror), Partitions: []*mirrorpb.PartitionOffset{{Offset: offset}}}},
		})
	}
	news := b.OffsetNews(b.session, "prod", report, unpaced)
	if news.Changes != nil {
		b.ok(&controlpb.MirrorsCommand{Session: b.session, Followed: &mirrorpb.SourceReport{Kafka: "prod", Offsets: news.Changes}})
	}
	return news
}

func (b *mirrorBed) isAt(group, want string) {
	b.t.Helper()
	got := "none"
	if o, ok := b.Offset(group, topic.Partition{Topic: b.topic("carts").ID}); ok {
		g, _ := b.Group(group)
		got = fmt.Sprintf("%d, epoch %d, paid by %s", o.Offset, o.LeaderEpoch, g.AgentGroup)
	}
	b.equal(got, want)
}

func TestCopiedOffsetsGiveWayToLocalConsumers(t *testing.T) {
	b := newFollowingBed(t)
	b.reportOffsets("carts", "", map[string]int64{"billing": 50, "joined": 3})
	b.isAt("billing", "10, epoch -1, paid by export")
	b.equal(b.reportOffsets("carts", "", map[string]int64{"billing": 60, "joined": 3}).Changes == nil, true)

	b.ok(&controlpb.SyncGroupCommand{Group: "joined", AgentGroup: "apps", ProtocolType: "consumer", Generation: 1, Members: []*controlpb.GroupMember{{Id: "m"}}})
	b.ok(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: "billing", AgentGroup: "apps", TopicId: b.id("carts"), Offset: 7, LeaderEpoch: 1}}})
	b.equal(len(b.reportOffsets("carts", "", map[string]int64{"billing": 2, "joined": 9}).Local), 2)
	b.isAt("billing", "7, epoch 1, paid by apps")
	b.isAt("joined", "3, epoch -1, paid by export")

	b.ok(&controlpb.DeleteGroupCommand{Group: "billing"})
	b.reportOffsets("carts", "", map[string]int64{"billing": 2})
	b.isAt("billing", "2, epoch -1, paid by export")
}

func TestAnImportReplacesCopiedOffsets(t *testing.T) {
	b := newFollowingBed(t)
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	seen := seenAtKafka(&mirrorpb.SourcePartition{Stable: 10, End: 10, Position: new(int64(8))})
	b.ok(b.change(&controlpb.ImportPositions{ConsumerGroup: "billing", Topics: []string{"carts"}, Seen: seen}))
	b.reportOffsets("carts", "", map[string]int64{"billing": 4})
	b.isAt("billing", "8, epoch -1, paid by export")
}

func TestCopiedOffsetsExpireOnlyAfterTheyWereFollowed(t *testing.T) {
	for name, end := range map[string]func(*mirrorBed){
		"gone at the source": func(b *mirrorBed) { b.reportOffsets("carts", "", nil) },
		"stopped": func(b *mirrorBed) {
			b.ok(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod", Stop: true}))
		},
		"failed over": func(b *mirrorBed) { b.ok(b.failover("carts")) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newFollowingBed(t)
			wait := func(tenths int) {
				for range tenths {
					b.pass(b.limits.OffsetsRetention.Milliseconds() / 10)
				}
			}
			b.reportOffsets("carts", "", map[string]int64{"billing": 3})
			b.reportOffsets("carts", "the source is lost", nil)
			wait(29)
			end(b)
			wait(9)
			b.isAt("billing", "3, epoch -1, paid by export")
			wait(2)
			b.isAt("billing", "none")
		})
	}
}

func TestAnOldCopyOutlastsMembersThatReadOtherTopics(t *testing.T) {
	b := newFollowingBed(t)
	wait := func(tenths int) {
		for range tenths {
			b.pass(b.limits.OffsetsRetention.Milliseconds() / 10)
		}
	}
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	wait(29)
	b.ok(b.failover("carts"))
	b.ok(&controlpb.SyncGroupCommand{
		Group: "billing", AgentGroup: "apps", ProtocolType: "consumer", Generation: 1, Members: []*controlpb.GroupMember{{Id: "m"}},
		Subscription: &controlpb.Subscription{Topics: []uint64{topic.Hash("orders")}},
	})
	b.State = restored(t, snapshotOf(t, b.State), testLimits())
	wait(9)
	b.isAt("billing", "3, epoch -1, paid by export")
	wait(2)
	b.isAt("billing", "none")
}

func TestAReportThatMissesAMirrorEndsNoCopies(t *testing.T) {
	b := newFollowingBed(t)
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	incomplete := func(cluster, want string) {
		t.Helper()
		news := b.OffsetNews(b.session, "prod", &mirrorpb.SourceOffsets{ClusterId: cluster}, unpaced)
		if news.Changes != nil || !strings.Contains(news.Fault, want) {
			t.Errorf("%+v, want %q", news, want)
		}
	}
	incomplete("other", "another cluster than that of mirror carts")
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-produce"}}})
	incomplete("kafka", "may not copy mirror carts")
}

func TestI6I10OffsetsAreCopiedOnlyAsAllowed(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	follow := b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod"})
	follow.Limited, follow.Own, follow.Member = true, []string{"acme"}, []string{"export"}
	b.refused(follow, "admin")
	b.refused(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "typo"}), "copies no mirror")
	b.ok(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod"}))
	b.equal(b.reportOffsets("orders", "", map[string]int64{"billing": 0}).Changes == nil, true)
	b.logIn("export", controlpb.RoleProduce)
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	b.logIn("other", controlpb.RoleMirror)
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	b.isAt("billing", "none")

	b.logIn("export", controlpb.RoleMirror)
	b.setBudgets(&controlpb.Budgets{Offsets: new(int64(1))})
	b.reportOffsets("carts", "", map[string]int64{"billing": 3})
	news := b.reportOffsets("carts", "", map[string]int64{"billing": 3, "second": 3})
	b.equal([]bool{news.Changes == nil, news.Fault != ""}, "[true true]")
}

func (b *mirrorBed) pattern(readers ...string) *controlpb.MirrorsCommand {
	return b.change(&controlpb.PutPattern{Kafka: "prod", Pattern: &mirrorpb.Pattern{
		Topics: "*s", Name: "eu-*", Share: "acme", Settings: exportSettings(), Creates: true, Readers: readers,
	}})
}

// reportTopic reports a topic at Kafka as the leader would, and returns why it stays without a mirror.
func (b *mirrorBed) reportTopic(name, id string) string {
	seen := seenAtKafka(&mirrorpb.SourcePartition{})
	seen.Topics[0].Name, seen.Topics[0].Id = name, []byte(id)
	due, others := b.NewTopics(b.session, "prod", seen, unpaced)
	for _, alone := range due {
		b.ok(&controlpb.MirrorsCommand{Session: b.session, NewId: b.newID(), Followed: &mirrorpb.SourceReport{Kafka: "prod", NewTopics: alone}})
		return "created"
	}
	for _, t := range others {
		return "unmirrored " + t.GetFault()
	}
	return "ignored"
}

func TestAPatternCreatesMirrorsThatOnlyItsReadersCanRead(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.refused(b.pattern(), "group export could read")
	owner := b.pattern("export")
	owner.Limited, owner.Own, owner.Member = true, []string{"acme"}, []string{"export"}
	b.refused(owner, "admin")
	b.ok(b.pattern("export"))
	b.equal([]string{b.reportTopic("carts", "1"), b.reportTopic("stock", "2"), b.reportTopic("refunds", "3"), b.reportTopic("refunds", "3")}, "[ignored ignored created ignored]")
	b.has("eu-refunds", "0 to 0, next 0, missed 0")

	b.ok(mirrorDeletion("eu-refunds"))
	b.equal([]string{b.reportTopic("refunds", "3"), b.reportTopic("refunds", "4")}, "[ignored created]")

	b.changeAccess(&controlpb.Grant{Name: "late", Group: "late", Share: "acme", Topic: "carts", Access: controlpb.RoleFetch})
	b.equal(b.reportTopic("bills", "5"), "unmirrored group late could read a new mirror in share acme: to allow that, repeat the command that stored the pattern")
	b.ok(b.pattern("export", "late"))
	b.equal(b.reportTopic("bills", "5"), "created")

	b.ok(b.failover("carts", "eu-refunds", "eu-bills"))
	b.equal([]any{b.reportTopic("trips", "6"), b.FollowedBy("export")}, "[ignored []]")
}

func TestI6NoMirrorIsCreatedUnattendedWhereAPartnerCouldReadIt(t *testing.T) {
	check := func(w *inviting, name, want string) {
		t.Helper()
		why := w.s.access.AllowUnattended("orders", name, []string{"acme", "prod"})
		if (why.Code == 0) != (want == "") || !strings.Contains(why.Reason, want) {
			t.Errorf("%q: got %q, want %q", name, why.Reason, want)
		}
	}
	const refusal = "the partner acme could read"
	w := newInviting(t)
	w.grant("prod", "orders")
	check(w, "bills", "")
	oneTopic := func(q *controlpb.InviteAccountRequest) { q.Grant.Topic = "carts" }
	w.do("", with(invitationOf("a", "acme", "orders", awsAccount(3)), oneTopic))
	check(w, "carts", refusal)
	check(w, "bills", "") // its role opens the whole bucket, but it gets no key for that topic
	w.do("", acceptanceOf("a", awsUser(3, "first")))
	check(w, "carts", refusal)
	check(w, "", refusal)
	check(w, "bills", "")

	check(newHosting(t), "bills", refusal)
	w = newInviting(t)
	w.do("", with(guestOf("a", "acme", "orders"), oneTopic))
	check(w, "carts", refusal)
	check(w, "", refusal)
	check(w, "bills", "") // a guest has no role at the bucket

	w.change("", &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "prod", TopicPrefixes: []string{"bills"}}}})
	check(w, "bills", "has reserved the name bills")
}

// anythingAboutSources at times makes a random change that concerns a followed source.
func (b *mirrorBed) anythingAboutSources(c *generator, name string, next int64) {
	if b.Rules() < base.FailoverRules {
		return
	}
	switch c.n(40) {
	case 0:
		b.do(b.failover(name))
	case 1, 2:
		b.do(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod", Stop: c.n(4) == 0}))
	case 3:
		b.do(b.pattern("export"))
	case 4:
		b.reportTopic(c.one("bills", "trips"), c.one("2", "3"))
	case 5:
		b.do(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: c.one("x", "y"), AgentGroup: "apps", TopicId: b.id(name)}}})
	case 6, 7, 8:
		b.reportOffsets(name, "", map[string]int64{c.one("x", "y", "z"): int64(c.n(20))})
	case 9, 10:
		b.report(name, &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{SourceEnd: new(next + int64(c.n(50))), SeenAt: b.now})
	}
}

func TestATransactionOfALostSourceEndsAsAfterARestore(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.ok(&controlpb.InitTransactionsCommand{Id: "sink-1", TimeoutMs: 1000, ProducerId: -1, Epoch: -1})
	commits := func() (codes []int16) {
		for _, id := range []string{"sink-0", "sink-1"} {
			c := &controlpb.EndTransactionCommand{Id: id, ProducerId: 7, Commit: true}
			codes = append(codes, b.Apply(&controlpb.Command{Time: b.now, Op: &controlpb.Command_EndTransaction{EndTransaction: c}}).Code)
		}
		return codes
	}
	b.equal(commits(), "[49 49]")
	b.ok(b.failover("carts"))
	b.State = restored(t, snapshotOf(t, b.State), testLimits())
	b.equal(commits(), "[59 59]")
	b.pass(mirroring.Watch.Milliseconds() + 1)
	b.equal(commits(), "[49 49]")
}

func TestOffsetsInDeletedTopicsEndNoCopying(t *testing.T) {
	b := newFollowingBed(t)
	b.ok(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: "billing", AgentGroup: "apps", TopicId: b.id("orders"), Offset: 7}}})
	b.equal(b.reportOffsets("carts", "", map[string]int64{"billing": 2}).Local, "[billing]")
	b.ok(&controlpb.DeleteTopicCommand{Id: b.id("orders")})
	b.reportOffsets("carts", "", map[string]int64{"billing": 2})
	b.isAt("billing", "2, epoch -1, paid by export")
}

func TestOnlyAFollowedMirrorTakesCompatibilityLevels(t *testing.T) {
	b := newMirrorBed(t)
	c := b.creation("carts", "carts", "acme")
	c.GetChange().GetCreate().Seen.HasRegistry = true
	b.ok(c)
	copies := func(level string) string {
		progress := &controlpb.SchemasCommand_Progress{Progress: &controlpb.CopySchemaRequest{Registry: "prod", Level: level}}
		b.ok(&controlpb.SchemasCommand{Group: "export", Session: b.session, TopicId: b.id("carts"), Op: progress})
		listed, err := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: "carts-value"})
		b.equal(err, nil)
		return listed.GetSubjects()[0].GetLevel()
	}
	b.equal(copies("NONE"), "")
	b.ok(b.change(&controlpb.FollowOffsets{Group: "export", Kafka: "prod"}))
	b.equal(copies("FULL"), "FULL")
	b.ok(b.failover("carts"))
	b.equal(copies("NONE"), "FULL")
}
