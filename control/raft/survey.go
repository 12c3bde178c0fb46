package raft

import (
	"context"
	"log/slog"
)

// Survey is what the bucket says about a cluster before a node starts.
type Survey struct {
	// ClusterID is empty if no cluster has claimed the prefix, so that the node would found one.
	ClusterID string
	// HasKey means that the bucket has the cluster's keys, encrypted with a secrets key.
	HasKey bool
}

// SurveyBucket looks for a cluster, and changes nothing. It waits for the bucket until ctx ends.
func SurveyBucket(ctx context.Context, store Claims, cluster string, log *slog.Logger) (s Survey, err error) {
	c := &claim{store: store, key: firstClaimKey(cluster), log: log}
	err = c.retry(ctx, func(ctx context.Context) error {
		var first clusterObject
		if err := c.read(ctx, c.key, &first); mayBeFree(err) {
			return nil
		} else if err != nil {
			return err
		}
		id, sealed, err := SealedKeys(ctx, store, cluster)
		s = Survey{ClusterID: id.ClusterID, HasKey: len(sealed) > 0}
		return err
	})
	return s, err
}
