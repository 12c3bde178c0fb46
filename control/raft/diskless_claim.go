package raft

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// keysObject is the JSON of <cluster>/meta/<incarnation>/keys, which only a diskless incarnation has. A restore writes it last.
type keysObject struct {
	Secrets []byte `json:"secrets"` // see Deps.Secrets
}

func keysKey(cluster string, incarnation uint32) string {
	return segment.MetaKey(cluster, fmt.Sprintf("%d/keys", incarnation))
}

// readKeys returns the encrypted keys of a diskless incarnation. Other incarnations have none.
func (c *claim) readKeys(ctx context.Context, cluster string, incarnation uint32) ([]byte, error) {
	var o keysObject
	if err := c.read(ctx, keysKey(cluster, incarnation), &o); !errors.Is(err, objstore.ErrNotFound) {
		return o.Secrets, err
	}
	return nil, nil
}

// writeKeys stores the encrypted keys of an incarnation, unless it has some.
func (c *claim) writeKeys(ctx context.Context, id Identity, sealed []byte) error {
	err := c.createObject(ctx, keysKey(id.Cluster, id.Incarnation), 1, func(int) any { return keysObject{sealed} })
	if errors.Is(err, objstore.ErrExists) {
		return nil
	}
	return err
}

// notYet describes what a diskless node waits for before it can follow the journal.
type notYet string

func (e notYet) Error() string { return string(e) }

// enter finds the newest incarnation and opens its keys. It waits while that incarnation isn't diskless, or isn't complete.
func (d *Diskless) enter(ctx context.Context) error {
	n := d.node
	n.claim = &claim{store: n.deps.Store, bucket: n.deps.Bucket, key: firstClaimKey(n.deps.Cluster), log: n.log}
	n.setWaiting("waiting for the bucket to confirm the cluster: " + n.claim.key)
	var sealed []byte
	for logged := notYet(""); ; {
		err := n.claim.retry(ctx, func(ctx context.Context) (err error) {
			sealed, err = d.findCluster(ctx)
			return err
		})
		var what notYet
		if err == nil {
			break
		} else if !errors.As(err, &what) {
			return err
		}
		if what != logged {
			logged = what
			n.log.Warn(what.Error())
			n.setWaiting(what.Error())
		}
		if n.pause(ctx, n.config.TurnLook/10); ctx.Err() != nil {
			return fmt.Errorf("%w (last: %w)", context.Cause(ctx), what)
		}
	}
	key, err := d.deps.UseSecrets(ctx, n.identity, sealed)
	if err != nil {
		return err
	}
	d.secrets, err = newSecretsCipher(key)
	return err
}

