package raft

import (
	"context"
	"errors"
	"os"

	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// WaitsAtCopy is what Deps.Waiting gets from a node whose bucket is the standby of a pair.
const WaitsAtCopy = "waiting, because this bucket is a standby: the node starts after isthmus standby switch or failover"

// openDirUnlessAtCopy locks the data directory. If that is new and the bucket is a standby, it first waits until the cluster runs here.
// Meanwhile it leaves the directory to the switch, which writes it.
func (n *Node) openDirUnlessAtCopy(ctx context.Context) (*dataDir, error) {
	dir, err := openDir(n.config.Dir)
	if err != nil {
		return nil, err
	}
	if _, err := dir.load(); !errors.Is(err, os.ErrNotExist) {
		return dir, nil
	}
	bucket := Bucket{Store: n.deps.Store, Name: n.deps.Bucket, Cluster: n.deps.Cluster, Sched: sched.Machine()}
	n.setWaiting("waiting for the bucket to confirm the cluster: " + firstClaimKey(n.deps.Cluster))
	have, err := bucket.awaitClaims(ctx, n.log)
	if err != nil && (objstore.Transient(err) || n.config.Standby) {
		return nil, errors.Join(err, dir.Close())
	}
	if waits := have.Copy || (n.config.Standby && have.ClusterID == ""); err != nil || !waits {
		return dir, nil //nolint:nilerr // creating or checking the claim fails too, and explains why
	}
	if err := dir.Close(); err != nil {
		return nil, err
	}
	n.log.Warn(WaitsAtCopy)
	n.setWaiting(WaitsAtCopy)
	for sched.Pause(ctx, n.config.TurnLook/10) {
		if have, err = bucket.awaitClaims(ctx, n.log); err != nil {
			return nil, err
		}
		if have.Copy {
			n.showWaiting(ctx)
		}
		if have.Begun == 0 || have.Begun != have.Incarnation {
			continue
		}
		if dir, err := openDir(n.config.Dir); !errors.Is(err, ErrInUse) {
			return dir, err
		}
	}
	return nil, context.Cause(ctx)
}

// showWaiting lets status know that a node would serve after a failover. Its bucket must be a copy.
func (n *Node) showWaiting(ctx context.Context) {
	if n.mono() < n.showWaitingAt {
		return
	}
	n.showWaitingAt = n.mono() + n.config.TurnLook
	ctx, cancel := context.WithTimeout(ctx, n.config.TurnLook)
	defer cancel()
	if err := report.NodeWaits(n.deps.Cluster).Put(ctx, n.deps.Store); err != nil && !errors.Is(err, context.Canceled) {
		n.log.Warn("cannot tell the cluster that this node waits", "error", err)
	}
}
