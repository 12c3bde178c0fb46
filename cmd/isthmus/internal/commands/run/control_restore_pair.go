package run

import (
	"context"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// openBuckets opens buckets with the caller's own credentials, and closes them together.
type openBuckets struct {
	mu  sync.Mutex
	all []objstore.Store
}

func (b *openBuckets) open(ctx context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
	store, err := openPlace(ctx, at)
	if err == nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.all = append(b.all, store)
	}
	return store, err
}

func (b *openBuckets) close() {
	for _, store := range b.all {
		_ = store.Close() // each request has had its answer, and Close writes nothing
	}
}

// openOtherOf opens the bucket of a pair that isn't being restored.
func (r *restoring) openOtherOf(ctx context.Context, pair *controlpb.Pair, opened *openBuckets) (raft.Bucket, error) {
	other := pair.GetStandby()
	if place.Of(other.GetBucket()) == place.Of(r.BucketURL) {
		other = pair.GetActive()
	}
	store, err := opened.open(ctx, other)
	return raft.Bucket{Store: store, Name: place.Name(other.GetBucket()), Cluster: r.Cluster, Sched: sched.Machine()}, err
}

// leavePair removes the pair if a restore has moved shares, because their second places followed from the old buckets.
func leavePair(st *control.State, report *restoreReport) {
	if st.Pair() != nil && slices.ContainsFunc(report.Shares, func(s restoredShare) bool { return s.From != "" }) {
		report.Unpaired = place.Name(st.Pair().GetStandby().GetBucket())
		st.Unpair()
	}
}
