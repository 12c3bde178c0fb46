package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/seal"
)

// openSecretsKey returns the node's key, or nil if it may start without one. It creates the missing file of a single node.
//
// Only a node that would found a cluster is refused for lack of a key that survives its disk. A package restarts the nodes of an existing
// cluster unattended, so those start, and their status has a problem.
func openSecretsKey(ctx context.Context, c Config, bucket raft.Claims, log *slog.Logger) (*seal.Key, error) {
	own, missing := ownIdentity(c), isMissing(c.SecretsKey)
	switch {
	case missing && c.KeyInDataDir:
		return nil, errKeyInDataDir(c)
	case missing && (c.Raft.Diskless || len(c.Raft.Peers) > 1 || c.JoinToken != "" || own.Several):
		return nil, fmt.Errorf("--secrets-key %s does not exist, and all control nodes need the same key: copy the file from another node, "+
			"or for a new cluster create it with: openssl rand -base64 32 > FILE", c.SecretsKey)
	case missing:
		return createSecretsKey(ctx, c, own, bucket, log)
	}
	if fault := foundingFault(c); fault != nil && !own.Ready && c.JoinToken == "" {
		found, err := raft.SurveyBucket(ctx, bucket, c.Cluster, log)
		if err != nil {
			return nil, err
		}
		if found.ClusterID == "" {
			return nil, fault
		}
	}
	if c.SecretsKey == "" {
		return nil, nil
	}
	return seal.Open(c.SecretsKey)
}

// foundingFault returns why a node must not found a cluster with its key, or nil.
func foundingFault(c Config) error {
	switch {
	case c.KeyInDataDir:
		return errKeyInDataDir(c)
	case c.SecretsKey == "" && c.BeyondLoopback():
		return errors.New("a new cluster that listens beyond loopback needs --secrets-key, or a restore would lose its pin and all passwords: " +
			"name a file outside the data directory, which a single node creates, or the ARN of a KMS key")
	}
	return nil
}

func errKeyInDataDir(c Config) error {
	return fmt.Errorf("--secrets-key %s is in data directory %s, and would be lost with it: name a file outside it", c.SecretsKey, c.Raft.Dir)
}

// createSecretsKey refuses if the cluster has a key. A mistyped path would otherwise replace the key of which the operator has a copy.
func createSecretsKey(ctx context.Context, c Config, own raft.Identity, bucket raft.Claims, log *slog.Logger) (*seal.Key, error) {
	found, err := raft.SurveyBucket(ctx, bucket, c.Cluster, log)
	switch {
	case err != nil:
		return nil, err
	case found.ClusterID == "" && own.Ready:
		return nil, fmt.Errorf("--secrets-key %s does not exist, and the bucket doesn't show whether cluster %s has a key: check --bucket, "+
			"and this node's access to it", c.SecretsKey, c.Cluster)
	case found.ClusterID != "" && found.ClusterID != own.ClusterID:
		return nil, nil // the prefix is another cluster's: the claim refuses this start, and explains why
	case found.HasKey:
		return nil, fmt.Errorf("--secrets-key %s does not exist, and cluster %s has a key already: name that file. "+
			"If it is lost, create another with: openssl rand -base64 32 > FILE. Older backups still need the lost one", c.SecretsKey, c.Cluster)
	}
	if err := seal.Create(c.SecretsKey); err != nil {
		return nil, fmt.Errorf("create --secrets-key %s: %w (create it yourself with: openssl rand -base64 32 > FILE)", c.SecretsKey, err)
	}
	log.Warn("created the secrets key: keep a copy on another machine, because a restore needs it", "file", c.SecretsKey)
	return seal.Open(c.SecretsKey)
}

// ownIdentity returns what the data directory says about the node. It is empty if there is none, or if the start will fail to read it.
func ownIdentity(c Config) raft.Identity {
	if c.Raft.Diskless {
		return raft.Identity{}
	}
	id, err := raft.ReadIdentity(c.Raft.Dir)
	if err != nil {
		return raft.Identity{}
	}
	return id
}

func isMissing(key string) bool {
	if !seal.IsFile(key) {
		return false
	}
	_, err := os.Stat(key)
	return errors.Is(err, fs.ErrNotExist)
}

// keyInDataDir reports whether the key's file is below the data directory. Neither needs to exist yet.
func keyInDataDir(c Config) bool {
	if c.Raft.Diskless || !seal.IsFile(c.SecretsKey) {
		return false
	}
	below, err := filepath.Rel(resolve(c.Raft.Dir), resolve(c.SecretsKey))
	return err == nil && filepath.IsLocal(below)
}

// resolve returns an absolute path without links, as far as the path exists.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}
