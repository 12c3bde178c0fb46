package run

import (
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestARestoreSaysWhereEachShareIs(t *testing.T) {
	dir := "file://" + t.TempDir()
	st := control.NewState(base.DefaultLimits())
	apply := func(c *controlpb.Command) control.Result {
		t.Helper()
		r := st.Apply(c)
		if r.Code != 0 {
			t.Fatal(c, r.Reason)
		}
		return r
	}
	change := func(c *controlpb.WallChange) {
		apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c}}})
	}
	apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	for name, folder := range map[string]string{"default": "/old", "partial": "/old/", "uncopied": "/old", "own": "/own", "named": "/own", "hidden": "/old/hidden"} {
		change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: name, Bucket: dir + folder}}})
		change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: name, Share: name, Group: "g", Access: controlpb.RoleProduce}}})
	}
	apply(&controlpb.Command{Op: &controlpb.Command_AccessFile{AccessFile: &controlpb.AccessFileCommand{File: &controlpb.AccessFile{Hash: "1", Shares: []*controlpb.Share{
		{Name: "terraform", Bucket: dir + "/old", KmsKey: "arn:key", Roles: []*controlpb.ShareRole{{Group: "g", Role: controlpb.RoleFetch}}},
	}}}}})
	session := apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		GossipKey: []byte("key"), Request: &controlpb.LoginRequest{Agent: "a", Group: "g", Roles: []string{controlpb.RoleProduce}},
	}}}).Login.GetSession()
	for _, share := range []string{"partial", "uncopied", "hidden"} {
		id := topic.ID{share[0]}
		apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: share, Id: id[:], Partitions: 1, Share: share}}})
		row := segment.Row{Partition: topic.Partition{Topic: id}, Length: 100, Records: 3, Producer: segment.Producer{ID: segment.NoProducer}}
		for before := range uint64(2) {
			apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
				Session: session, Share: share, Sequence: before + 1, After: before, Nonce: make([]byte, 12),
				Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}),
			}}})
		}
	}
	r := &restoring{controlConfig: defaultControlConfig(), shares: []string{"named=" + dir + "/copy"}, drop: true}
	r.BucketURL = dir + "/new"
	st.EachSegment(func(o segment.Object, _ uint32) bool {
		folder, body := "/old", [][]byte{{1}}
		if o.Share == "partial" && o.ID.Sequence == 1 {
			folder = "/new"
		}
		store, err := open.Open(t.Context(), dir+folder)
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		if err := store.PutNew(t.Context(), segment.Key(r.Cluster, o), body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
		return true
	})
	obstacle := strings.TrimPrefix(dir, "file://") + "/new/hidden" // makes only the first list fail
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	report := &restoreReport{}
	r.moveShares(t.Context(), st, report)
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	if err := r.compare(t.Context(), st, report); err != nil {
		t.Fatal(err)
	}
	if err := report.print(&cli.Operator{Out: &out}, r); err != nil {
		t.Fatal(err)
	}
	said := strings.Join(strings.Fields(strings.ReplaceAll(out.String(), dir, "")), " ")
	for _, want := range []string{
		"if this copy of the bucket is behind",
		"hole 3 records of topic partial, partition 0, within offsets 3 to 5",
		"share moved partial from /old/ to /new that bucket LACKS 1 object",
		"share stays uncopied in /old, and gets new records there that is the OLD bucket",
		"share moved hidden from /old/hidden to /new/hidden NOT CHECKED",
		"share stays own in /own",
		"share moved terraform from /old to /new Terraform owns", "arn:key", "isthmus share role terraform --group g --access read",
	} {
		if !strings.Contains(said, want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
	for name, folder := range map[string]string{"default": "/new", "partial": "/new", "terraform": "/new", "uncopied": "/old", "own": "/own", "named": "/copy"} {
		if got, _ := st.BucketOf(name); got != dir+folder {
			t.Errorf("share %s is in %s, want %s", name, got, folder)
		}
	}
	if len(report.Dropped) != 1 {
		t.Errorf("dropped %v: a share that was not copied must keep its records", report.Dropped)
	}
}

func TestAShareThatStaysKeepsItsRegion(t *testing.T) {
	st := control.NewState(base.DefaultLimits())
	st.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	put := &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: "own", Bucket: "s3://own?region=eu-west-1", Region: "eu-west-2"}}
	st.Apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: put}}}})
	r := &restoring{controlConfig: defaultControlConfig()}
	r.BucketURL = "mem://cluster"
	r.moveShares(t.Context(), st, &restoreReport{})
	if got := st.DescribeAccessConfig().GetShares(); len(got) != 1 || got[0].GetRegion() != "eu-west-2" {
		t.Errorf("the shares are %v", got)
	}
}
