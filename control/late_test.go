package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// newLateBed has failed over with 10 records of carts, whose source has 30.
func newLateBed(t *testing.T, config map[string]string) *mirrorBed {
	b := newKafkaBed(t, config)
	b.ok(b.pattern("export"))
	b.ok(b.failover("carts"))
	b.pass(1000)
	b.sourceEndsAt(30)
	return b
}

func (b *mirrorBed) lateCarts() *controlpb.LateTopic {
	same, _ := b.LateOfMirror(b.topic("carts").ID, nil)
	return same
}

func describeLate(all ...*controlpb.LateTopic) string {
	var texts []string
	for _, late := range all {
		for _, p := range late.GetPartitions() {
			texts = append(texts, fmt.Sprintf("%s/%d:%d-%d", late.GetName(), p.GetIndex(), p.GetFrom(), p.GetEnd()))
		}
	}
	return strings.Join(texts, " ")
}

func (b *mirrorBed) newProducer() int64 {
	return b.ok(&controlpb.InitProducerCommand{Group: "export", ProducerId: -1, Epoch: -1}).ProducerID
}

// announcing plans batches for partition 0. Without offsets, it only begins.
func announcing(late *controlpb.LateTopic, producer int64, offsets ...int64) *controlpb.ChangeLateRequest {
	q := &controlpb.ChangeLateRequest{Topic: late, Producer: producer}
	if len(offsets) > 0 {
		q.Steps = []*controlpb.RecoveryStep{{Next: offsets[0], Ends: offsets[1:]}}
	}
	return q
}

// produce commits a batch of five records to partition 0, and returns its code.
func (b *mirrorBed) produce(name string, producer int64, first int32, transaction uint64) int16 {
	t := b.topic(name)
	row := segment.Row{
		Partition: topic.Partition{Topic: t.ID}, Length: 100, Records: 5, Transaction: transaction,
		Producer: segment.Producer{ID: producer, First: first, Last: first + 4},
	}
	reply := b.do(&controlpb.CommitRequest{
		Session: b.session, Share: t.Share, Sequence: b.last[t.Share] + 1, After: b.last[t.Share], Acked: b.last[t.Share], Nonce: make([]byte, 12),
		Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}),
	}).Reply
	b.last[t.Share] = reply.Last
	return reply.Answers[0].Code
}

func TestEachLateRecordIsAppendedOnce(t *testing.T) {
	b := newLateBed(t, nil)
	late, first, second := b.lateCarts(), b.newProducer(), b.newProducer()
	send := func(producer int64, sequence int32) int16 {
		return b.produce("carts", producer, sequence, segment.NoTransaction)
	}
	b.ok(announcing(late, first, 10, 17, 22))
	b.equal([]int16{send(first, 0), send(first, 0)}, "[0 0]") // the second is a duplicate
	b.equal(describeLate(b.lateCarts()), "carts/0:17-30")
	b.refused(announcing(late, first, 10, 17, 22), "recovered or trimmed by now")

	b.State = restored(t, snapshotOf(t, b.State), testLimits())
	b.ok(announcing(late, second))
	b.equal(send(second, 0), kafka.PolicyViolation) // the first run has announced that batch
	b.ok(announcing(late, second, 17, 22))
	b.equal([]int16{send(first, 5), send(second, 0), send(second, 5), send(second, 0)}, "[44 0 44 0]")
	b.refused(announcing(late, first, 22, 27), "taken over")
	b.equal(describeLate(b.lateCarts()), "carts/0:22-30")
	b.has("carts", "0 to 10020, next 10, missed 0")

	b.ok(announcing(late, second, 22, 27))
	b.ok(announcing(late, 0, 30))
	b.equal([]any{send(second, 5), b.lateCarts() == nil}, "[44 true]")
	b.pass(1000)
	b.sourceEndsAt(31)
	b.equal(describeLate(b.lateCarts()), "carts/0:30-31")
	b.refused(announcing(late, b.newProducer(), 30, 29), "must rise")

	b.ok(mirrorDeletion("carts"))
	b.refused(announcing(late, b.newProducer()), "no longer watched")
	b.equal([]int{b.late.recoveries.Len(), b.late.watched.Len(), len(b.late.byTarget)}, "[0 0 0]")
}

