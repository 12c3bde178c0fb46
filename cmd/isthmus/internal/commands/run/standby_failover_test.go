package run

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// newFailover returns the options of a failover between two buckets that answer. The copy lacks the last entry, which creates the share late.
func newFailover(t *testing.T) (m *moving, o raft.RestoreOptions, old raft.Bucket) {
	m = &moving{from: "file://" + t.TempDir(), log: slog.New(slog.DiscardHandler), notes: &strings.Builder{}}
	m.BucketURL, m.Cluster = "file://"+t.TempDir(), "isthmus"
	buckets := &openBuckets{}
	t.Cleanup(buckets.close)
	t.Cleanup(m.opened.close)
	open := func(url string) raft.Bucket {
		store, err := buckets.open(t.Context(), &controlpb.BucketPlace{Bucket: url})
		if err != nil {
			t.Fatal(err)
		}
		return raft.Bucket{Store: store, Name: url, Cluster: m.Cluster, Sched: sched.Machine()}
	}
	old, second := open(m.from), open(m.BucketURL)
	claim := [][]byte{[]byte(`{"cluster_id":"id","cluster":"isthmus","incarnation":1}`)}
	err := old.Store.PutNew(t.Context(), "isthmus/meta/cluster", claim, objstore.Sum(claim))

	var entries []journal.Entry
	share := func(name string) *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: m.from}}}}
	}
	put := &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: m.BucketURL}}}
	for i, c := range []*controlpb.Command{
		{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}},
		share("default"), {Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: put}}}, share("late"),
	} {
		c.Time = time.Now().UnixMilli()
		data, failed := proto.Marshal(&controlpb.Entry{Commands: []*controlpb.Command{c}, Term: 1})
		entries, err = append(entries, journal.Entry{Index: uint64(i + 1), Term: 1, Data: data}), errors.Join(err, failed)
	}
	original, copied := &journal.Copy{Place: old.Journal(1)}, &raft.Follower{Bucket: old, ClusterID: "id", Incarnation: 1}
	err = errors.Join(err, original.Append(t.Context(), 0, entries[:3]), copied.Read(t.Context()), original.Append(t.Context(), 3, entries[3:]))
	if err != nil {
		t.Fatal(err)
	}
	about, write, release := copied.Snapshot()
	defer release()
	if err := errors.Join(second.MakeCopy(t.Context(), raft.Claimed{}, "id", 1), second.Journal(1).WriteState(t.Context(), about, write)); err != nil {
		t.Fatal(err)
	}
	o = raft.RestoreOptions{Diskless: true, NodeID: "1", Cluster: m.Cluster, Store: second.Store, Bucket: m.BucketURL, Logger: m.log, Pause: time.Millisecond}
	return m, o, old
}

func TestAFailoverTriesASwitchUnlessItIsWithoutTheOldBucket(t *testing.T) {
	for _, withoutOld := range []bool{false, true} {
		m, o, old := newFailover(t)
		m.withoutOld = withoutOld
		asked, result := false, &restoreReport{Move: moveFailover}
		restored, err := m.failOver(t.Context(), o, func(context.Context, *raft.Restored) error { return nil }, result, func(loss, _ string) error {
			asked = strings.Contains(loss, "is lost until")
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		claims, err := old.Claims(t.Context())
		for what, got := range map[string]bool{
			"asks":                         asked,
			"reports a failover":           result.Move == moveFailover,
			"continues from the copy":      !restored.State.HasShare("late") && restored.State.Pair().GetFailover() != nil,
			"leaves the old bucket closed": len(m.opened.all) == 0,
			"leaves the old claim":         !claims.Copy,
		} {
			if got != withoutOld {
				t.Errorf("with --without-old-bucket=%t, that it %s is %t", withoutOld, what, got)
			}
		}
		if err := errors.Join(err, restored.Close()); err != nil {
			t.Error(err)
		}
	}
}

func TestAFailoverWithoutTheOldBucketChangesNothingUnlessConfirmed(t *testing.T) {
	m, o, _ := newFailover(t)
	m.withoutOld = true
	no := errors.New("no")
	_, err := m.failOver(t.Context(), o, func(context.Context, *raft.Restored) error { return nil }, &restoreReport{}, func(string, string) error { return no })
	claims, unread := raft.Bucket{Store: o.Store, Cluster: o.Cluster, Sched: sched.Machine()}.Claims(t.Context())
	if !errors.Is(err, no) || unread != nil || !claims.Copy || claims.Incarnation != 1 {
		t.Errorf("it ends with %v, and the standby has the claims %+v: %v", err, claims, unread)
	}
}

func TestOnlyAConfirmedFailoverGivesUpTheAuthority(t *testing.T) {
	m, o, old := newFailover(t)
	m.newAuthority = true
	no := errors.New("no")
	_, err := m.failOver(t.Context(), o, func(context.Context, *raft.Restored) error { return nil }, &restoreReport{}, func(string, string) error { return no })
	if claims, unread := old.Claims(t.Context()); !errors.Is(err, no) || unread != nil || claims.Copy {
		t.Errorf("it ends with %v, and the old bucket has the claims %+v: %v", err, claims, unread)
	}
	if newStandbySwitch().Flags().Lookup("new-authority") != nil {
		t.Error("a switch, which loses nothing, can lose the authority")
	}
}

func TestWhatIsLeftBehindIsNotDropped(t *testing.T) {
	m := &moving{to: "s3://acme-us", buckets: []string{"s3://acme-eu", "s3://acme-us"}}
	m.drop, m.rest.LeaveBehind = true, []string{"acme"}
	if err := m.settle(); err == nil || !strings.Contains(err.Error(), "would destroy records") {
		t.Errorf("it ends with %v", err)
	}
}

func TestNoVariableGivesUpLateRecords(t *testing.T) {
	if cli.IsOption(newStandbyDelete().Flags().Lookup("force")) {
		t.Error("ISTHMUS_FORCE reaches standby delete")
	}
}

func TestTheCopyingProcessNeedsTheKey(t *testing.T) {
	c := &copying{buckets: []string{"s3://acme-eu", "s3://acme-us"}, cluster: "isthmus"}
	if err := c.validate(); err == nil || !strings.Contains(err.Error(), "--secrets-key") {
		t.Errorf("without a key: %v", err)
	}
}
