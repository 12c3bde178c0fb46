package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// atS3 returns a journal in a simulated bucket, with the policy of the role control, and a count of its lists.
func atS3(t *testing.T) (Place, *standin.World, *atomic.Int64) {
	const account = "111111111111"
	lists := new(atomic.Int64)
	w := standin.New(standin.Options{Observe: func(e standin.Event) {
		if e.Action == "s3:ListBucket" {
			lists.Add(1)
		}
	}})
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	w.Bucket(account, "bucket")
	key, secret := w.User(account, "control")
	permission, err := policy.Permission(iam.Control, policy.Layout{Bucket: "bucket", Cluster: "c"})
	if err != nil {
		t.Fatal(err)
	}
	w.SetPermission(w.UserARN(account, "control"), permission)
	c := s3store.Default()
	c.Bucket, c.Region, c.Endpoint, c.PathStyle, c.Credentials = "bucket", "us-east-1", server.URL, true, credentials.NewStaticCredentialsProvider(key, secret, "")
	store, err := s3store.New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return Place{Store: store, Prefix: "c/meta/1/journal/", Sched: sched.Machine()}, w, lists
}

func TestListsAvoidDeleteMarkers(t *testing.T) {
	j, w, lists := atS3(t)
	const deleted = 100_000
	for i := range uint64(deleted) {
		w.KeepVersions("bucket", j.partKey(10*i+1))
	}
	// A deletion has failed before the first snapshot, and one part begins long before the second.
	firsts := []uint64{1_000_001, 1_007_001, 1_014_001, 1_017_001, 1_020_001, 1_020_502, 1_020_503}
	for i, first := range firsts[:len(firsts)-1] {
		p := &Part{First: first, Last: firsts[i+1] - 1, Entries: []Entry{entry(firsts[i+1] - 1)}}
		w.PutObject("bucket", j.partKey(first), bytes.Join(p.encode(), nil))
	}
	for _, index := range []uint64{1_018_000, 1_020_500} {
		if err := j.WriteState(t.Context(), About{Index: index}, func(io.Writer) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	var read []uint64
	restore := Takeover{Place: j, Begin: func(_ *About, r io.ReadCloser) error { return r.Close() }, Apply: func(e *Entry) error { read = append(read, e.Index); return nil }}
	if err := restore.Read(t.Context()); err != nil || fmt.Sprint(read) != "[1020501 1020502]" || lists.Load() > 10 {
		t.Errorf("a restore reads %v with %d lists: %v", read, lists.Load(), err)
	}
	lists.Store(0)
	if err := j.deleteOld(t.Context(), 1_020_500); err != nil || lists.Load() > 20 {
		t.Errorf("deleting takes %d lists: %v", lists.Load(), err)
	}
	if have, err := j.contentsAfter(t.Context(), ""); err != nil || fmt.Sprint(have.Parts, have.States) != "[1020001 1020502] [1020500]" {
		t.Errorf("the journal has %+v: %v", have, err)
	}
}

// TestDeletedObjectsAreNotFound although S3 answers 403. Readers start over after that error, and fail after others.
func TestDeletedObjectsAreNotFound(t *testing.T) {
	j, w, _ := atS3(t)
	_, part := j.Part(t.Context(), 1)
	_, about := j.About(t.Context(), 1)
	state := j.State(t.Context(), &About{Index: 1, Pieces: 1})
	defer state.Close()
	_, piece := io.ReadAll(state)
	for _, err := range []error{part, about, piece} {
		if !errors.Is(err, objstore.ErrNotFound) {
			t.Error(err)
		}
	}
	w.PutObject("bucket", j.partKey(1), nil)
	w.SetBucketPolicy("bucket", policy.Document{Version: policy.Version, Statement: []policy.Statement{
		{Effect: "Deny", Principal: &policy.Principal{Everybody: true}, Action: policy.Strings{"s3:GetObject"}, Resource: policy.Strings{"*"}},
	}})
	if _, err := j.Part(t.Context(), 1); !errors.Is(err, objstore.ErrDenied) || errors.Is(err, objstore.ErrNotFound) {
		t.Errorf("a part that is there and denied: %v", err)
	}
}
