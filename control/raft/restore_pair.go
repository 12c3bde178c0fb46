package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
)

// otherBucketTimeout is how long a restore waits for the second bucket of a pair.
const otherBucketTimeout = 30 * time.Second

// ErrNoOtherBucket means that a restore can't tell whether the cluster has moved to the second bucket of its pair.
var ErrNoOtherBucket = errors.New("cannot read the other bucket of the pair")

// awaitClaims is Claims, but tries again while the bucket doesn't answer.
func (b Bucket) awaitClaims(ctx context.Context, log *slog.Logger) (have Claimed, err error) {
	c := &claim{key: firstClaimKey(b.Cluster), log: log}
	err = c.retry(ctx, func(ctx context.Context) (err error) {
		have, err = b.Claims(ctx)
		return err
	})
	return have, err
}

// newestCopy returns the newest incarnation that is claimed as a copy, or 0.
func (c Claimed) newestCopy() (incarnation uint32) {
	for _, o := range c.claims {
		if o.Copy {
			incarnation = o.Incarnation
		}
	}
	return incarnation
}

// checkPair refuses a restore after which each bucket of a pair would have a cluster of its own. lacks means that the state is of a
// backup, or ends at a gap.
func (r *Restored) checkPair(ctx context.Context, lacks bool) error {
	o, pair := r.options, r.State.Pair()
	if pair == nil {
		return nil
	}
	here, err := r.options.target().awaitClaims(ctx, o.Logger)
	if err != nil && (o.Backup == nil || !mayBeFree(err)) {
		return err
	}
	switch newest := here.newestCopy(); {
	case newest == r.From && o.Backup == nil:
		return fmt.Errorf("bucket %s is a standby: make it active with isthmus standby switch, or in an outage with isthmus standby failover", o.Bucket)
	case newest > max(r.From, here.Begun):
		if r.left = newest; o.OtherBucket != nil || !o.AcceptGap {
			return fmt.Errorf("a switch or failover has claimed incarnation %d for the other bucket of the pair: use isthmus standby switch, also to come back. "+
				"If that bucket is lost for good, --without-standby --accept-gap goes back to %s", newest, r.Taken.Format(time.RFC3339))
		}
	}
	if o.OtherBucket == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, otherBucketTimeout)
	defer cancel()
	var there Claimed
	other, err := o.OtherBucket(ctx, pair)
	if err == nil {
		there, err = other.awaitClaims(ctx, o.Logger)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoOtherBucket, err)
	}
	return r.checkOther(here, there, lacks)
}

// checkOther refuses a restore unless the other bucket of the pair only follows this one.
func (r *Restored) checkOther(here, there Claimed, lacks bool) error {
	switch {
	case there.ClusterID != r.Identity.ClusterID:
		return nil // it has not been a standby yet
	case there.Copied > r.From || (there.Copied == r.From && lacks):
		return fmt.Errorf("the standby %s has a copy of incarnation %d, which may have what this restore would lose: continue from it with "+
			"isthmus standby failover, or give it up with --without-standby", there.name, there.Copied)
	case there.Begun > max(here.Begun, r.From), !there.Copy && !(here.continues(there) && here.Begun > there.Incarnation):
		return fmt.Errorf("the other bucket of the pair, %s, has incarnation %d, and a restore here would split the cluster: restore there, "+
			"or move the cluster with isthmus standby switch", there.name, there.Incarnation)
	}
	r.exceeds = there.Incarnation
	return nil
}

// leftGap describes what a journal lacks that the other bucket may have continued.
func (r *Restored) leftGap(last uint64) *journal.Gap {
	return &journal.Gap{
		First: last + 1, Key: incarnationKey(r.options.Cluster, r.left),
		Damage: fmt.Errorf("incarnation %d may have continued it at the other bucket of the pair", r.left),
	}
}
