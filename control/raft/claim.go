package raft

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// maxClaim is the maximum size of an object that is read, in bytes.
const maxClaim = 64 << 10

// Claims is the part of the bucket that a node needs: the objects below <cluster>/meta/.
type Claims interface {
	objstore.Putter
	objstore.Getter
	Head(ctx context.Context, key string) (objstore.Info, error)
	List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error)
}

// clusterObject is the JSON of <cluster>/meta/cluster.
type clusterObject struct {
	ClusterID   string `json:"cluster_id"`
	Cluster     string `json:"cluster"`
	Incarnation uint32 `json:"incarnation"`
	Created     string `json:"created"` // RFC 3339; only for people
	Put         int    `json:"put"`     // which of several concurrent PUTs stored the object
	// Voters are the nodes that founded the cluster together, as ParsePeers reads them.
	Voters []string `json:"voters,omitempty"`
	// Diskless means that the journal is the only log of this incarnation.
	Diskless bool `json:"diskless,omitempty"`
	// Copy means that the incarnation runs at the other bucket of a pair. A copy is never Diskless, so nodes of 0.6 wait there too.
	Copy bool `json:"copy,omitempty"`
	// From is the incarnation that a restore has continued.
	From uint32 `json:"from,omitempty"`
	// Crossed means that a switch or a failover has brought From here from the other bucket.
	Crossed bool `json:"crossed,omitempty"`
}

// firstClaimKey returns the key of the object that records which cluster a prefix belongs to.
func firstClaimKey(cluster string) string { return segment.MetaKey(cluster, "cluster") }

// incarnationKey returns the key with which a restore claims an incarnation. The first one of a bucket is claimed by
// <cluster>/meta/cluster.
func incarnationKey(cluster string, incarnation uint32) string {
	return segment.MetaKey(cluster, fmt.Sprintf("%d/cluster", incarnation))
}

// claim creates and checks the object that records which cluster a bucket prefix belongs to.
type claim struct {
	store    Claims
	bucket   string // for errors
	key      string
	identity Identity
	dir      string
	voters   []string // see clusterObject
	log      *slog.Logger
}

// create creates the cluster object. The process may have died after it wrote node.json, so the object may exist from
// an earlier start of this directory.
func (c *claim) create(ctx context.Context, now time.Time) error {
	object := clusterObject{
		ClusterID: c.identity.ClusterID, Cluster: c.identity.Cluster, Incarnation: c.identity.Incarnation,
		Created: now.UTC().Format(time.RFC3339), Voters: c.voters,
	}
	return c.retry(ctx, func(ctx context.Context) error {
		switch seen := c.check(ctx); {
		case seen == nil:
			return c.checkStore(ctx)
		case !mayBeFree(seen):
			return seen
		}
		err := c.createObject(ctx, c.key, parallelPuts, func(put int) any { object.Put = put; return object })
		if errors.Is(err, objstore.ErrExists) {
			return c.check(ctx)
		}
		return err
	})
}

// checkStore checks the store again if an earlier start created the cluster object, because that start may have found the store unfit. Then
// the directory must not become ready: it can still start with another bucket.
func (c *claim) checkStore(ctx context.Context) error {
	key := segment.MetaKey(c.identity.Cluster, "_preflight/start/"+cryptorand.Text())
	return c.createObject(ctx, key, parallelPuts, func(put int) any { return put })
}

// verify checks that the cluster object still names this cluster and incarnation.
func (c *claim) verify(ctx context.Context) error { return c.retry(ctx, c.check) }

// verifyBeforeLeading is verify for a node that is about to lead. The node has been running, so errors such as a
// denied request are retried until ctx ends. Only another owner is final.
func (c *claim) verifyBeforeLeading(ctx context.Context) error {
	return c.retryWhile(ctx, c.check, retryable)
}

// retryable reports whether a later request may succeed. Another owner and a missing feature of the store are final.
func retryable(err error) bool {
	return !errors.Is(err, ErrSuperseded) && !errors.Is(err, ErrStoreUnfit)
}

