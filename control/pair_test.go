package control

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

const (
	firstBucket, secondBucket = "s3://eu/p?region=eu-west-1", "s3://us/p?region=us-east-1"
	firstKey, secondKey       = "arn:aws:kms:eu-west-1:1:key/a", "arn:aws:kms:us-east-1:1:key/b"
)

// newPairBed returns a cluster whose shares are all in firstBucket, and that has no pair yet.
func newPairBed(t *testing.T) *erasingBed { return newPairBedIn(t, firstBucket) }

func newPairBedIn(t *testing.T, bucket string) *erasingBed {
	b := newErasingBed(t)
	for _, share := range []string{"default", "acme", "more"} {
		b.MoveShare(share, bucket)
	}
	return b
}

func pairing(at *controlpb.BucketPlace, shares ...*controlpb.PairedShare) *controlpb.PairCommand {
	return &controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: at, Shares: shares}}}
}

func bucketAt(url, key string) *controlpb.BucketPlace {
	return &controlpb.BucketPlace{Bucket: url, KmsKey: key}
}

func pairedShare(name, url, key string) *controlpb.PairedShare {
	return &controlpb.PairedShare{Name: name, Standby: bucketAt(url, key)}
}

func puttingShare(name, url, key string) *controlpb.ChangeWallsCommand {
	share := &controlpb.Share{Name: name, Bucket: url, KmsKey: key}
	return &controlpb.ChangeWallsCommand{Identity: "ann", Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: share}}}
}

// places describes where a share is, and where its copy is.
func (b *erasingBed) places(name string) string {
	for _, sh := range b.DescribeAccessConfig().GetShares() {
		if at := sh.GetStandby(); sh.GetName() == name {
			b.equal(proto.Equal(at, b.StandbyOf(name)), true)
			return strings.Join(strings.Fields(fmt.Sprintln(sh.GetBucket(), sh.GetKmsKey(), "to", at.GetBucket(), at.GetKmsKey())), " ")
		}
	}
	return ""
}

func TestEveryShareOfAPairHasASecondPlace(t *testing.T) {
	b := newPairBed(t)
	b.ok(puttingShare("below", "s3://eu/p/q", ""))
	b.ok(puttingShare("away", "s3://away", ""))
	b.refused(pairing(bucketAt(secondBucket, "")), "--share-bucket away=URL")
	b.refused(pairing(bucketAt(secondBucket, ""), pairedShare("away", "s3://away/copy", "")), "needs another bucket")
	b.refused(pairing(bucketAt(secondBucket, ""), pairedShare("away", "gs://away", "")), "use mirrors")
	b.refused(pairing(bucketAt("s3://eu/other", ""), pairedShare("away", "s3://away-us", "")), "needs another bucket")
	b.refused(pairing(bucketAt(secondBucket, ""), pairedShare("default", "s3://x", "")), "of its own")
	b.refused(pairing(nil), "not a URL")
	b.equal(b.Pair() == nil, true)

	b.ok(pairing(bucketAt(secondBucket, ""), pairedShare("away", "s3://away-us", "")))
	b.equal(b.places("acme"), firstBucket+" to "+secondBucket)
	b.equal(b.places("below"), "s3://eu/p/q to s3://us/p/q?region=us-east-1")
	b.equal(b.places("away"), "s3://away to s3://away-us")
	x, _ := b.Session(b.worker)
	b.equal(b.SharesOf(x)[0].GetStandby().GetBucket(), secondBucket)

	b.refused(puttingShare("later", "s3://later", ""), "--share-bucket later=URL")
	b.refused(&controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "later", Bucket: "s3://later"}}, "")
	b.ok(pairing(bucketAt(secondBucket, ""), pairedShare("later", "s3://later-us", "")))
	b.ok(puttingShare("later", "s3://later", ""))
	b.equal(b.places("away"), "s3://away to s3://away-us")
	b.refused(pairing(bucketAt("s3://third", "")), "standby delete first")
	b.refused(pairing(nil, pairedShare("away", "s3://third", "")), "standby delete first")

	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "later"}}})
	b.refused(puttingShare("later", "s3://others", ""), "--share-bucket later=URL")
	compareStates(t, "paired", b.State, restored(t, snapshotOf(t, b.State), b.limits))
	b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Remove{Remove: true}})
	b.equal(b.places("away"), "s3://away to")
}

