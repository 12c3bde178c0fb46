//go:build e2e && linux

package filestore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// nfsVariable names two mounts of the same folder of an NFS server on this machine, separated by a comma. Each has a cache of its
// own, as two machines have.
const nfsVariable = "ISTHMUS_FILESTORE_NFS"

func TestNFSInside(t *testing.T) {
	left, right, ok := strings.Cut(os.Getenv(nfsVariable), ",")
	if !ok {
		return // TestNFS runs it where there is such a server
	}
	n := 0
	storetest.Run(t, func(t *testing.T) objstore.Store {
		n++
		return open(t, filepath.Join(left, fmt.Sprintf("conformance-%d", n)))
	})
	a, b := open(t, filepath.Join(left, "bucket")), open(t, filepath.Join(right, "bucket"))
	if !a.mount.Load().remote {
		t.Fatalf("%v is taken for a disk of this machine", a.mount.Load())
	}
	t.Run("one of two machines wins", func(t *testing.T) {
		for i := range 100 {
			key := fmt.Sprintf("race/%d", i)
			var won atomic.Int32
			var puts sync.WaitGroup
			for _, s := range []*Store{a, b, a, b} {
				puts.Go(func() {
					switch err := put(t, s, key, "x"); {
					case err == nil:
						won.Add(1)
					case !errors.Is(err, objstore.ErrExists):
						t.Error(err)
					}
				})
			}
			puts.Wait()
			if won.Load() != 1 {
				t.Errorf("%s: %d puts succeeded", key, won.Load())
			}
		}
	})
	t.Run("an object is visible at once", func(t *testing.T) {
		for i := range 20 {
			key := fmt.Sprintf("new/%d/%d", i, i)
			for range 2 {
				if _, err := b.Head(t.Context(), key); !errors.Is(err, objstore.ErrNotFound) {
					t.Errorf("before the put: %v", err)
				}
				if page, _, err := b.List(t.Context(), "new/", "", 100); err != nil || len(page) != i {
					t.Errorf("before the put: %d objects, %v", len(page), err)
				}
			}
			if err := put(t, a, key, "x"); err != nil {
				t.Fatal(err)
			}
			if _, err := b.GetRange(t.Context(), key, 0, -1); err != nil {
				t.Errorf("after the put: %v", err)
			}
			if page, _, err := b.List(t.Context(), "new/", "", 100); err != nil || len(page) != i+1 {
				t.Errorf("after the put: %d objects, %v", len(page), err)
			}
		}
	})
	t.Run("a server that is away", func(t *testing.T) {
		threads := func(n string) {
			t.Helper()
			if err := os.WriteFile("/proc/fs/nfsd/threads", []byte(n), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		threads("0")
		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			return ctx
		}
		for i := range 3 {
			body := [][]byte{[]byte("x")}
			err := a.PutNew(soon(), fmt.Sprintf("away/%d", i), body, objstore.Sum(body))
			mustSay(t, err, context.DeadlineExceeded, "file system at "+left, "does not answer", "try:")
		}
		late := open(t, filepath.Join(right, "bucket")) // starts all the same
		_, err := late.Head(soon(), "race/1")
		mustSay(t, err, context.DeadlineExceeded, "does not answer")
		threads("4")
		eventually.Succeeds(t, "puts succeed again", func() error {
			err := put(t, a, "back", "x")
			if errors.Is(err, objstore.ErrExists) {
				return nil
			}
			return err
		})
		_, err = late.Head(t.Context(), "race/1")
		if err != nil {
			t.Error(err)
		}
		eventually.True(t, "nothing stays behind", func() bool { return len(temporaries(t, b.root)) == 0 })
	})
}