func TestLateRecordsReplaceNoNewerValuesAndGetNoNewReaders(t *testing.T) {
	b := newLateBed(t, nil)
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("carts"), Config: map[string]string{"cleanup.policy": "compact"}})
	begin := announcing(b.lateCarts(), b.newProducer())
	b.refused(begin, "there is no topic carts-late")
	for _, c := range []struct{ share, policy, refusal string }{{"more", "delete", "other readers"}, {"acme", "compact", "could replace newer ones"}} {
		b.ok(&controlpb.CreateTopicCommand{Name: "carts-late", Id: b.newID(), Share: c.share, Partitions: 1, Config: map[string]string{"cleanup.policy": c.policy}})
		b.refused(begin, c.refusal)
		b.ok(&controlpb.DeleteTopicCommand{Id: b.id("carts-late")})
	}
	b.ok(&controlpb.CreateTopicCommand{Name: "carts-late", Id: b.newID(), Share: "acme", Partitions: 1})
	b.ok(begin)
	b.equal(registryHost{accessHost{b.State}}.OutsideName(b.topic("carts-late")), "carts")
	number := b.ok((&erasingBed{mirrorBed: b}).erasing("carts", &controlpb.ErasedPartition{End: 10})).Number
	b.equal(strings.Contains(fmt.Sprint(b.Receipts(access.Rights{Admin: true}, b.now).Of(number).GetBeyond()), "topic carts-late"), true)
	b.ok(&controlpb.ChangeWallsCommand{Change: inOneof(&controlpb.WallChange{}, &controlpb.Grant{
		Name: "partner", Group: "partner", Share: "acme", Access: controlpb.RoleFetch, Topic: "carts-", Prefix: true,
	})})
	b.refused(begin, "group partner could read carts-late")
}