// check reads the cluster object once. Permanent errors wrap ErrSuperseded.
func (c *claim) check(ctx context.Context) error {
	var found clusterObject
	err := c.read(ctx, c.key, &found)
	if own := incarnationKey(c.identity.Cluster, c.identity.Incarnation); err == nil && found.ClusterID == c.identity.ClusterID && found.Incarnation < c.identity.Incarnation {
		var later clusterObject
		if err = c.read(ctx, own, &later); err == nil {
			found = later
		} else if errors.Is(err, objstore.ErrNotFound) {
			err = nil // compare explains what is there
		}
	}
	switch {
	case errors.Is(err, errUnexpectedContent), err == nil && found.ClusterID == "":
		return fmt.Errorf("%w: %s is not a cluster object: use another prefix", ErrSuperseded, c.key)
	case err != nil:
		return c.explainMissing(err)
	}
	return c.compare(found)
}

// checkNewer returns an error if a restore has started a later incarnation.
func (c *claim) checkNewer(ctx context.Context) error {
	var next clusterObject
	key := incarnationKey(c.identity.Cluster, c.identity.Incarnation+1)
	err := c.retry(ctx, func(ctx context.Context) error { return c.read(ctx, key, &next) })
	if err == nil {
		return fmt.Errorf("%w: %s says that the cluster was restored at %s: data directory %s must no longer be used; empty it, and the node joins the restored cluster", ErrSuperseded, key, next.Created, c.dir)
	}
	if errors.Is(err, objstore.ErrNotFound) {
		return nil
	}
	return err
}

// errUnexpectedContent means that an object under the cluster's key is not from a control node.
var errUnexpectedContent = errors.New("the object has other content")

// read reads a small JSON object.
func (c *claim) read(ctx context.Context, key string, into any) error {
	info, err := c.find(ctx, key)
	if err != nil {
		return fmt.Errorf("read %s: %w", key, err)
	}
	if info.Size == 0 || info.Size > maxClaim {
		return fmt.Errorf("read %s: %w: it has %d B", key, errUnexpectedContent, info.Size)
	}
	raw, err := c.store.GetRange(ctx, key, 0, info.Size)
	if err != nil {
		return fmt.Errorf("read %s: %w", key, err)
	}
	if err := json.Unmarshal(raw, into); err != nil {
		return fmt.Errorf("read %s: %w: %w", key, errUnexpectedContent, err)
	}
	return nil
}

// find returns the size of an object. The control plane should be allowed to list only its own folder. S3 then denies
// a HEAD request for a missing object, because that request has no prefix, so find lists the key instead.
func (c *claim) find(ctx context.Context, key string) (objstore.Info, error) {
	info, err := c.store.Head(ctx, key)
	if !errors.Is(err, objstore.ErrDenied) {
		return info, err
	}
	switch page, _, listed := c.store.List(ctx, key, "", 1); { // a key sorts before longer keys that begin with it
	case listed != nil:
		return info, err
	case len(page) == 0 || page[0].Key != key:
		return objstore.Info{}, fmt.Errorf("%w: the bucket denies access to it and does not list it", objstore.ErrNotFound)
	}
	return c.store.Head(ctx, key) // another node may have stored it in between
}

// mayBeFree reports whether a key may be free after reading it failed with err. A role that may not list the
// bucket is denied access to missing objects. Read a key before each PUT: a store that ignores the condition would
// overwrite another cluster's object.
func mayBeFree(err error) bool {
	return errors.Is(err, objstore.ErrNotFound) || errors.Is(err, objstore.ErrDenied)
}

// parallelPuts is how many concurrent PUT requests create an object that lets a node lead.
const parallelPuts = 8

