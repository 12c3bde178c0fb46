package remote_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// TestListsHaveEveryObject lists in pages, at stores with different orders, and at one that includes the object that it should
// begin after.
func TestListsHaveEveryObject(t *testing.T) {
	byFolder := func(a, b string) int {
		return cmp.Compare(strings.ReplaceAll(a, "/", "\x00"), strings.ReplaceAll(b, "/", "\x00"))
	}
	for name, c := range map[string]struct {
		order     func(a, b string) int
		inclusive bool
	}{
		"by key":                  {order: cmp.Compare[string]},
		"by key, inclusive":       {order: cmp.Compare[string], inclusive: true},
		"folder by folder":        {order: byFolder},
		"by folder and inclusive": {order: byFolder, inclusive: true},
	} {
		keys := []string{"prod-eu/00/1", "prod-eu/00/2", "prod.eu/00/1", "prod/00/1", "prod/00/2", "prod/01/1", "prod/ff/1", "prod0/00/1"}
		slices.SortFunc(keys, c.order)
		for limit := 1; limit <= len(keys)+1; limit++ {
			var got []string
			for after, more := "", true; more && len(got) <= len(keys); {
				var page []objstore.Info
				var err error
				from := after
				page, more, err = remote.List(context.Background(), "", after, limit, func(most int) (some []objstore.Info, more bool, err error) {
					for _, key := range keys {
						if order := c.order(key, from); order < 0 || (order == 0 && !c.inclusive) {
							continue
						}
						if len(some) == most {
							return some, true, nil
						}
						some = append(some, objstore.Info{Key: key})
						from = key
					}
					return some, false, nil
				})
				if err != nil {
					t.Fatal(err)
				}
				for _, o := range page {
					got, after = append(got, o.Key), o.Key
				}
			}
			if !slices.Equal(got, keys) {
				t.Errorf("%s, pages of %d: got %q, want %q", name, limit, got, keys)
			}
		}
	}
}
