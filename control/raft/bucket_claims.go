package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// The buckets of a pair share one sequence of incarnations. Each incarnation runs at one bucket, and the other claims it as a copy.

var (
	// ErrSplit means that each bucket of a pair has an incarnation of its own that the other doesn't continue.
	ErrSplit = errors.New("both buckets have begun an incarnation")
	// ErrSwitching means that no bucket of a pair is active, because a switch, a failover or a restore is under way or has failed.
	ErrSwitching = errors.New("no bucket is active")
	// ErrOtherCluster means that a bucket belongs to another cluster.
	ErrOtherCluster = errors.New("the bucket belongs to another cluster")

	errNoOriginal = errors.New("one bucket has a standby's copy, but the other lacks its original")
)

// Claimed is what the claims in a bucket say. It is the zero value if the bucket has no cluster.
type Claimed struct {
	ClusterID string
	// Incarnation is the newest one that is claimed, and Copy says whether it runs at the other bucket of a pair.
	Incarnation uint32
	Copy        bool
	// Begun is the newest incarnation that has begun at this bucket, or 0. One that a failed restore has claimed doesn't count.
	Begun uint32
	// Copied is the newest incarnation after Begun of which this bucket has a copy with a snapshot, or 0.
	Copied uint32

	name   string
	claims []clusterObject // of consecutive incarnations
}

// Claims reads all claims. It takes a few requests for each incarnation.
func (b Bucket) Claims(ctx context.Context) (Claimed, error) {
	c := Claimed{name: b.Name}
	for key := firstClaimKey(b.Cluster); ; key = incarnationKey(b.Cluster, c.Incarnation+1) {
		var o clusterObject
		err := b.claim().read(ctx, key, &o)
		switch {
		case errors.Is(err, objstore.ErrNotFound):
			err = b.findJournals(ctx, &c)
			return c, err
		case err != nil:
			return Claimed{}, err
		case o.ClusterID == "" || (c.ClusterID != "" && (o.ClusterID != c.ClusterID || o.Incarnation != c.Incarnation+1)):
			return Claimed{}, fmt.Errorf("read %s: %w", key, errUnexpectedContent)
		}
		c.ClusterID, c.Incarnation, c.Copy, c.claims = o.ClusterID, o.Incarnation, o.Copy, append(c.claims, o)
	}
}

// findJournals sets Begun and Copied.
func (b Bucket) findJournals(ctx context.Context, c *Claimed) error {
	for _, o := range slices.Backward(c.claims) {
		if o.Copy && c.Copied != 0 {
			continue
		}
		begun, err := b.wasLed(ctx, o.Incarnation)
		if err != nil {
			return err
		}
		if !begun {
			have, err := b.Journal(o.Incarnation).Contents(ctx)
			if err != nil {
				return err
			}
			begun = have.Usable()
		}
		if begun && !o.Copy {
			c.Begun = o.Incarnation
			return nil
		} else if begun {
			c.Copied = o.Incarnation
		}
	}
	return nil
}

// Superseded reports whether a later incarnation than the given one is claimed, as a copy or not. It takes one request.
func (b Bucket) Superseded(ctx context.Context, incarnation uint32) (bool, error) {
	page, _, err := b.Store.List(ctx, incarnationKey(b.Cluster, incarnation+1), "", 1)
	return len(page) > 0, err
}

// of returns the claim of an incarnation, or the zero value.
func (c Claimed) of(incarnation uint32) clusterObject {
	if i := slices.IndexFunc(c.claims, func(o clusterObject) bool { return o.Incarnation == incarnation }); i >= 0 {
		return c.claims[i]
	}
	return clusterObject{}
}

// tookOver returns the incarnation of the other bucket from which Begun descends, or 0.
func (c Claimed) tookOver() uint32 {
	o := c.of(c.Begun)
	for o.From != 0 && o.From < o.Incarnation && !o.Copy {
		o = c.of(o.From)
	}
	if !o.Copy {
		return 0
	}
	return o.Incarnation
}

// CrossedFrom returns the incarnation that the last switch or failover among the ancestors of Begun has continued here, or 0. A backup of the
// other bucket doesn't count: it may have forgotten objects that a newer one needs. directly says that no restore has followed.
func (c Claimed) CrossedFrom() (incarnation uint32, directly bool) {
	for o := c.of(c.Begun); o.From != 0 && o.From < o.Incarnation; o = c.of(o.From) {
		if o.Crossed {
			return o.From, o.Incarnation == c.Begun
		}
	}
	return 0, false
}

// continues reports whether the newest incarnation that has begun in either bucket is here, and no other competes with it.
func (c Claimed) continues(other Claimed) bool {
	return c.Begun > other.Begun && (other.Copy || other.Begun <= c.tookOver())
}

// Active returns which bucket of a pair the cluster runs at: 0 for a, and 1 for b. The other one may be empty, and may still have an
// earlier incarnation that a failover has left behind. The error may wrap ErrOtherCluster, ErrSplit or ErrSwitching.
func Active(a, b Claimed) (int, error) {
	i, err := latest(a, b)
	if err != nil {
		return 0, err
	}
	active, other := []Claimed{a, b}[i], []Claimed{b, a}[i]
	if active.Incarnation != active.Begun || other.Incarnation > active.Begun || (other.Incarnation == active.Begun && !other.Copy) {
		return 0, fmt.Errorf("%w: isthmus standby switch, standby failover or control restore has claimed incarnation %d; if it has failed, run it again",
			ErrSwitching, max(a.Incarnation, b.Incarnation))
	}
	return i, nil
}

