package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// marker is the object that says which cluster a share's prefix belongs to. The first worker of a cluster stores it. Two
// clusters with the same name may use the same prefix by mistake, and a control plane that has lost its disk may start
// over in a bucket that is already in use. Neither may treat the other's objects as garbage. Workers can't read the
// objects of the control plane, which prevent this for its own bucket.
type marker struct {
	ClusterID string `json:"cluster_id"`
}

// Marker returns the content of the marker of a cluster.
func Marker(clusterID string) ([]byte, error) { return json.Marshal(marker{ClusterID: clusterID}) }

// checkMarker returns an error if the prefix does not belong to this cluster. page is the first page of a listing of
// the prefix, or nil. With it, a marker that has not changed since the last check costs no request.
func (w *Worker) checkMarker(ctx context.Context, store Store, t Task, page []objstore.Info) error {
	key := segment.MarkerKey(w.deps.Cluster, t.Share)
	var now objstore.Info
	var err error
	if len(page) > 0 && page[0].Key == key {
		now = page[0]
	} else if t.Claim {
		now, err = w.storeMarker(ctx, store, key)
	} else {
		now, err = w.find(ctx, store, key)
	}
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return fmt.Errorf("share %s: %s is missing; it marks the objects as belonging to this cluster. Nothing is deleted until it is back: run isthmus share claim %s", t.Share, key, t.Share)
	case err != nil:
		return fmt.Errorf("check whether the objects of share %s belong to this cluster: %w", t.Share, err)
	case w.markers[t.Share] == now:
		return nil
	}
	var raw []byte
	if err := w.attempt(ctx, func(ctx context.Context) (err error) { raw, err = store.GetRange(ctx, key, 0, -1); return err }); err != nil {
		return fmt.Errorf("check whether the objects of share %s belong to this cluster: %w", t.Share, err)
	}
	var m marker
	if err := json.Unmarshal(raw, &m); err != nil {
		return fmt.Errorf("share %s: %s can't be read: %w", t.Share, key, err)
	}
	if m.ClusterID != w.deps.ClusterID {
		return fmt.Errorf("share %s: %s says that the objects belong to the cluster with the id %s, and this one is %s. Nothing is deleted: give one of them another --cluster name or bucket prefix", t.Share, key, m.ClusterID, w.deps.ClusterID)
	}
	w.markers[t.Share] = now
	return nil
}

// storeMarker stores the marker, unless it exists.
func (w *Worker) storeMarker(ctx context.Context, store Store, key string) (objstore.Info, error) {
	raw, err := Marker(w.deps.ClusterID)
	if err != nil {
		return objstore.Info{}, err
	}
	body := [][]byte{raw}
	err = w.attempt(ctx, func(ctx context.Context) error { return store.PutNew(ctx, key, body, objstore.Sum(body)) })
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		return objstore.Info{}, err
	}
	return w.find(ctx, store, key)
}
