package run

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// readPair returns what a switch has read of a cluster at s3://acme-eu, whose standby is s3://acme-us.
func readPair(t *testing.T) *raft.Restored { return readPairAt(t, "s3://acme-eu", "s3://acme-us") }

func readPairAt(t *testing.T, active, second string) *raft.Restored {
	st := control.NewState(base.DefaultLimits())
	put := &controlpb.PairCommand_Put{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: second}}}
	for _, c := range []*controlpb.Command{
		{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}},
		{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: active}}}},
		{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: put}}},
	} {
		if r := st.Apply(c); r.Code != 0 {
			t.Fatal(r.Reason)
		}
	}
	return &raft.Restored{State: st, Crossed: true, Index: 100, Taken: time.UnixMilli(600_000)}
}

func wantRefusal(t *testing.T, err error, words string) {
	t.Helper()
	if (err == nil) != (words == "") || (err != nil && !strings.Contains(err.Error(), words)) {
		t.Errorf("%v, want the refusal %q", err, words)
	}
}

func TestASwitchNeedsTheBucketsOfThePair(t *testing.T) {
	for _, c := range []struct{ to, buckets, node, refusal string }{
		{"s3://acme-us", "s3://acme-eu s3://acme-us/?region=us-east-1", "s3://acme-us", ""},
		{"s3://acme-us", "s3://acme-us", "", "both buckets"},
		{"s3://acme-us", "s3://acme-us s3://acme-us/", "", "twice"},
		{"s3://acme-asia", "s3://acme-eu s3://acme-us", "", "not one of"},
		{"s3://acme-us", "s3://acme-eu s3://acme-us", "s3://acme-eu", "for a node of bucket"},
		{"s3://acme-us", "s3://replica s3://acme-us", "", "name those"},
		{"s3://replica", "s3://acme-eu s3://replica", "", "name those"},
	} {
		m := &moving{to: c.to, buckets: strings.Fields(c.buckets)}
		m.BucketURL, m.SecretsKey = c.node, "key"
		err := m.settle()
		if err == nil {
			err = m.checkBuckets(readPair(t))
		}
		wantRefusal(t, err, c.refusal)
	}
}

func TestASwitchNeedsACopyThatIsReady(t *testing.T) {
	read := readPair(t)
	wantRefusal(t, whyNotReady(nil, read), "no whole copy")
	wantRefusal(t, whyNotReady(&report.Report{Standby: "s3://former", Index: 100}, read), "no whole copy")
	wantRefusal(t, whyNotReady(&report.Report{Standby: "s3://acme-us", Index: 99, Time: 500_000}, read), "1m40s behind")
	wantRefusal(t, whyNotReady(&report.Report{Standby: "s3://acme-us", Index: 99, Time: 590_000}, read), "")
	read.State.SwapBuckets(&controlpb.Failover{Incarnation: 1})
	wantRefusal(t, whyNotReady(&report.Report{Standby: "s3://acme-eu", Index: 100, LateKept: true}, read), "isthmus recover")
	wantRefusal(t, whyNotReady(&report.Report{Standby: "s3://acme-eu", Index: 100}, read), "")
}

func TestARestoreToAThirdBucketLeavesThePair(t *testing.T) {
	st, result := readPair(t).State, &restoreReport{Shares: []restoredShare{{Name: "elsewhere"}}}
	if leavePair(st, result); st.Pair() == nil {
		t.Fatal("the pair is gone, although no share has moved")
	}
	result.Shares[0].From = "s3://acme-eu"
	if leavePair(st, result); st.Pair() != nil || result.Unpaired != "s3://acme-us" {
		t.Errorf("pair %v, and the report names %q", st.Pair(), result.Unpaired)
	}
}

// A failover goes on without the old bucket if the error wraps raft.ErrOldBucket.
func TestOnlyAFaultOfTheOldSideLeadsToAFailover(t *testing.T) {
	eu, us := "file://"+t.TempDir(), "file://"+t.TempDir()
	m := &moving{from: eu, log: slog.New(slog.DiscardHandler)}
	m.BucketURL, m.Cluster = us+"-other", "isthmus"
	defer m.opened.close()
	read := readPairAt(t, eu, us)
	old, err := m.opened.open(t.Context(), &controlpb.BucketPlace{Bucket: eu})
	if err != nil {
		t.Fatal(err)
	}
	if err := m.copyObjects(t.Context(), watchSilence(old, eu, func(error) {}), read, func(error) {}); err == nil || errors.Is(err, raft.ErrOldBucket) {
		t.Errorf("a fault of the standby: %v", err)
	}
	if err := watchSilence(readOnlyOutage{old}, eu, func(error) {}).PutNew(t.Context(), "key", nil, 0); !errors.Is(err, raft.ErrOldBucket) {
		t.Errorf("a fault of the old bucket: %v", err)
	}
}

func TestASwitchNamesTheShareThatItCannotCopy(t *testing.T) {
	eu, us := "file://"+t.TempDir(), "file://"+t.TempDir()
	m := &moving{from: eu, log: slog.New(slog.DiscardHandler)}
	m.BucketURL, m.Cluster = us, "isthmus"
	defer m.opened.close()
	old, err := m.opened.open(t.Context(), &controlpb.BucketPlace{Bucket: eu})
	if foreign := [][]byte{[]byte(`{"cluster_id":"other"}`)}; err == nil {
		err = old.PutNew(t.Context(), segment.MarkerKey(m.Cluster, "default"), foreign, objstore.Sum(foreign))
	}
	if err != nil {
		t.Fatal(err)
	}
	read := readPairAt(t, eu, us)
	wantRefusal(t, m.copyObjects(t.Context(), old, read, func(error) {}), "--leave-behind default")
	m.rest.LeaveBehind = []string{"default"}
	wantRefusal(t, m.copyObjects(t.Context(), old, read, func(error) {}), "")
}

// readOnlyOutage answers only reads.
type readOnlyOutage struct{ objstore.Store }

func (readOnlyOutage) PutNew(context.Context, string, [][]byte, uint32) error {
	return objstore.ErrUnavailable
}

func TestASwitchGivesUpOnABucketThatTakesNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, giveUp := context.WithCancelCause(t.Context())
		defer giveUp(nil)
		store := watchSilence(readOnlyOutage{memstore.New(nil)}, "s3://acme-eu", giveUp)
		store.Head(ctx, "key")
		if time.Sleep(2 * oldBucketPatience); ctx.Err() != nil {
			t.Fatal("it gives up although the bucket has answered")
		}
		for range 2 * oldBucketPatience / time.Second {
			store.PutNew(ctx, "key", nil, 0)
			store.Head(ctx, "key")
			time.Sleep(time.Second)
		}
		if err := context.Cause(ctx); !errors.Is(err, raft.ErrOldBucket) {
			t.Errorf("the switch ends with %v", err)
		}
	})
}