func TestAStandbyProtectsNoShareLess(t *testing.T) {
	b := newPairBed(t)
	b.ok(puttingShare("default", firstBucket, firstKey))
	b.refused(pairing(bucketAt(secondBucket, "")), "--kms-key")
	b.ok(pairing(bucketAt(secondBucket, secondKey)))
	b.ok(puttingShare("acme", firstBucket, firstKey))
	b.refused(puttingShare("more", firstBucket, firstKey+"-own"), "--share-kms-key more=ARN")
	b.ok(pairing(nil, pairedShare("more", "", secondKey+"-own")))
	b.ok(puttingShare("more", firstBucket, firstKey+"-own"))
	b.equal(b.StandbyOf("acme").GetKmsKey(), secondKey)
	b.equal(b.StandbyOf("more").GetKmsKey(), secondKey+"-own")
}

func TestAPairNeedsNewNodesAndAgents(t *testing.T) {
	old := newMirrorBedWith(t, 17)
	old.MoveShare("default", firstBucket)
	old.refused(pairing(bucketAt(secondBucket, "")), "upgrade")
	b := newPairBed(t)
	older := &controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{
		Agent: "old", Group: "export", Roles: []string{controlpb.RoleProduce}, FeatureLevel: pairLevel - 1,
	}}
	session := b.ok(older).Login.GetSession()
	b.refused(pairing(bucketAt(secondBucket, "")), "old of group export")
	b.ok(&controlpb.EndSessionRequest{Session: session})
	b.ok(pairing(bucketAt(secondBucket, "")))
	b.refused(older, "can't follow")
}

func TestASwitchBackEndsWhereTheSwitchBegan(t *testing.T) {
	b := newPairBed(t)
	b.ok(puttingShare("default", firstBucket, firstKey))
	b.ok(puttingShare("spelled", "S3://eu/p/", firstKey))
	b.ok(puttingShare("away", "s3://away", firstKey+"-own"))
	b.ok(pairing(bucketAt(secondBucket, secondKey), pairedShare("away", "s3://away-us", secondKey+"-own")))
	b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Progress{Progress: &controlpb.CopyProgress{Since: b.Pair().GetSince()}}})
	before := b.DescribeAccessConfig().GetShares()

	b.SwapBuckets(&controlpb.Failover{Incarnation: 1, Index: 7})
	b.equal(b.places("default"), secondBucket+" "+secondKey+" to "+firstBucket+" "+firstKey)
	b.equal(b.places("acme"), secondBucket+" "+secondKey+" to "+firstBucket)
	b.equal(b.places("away"), "s3://away-us "+secondKey+"-own to s3://away "+firstKey+"-own")
	b.equal([]any{b.Pair().GetActive().GetBucket(), b.Pair().GetFailover().GetIndex(), b.Pair().GetCopied()}, []any{secondBucket, 7, false})
	b.ok(puttingShare("new", secondBucket, secondKey))

	b.SwapBuckets(nil)
	b.equal(b.Pair().GetFailover() == nil, true)
	b.equal(b.places("new"), firstBucket+" "+firstKey+" to "+secondBucket+" "+secondKey)
	for _, sh := range before {
		at := sh.GetStandby()
		b.equal(strings.Fields(b.places(sh.GetName())), strings.Fields(fmt.Sprintln(sh.GetBucket(), sh.GetKmsKey(), "to", at.GetBucket(), at.GetKmsKey())))
	}
}

