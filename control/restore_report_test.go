package control

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

func TestHolesNameOffsetsAndLaterCommits(t *testing.T) {
	w := newRestorable(t)
	s := w.login("a")
	for sequence := range uint64(5) {
		w.place(s, sequence+1, 0, segment.NoProducer)
	}
	p := w.s.index.partitions.Mut(w.s.topics.byID[w.p.Topic].slots[0])
	commit := markerOf(segment.Marker{Kind: segment.Committed, Producer: 7})
	commit.base, commit.empty = 20, 10
	w.s.replace(p, p.find(&w.s.index.blocks, 20), 1, commit)
	holes := func(a, b uint64) string {
		return fmt.Sprint(w.s.Holes(func(o segment.Object) bool { return o.ID.Sequence == a || o.ID.Sequence == b }))
	}
	w.expect("nothing is gone", holes(0, 0), "[]")
	w.expect("around the commit", holes(2, 5), "[{t false 0 10 49 20 true}]")
	w.expect("after the commit", holes(4, 0), "[{t false 0 30 39 10 false}]")
	id := w.p.Topic
	w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: id[:]}, Offset: 10}}})
	w.expect("trimmed", holes(1, 0), "[]")
}

func TestHolesInADeletedTopic(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 5)
	b.ok(&controlpb.DeleteTopicCommand{Id: b.id("orders")})
	b.equal(b.Holes(func(segment.Object) bool { return true }), "[{orders true 0 0 4 5 false}]")
}

func TestARollbackNamesWhatItUndoes(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 100)
	b.trimTo("orders", 1)
	keep := func(name string, fields ...string) {
		x := exportSettings()
		x.Filter = &mirrorpb.Filter{Format: "json", Keep: fields}
		b.ok(b.change(&controlpb.AlterMirror{Topic: name, Settings: x}))
	}
	for name, share := range map[string]string{"narrowed": "acme", "same": "more"} {
		b.ok(b.creation(name, "orders", share))
		keep(name, "id", "mail")
	}
	backup := restored(t, snapshotOf(t, b.State), testLimits())
	b.trimTo("orders", 50)
	keep("narrowed", "mail")
	keep("narrowed", "id")
	keep("same", "id")
	keep("same", "id", "mail")
	b.ok(&controlpb.CreateTopicCommand{Name: "later", Id: b.newID(), Share: "default", Partitions: 1})
	b.ok(&controlpb.DeleteTopicCommand{Id: b.id("later")})
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "more-fetch"}}})
	b.logIn("export", controlpb.RoleProduce)

	events := b.AuditEvents(0, math.MaxUint64, false, math.MaxInt)
	got := backup.Undoes(events)
	want := [][]string{{"access", "remove grant more-fetch"}, {"filter", "narrowed", `keep ["id"]`, `keep ["id" "mail"]`}, {"removal", "trim topic orders", "50"}}
	if len(got) != len(want) {
		t.Fatalf("undone: %v", got)
	}
	for i, parts := range want {
		for _, part := range parts {
			if !strings.Contains(got[i].Kind+got[i].Change, part) {
				t.Errorf("%v lacks %s", got[i], part)
			}
		}
	}
	b.equal(b.Undoes(events), "[]")
}

func TestAMovedShareOfTerraformStaysMoved(t *testing.T) {
	b := newMirrorBed(t)
	const eu, us = "s3://eu?region=eu-west-1", "s3://us?region=us-east-1"
	apply := func(hash, bucket, region, key string) []string {
		b.ok(&controlpb.AccessFileCommand{File: &controlpb.AccessFile{Hash: hash, Shares: []*controlpb.Share{{Name: "s", Bucket: bucket, Region: region, KmsKey: key}}}})
		_, _, faults := b.AccessFile()
		return faults
	}
	share := func() *controlpb.Share { sh, _ := b.access.Share("s"); return sh.PB }
	apply("1", eu, "eu-west-1", "arn:eu")
	b.MoveShare("s", us)
	b.equal(share().GetRegion()+" "+share().GetKmsKey(), "us-east-1 arn:eu")
	b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: share()}}})
	b.equal(len(apply("2", eu, "eu-west-1", "arn:eu")), 1)
	b.equal(share().GetBucket(), us)
	b.equal(len(apply("3", us, "us-east-1", "arn:us")), 0)
	b.equal(share().GetKmsKey(), "arn:us")
}

func TestTablesOfAMovedShareAreRewrittenAtOnce(t *testing.T) {
	b := newMirrorBed(t)
	b.now = 1_800_000_000_000
	b.MoveShare("default", "s3://eu")
	create := &controlpb.TableSettings{Format: table.JSON, FreshnessMs: 60_000}
	b.ok(&controlpb.TablesCommand{Uuid: b.newID(), Op: &controlpb.TablesCommand_Change{Change: &controlpb.ChangeTableRequest{
		Topic: "orders", Change: &controlpb.ChangeTableRequest_Create{Create: create},
	}}})
	for _, step := range []struct {
		share, bucket string
		due           bool
	}{{"default", "s3://eu", false}, {"acme", "s3://us", false}, {"default", "s3://us", true}} {
		b.MoveShare(step.share, step.bucket)
		b.equal(b.tableDue(b.Tables()[0], b.Time()).maintain, step.due)
	}
}