func TestACLsGiveLateRecordsNoNewReaders(t *testing.T) {
	rule := func(name string, permission acl.Permission, host string) acl.ACL {
		return acl.ACL{Principal: "User:anna", Resource: acl.OnTopic(name), Pattern: acl.Literal, Operation: acl.Read, Permission: permission, Host: host}
	}
	all, to := acl.Policy{Mode: acl.On}.With(rule("*", acl.Allow, "*")), lateTarget{home: "users", name: "users-late"}
	for i, c := range []struct {
		policy acl.Policy
		want   string
	}{
		{all, ""},
		{all.With(rule("users", acl.Deny, "*")), "User:anna"},
		{all.With(rule("users", acl.Deny, "192.0.2.1")), "User:anna"},
		{all.With(rule("users", acl.Deny, "*"), rule("users-late", acl.Deny, "*")), ""},
	} {
		if got := readsOnlyTarget(&c.policy, to); got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestAnErasureCountsForATopicThatWasCreatedAgain(t *testing.T) {
	old := pairedBed(t)
	today := old.failOver()
	old.write("orders", 5)
	today.ok((&erasingBed{mirrorBed: today}).erasing("orders", &controlpb.ErasedPartition{End: 10}))
	today.ok(&controlpb.DeleteTopicCommand{Id: today.id("orders")})
	today.ok(&controlpb.CreateTopicCommand{Name: "orders", Id: today.newID(), Share: "default", Partitions: 1})
	today.refused(announcing(CompareLate(old.State, today.State).Topics[0], today.newProducer()), "could bring back")
}

func TestAPromotionKeepsThePatternsInSight(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.ok(b.pattern("export"))
	b.ok(b.promotion(nil))
	b.equal(b.WatchedSources(unpaced)[0].Topics, "[*s carts]")
}

func TestLateRecordsKeepAnErasureFromBeingDone(t *testing.T) {
	b := &erasingBed{mirrorBed: newLateBed(t, nil)}
	number := b.ok(b.erasing("carts", &controlpb.ErasedPartition{End: 10, Offsets: offsets.Of(3)})).Number
	q := announcing(b.lateCarts(), b.newProducer(), 10, 15)
	b.refused(q, "could bring back what erasure")
	q.DespiteErasures = true
	b.ok(q)
	b.erasures.setEnd(b.erasures.erasure(number), b.now, 0)
	b.equal(b.Receipts(access.Rights{Admin: true}, b.now).Of(number).GetState(), controlpb.ErasureState_ERASURE_STATE_INCOMPLETE)
}

func TestAllTopicsAtAWatchedSourceAreCompared(t *testing.T) {
	b := newLateBed(t, nil)
	b.State = restored(t, snapshotOf(t, b.State), testLimits())
	b.equal(b.WatchedSources(unpaced)[0].Topics, "[*s carts]")
	there := func(name, id string, ends ...int64) *mirrorpb.SourceTopic {
		x := &mirrorpb.SourceTopic{Name: name, Id: []byte(id)}
		for _, end := range ends {
			x.Partitions = append(x.Partitions, &mirrorpb.SourcePartition{Start: min(end, 2), End: end})
		}
		return x
	}
	compare := func(cluster string, topics ...*mirrorpb.SourceTopic) string {
		seen := &mirrorpb.Answer{ClusterId: cluster, Topics: topics}
		same, successor := b.LateOfMirror(b.topic("carts").ID, seen)
		others, fault := b.LateWithoutMirror("export", "prod", seen, unpaced)
		return describeLate(append(others, same, successor)...) + fault
	}
	b.equal(compare("kafka", there("carts", "1", 35, 4), there("empties", "2", 0), there("news", "3", 7), there("other", "4", 7)), "news/0:2-7 carts/0:10-35 carts/1:0-4")
	b.equal(compare("kafka", there("carts", "5", 6)), "carts/0:10-30 carts/0:2-6")
	b.equal(compare("kafka", &mirrorpb.SourceTopic{Name: "news", Fault: "denied"}), "carts/0:10-30topic news: denied")
	b.equal(compare("kafka", &mirrorpb.SourceTopic{Name: "carts", Fault: "no leader"}), "carts/0:10-30topic carts: no leader")
	b.equal(compare("kafka", &mirrorpb.SourceTopic{Name: "carts", Fault: "source prod has no topic carts"}), "carts/0:10-30")
	b.equal(strings.HasPrefix(compare("another", there("carts", "1", 99)), "carts/0:10-30source prod is another cluster"), true)

	news, _ := b.LateWithoutMirror("export", "prod", &mirrorpb.Answer{ClusterId: "kafka", Topics: []*mirrorpb.SourceTopic{there("news", "3", 7)}}, unpaced)
	b.DescribeLate(news[0])
	b.equal([]string{news[0].GetTarget(), news[0].GetShare(), news[0].GetFault()}, "[eu-news acme ]")
	b.ok(announcing(news[0], 0, 7))
	b.equal(compare("kafka", there("news", "3", 8)), "news/0:7-8 carts/0:10-30")
}

func TestATrimBeyondTheGapDropsTheKnownLateRecordsAtKafka(t *testing.T) {
	b := newLateBed(t, nil)
	b.trimTo("carts", 20)
	b.equal(describeLate(b.lateCarts()), "carts/0:10-30")
	b.trimTo("carts", 10_010)
	b.pass(1000)
	b.sourceEndsAt(33)
	b.equal(describeLate(b.lateCarts()), "carts/0:30-33")
}

func TestI4EarlierRulesCountNoLateRecords(t *testing.T) {
	b := newMirrorBedWith(t, base.LateRules-1)
	b.ok(b.creation("carts", "carts", "acme"))
	b.ok(b.pattern("export"))
	b.ok(b.failover("carts"))
	b.pass(1000)
	b.sourceEndsAt(30)
	b.trimTo("carts", 10_000)
	b.refused(announcing(b.lateCarts(), 0, 30), base.NeedsUpgrade)
	b.equal([]int{b.late.recoveries.Len(), b.late.watched.Len()}, "[0 0]")
}

// pairedBed returns a bed with a standby, and ten records in orders.
func pairedBed(t *testing.T) *mirrorBed {
	b := newMirrorBed(t)
	for _, share := range []string{"default", "acme", "more"} {
		b.MoveShare(share, "mem://eu")
	}
	b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: "mem://us"}}}})
	b.write("orders", 10)
	return b
}

// failOver returns what a failover makes of the present state. The bed goes on as the old cluster.
func (b *mirrorBed) failOver() *mirrorBed {
	today := &mirrorBed{State: restored(b.t, snapshotOf(b.t, b.State), b.Limits()), t: b.t, now: b.now, ids: b.ids + 1000}
	today.SwapBuckets(&controlpb.Failover{Incarnation: b.Meta().Incarnation})
	today.BeginIncarnation(b.Meta().Incarnation+1, Origin{Copied: true, FailoverAt: b.now}, func() []byte { return []byte("new key") })
	today.State = restored(b.t, snapshotOf(b.t, today.State), today.Limits())
	today.logIn("export", controlpb.RoleProduce)
	return today
}