// latest returns which bucket has the incarnation that the cluster must continue.
func latest(a, b Claimed) (int, error) {
	switch {
	case a.ClusterID == "" && b.ClusterID == "":
		return 0, fmt.Errorf("neither %s nor %s has the cluster: check the URLs and --cluster", a.name, b.name)
	case a.ClusterID != b.ClusterID && a.ClusterID != "" && b.ClusterID != "":
		return 0, fmt.Errorf("%w: the cluster in %s has id %s, and that in %s has id %s", ErrOtherCluster, a.name, a.ClusterID, b.name, b.ClusterID)
	case max(a.Copied, b.Copied) > max(a.Begun, b.Begun), a.ClusterID == "" && b.Copy, b.ClusterID == "" && a.Copy:
		return 0, fmt.Errorf("%w: check the URLs %s and %s. If the active bucket has lost the cluster, isthmus standby failover continues from the copy",
			errNoOriginal, a.name, b.name)
	case a.continues(b):
		return 0, nil
	case b.continues(a):
		return 1, nil
	case a.Begun == 0 && b.Begun == 0:
		return 0, fmt.Errorf("%w: the cluster has run neither at %s nor at %s", ErrSwitching, a.name, b.name)
	}
	return 0, fmt.Errorf("%w: %d at %s, and %d at %s. They are two clusters now: see docs/operate/failover.md", ErrSplit, a.Begun, a.name, b.Begun, b.name)
}

// MakeCopy claims an incarnation as a copy, and stops for good those that have run at this bucket: it takes their turns, and closes the
// newest journal. have is what Claims has returned, and Active must have chosen the other bucket. If a restore has claimed an incarnation
// here since then, the error wraps ErrSwitching.
func (b Bucket) MakeCopy(ctx context.Context, have Claimed, clusterID string, incarnation uint32) error {
	if err := b.claimCopy(ctx, have, clusterID, incarnation); err != nil {
		return err
	}
	if err := b.fenceOwn(ctx, have, incarnation); err != nil || have.Begun == 0 {
		return err
	}
	place := b.Journal(have.Begun)
	contents, err := place.Contents(ctx)
	if err != nil || !contents.Usable() {
		return err
	}
	if closed, err := place.IsClosed(ctx, contents); closed || (err != nil && !errors.Is(err, journal.ErrDamaged)) {
		return err
	}
	t := &journal.Takeover{
		Place: place, By: fmt.Sprintf("incarnation %d, at the other bucket", incarnation), AcceptGap: true, OpenTable: b.OpenTable, WithoutTable: b.WithoutTable,
		Fence: func(context.Context) error { return nil }, Apply: func(*journal.Entry) error { return nil }, Begin: skipState,
	}
	if err = t.Read(ctx); err == nil {
		_, _, err = t.Run(ctx)
	}
	if err != nil {
		return fmt.Errorf("close the journal of incarnation %d in %s: %w", have.Begun, b.Name, err)
	}
	return nil
}

func skipState(_ *journal.About, state io.ReadCloser) error {
	if state == nil {
		return nil
	}
	return state.Close()
}

// claimCopy claims the incarnations up to the given one as copies. A restore would claim the same keys, so only one of the two succeeds.
func (b Bucket) claimCopy(ctx context.Context, have Claimed, clusterID string, incarnation uint32) error {
	switch {
	case have.ClusterID != "" && have.ClusterID != clusterID:
		return fmt.Errorf("%w: that in %s has id %s, not %s", ErrOtherCluster, b.Name, have.ClusterID, clusterID)
	case have.Incarnation > incarnation || (have.Incarnation == incarnation && !have.Copy):
		return fmt.Errorf("%w: %s has claimed incarnation %d", ErrSwitching, b.Name, have.Incarnation)
	}
	for next := have.Incarnation + 1; next <= incarnation; next++ {
		key := incarnationKey(b.Cluster, next)
		if have.ClusterID == "" {
			key, next = firstClaimKey(b.Cluster), incarnation
		}
		o := clusterObject{ClusterID: clusterID, Cluster: b.Cluster, Incarnation: next, Created: time.Now().UTC().Format(time.RFC3339), Copy: true}
		err := b.create(ctx, key, o)
		if errors.Is(err, objstore.ErrExists) {
			var there clusterObject
			if err = b.claim().read(ctx, key, &there); err == nil && (!there.Copy || there.ClusterID != clusterID || there.Incarnation != next) {
				err = fmt.Errorf("%w: another process has just claimed %s in %s", ErrSwitching, key, b.Name)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fenceOwn takes the next turn of each incarnation that may still have a leader at this bucket.
func (b Bucket) fenceOwn(ctx context.Context, have Claimed, successor uint32) error {
	for _, o := range have.claims {
		if o.Copy {
			continue
		}
		turn, err := b.readLastTurn(ctx, o.Incarnation)
		if errors.Is(err, errUnexpectedContent) || (err == nil && turn.Restored == 0) {
			err = b.takeNextTurn(ctx, o.Incarnation, turnObject{ClusterID: o.ClusterID, Dir: "the other bucket", Restored: successor})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
