package raft

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
)

// s3Bed returns a testbed with an S3 bucket, which it uses with the role of a control node.
func s3Bed(t *testing.T, how standin.Conditional) (*standin.World, *testbed) {
	const account = "111111111111"
	w := standin.New(standin.Options{})
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	w.Bucket(account, "bucket")
	w.SetConditional("bucket", how)
	permission, err := policy.Permission(iam.Control, policy.Layout{Bucket: "bucket", Cluster: "main"})
	if err != nil {
		t.Fatal(err)
	}
	id, secret := w.User(account, "control")
	w.SetPermission(w.UserARN(account, "control"), permission)
	c := s3store.Default()
	c.Bucket, c.Region, c.Endpoint, c.PathStyle = "bucket", "us-east-1", server.URL, true
	c.Credentials = credentials.NewStaticCredentialsProvider(id, secret, "")
	store, err := s3store.New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	b := newBed(t)
	b.deps.Store, b.deps.Bucket = store, "s3://bucket"
	return w, b
}

// beside returns a testbed for another cluster of the same name in b's bucket.
func (b *testbed) beside() *testbed {
	other := newBed(b.t)
	other.deps.Store, other.deps.Bucket = b.deps.Store, b.deps.Bucket
	return other
}

// TestI12NobodyLeadsAtAnUnfitStore starts two control planes with the same prefix at once. If the store honours the
// condition, one of them leads; otherwise none does.
func TestI12NobodyLeadsAtAnUnfitStore(t *testing.T) {
	t.Parallel()
	for how, leaders := range map[standin.Conditional]int64{standin.Honoured: 1, standin.Ignored: 0} {
		_, b := s3Bed(t, how)
		var led, unfit atomic.Int64
		var planes sync.WaitGroup
		for _, b := range []*testbed{b, b.beside()} {
			elected := make(chan struct{})
			b.deps.Elected = func(context.Context) { close(elected) }
			planes.Go(func() {
				n, err := b.open()
				if err == nil {
					defer n.Close()
					select {
					case <-elected:
						led.Add(1)
					case <-n.Done():
						err = n.Err()
					}
				}
				if errors.Is(err, ErrStoreUnfit) {
					unfit.Add(1)
				} else if err != nil && !errors.Is(err, ErrSuperseded) {
					t.Error(err)
				}
			})
		}
		planes.Wait()
		if led.Load() != leaders || (unfit.Load() > 0) != (leaders == 0) {
			t.Errorf("mode %d: %d lead, %d call the store unfit", how, led.Load(), unfit.Load())
		}
	}
}

// TestUnfitStoreIsNamed: the error names the bucket and the missing feature. The data directory can then start with
// another bucket.
func TestUnfitStoreIsNamed(t *testing.T) {
	t.Parallel()
	for how, feature := range map[standin.Conditional]string{
		standin.Ignored: "exactly one of several concurrent PUTs", standin.Racy: "exactly one of several concurrent PUTs",
	} {
		w, b := s3Bed(t, how)
		for _, key := range []string{clusterKey, "main/meta/_preflight/"} { // the second start finds the first one's object
			err := b.refused("bucket s3://bucket", feature, "If-None-Match", key, "docs/operate/buckets.md")
			if !errors.Is(err, ErrStoreUnfit) {
				t.Errorf("mode %d: %v", how, err)
			}
		}
		w.Bucket("111111111111", "bucket") // an empty one that honours the condition
		b.lead()
	}
}

// TestStoreThatBecomesUnfit: somebody changes the bucket while a node leads. The node continues and logs an error,
// because nobody else can begin to lead. After a restart it does not lead until the bucket is repaired.
func TestStoreThatBecomesUnfit(t *testing.T) {
	t.Parallel()
	w, b := s3Bed(t, standin.Honoured)
	complaints := atomic.Int64{}
	b.deps.Logger = slog.New(counter{slog.DiscardHandler, &complaints})
	n := b.lead()
	other := b.copied()
	w.SetConditional("bucket", standin.Ignored)
	for _, name := range []string{"a", "b"} { // each snapshot checks the bucket
		complaints.Store(0)
		b.propose(n, createShare(name))
		if err := n.Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		if complaints.Load() == 0 || testutil.ToFloat64(n.m.unfit) != 1 {
			t.Error("the leader doesn't say that its bucket is unfit")
		}
	}
	other.deposed("turns/0000000000000002")
	b.close(n)

	n, err := b.open()
	if err != nil {
		t.Fatal(err)
	}
	<-n.Done()
	if err := n.Err(); !errors.Is(err, ErrStoreUnfit) || !strings.Contains(err.Error(), "turns/") {
		t.Errorf("ended with %v", err)
	}
	n.Close()
	w.SetConditional("bucket", standin.Honoured)
	n = b.lead()
	if got := shares(n); len(got) != 2 || testutil.ToFloat64(n.m.unfit) != 0 {
		t.Errorf("after it was mended: shares %v", got)
	}
}