// transact opens a transaction with five records in orders, and returns a function that ends it.
func (b *mirrorBed) transact(id string) (producer int64, end func(commit bool)) {
	producer = b.ok(&controlpb.InitTransactionsCommand{Id: id, Group: "export", TimeoutMs: 60_000, ProducerId: -1, Epoch: -1}).ProducerID
	b.equal(b.produce("orders", producer, 0, segment.EpochTransaction), 0)
	return producer, func(commit bool) {
		b.ok(&controlpb.EndTransactionCommand{Id: id, ProducerId: producer, Commit: commit})
	}
}

func TestOnlyWhatTheOldIncarnationHasCommittedIsLate(t *testing.T) {
	old := pairedBed(t)
	aborts, abort := old.transact("aborts")    // 10 to 14
	commits, commit := old.transact("commits") // 15 to 19
	stays, _ := old.transact("stays")          // 20 to 24
	old.write("orders", 5)
	today := old.failOver()
	old.equal(CompareLate(old.State, today.State).Settled(), true)

	abort(false)
	commit(true)
	old.equal(describeLate(CompareLate(old.State, today.State).Topics...), "orders/0:15-32")
	old.write("orders", 5) // 32 to 36
	old.ok((&erasingBed{mirrorBed: old}).erasing("orders", &controlpb.ErasedPartition{End: 37, Offsets: offsets.Of(33)}))
	isLate, none := old.IsLate(today.Forks()[0], topic.Partition{Topic: old.topic("orders").ID}), segment.NoProducer
	old.equal([]bool{isLate(15, commits), isLate(32, none)}, "[true true]")
	old.equal([]bool{isLate(9, none), isLate(10, aborts), isLate(20, stays), isLate(25, none), isLate(33, none)}, "[false false false false false]")
}

func TestAFailoverIsSettledOnlyWhenNothingIsLate(t *testing.T) {
	old := pairedBed(t)
	for _, name := range []string{"again", "purged", "trimmed"} {
		old.ok(&controlpb.CreateTopicCommand{Name: name, Id: old.newID(), Share: "default", Partitions: 1})
	}
	old.ok(old.creation("copy", "orders", "acme"))
	old.equal(CompareLate(old.State, old.State).Settled(), false) // it knows no failover
	today := old.failOver()
	old.ok(&controlpb.DeleteTopicCommand{Id: old.id("again")})
	for _, name := range []string{"again", "new"} {
		old.ok(&controlpb.CreateTopicCommand{Name: name, Id: old.newID(), Share: "more", Partitions: 1})
	}
	for _, name := range []string{"again", "new", "orders", "purged", "trimmed"} {
		old.write(name, 5)
	}
	old.write("copy", 5, spanOf(0, 0, 5, 5))
	old.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch"}}, Identity: "admin"})
	late := CompareLate(old.State, today.State)
	old.equal(describeLate(late.Topics...), "again/0:0-5 new/0:0-5 orders/0:10-15 purged/0:0-5 trimmed/0:0-5")

	today.refused(announcing(late.Topics[0], today.newProducer()), "other readers")
	purged := today.id("purged")
	today.ok(&controlpb.DeleteTopicCommand{Id: purged})
	today.refused(announcing(late.Topics[3], today.newProducer()), "topic undelete")
	today.ok(&controlpb.PurgeTopicCommand{Id: purged})
	today.trimTo("orders", 12) // inside the gap
	today.trimTo("trimmed", 10_000)
	old.pass(1000)
	old.write("trimmed", 2)
	old.equal(describeLate(CompareLate(old.State, today.State).Topics...), "again/0:0-5 new/0:0-5 orders/0:10-15 trimmed/0:5-7")

	producer := today.newProducer()
	today.ok(announcing(late.Topics[2], producer, 10, 15))
	today.equal(today.produce("orders", producer, 0, segment.NoTransaction), 0)
	for _, x := range []*controlpb.LateTopic{late.Topics[0], late.Topics[1], late.Topics[4]} {
		today.ok(announcing(x, 0, 7))
	}
	late = CompareLate(old.State, today.State)
	revoked := slices.ContainsFunc(late.Changes, func(c *controlpb.UndoneChange) bool { return strings.Contains(c.GetChange(), "acme-fetch") })
	old.equal([]any{len(late.Topics), revoked, late.Settled()}, "[0 true false]")
	today.ok(&controlpb.ChangeLateRequest{DiscardFork: old.Meta().Incarnation})
	old.equal([]any{CompareLate(old.State, today.State).Settled(), len(today.Forks())}, "[true 0]")
}

