package shares

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Comparison is the result of comparing a bucket with the index.
type Comparison struct {
	Share   string   `json:"share"`
	Live    int      `json:"live"`    // objects that the index refers to
	Garbage int      `json:"garbage"` // objects awaiting deletion, which may already be gone
	Missing []string `json:"missing"` // in the index, but not in the bucket
	Unknown []string `json:"unknown"` // unknown to the control plane
	Marked  bool     `json:"marked"`  // the bucket has a cluster's owner marker
}

// Compare lists the bucket first. An object committed in the meantime is looked up individually. With folders, it compares only
// the objects there.
func Compare(ctx context.Context, o *cli.Operator, b *Bucket, folders map[int]bool) (found Comparison, err error) {
	ctx, cancel := context.WithTimeout(ctx, cli.TransferTimeout)
	defer cancel()
	found = Comparison{Share: b.Share.Name, Missing: []string{}, Unknown: []string{}}
	stored := map[string]bool{} // true: the control plane knows it
	if err = EachObject(ctx, b, b.Status.Cluster, b.Share.Name, folders, func(info objstore.Info) { stored[info.Key] = false }); err != nil {
		return found, err
	}
	var later []string
	garbage := map[string]bool{}
	live := map[string]bool{}
	err = o.Client.Objects(ctx, b.Share.Name, func(withRecords, dead []string) {
		for _, key := range withRecords {
			if !inFolders(folders, key) {
				continue
			}
			if _, there := stored[key]; !there {
				later = append(later, key)
			}
			stored[key], live[key] = true, true
		}
		for _, key := range dead {
			if !inFolders(folders, key) {
				continue
			}
			garbage[key] = true
			if _, there := stored[key]; there {
				stored[key] = true
			}
		}
	})
	if err != nil {
		return found, err
	}
	for _, key := range later {
		if _, err := b.Head(ctx, key); errors.Is(err, objstore.ErrNotFound) && !garbage[key] {
			found.Missing = append(found.Missing, key)
		} else if err != nil && !garbage[key] {
			return found, fmt.Errorf("look for an object of share %s: %w", b.Share.Name, err)
		}
	}
	found.Live, found.Garbage = len(live), len(garbage)
	marker := segment.MarkerKey(b.Status.Cluster, b.Share.Name)
	for key, known := range stored {
		if key == marker {
			found.Marked = true
		} else if !known {
			found.Unknown = append(found.Unknown, key)
		}
	}
	slices.Sort(found.Missing)
	slices.Sort(found.Unknown)
	return found, nil
}
