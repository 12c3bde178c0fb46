package raft

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/sched"
)

var (
	// ErrActive means that the cluster runs at the bucket already, so a switch or a failover has nothing to do.
	ErrActive = errors.New("the bucket is active already")
	// ErrOldBucket means that a switch has failed because of the bucket that the cluster is to leave. A failover doesn't need that one.
	ErrOldBucket = errors.New("cannot use the old bucket")

	errUnpaired = errors.New("the cluster has no standby: see isthmus standby create")
)

// SwitchOptions specify a switch. The bucket of RestoreOptions becomes the active one.
type SwitchOptions struct {
	RestoreOptions
	// Old is the other bucket of the pair.
	Old Bucket
	// Check may refuse the switch, as for Restore. again means that an earlier attempt has begun to stop the cluster.
	Check func(ctx context.Context, r *Restored, again bool) error
	// Copy makes sure that the new bucket has all objects of the last state, in which the buckets are not swapped yet.
	Copy func(context.Context, *Restored) error
}

// Switch is a restore from one bucket of a pair to the other. It changes nothing until Check has passed. Then:
//
//  1. It claims the next incarnation in the old bucket, as a copy. A restore there would need the same key.
//  2. It stops the old leader, and closes its journal, as Restore does.
//  3. It calls Copy, and claims the incarnation in the new bucket.
//
// After a failure it can be repeated in either direction. The caller must call Save or Close.
func Switch(ctx context.Context, o SwitchOptions) (_ *Restored, err error) {
	s := &switching{SwitchOptions: o}
	if err := s.survey(ctx); err != nil {
		return nil, err
	}
	if s.r, err = newRestored(o.RestoreOptions); err != nil {
		return nil, err
	}
	defer s.r.closeAfter(&err)
	t, err := s.read(ctx)
	if err == nil {
		err = s.stop(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	if err := s.cross(ctx); err != nil {
		return nil, fmt.Errorf("%w; the cluster is stopped, and nothing is lost: run the switch again, to either bucket", err)
	}
	return s.r, nil
}

// switching is a switch in progress.
type switching struct {
	SwitchOptions
	r           *Restored
	here, there Claimed // in the new bucket and in the old one
	crosses     bool    // false: the newest state is in the new bucket, because an earlier switch has failed
	next        uint32
}

func (o RestoreOptions) target() Bucket {
	return Bucket{Store: o.Store, Name: o.Bucket, Cluster: o.Cluster, Sched: sched.Machine()}
}

// survey finds the state to continue, and the number of the next incarnation.
func (s *switching) survey(ctx context.Context) (err error) {
	if s.here, err = s.target().awaitClaims(ctx, s.Logger); err != nil {
		return err
	}
	if s.there, err = s.Old.awaitClaims(ctx, s.Logger); err != nil {
		return fmt.Errorf("%w: %w", ErrOldBucket, err)
	}
	at, err := latest(s.here, s.there)
	if errors.Is(err, errNoOriginal) {
		return fmt.Errorf("%w: %w", ErrOldBucket, err)
	} else if err != nil {
		return err
	}
	if s.crosses = at == 1; !s.crosses && s.there.Incarnation <= s.here.Begun {
		if err := s.checkUnfinished(ctx, s.here); err != nil {
			return err
		}
	}
	if s.next = max(s.here.Incarnation, s.there.Incarnation) + 1; s.there.Copy && s.there.Incarnation > s.here.Incarnation {
		s.next-- // of an earlier attempt. If that still runs, only one of the two gets the claim in the new bucket
	}
	return nil
}

// checkUnfinished returns ErrActive if a node can start with the bucket's newest incarnation, or has done so.
func (o RestoreOptions) checkUnfinished(ctx context.Context, have Claimed) error {
	if have.Begun != have.Incarnation {
		return nil
	}
	b := o.target()
	ready, err := b.wasLed(ctx, have.Begun)
	if err == nil && !ready && o.Diskless {
		var sealed []byte
		sealed, err = b.claim().readKeys(ctx, o.Cluster, have.Begun)
		ready = sealed != nil
	} else if id, unread := ReadIdentity(o.Dir); !o.Diskless && unread == nil {
		ready = ready || (id.Ready && id.ClusterID == have.ClusterID && id.Incarnation == have.Begun)
	}
	if ready {
		return ErrActive
	}
	return err
}

// use makes a restore work with a bucket.
func (r *Restored) use(b Bucket) {
	r.options.Store, r.options.Bucket = b.Store, b.Name
	r.claim.store, r.claim.bucket, r.claim.key = b.Store, b.Name, firstClaimKey(b.Cluster)
}

// ofSource marks an error of the bucket that has the state.
func (s *switching) ofSource(err error) error {
	if err != nil && s.crosses && !errors.Is(err, ErrSwitching) {
		return fmt.Errorf("%w: %w", ErrOldBucket, err)
	}
	return err
}

// read reads the state, and makes all checks.
func (s *switching) read(ctx context.Context) (*journal.Takeover, error) {
	r, source, have := s.r, s.target(), s.here
	if r.Crossed = s.crosses; s.crosses {
		source, have = s.Old, s.there
	}
	r.Identity = Identity{Cluster: s.Cluster, ClusterID: have.ClusterID}
	r.use(source)
	t, err := r.readJournal(ctx, have.claims[0].Incarnation, have.Incarnation)
	if err != nil {
		return nil, s.ofSource(err)
	}
	if s.crosses && r.State.Pair() == nil {
		return nil, errUnpaired
	}
	if err := s.Check(ctx, r, have.Copy); err != nil {
		return nil, err
	}
	probe := &claim{store: s.Store, bucket: s.Bucket, identity: r.Identity, log: s.Logger}
	return t, probe.retry(ctx, probe.checkStore)
}

// stop stops every leader in both buckets, and reads the journal to its end.
func (s *switching) stop(ctx context.Context, t *journal.Takeover) error {
	r := s.r
	r.Identity.Incarnation = s.next
	err := r.claim.retry(ctx, func(ctx context.Context) error {
		if err := s.Old.claimCopy(ctx, s.there, r.Identity.ClusterID, s.next); err != nil {
			return err
		}
		return s.Old.fenceOwn(ctx, s.there, s.next)
	})
	if err != nil {
		return s.ofSource(err)
	}
	if err := r.claim.retry(ctx, s.fenceHere); err != nil {
		return err
	}
	if err := r.takeOver(ctx, t, func(context.Context) error { return nil }); err != nil {
		return s.ofSource(err)
	}
	r.Origin.Later = r.eventsOfArchive(ctx)
	return nil
}

// fenceHere stops the incarnations of the new bucket, and checks that no other command has begun one in either bucket since the survey.
func (s *switching) fenceHere(ctx context.Context) error {
	if err := s.target().fenceOwn(ctx, s.here, s.next); err != nil {
		return err
	}
	for i, b := range []Bucket{s.target(), s.Old} {
		now, err := b.Claims(ctx)
		if err != nil {
			return err
		}
		if now.Begun != []Claimed{s.here, s.there}[i].Begun {
			return fmt.Errorf("%w: another command has just begun incarnation %d in %s; run this one again", ErrSwitching, now.Begun, b.Name)
		}
	}
	return nil
}

// cross takes the state to the new bucket.
func (s *switching) cross(ctx context.Context) error {
	r := s.r
	if s.crosses {
		if r.State.Pair() == nil {
			return errUnpaired
		}
		if err := s.Copy(ctx, r); err != nil {
			return err
		}
		r.State.SwapBuckets(nil)
	}
	r.use(s.target())
	r.exceeds = s.next - 1
	return r.claimAfter(ctx, s.here.Incarnation)
}

// FailOver restores from a standby's copy, without the other bucket. check may refuse, as for Restore. After a failure it can be
// repeated. The caller must call Save or Close.
func FailOver(ctx context.Context, o RestoreOptions, check func(context.Context, *Restored) error) (_ *Restored, err error) {
	have, err := o.target().awaitClaims(ctx, o.Logger)
	if err != nil {
		return nil, err
	}
	crosses := have.newestCopy() > have.Begun
	switch {
	case crosses && have.Copied != have.newestCopy():
		return nil, fmt.Errorf("bucket %s has no whole copy of incarnation %d yet, and an earlier one would be an old state: only isthmus standby switch loses nothing. "+
			"If the other bucket is lost for good, see isthmus control restore --without-standby", o.Bucket, have.newestCopy())
	case crosses:
		o.Pause = time.Millisecond // nobody leads a copy
	case have.Begun == 0:
		return nil, fmt.Errorf("bucket %s has no copy of cluster %s: check the URL and --cluster", o.Bucket, o.Cluster)
	default:
		if err := o.checkUnfinished(ctx, have); err != nil {
			return nil, err
		}
	}
	r, err := newRestored(o)
	if err != nil {
		return nil, err
	}
	defer r.closeAfter(&err)
	r.Identity.ClusterID, r.Crossed = have.ClusterID, crosses
	r.use(o.target())
	if err := r.failOver(ctx, have, check); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Restored) failOver(ctx context.Context, have Claimed, check func(context.Context, *Restored) error) error {
	t, err := r.readJournal(ctx, have.claims[0].Incarnation, have.Incarnation)
	if err != nil {
		return err
	}
	if r.Crossed && r.State.Pair() == nil {
		return errUnpaired
	}
	if err := check(ctx, r); err != nil {
		return err
	}
	// The claim comes before the end is read. The copying process checks it before it deletes, so it keeps all that this state refers to.
	if err := r.claimAfter(ctx, have.Incarnation); err != nil {
		return err
	}
	err = r.takeOver(ctx, t, func(ctx context.Context) error {
		return r.claim.retry(ctx, func(ctx context.Context) error { return r.options.target().fenceOwn(ctx, have, r.Identity.Incarnation) })
	})
	if err != nil {
		return err
	}
	r.Origin.Later = r.eventsOfArchive(ctx)
	if !r.Crossed {
		return nil
	}
	if r.State.Pair() == nil {
		return errUnpaired
	}
	r.Origin.Copied, r.Origin.FailoverAt, r.Missing = true, time.Now().UnixMilli(), time.Since(r.Taken)
	r.State.SwapBuckets(&controlpb.Failover{Incarnation: r.From, Index: r.Index, Time: r.State.Time()})
	return nil
}