func TestUndoneChangesAreListedUntilTheyAreRepeated(t *testing.T) {
	old := pairedBed(t)
	old.ok(&controlpb.CreateTopicCommand{Name: "gone", Id: old.newID(), Share: "default", Partitions: 1})
	today := old.failOver()
	erase := func(b *mirrorBed, at ...int64) {
		b.ok((&erasingBed{mirrorBed: b}).erasing("orders", &controlpb.ErasedPartition{End: 10, Offsets: offsets.Of(at...)}))
	}
	changes := []func(*mirrorBed){
		func(b *mirrorBed) { erase(b, 5, 7) },
		func(b *mirrorBed) { b.trimTo("orders", 3) },
		func(b *mirrorBed) { b.ok(&controlpb.DeleteTopicCommand{Id: b.id("gone")}) },
		func(b *mirrorBed) {
			b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch"}}})
		},
	}
	for _, change := range changes {
		change(old)
	}
	_, archived := old.Unarchived(1000)
	old.ok(&controlpb.AuditCommand{Archived: old.LastAuditEvent()})
	erase(today, 5, 6) // somebody else
	today.trimTo("orders", 2)
	for i, verb := range []string{ErasePrefix, access.TrimPrefix, "delete topic gone", "remove grant acme-fetch"} {
		late := CompareLate(old.State, today.State, archived...)
		if len(late.Changes) != len(changes)-i || len(late.Repeated) != i || !strings.HasPrefix(late.Changes[0].GetChange(), verb) || late.Settled() {
			t.Fatalf("want %q first: %+v", verb, late)
		}
		changes[i](today)
	}
	old.equal(CompareLate(old.State, today.State, archived...).Settled(), true)
}

func TestAFailoverMakesWorkersStoreTheOwnerMarkers(t *testing.T) {
	old := pairedBed(t)
	old.access.NoteTask("acme", true, old.Time())
	today := old.failOver()
	for _, name := range []string{"acme", "more"} {
		sh, _ := today.access.Share(name)
		today.equal([]bool{sh.Marked, sh.Swept == 0}, "[false true]")
	}
}

func TestI10TheOldestFailoverIsForgotten(t *testing.T) {
	b := pairedBed(t)
	first := b.State
	b = b.failOver()
	late := &controlpb.LateTopic{Origin: &controlpb.LateOrigin{Incarnation: 1, TopicId: b.id("orders")}, Name: "orders", Share: "default"}
	b.ok(announcing(late, b.newProducer(), 10, 15))
	for range maxForks - 1 {
		b = b.failOver()
	}
	b.equal([]any{len(b.Forks()), b.Recovery(late.GetOrigin()) != nil, CompareLate(first, b.State).Settled()}, []any{maxForks, true, true})
	b = b.failOver()
	b.equal([]any{len(b.Forks()), b.Forks()[0].GetIncarnation(), b.late.recoveries.Len(), len(b.late.byTarget)}, []any{maxForks, 2, 0, 0})
	b.refused(announcing(late, b.newProducer(), 10, 15), "no longer watched")
	b.equal(CompareLate(first, b.State).Settled(), false) // what is unknown never counts as recovered
}

func TestI10OnlyTheLastRunsOfARecoveryAreFenced(t *testing.T) {
	b := newLateBed(t, nil)
	late, runs := b.lateCarts(), []int64{}
	for range maxFenced + 2 {
		runs = append(runs, b.newProducer())
		b.ok(announcing(late, runs[len(runs)-1], 10, 15))
	}
	b.equal(b.Recovery(late.GetOrigin()).GetFenced(), runs[1:maxFenced+1])
	b.equal(b.produce("carts", runs[1], 0, segment.NoTransaction), kafka.PolicyViolation)
	b.refused(announcing(late, runs[1], 10, 15), "taken over")
	b.equal(b.produce("carts", runs[0], 0, segment.NoTransaction), 0) // like any producer's, so it recovers nothing
	b.equal(describeLate(b.lateCarts()), "carts/0:10-30")
}