// After a switch, Terraform still names the first bucket. Its file must apply all the same, because it may take access away.
func TestTheAccessFileMayNameEitherBucket(t *testing.T) {
	b := newPairBed(t)
	role := &controlpb.ShareRole{Group: "export", Role: controlpb.RoleFetch, RoleArn: "arn:aws:iam::1:role/r"}
	apply := func(shares ...*controlpb.Share) {
		t.Helper()
		b.now++
		b.ok(&controlpb.AccessFileCommand{File: &controlpb.AccessFile{Hash: fmt.Sprint(b.now), Issued: b.now, Shares: shares}, GossipSeed: []byte("seed")})
		_, _, faults := b.AccessFile()
		b.equal(faults, "[]")
	}
	apply(&controlpb.Share{Name: "default", Bucket: firstBucket, KmsKey: firstKey, Roles: []*controlpb.ShareRole{role}})
	b.ok(pairing(bucketAt(secondBucket, secondKey)))
	b.SwapBuckets(nil)

	apply(&controlpb.Share{Name: "default", Bucket: firstBucket, KmsKey: firstKey}, &controlpb.Share{Name: "new", Bucket: firstBucket, KmsKey: firstKey})
	home, _ := b.access.Share("default")
	b.equal(len(home.PB.GetRoles()), 0)
	for _, name := range []string{"default", "new"} {
		b.equal(b.places(name), secondBucket+" "+secondKey+" to "+firstBucket+" "+firstKey)
	}
	apply(&controlpb.Share{Name: "default", Bucket: firstBucket, KmsKey: firstKey + "-next"})
	b.equal(b.places("default"), secondBucket+" "+secondKey+" to "+firstBucket+" "+firstKey+"-next")
	apply(&controlpb.Share{Name: "default", Bucket: secondBucket, KmsKey: secondKey})
}

func TestAnErasureIsDoneOnlyWhenTheStandbyHasDeletedToo(t *testing.T) {
	b := newPairBedIn(t, "mem://eu") // at S3, sweeps stay due until a worker has claimed the share
	b.ok(pairing(bucketAt("mem://us", "")))
	n := b.erase(15)
	for b.erasures.erasure(n).GetEnded() == 0 && b.now < 1e8 {
		b.run(time.Minute)
	}
	ended := b.erasures.erasure(n).GetEnded()
	progress := func(since, until int64) {
		b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Progress{Progress: &controlpb.CopyProgress{Since: since, DeletedUntil: until}}})
	}
	b.equal([]bool{b.EndsErasures(ended - 1), b.EndsErasures(ended)}, "[false true]")
	progress(b.Pair().GetSince(), ended-1)
	progress(b.Pair().GetSince()-1, ended) // of an earlier pair
	b.is(n, "running, orders cleared 1")
	b.equal(b.receipt(n).GetCopies()[0].GetWaitsFor(), "isthmus standby run to delete the old objects in mem://us")
	b.equal(len(b.Receipts(access.Rights{Admin: true}, ended+erasureStep+1).Overdue()), 1)
	progress(b.Pair().GetSince(), ended)
	b.is(n, "done, orders deleted 1")

	b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Remove{Remove: true}})
	b.equal(strings.Contains(fmt.Sprint(b.receipt(n).GetBeyond()), "a removed standby has left in mem://us"), true)
}

// Until the standby has deleted too, only the receipt says that the records are still there.
func TestAnErasureThatAwaitsTheStandbyKeepsItsReceipt(t *testing.T) {
	b := newPairBedIn(t, "mem://eu")
	b.ok(pairing(bucketAt("mem://us", "")))
	older, newer := b.erase(15), b.erase(25)
	b.run(time.Hour)
	needRoom := func(more int) {
		b.makeRoomForErasure(base.Counts{"default": MaxErasedOfShare - b.erasures.used["default"] + more})
	}
	needRoom(1)
	b.equal(b.receipt(older).GetErasure().GetOffsetsForgotten(), true)
	b.tick(offsetsKept * time.Millisecond)
	for _, n := range []uint64{older, newer} {
		b.equal(b.receipt(n).GetState(), controlpb.ErasureState_ERASURE_STATE_RUNNING)
		b.equal(strings.Contains(b.receipt(n).GetOverdue(), "isthmus standby run"), true)
	}

	b.erasures.setEnd(b.erasures.erasure(newer), b.Pair().GetErasedUntil(), 0) // it is done, so it gives way first
	needRoom(roomOfTopic)
	b.equal([]bool{b.receipt(older) != nil, b.receipt(newer) != nil}, "[true false]")
}

