package raft

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/control/standby/report"
)

// ErrOldGone means that a bucket lacks the incarnation that a failover has left there.
var ErrOldGone = errors.New("bring the old bucket's objects back, or give up what only they have: isthmus recover --discard")

// CheckOld returns nil if the bucket has the claim and the journal of an incarnation that has run there, or if its late records were
// settled. An empty bucket in its place says nothing about those, and a claim in it would not stop the old leader.
func (b Bucket) CheckOld(ctx context.Context, have Claimed, incarnation uint32) (settled bool, _ error) {
	contents, err := b.Journal(incarnation).Contents(ctx)
	if err != nil || (contents.Usable() && have.Begun >= incarnation) {
		return false, err
	}
	if _, settled, err = report.Settled(b.Cluster, incarnation).Find(ctx, b.Store); settled || err != nil {
		return settled, err
	}
	return false, fmt.Errorf("%s is empty or lacks incarnation %d, which the failover has left there: %w", b.Name, incarnation, ErrOldGone)
}

// ArchivedChanges returns the changes after an audit event, and up to the state's last one, that the bucket's archive has and that may
// have taken something away. A state forgets its events about topics once they are archived.
func (f *Follower) ArchivedChanges(ctx context.Context, after uint64) (changes []*controlpb.AuditEvent, _ error) {
	a := archive.New(f.Bucket.Store, f.Bucket.Cluster)
	for left := (archive.Range{After: after, Before: f.State().LastAuditEvent() + 1}); left.After < left.Before-1; {
		found, reached, err := a.Read(ctx, left)
		if err != nil {
			return nil, fmt.Errorf("find the changes that the failover has undone in %s: %w", f.Bucket.Name, err)
		}
		for _, e := range found {
			if control.MayTakeAway(e) {
				changes = append(changes, e)
			}
		}
		left.After = reached
	}
	return changes, nil
}
