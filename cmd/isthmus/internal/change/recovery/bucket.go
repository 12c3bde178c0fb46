package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/stored"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// old is the incarnation that a failover has left in the other bucket of a pair.
type old struct {
	control.Late
	fork  *controlpb.Fork
	mu    sync.Mutex // for state
	state *control.State
}

// readOld compares the journal in a bucket with today's fork from it, with this machine's credentials. It returns nil if the copying
// process has found nothing late there, and has deleted the journal.
func readOld(ctx context.Context, pair *controlpb.Pair, today *controlpb.ListLateResponse, fork *controlpb.Fork) (_ *old, err error) {
	last := fork.GetIncarnation() == pair.GetFailover().GetIncarnation()
	reported, unreported := lastReport(ctx, pair, today) // the error matters only if the journal can't be read either
	if last && reported != nil && !reported.LateKept {
		return nil, nil
	}
	store, err := openPlace(ctx, fork.GetBucket())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	bucket := raft.Bucket{Store: store, Name: place.Name(fork.GetBucket().GetBucket()), Cluster: today.GetCluster(), Sched: sched.Machine()}
	claims, err := bucket.Claims(ctx)
	if err != nil {
		return nil, errors.Join(err, unreported)
	}
	switch settled, err := bucket.CheckOld(ctx, claims, fork.GetIncarnation()); {
	case settled, !last && errors.Is(err, raft.ErrOldGone): // a later failover or switch has given it up
		return nil, nil
	case err != nil:
		return nil, err
	}
	f := &raft.Follower{Bucket: bucket, ClusterID: today.GetClusterId(), Incarnation: fork.GetIncarnation()}
	if err := f.Read(ctx); err != nil {
		return nil, errors.Join(err, unreported)
	}
	if !f.Closed() { // a transaction that is open there could still commit
		return nil, errors.New("the old cluster isn't stopped yet. isthmus standby run does that once it reaches both buckets")
	}
	archived, err := f.ArchivedChanges(ctx, fork.GetLastAudit())
	if err != nil {
		return nil, err
	}
	// Only the copying process has both states.
	repeated := func(e *controlpb.AuditEvent) bool {
		return reported != nil && slices.Contains(reported.LateRepeated, e.GetNumber())
	}
	return &old{Late: f.State().LateSince(fork, archived, repeated), fork: fork, state: f.State()}, nil
}

func openPlace(ctx context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
	return shares.OpenStore(ctx, client.Share{Bucket: at.GetBucket(), Region: at.GetRegion(), Account: at.GetAccount(), KMSKey: at.GetKmsKey()})
}

// lastReport returns what the copying process has last said, or nil.
func lastReport(ctx context.Context, pair *controlpb.Pair, today *controlpb.ListLateResponse) (_ *report.Report, err error) {
	store, err := openPlace(ctx, pair.GetActive())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return report.Read(ctx, store, today.GetCluster(), today.GetIncarnation())
}

func (o *old) open(ctx context.Context, r *Run) error {
	id := topic.ID(r.Late.GetOrigin().GetTopicId())
	for _, share := range o.state.DescribeAccessConfig().GetShares() {
		if share.GetName() != r.Late.GetShare() {
			continue
		}
		store, err := openPlace(ctx, &controlpb.BucketPlace{Bucket: share.GetBucket(), Region: share.GetRegion(), Account: share.GetAccount()})
		r.Source, r.schemas = &oldTopic{o, id, store}, o.state.Registry().LateSchemas(id)
		r.isLate = func(index int32) func(offset, producer int64) bool {
			o.mu.Lock()
			defer o.mu.Unlock()
			return o.state.IsLate(o.fork, topic.Partition{Topic: id, Index: index})
		}
		return err
	}
	return fmt.Errorf("the old cluster has no share %s", r.Late.GetShare())
}

// oldTopic implements Source.
type oldTopic struct {
	*old
	id    topic.ID
	store objstore.Store
}

// Bounds includes what follows an open transaction, because that can never commit. The partition exists: this state has named it as
// late, and its journal is closed.
func (t *oldTopic) Bounds(index int32) (start, end int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first, last, _ := t.state.Ends(topic.Partition{Topic: t.id, Index: index})
	return int64(first), int64(last)
}

func (t *oldTopic) Read(ctx context.Context, index int32, from, end int64, each func(record.Batch, int64) error) error {
	return stored.Reader{
		Plan: func(_ context.Context, q segment.PlanQuery) (segment.PartitionPlan, error) {
			t.mu.Lock()
			defer t.mu.Unlock()
			plan := t.state.Plan(q.Partition, q.Offset, q.MaxBytes)
			for i := range plan.Locations {
				plan.Locations[i].Encryption = plan.Locations[i].ForReader()
			}
			return plan, nil
		},
		Get: func(ctx context.Context, o segment.Object, position, length int64) ([]byte, error) {
			return t.store.GetRange(ctx, segment.Key(t.state.Meta().Cluster, o), position, length)
		},
	}.Read(ctx, topic.Partition{Topic: t.id, Index: index}, from, end, each)
}

func (t *oldTopic) Close() { _ = t.store.Close() } // it was only read