// findCluster sets the identity of the node, and returns the cluster's encrypted keys.
func (d *Diskless) findCluster(ctx context.Context) (sealed []byte, err error) {
	n := d.node
	found, err := d.newestClaim(ctx)
	if err != nil {
		return nil, err
	}
	if found.Copy {
		n.showWaiting(ctx)
		return nil, notYet(WaitsAtCopy)
	}
	if !found.Diskless {
		return nil, notYet(fmt.Sprintf("waiting, because cluster %s keeps its log in a data directory: stop its control nodes, and move it with isthmus control restore --diskless", n.deps.Cluster))
	}
	id := Identity{Node: n.config.NodeID, Cluster: n.deps.Cluster, ClusterID: found.ClusterID, Incarnation: found.Incarnation, Ready: true}
	n.useIdentity(id)
	n.claim.identity = id
	d.journal = &journal.Log{
		Place: journalPlace(n.deps.Store, id.Cluster, id.Incarnation), Turns: segment.MetaKey(id.Cluster, fmt.Sprintf("%d/turns/", id.Incarnation)), Logger: n.log,
	}
	if sealed, err = n.claim.readKeys(ctx, id.Cluster, id.Incarnation); err == nil && sealed == nil {
		sealed, err = d.createKeys(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := d.checkJournalExists(ctx); err != nil {
		return nil, err
	}
	return sealed, n.claim.checkStore(ctx)
}

// servedKey names the object that tells a deleted journal from one that has not begun. A turn can't, because its node may have died before
// it wrote anything. Only the first incarnation needs it: the others begin with a snapshot.
func servedKey(cluster string) string { return segment.MetaKey(cluster, "1/served") }

// checkJournalExists refuses to begin with an empty state where a leader has served. The new journal would look newer than any backup.
func (d *Diskless) checkJournalExists(ctx context.Context) error {
	n := d.node
	if d.served = n.identity.Incarnation > 1; d.served {
		return nil
	}
	if _, err := n.claim.find(ctx, servedKey(n.deps.Cluster)); errors.Is(err, objstore.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	d.served = true
	have, err := d.journal.Place.Contents(ctx)
	if err == nil && !have.Usable() {
		return fmt.Errorf("the journal %s is gone, or has lost its beginning: bring its objects back from versions or a copy, or %w",
			d.journal.Place.Prefix, errNoJournal)
	}
	return err
}

// noteServed stores the object of servedKey. The journal must have begun.
func (d *Diskless) noteServed(ctx context.Context) error {
	if d.served {
		return nil
	}
	n, body := d.node, [][]byte{[]byte("served\n")}
	err := n.claim.retry(ctx, func(ctx context.Context) error {
		return n.deps.Store.PutNew(ctx, servedKey(n.deps.Cluster), body, objstore.Sum(body))
	})
	if d.served = err == nil || errors.Is(err, objstore.ErrExists); !d.served {
		return fmt.Errorf("store %s: %w", servedKey(n.deps.Cluster), err)
	}
	return nil
}

// newestClaim returns the claim of the newest incarnation. If the prefix is free, it claims it for a new cluster.
func (d *Diskless) newestClaim(ctx context.Context) (found clusterObject, err error) {
	n, c := d.node, d.node.claim
	if err = c.read(ctx, c.key, &found); mayBeFree(err) && n.config.Standby {
		if errors.Is(err, objstore.ErrNotFound) {
			err = notYet(WaitsAtCopy)
		}
		return found, err
	} else if mayBeFree(err) {
		var id [16]byte
		_, _ = rand.Read(id[:]) // never fails: crypto/rand ends the process instead
		own := clusterObject{
			ClusterID: base64.RawURLEncoding.EncodeToString(id[:]), Cluster: n.deps.Cluster, Incarnation: 1, Created: n.deps.Wall().UTC().Format(time.RFC3339), Diskless: true,
		}
		if err = c.createObject(ctx, c.key, parallelPuts, func(put int) any { own.Put = put; return own }); err == nil {
			n.log.Info("cluster created", "cluster", own.Cluster, "id", own.ClusterID, "object", c.key)
			return own, nil
		} else if errors.Is(err, objstore.ErrExists) {
			err = c.read(ctx, c.key, &found)
		}
	}
	if errors.Is(err, errUnexpectedContent) || (err == nil && found.ClusterID == "") {
		return found, fmt.Errorf("%w: %s is not a cluster object: use another prefix", ErrSuperseded, c.key)
	}
	for err == nil {
		var next clusterObject
		if err = c.read(ctx, incarnationKey(n.deps.Cluster, found.Incarnation+1), &next); errors.Is(err, objstore.ErrNotFound) {
			return found, nil
		}
		found = next
	}
	return found, err
}

// createKeys creates the keys of a new cluster. Any node may, because the one that claimed the prefix may have died.
func (d *Diskless) createKeys(ctx context.Context) ([]byte, error) {
	n, id := d.node, d.node.identity
	turn, err := d.journal.NewestTurn(ctx, journal.Turn{})
	switch {
	case errors.Is(err, journal.ErrClosed), err == nil && turn.Number == 0 && id.Incarnation > 1:
		return nil, notYet(fmt.Sprintf("waiting for isthmus control restore, or standby switch or failover, to finish incarnation %d; if it has failed, run it again", id.Incarnation))
	case err != nil:
		return nil, err
	case turn.Number == 0:
		sealed, err := d.deps.NewSecrets(ctx, id)
		if err != nil {
			return nil, err
		}
		if err := n.claim.writeKeys(ctx, id, sealed); err != nil {
			return nil, err
		}
	}
	sealed, err := n.claim.readKeys(ctx, id.Cluster, id.Incarnation) // those of another node, if it was faster
	if err == nil && sealed == nil {
		err = fmt.Errorf("%s is gone: bring the object back from a version or a copy, or run isthmus control restore --diskless", keysKey(id.Cluster, id.Incarnation))
	}
	return sealed, err
}