func TestAnErasureIsIncompleteWhileLateRecordsAreKept(t *testing.T) {
	b := newPairBedIn(t, "mem://eu")
	b.ok(pairing(bucketAt("mem://us", "")))
	b.SwapBuckets(&controlpb.Failover{Incarnation: 1})
	n := b.erase(15)
	for b.erasures.erasure(n).GetEnded() == 0 && b.now < 1e8 {
		b.run(time.Minute)
	}
	states := func() (all []string) {
		for _, kept := range []bool{false, true} {
			x := b.Receipts(access.Rights{Admin: true}, b.now)
			x.LateKept = kept
			all = append(all, strings.TrimPrefix(x.Of(n).GetState().String(), "ERASURE_STATE_"))
		}
		return all
	}
	b.equal(states(), "[RUNNING INCOMPLETE]")
	for i, want := range []string{"[RUNNING RUNNING]", "[DONE DONE]"} { // a process that has just started says that it may keep some
		progress := &controlpb.CopyProgress{Since: b.Pair().GetSince(), DeletedUntil: b.erasures.erasure(n).GetEnded() - 1 + int64(i)}
		b.ok(&controlpb.PairCommand{Change: &controlpb.PairCommand_Progress{Progress: progress}})
		b.equal(states(), want)
	}
}

func TestOnlyWhoHasTakenSomethingAwayWaits(t *testing.T) {
	b := newPairBed(t)
	took := func(who string, since int64) bool { return b.TookAway(who, 0, since, func(int) {}) }
	b.now += 10
	began := b.now
	b.ok(puttingShare("new", firstBucket, ""))
	b.equal(took("ann", began), false)
	b.ok(&controlpb.ChangeWallsCommand{Identity: "ann", Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "acme-fetch"}}})
	b.Apply(inOneof(&controlpb.Command{By: &controlpb.Author{Identity: "bob"}}, &controlpb.DeleteTopicCommand{Id: b.id("orders")}))
	b.equal([]bool{took("ann", began), took("bob", began), took("eve", began)}, "[true true false]")

	b.now += 10
	b.equal(took("ann", b.now), true) // her command has changed nothing, so it may be a repetition
	b.equal(b.TookAway("ann", b.LastAuditEvent(), b.now, func(int) {}), false)
	b.ok(puttingShare("next", firstBucket, ""))
	b.equal(took("ann", b.now), false)
}

func TestSharesThatAreApartStayApartAtTheStandby(t *testing.T) {
	b := newPairBed(t)
	b.ok(puttingShare("away", "s3://away", ""))
	b.ok(puttingShare("far", "s3://far", ""))
	pair := func(away string) *controlpb.PairCommand {
		return pairing(bucketAt(secondBucket, ""), pairedShare("away", away, ""), pairedShare("far", "s3://far-us", ""), pairedShare("later", "s3://later-us", ""))
	}
	for _, taken := range []string{firstBucket, secondBucket, "s3://us/other", "s3://far", "s3://far-us"} {
		b.refused(pair(taken), "a second bucket of its own")
	}
	b.ok(pair("s3://away-us"))
	b.refused(puttingShare("later", secondBucket, ""), "which has the copy of share")
	b.ok(puttingShare("later", "s3://later", ""))
	b.ok(pairing(nil, pairedShare("beside", "s3://away-us/beside", "")))
	b.ok(puttingShare("beside", "s3://away/beside", ""))
}