func TestChangesOfAccessCountAsRepeatedOnlyInTheirOrder(t *testing.T) {
	old := pairedBed(t)
	today := old.failOver()
	put := func(b *mirrorBed) {
		b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{
			PutGrant: &controlpb.Grant{Name: "acme-fetch", Group: "acme", Share: "acme", Access: controlpb.RoleFetch, Until: 1 << 50},
		}}})
	}
	remove := func(b *mirrorBed) {
		b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch"}}})
	}
	put(old)
	remove(old)
	remove(today)
	put(today)
	if late := CompareLate(old.State, today.State); len(late.Changes) != 1 || !strings.HasPrefix(late.Changes[0].GetChange(), "remove grant") {
		t.Fatalf("the group has its grant, and the undone changes are %v", late.Changes)
	}
	remove(today)
	old.equal(CompareLate(old.State, today.State).Settled(), true)
}

func TestAnErasuresTombstonesAreNotLate(t *testing.T) {
	old := pairedBed(t)
	today := old.failOver()
	old.write("orders", 3)
	old.ok((&erasingBed{mirrorBed: old}).erasing("orders", &controlpb.ErasedPartition{End: 13, Offsets: offsets.Of(10), Tombstones: offsets.Of(12)}))
	isLate := old.IsLate(today.Forks()[0], old.at("orders"))
	old.equal([]bool{isLate(10, segment.NoProducer), isLate(11, segment.NoProducer), isLate(12, segment.NoProducer)}, "[false true false]")
}

func TestAnErasureInAMirrorOfKafkaIsUndoneAlsoBeyondTheFork(t *testing.T) {
	old := newKafkaBed(t, nil)
	for share := range old.EachShare {
		old.MoveShare(share, "mem://eu")
	}
	old.ok(pairing(bucketAt("mem://us", "")))
	today := old.failOver()
	old.copies("carts", 10, 15, 15)
	old.ok((&erasingBed{mirrorBed: old}).erasing("carts", &controlpb.ErasedPartition{End: 15, Offsets: offsets.Of(12)}))
	old.equal(len(CompareLate(old.State, today.State).Changes), 1)
}

func TestRemovalsCanBeRepeatedInAnyOrder(t *testing.T) {
	old := pairedBed(t)
	old.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{
		PutGrant: &controlpb.Grant{Name: "more", Group: "export", Share: "more", Access: controlpb.RoleFetch},
	}}})
	today := old.failOver()
	remove := func(b *mirrorBed, name string) {
		b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}}})
	}
	remove(old, "acme-fetch")
	remove(old, "more")
	remove(today, "more")
	old.equal(len(CompareLate(old.State, today.State).Changes), 1)
	remove(today, "acme-fetch")
	old.equal(CompareLate(old.State, today.State).Settled(), true)
}

func TestAnErasureInAPromotedMirrorEndsAtTheFork(t *testing.T) {
	old := newLateBed(t, nil)
	for share := range old.EachShare {
		old.MoveShare(share, "mem://eu")
	}
	old.ok(pairing(bucketAt("mem://us", "")))
	today := old.failOver()
	old.equal(old.write("carts", 1), 0)
	last := old.index.partitions.At(old.topics.byID[old.topic("carts").ID].slots[0]).end - 1
	old.ok((&erasingBed{mirrorBed: old}).erasing("carts", &controlpb.ErasedPartition{End: last + 1, Offsets: offsets.Of(last)}))
	old.equal(len(CompareLate(old.State, today.State).Changes), 0)
}

func TestAPromotionAfterTheForkHidesNoErasure(t *testing.T) {
	old := newKafkaBed(t, nil)
	for share := range old.EachShare {
		old.MoveShare(share, "mem://eu")
	}
	old.ok(pairing(bucketAt("mem://us", "")))
	today := old.failOver()
	today.logIn("export", controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleMirror)
	old.copies("carts", 10, 15, 15)
	today.copies("carts", 10, 15, 15)
	old.ok((&erasingBed{mirrorBed: old}).erasing("carts", &controlpb.ErasedPartition{End: 15, Offsets: offsets.Of(12)}))
	old.ok(old.failover("carts"))
	today.ok(today.failover("carts"))
	old.equal(slices.ContainsFunc(CompareLate(old.State, today.State).Changes, func(c *controlpb.UndoneChange) bool {
		return strings.HasPrefix(c.GetChange(), ErasePrefix)
	}), true)
}

func TestAnOpenOfferIsNotRemoved(t *testing.T) {
	r := &repeats{config: &controlpb.WallsResponse{Offers: []*controlpb.Grant{{Name: "open"}}}}
	if r.isRemoved("remove grant open") || !r.isRemoved("remove grant gone") {
		t.Error("an offer that today's state has counts as withdrawn, or one that it lacks doesn't")
	}
}
