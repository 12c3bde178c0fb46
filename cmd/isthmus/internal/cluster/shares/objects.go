package shares

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

const (
	listPage    = 1000 // objects per response, the S3 limit
	ListsAtOnce = 32
	keyFolders  = 256 // of a group in a share, see segment.Key
)

// SampleFolders picks the given percentage of all folders at random.
func SampleFolders(percent int) map[int]bool {
	some := map[int]bool{}
	for _, i := range rand.Perm(keyFolders)[:max(1, keyFolders*percent/100)] {
		some[i] = true
	}
	return some
}

// inFolders reports whether a segment's key is in one of the folders. Nil matches every folder.
func inFolders(folders map[int]bool, key string) bool {
	if folders == nil {
		return true
	}
	parts := strings.Split(key, "/")
	var folder int
	_, err := fmt.Sscanf(parts[max(0, len(parts)-2)], "%02x", &folder)
	return err == nil && folders[folder]
}

// EachObject lists the objects of a share. It lists the folders of each group concurrently, but calls to each are serialized. With
// folders, it lists only these. It leaves out probes, which any writer's check stores, even in a wrong bucket.
func EachObject(ctx context.Context, store objstore.Store, cluster, share string, folders map[int]bool, each func(objstore.Info)) error {
	f := func(o objstore.Info) {
		if !canary.IsProbe(o.Key) {
			each(o)
		}
	}
	prefix := segment.SharePrefix(cluster, share)
	var calling sync.Mutex
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(ListsAtOnce)
	// list yields the objects between two keys; "" means no bound.
	list := func(below, after, before string) error {
		for more := true; more; {
			var page []objstore.Info
			var err error
			if page, more, err = store.List(ctx, below, after, listPage); err != nil {
				return fmt.Errorf("list the objects of share %s: %w", share, err)
			}
			calling.Lock()
			for _, o := range page {
				if before != "" && o.Key >= before {
					more = false
					break
				}
				after = o.Key
				f(o)
			}
			calling.Unlock()
		}
		return nil
	}
	for after := ""; ; {
		page, _, err := store.List(ctx, prefix, after, 1)
		if err == nil && len(page) == 0 && strings.HasSuffix(after, "/~") {
			// If another group's name begins with this one's, MinIO finds nothing after the folder's last key, but does after the folder.
			page, _, err = store.List(ctx, prefix, strings.TrimSuffix(after, "/~")+"0", 1) // 0 comes after the slash
		}
		if err != nil {
			return fmt.Errorf("list the objects of share %s: %w", share, err)
		}
		if len(page) == 0 {
			return work.Wait()
		}
		group, _, nested := strings.Cut(page[0].Key[len(prefix):], "/")
		if !nested {
			after = page[0].Key
			calling.Lock()
			f(page[0])
			calling.Unlock()
			continue
		}
		below := prefix + group + "/"
		for i := range keyFolders {
			if folders != nil && !folders[i] {
				continue
			}
			// The listing starts after everything in the previous folder. SeaweedFS would omit a folder that the listing starts after.
			from, to := fmt.Sprintf("%s%02x~", below, i-1), fmt.Sprintf("%s%02x", below, i+1)
			if i == 0 {
				from = ""
			}
			if i == keyFolders-1 {
				to = ""
			}
			work.Go(func() error { return list(below, from, to) })
		}
		after = below + "~" // comes after all folders of the group, whether the store lists by key or folder by folder
	}
}
