package standby

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

// errMoved ends a session, because the next one compares the share's new bucket with the state.
var errMoved = errors.New("the settings of a share's buckets have changed")

// route leads from a share's bucket to its second one.
type route struct {
	share           string
	active, standby *controlpb.BucketPlace
	removed         atomic.Bool // the state no longer has the share
	marked          atomic.Bool // the second bucket has this cluster's owner marker

	turn     chan struct{} // holds a token unless somebody prepares the route
	from, to objstore.Store
	prepared atomic.Bool

	// What a session has last given up because a bucket refuses it, under the session's lock.
	uncopied  *job
	undeleted *deletion
}

// updateRoutes gives each share of a state a route, and returns the shares that had none.
func (c *copier) updateRoutes(st *control.State) (added map[string]bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	added = map[string]bool{}
	for name := range c.routes {
		if !st.HasShare(name) {
			c.routes[name].removed.Store(true)
			delete(c.routes, name)
		}
	}
	for name := range st.EachShare {
		switch r, active, standby := c.routes[name], st.PlaceOf(name), st.StandbyOf(name); {
		case standby == nil:
			return nil, fmt.Errorf("share %s has no second bucket", name)
		case r == nil:
			c.routes[name], added[name] = &route{share: name, active: active, standby: standby, turn: sched.Tokens(1)}, true
		case !proto.Equal(r.active, active) || !proto.Equal(r.standby, standby):
			return nil, fmt.Errorf("%w: %s", errMoved, name)
		}
	}
	return added, nil
}

// prepare opens a route's buckets, and makes sure that the second one is neither the first nor another cluster's.
func (c *copier) prepare(ctx context.Context, r *route) (err error) {
	if r.prepared.Load() {
		return nil
	}
	if c.Sched.Wait(ctx, sched.Never, r.turn) != 0 {
		return context.Canceled
	}
	defer sched.Signal(r.turn)
	if r.prepared.Load() {
		return nil
	}
	from, err := c.open(ctx, r.active)
	if err != nil {
		return err
	}
	r.from = source{from}
	if r.to, err = c.open(ctx, r.standby); err != nil {
		return err
	}
	if err := c.copyMarker(ctx, r); err != nil {
		return err
	}
	if err := c.checkApart(ctx, r); err != nil {
		return err
	}
	if err := c.writeCanary(ctx, r); err != nil {
		return err
	}
	r.prepared.Store(true)
	return nil
}

// prepareAndMark also copies the owner marker that a worker may have stored since the route was prepared.
func (c *copier) prepareAndMark(ctx context.Context, r *route) error {
	if !r.prepared.Load() {
		return c.prepare(ctx, r)
	}
	return c.copyMarker(ctx, r)
}

// open returns the store of a bucket. Shares with the same settings have the same one.
func (c *copier) open(ctx context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
	key := [4]string{at.GetBucket(), at.GetRegion(), at.GetKmsKey(), at.GetAccount()}
	if c.Sched.Wait(ctx, sched.Never, c.opening) != 0 {
		return nil, context.Canceled
	}
	defer sched.Signal(c.opening)
	if c.stores[key] == nil {
		store, err := c.Open(ctx, at)
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", place.Name(at.GetBucket()), err)
		}
		c.stores[key] = timed{store, c.Sched}
	}
	return c.stores[key], nil
}

// checkApart refuses two URLs of one bucket, which host names or links can hide. A sweep would delete uncommitted segments there.
func (c *copier) checkApart(ctx context.Context, r *route) error {
	key := canary.CopyKey(c.Cluster, r.share, c.meta.Incarnation)
	if err := put(ctx, r.to, key, []byte("isthmus standby\n")); err != nil {
		return err
	}
	page, _, err := r.from.List(ctx, key, "", 1)
	if len(page) > 0 && page[0].Key == key {
		return fmt.Errorf("%s and %s are the same bucket, or something else copies between them", place.Name(r.active.GetBucket()), place.Name(r.standby.GetBucket()))
	}
	return err
}

// copyMarker copies a share's owner marker, if a worker has stored it yet.
func (c *copier) copyMarker(ctx context.Context, r *route) error {
	if r.marked.Load() {
		return nil
	}
	key := segment.MarkerKey(c.Cluster, r.share)
	body, err := copyIfAbsent(ctx, r.from, r.to, key)
	if err != nil || body == nil {
		return err
	}
	if !c.isOwn(body) {
		return fmt.Errorf("%s in %s says that the objects belong to another cluster: give the share another second bucket or prefix",
			key, place.Name(r.standby.GetBucket()))
	}
	r.marked.Store(true)
	return nil
}

// isOwn reports whether an owner marker names this cluster.
func (c *copier) isOwn(body []byte) bool {
	var marker struct {
		ClusterID string `json:"cluster_id"`
	}
	return json.Unmarshal(body, &marker) == nil && marker.ClusterID == c.meta.ClusterID
}

// writeCanary stores the object by which agents see that they can use the second bucket's KMS key.
func (c *copier) writeCanary(ctx context.Context, r *route) error {
	if r.standby.GetKmsKey() == "" {
		return nil
	}
	return put(ctx, r.to, canary.WorkerKey(c.Cluster, r.share, r.standby.GetKmsKey()), []byte("isthmus canary of share "+r.share+"\n"))
}

// copyIfAbsent copies a small object unless its key is taken, and returns what the second store has then. That is nil if neither has it.
func copyIfAbsent(ctx context.Context, from, to objstore.Store, key string) ([]byte, error) {
	for {
		if body, err := hidden.Get(ctx, to, key); !errors.Is(err, objstore.ErrNotFound) {
			return body, err
		}
		body, err := hidden.Get(ctx, from, key)
		if errors.Is(err, objstore.ErrNotFound) {
			return nil, nil
		}
		if err == nil {
			err = to.PutNew(ctx, key, [][]byte{body}, objstore.Sum([][]byte{body}))
		}
		if !errors.Is(err, objstore.ErrExists) {
			return body, err
		}
	}
}

// put stores an object of which all writers have the same bytes.
func put(ctx context.Context, store objstore.Store, key string, body []byte) error {
	err := store.PutNew(ctx, key, [][]byte{body}, objstore.Sum([][]byte{body}))
	if errors.Is(err, objstore.ErrExists) {
		return nil
	}
	return err
}
