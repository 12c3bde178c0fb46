package report

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Marker is the key of an object that says something by being there.
type Marker string

// FirstCopy is in the active bucket before the standby has its first copy. since is that of the pair.
//
// The process stores it, and then reads the journal. The leader stores a change in the journal, and then looks for it. So either the first
// copy has the change, or the command knows that it must wait.
func FirstCopy(cluster string, since int64) Marker {
	return Marker(segment.MetaKey(cluster, fmt.Sprintf("standby/first-copy/%019d", since)))
}

// NodeWaits is in the standby's bucket. Control nodes that wait there store it whenever it is missing, and the process deletes it now and
// then, because they may not. So its time says when a node was last there.
func NodeWaits(cluster string) Marker { return Marker(segment.MetaKey(cluster, "standby/node-waits")) }

// Settled is in the standby's bucket. It says that the journal which a failover has left there was deleted on purpose.
func Settled(cluster string, incarnation uint32) Marker {
	return Marker(segment.MetaKey(cluster, fmt.Sprintf("standby/settled-%d", incarnation)))
}

// Put stores the marker, unless it is there.
func (m Marker) Put(ctx context.Context, store objstore.Putter) error {
	body := [][]byte{[]byte("\n")}
	if err := store.PutNew(ctx, string(m), body, objstore.Sum(body)); err != nil && !errors.Is(err, objstore.ErrExists) {
		return fmt.Errorf("store %s: %w", m, err)
	}
	return nil
}

// Find returns whether the marker is there, and since when by the bucket's clock.
func (m Marker) Find(ctx context.Context, store hidden.Store) (since time.Time, found bool, err error) {
	page, _, err := store.List(ctx, string(m), "", 1)
	if err != nil {
		return time.Time{}, false, fmt.Errorf("look for %s: %w", m, err)
	}
	if len(page) == 0 || page[0].Key != string(m) {
		return time.Time{}, false, nil
	}
	return page[0].Modified, true, nil
}
