package shares

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

// listing is a store that lists keys as a certain server does.
type listing struct {
	objstore.Store
	keys  []string
	order func(a, b string) int
	skips func(prefix, after, key string) bool // whether the server leaves out a key
}

func (l listing) List(_ context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error) {
	for _, key := range slices.SortedFunc(slices.Values(l.keys), l.order) {
		if !strings.HasPrefix(key, prefix) || l.order(key, after) <= 0 || (l.skips != nil && l.skips(prefix, after, key)) {
			continue
		}
		if len(page) == limit {
			return page, true, nil
		}
		page = append(page, objstore.Info{Key: key})
	}
	return page, false, nil
}

// TestEachObjectOnce lists a share in which the name of a group begins with another's. Some servers list such keys in another order than S3,
// or leave some out.
func TestEachObjectOnce(t *testing.T) {
	prefix := segment.SharePrefix("c", "s")
	keys := []string{prefix + ".owner"}
	for _, group := range []string{"prod", "prod-eu", "prod0", "test"} {
		for _, folder := range []int{0, 1, 2, 254, 255} {
			keys = append(keys, fmt.Sprintf("%s%s/%02x/1", prefix, group, folder), fmt.Sprintf("%s%s/%02x/2", prefix, group, folder))
		}
	}
	slices.Sort(keys)
	byFolder := func(a, b string) int {
		return cmp.Compare(strings.ReplaceAll(a, "/", "\x00"), strings.ReplaceAll(b, "/", "\x00"))
	}
	for name, server := range map[string]listing{
		"S3": {order: cmp.Compare[string]},
		"SeaweedFS 4.48": {order: byFolder, skips: func(_, after, key string) bool {
			return strings.HasPrefix(key, after+"/")
		}},
		"MinIO": {order: cmp.Compare[string], skips: func(listed, after, _ string) bool {
			return listed == prefix && strings.HasPrefix(after, prefix+"prod/")
		}},
	} {
		server.keys = slices.Concat(keys, []string{canary.WorkerKey("c", "s", "key"), canary.ProducerKey("c", "s", "test")}) // probes are left out
		slices.Sort(server.keys)
		var got []string
		if err := EachObject(t.Context(), server, "c", "s", nil, func(o objstore.Info) { got = append(got, o.Key) }); err != nil {
			t.Fatal(err)
		}
		if slices.Sort(got); !slices.Equal(got, keys) {
			t.Errorf("%s: got %d of %d objects: %q", name, len(got), len(keys), got)
		}
		got = nil
		if err := EachObject(t.Context(), server, "c", "s", map[int]bool{1: true, 255: true}, func(o objstore.Info) { got = append(got, o.Key) }); err != nil {
			t.Fatal(err)
		}
		if len(got) != 1+4*2*2 {
			t.Errorf("%s: got %d objects of two folders: %q", name, len(got), got)
		}
	}
}
