package run

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// lostWithAuthority lists what the old authority has signed, or what a key that is derived from it protects. Agents and query engines
// replace their tokens by themselves.
var lostWithAuthority = []string{
	"users need new passwords, if the cluster has any (isthmus user list)",
	"operators' certificates (isthmus control admin-cert), and tokens for control nodes that have yet to join",
	"invitations that are still open, because they contain the pin",
}

const withoutKey = "check which key the control nodes have, or use its replica. Only if it is lost for good, restore or fail over with --new-authority " +
	"and a new --secrets-key: the pin then changes, and all passwords and certificates are lost"

var errRestoreKey = errors.New("the cluster's authority is encrypted: name its key with --secrets-key, as for isthmus control; " + withoutKey)

// withRecoveryAdvice says who may read a bucket at S3, if the caller may not.
func withRecoveryAdvice(err error, bucket string) error {
	if !errors.Is(err, objstore.ErrDenied) || !strings.HasPrefix(bucket, "s3://") {
		return err
	}
	what := "the bucket's key"
	if errors.As(err, new(*journal.TableError)) {
		what = "the table"
	}
	return fmt.Errorf("%w; if Terraform has created %s, it refuses administrators too: use a role of recovery_role_arns", err, what)
}

// checkKey refuses a wrong key before the restore stops the cluster's nodes, which can't be undone.
func (r *restoring) checkKey(ctx context.Context, key *seal.Key, clusterID string, sealed []byte) error {
	switch {
	case r.newAuthority && key == nil && len(sealed) > 0:
		return errors.New("--new-authority needs a new --secrets-key, or the next restore would lose this authority too")
	case r.newAuthority && key != nil:
		if _, err := key.Seal(ctx, clusterID, nil); err != nil {
			return fmt.Errorf("--secrets-key must name a key that can encrypt the new authority: %w", err)
		}
	case !r.newAuthority && len(sealed) > 0:
		_, err := unsealAuthority(ctx, key, clusterID, sealed)
		return err
	}
	return nil
}

// unsealAuthority decrypts the copy of a cluster's authority. key may be nil.
func unsealAuthority(ctx context.Context, key *seal.Key, clusterID string, sealed []byte) ([]byte, error) {
	if key == nil {
		return nil, errRestoreKey
	}
	exported, err := key.Unseal(ctx, clusterID, sealed)
	if err != nil {
		return nil, fmt.Errorf("restore the cluster's authority: %w; %s", err, withoutKey)
	}
	return exported, nil
}

// restoreAuthority writes the cluster's authority, so that agents trust the new node. If there is no copy, the node creates a new one.
func (r *restoring) restoreAuthority(ctx context.Context, restored *raft.Restored, key *seal.Key, report *restoreReport) (err error) {
	var exported []byte
	if r.newAuthority || len(restored.Secrets) == 0 {
		report.Authority, report.IssueAgain, restored.Secrets = "new", lostWithAuthority, nil
	} else {
		report.Authority = "restored"
		if exported, err = unsealAuthority(ctx, key, restored.Identity.ClusterID, restored.Secrets); err != nil {
			return err
		}
	}
	if r.Raft.Diskless {
		return restoreDiskless(ctx, restored, key, exported, report)
	}
	dir := server.AuthorityDir(r.Raft.Dir)
	if exported != nil {
		if err := authority.Import(dir, exported); err != nil {
			return err
		}
	}
	a, err := authority.Open(authority.Options{Dir: dir, Cluster: r.Cluster, ClusterID: restored.Identity.ClusterID})
	if err != nil {
		return err
	}
	report.Pin = a.Pin()
	return nil
}