// createObject stores a small JSON object under a free key and checks that the store honours the condition. It sends
// several PUT requests at once with different values, of which exactly one must succeed, and then another one, which
// must fail. Otherwise the error is ErrStoreUnfit. After any other error the object may exist. At Google this takes a
// second or two, because one key can't be written more often.
func (c *claim) createObject(ctx context.Context, key string, puts int, value func(put int) any) error {
	bodies := make([][]byte, puts)
	for i := range bodies {
		body, err := json.Marshal(value(i))
		if err != nil {
			return fmt.Errorf("encode %s: %w", key, err)
		}
		bodies[i] = body
	}
	err := conditional.Object{
		Key: key,
		Put: func(ctx context.Context, body []byte) error {
			return c.store.PutNew(ctx, key, [][]byte{body}, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
		},
		Get:      func(ctx context.Context) ([]byte, error) { return c.store.GetRange(ctx, key, 0, -1) },
		Interval: objstore.WriteInterval(c.store),
	}.Create(ctx, bodies...)
	switch {
	case errors.As(err, new(*conditional.Fault)):
		return fmt.Errorf("%w: bucket %s: %w. Use a store that passes isthmus doctor; docs/operate/buckets.md lists some", ErrStoreUnfit, c.bucket, err)
	case err != nil:
		return fmt.Errorf("claim %s: %w", key, err)
	}
	return nil
}

func (c *claim) explainMissing(err error) error {
	if c.identity.Ready && errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("%w: %s is gone, but data directory %s created it: check --bucket, or restore the object from a version or a copy", ErrSuperseded, c.key, c.dir)
	}
	return err
}

func (c *claim) compare(found clusterObject) error {
	switch {
	case found.Copy && found.Incarnation == c.identity.Incarnation:
		return fmt.Errorf("%w: bucket %s has only a standby's copy of incarnation %d: start data directory %s with the active bucket",
			ErrSuperseded, c.bucket, found.Incarnation, c.dir)
	case found.ClusterID != c.identity.ClusterID && found.Diskless:
		return fmt.Errorf("%w: %s belongs to cluster %q (id %s), which was created without a data directory: add --diskless, use another bucket prefix or --cluster name, or give it a data directory (isthmus control restore)",
			ErrSuperseded, c.key, found.Cluster, found.ClusterID)
	case found.ClusterID != c.identity.ClusterID:
		return fmt.Errorf("%w: %s belongs to cluster %q (id %s), data directory %s to id %s: use another bucket prefix or --cluster name, or the data directory of that cluster, or rebuild it from the bucket (isthmus control restore)",
			ErrSuperseded, c.key, found.Cluster, found.ClusterID, c.dir, c.identity.ClusterID)
	case found.Incarnation > c.identity.Incarnation:
		return fmt.Errorf("%w: %s says incarnation %d, data directory %s is of incarnation %d: the cluster was restored elsewhere; stop this node and use the data directory of the restored cluster",
			ErrSuperseded, c.key, found.Incarnation, c.dir, c.identity.Incarnation)
	case found.Incarnation < c.identity.Incarnation:
		return fmt.Errorf("%w: %s says incarnation %d, data directory %s is of incarnation %d: the bucket has an older life of this cluster, perhaps from a backup; restore the right one, or use another prefix with an empty data directory",
			ErrSuperseded, c.key, found.Incarnation, c.dir, c.identity.Incarnation)
	}
	return nil
}

// retry retries while the bucket does not answer, until ctx ends. It returns errors that need an operator, such as a
// denied request, at once.
func (c *claim) retry(ctx context.Context, try func(context.Context) error) error {
	return c.retryWhile(ctx, try, objstore.Transient)
}

func (c *claim) retryWhile(ctx context.Context, try func(context.Context) error, may func(error) bool) error {
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		err := try(ctx)
		if err == nil || !may(err) {
			return err
		}
		c.log.Warn("the bucket does not answer, trying again", "key", c.key, "error", err)
		if !sched.Pause(ctx, wait/2+rand.N(wait)) {
			return fmt.Errorf("%w (last: %w)", context.Cause(ctx), err)
		}
	}
}
