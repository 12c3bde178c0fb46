package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

func TestSecondBucketsAreTriedWhenNewAndHourly(t *testing.T) {
	var c standbyChecks
	var fault error
	key, start := shareRole{"orders", "fetch"}, time.Unix(1e9, 0)
	step := func(after time.Duration, bucket, want string) {
		t.Helper()
		got := "skipped"
		c.tryDue(map[shareRole]standbyUse{key: {share: client.Share{Bucket: bucket}}}, start.Add(after), func(standbyUse) error {
			_, known := c.report()
			got = fmt.Sprint("tried while known is ", known)
			return fault
		})
		if faults, tried := c.report(); fmt.Sprint(got, ", ", len(faults)) != want || !tried {
			t.Errorf("after %v: %s, with %v, want %s", after, got, faults, want)
		}
	}
	step(0, "a", "tried while known is false, 0")
	step(59*time.Minute, "a", "skipped, 0")
	fault = errors.New("denied")
	step(time.Hour, "a", "tried while known is true, 1")
	step(time.Hour+time.Second, "a", "skipped, 1")
	fault = nil
	step(time.Hour+standbyRetry, "a", "tried while known is true, 0")
	step(time.Hour+standbyRetry, "b", "tried while known is false, 0")
}

func TestAnAgentTriesTheSecondBucketInEachRole(t *testing.T) {
	dir := t.TempDir()
	share := client.Share{Name: "orders", Bucket: "file://" + t.TempDir()}
	a := agentWith(t, share)
	if _, paired := a.standbyUses(); paired {
		t.Fatal("a cluster without a standby has one")
	}
	try := func(role string, second client.BucketPlace) error {
		share.Standby, a.config.Roles = second, []string{role}
		a.stores.setShares([]client.Share{share})
		uses, _ := a.standbyUses()
		u := uses[shareRole{"orders", role}]
		return a.stores.probe(t.Context(), u.share, u.role)
	}
	keyed := client.BucketPlace{Bucket: "file://" + dir, KMSKey: "second"}
	if err := try("fetch", keyed); !errors.Is(err, canary.ErrUnmarked) {
		t.Errorf("a reader passes without having used the key: %v", err)
	}
	if err := errors.Join(try("jobs", keyed), try("fetch", keyed), try("produce", keyed)); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{canary.WorkerKey("isthmus", "orders", "second"), canary.ProducerKey("isthmus", "orders", a.stores.Group)} {
		if _, err := os.Stat(filepath.Join(dir, key)); err != nil {
			t.Error(err)
		}
	}
	for _, role := range []string{"jobs", "fetch", "produce"} {
		if try(role, client.BucketPlace{Bucket: keyed.Bucket + "?faults=error:1"}) == nil {
			t.Errorf("%s works at a bucket that fails", role)
		}
	}
}

// deniesReads is a bucket at AWS that denies all reads, and names the permission that they lack.
type deniesReads struct {
	objstore.Store
	lacks string
}

func (b deniesReads) GetRange(context.Context, string, int64, int64) ([]byte, error) {
	return nil, fmt.Errorf("%w: the role is not authorized to perform: %s", objstore.ErrDenied, b.lacks)
}

// For a missing object AWS names s3:ListBucket, which no reader has. That says nothing about the role, so it must not look like a denial.
func TestAReaderTellsAnEmptySecondBucketFromADenial(t *testing.T) {
	for _, c := range []struct {
		lacks, key string
		want       error
	}{
		{"s3:ListBucket", "", errNothingToRead},
		{"s3:ListBucket", "second", canary.ErrUnmarked},
		{"s3:GetObject", "", objstore.ErrDenied},
	} {
		share := client.Share{Name: "orders", Bucket: "file://" + t.TempDir(), KMSKey: c.key}
		a := agentWith(t, share)
		a.stores.Open = func(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
			store, err := open.With(ctx, url, by)
			return deniesReads{store, c.lacks}, err
		}
		err := a.stores.probe(t.Context(), share, client.ShareRole{Role: "fetch"})
		if !errors.Is(err, c.want) || errors.Is(err, objstore.ErrDenied) != errors.Is(c.want, objstore.ErrDenied) {
			t.Errorf("without %s, and with the key %q: %v, want %v", c.lacks, c.key, err, c.want)
		}
	}
}
