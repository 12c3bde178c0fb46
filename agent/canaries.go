package agent

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

// writeCanaries stores a probe with the KMS key of each share, for readers to check their access with. Only a worker can: the key's policy
// keeps out the bucket's owner, and readers can't trust a producer's object.
func (a *Agent) writeCanaries(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	tried := map[string]canaryAttempt{}
	for {
		a.writeDueCanaries(ctx, tried)
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// canaryAttempt is the last attempt to write the canary of a share.
type canaryAttempt struct {
	written settings
	failed  time.Time
}

func (a *Agent) writeDueCanaries(ctx context.Context, tried map[string]canaryAttempt) {
	for _, share := range a.stores.granted() {
		role := a.stores.roleOf(share, "jobs")
		last, works := tried[share.Name]
		if works = works || a.surelyUses(share, "jobs"); !works || share.Unasked {
			continue
		}
		tried[share.Name] = last
		if share.KMSKey == "" || last.written == settingsOf(share, role) || time.Since(last.failed) < accessProbeMax {
			continue
		}
		err := a.writeCanary(ctx, share)
		if err == nil {
			tried[share.Name] = canaryAttempt{written: settingsOf(share, role)}
			continue
		}
		if tried[share.Name] = (canaryAttempt{failed: time.Now()}); last.failed.IsZero() && ctx.Err() == nil {
			a.log.Warn("cannot write the share's canary, trying again", "share", share.Name, "error", err)
		}
	}
}

func (a *Agent) writeCanary(ctx context.Context, share client.Share) error {
	ctx, cancel := context.WithTimeout(ctx, accessProbeTimeout)
	defer cancel()
	store, err := a.stores.store(ctx, share.Name, "jobs")
	if err != nil {
		return err
	}
	if store.settings.kmsKey != share.KMSKey {
		return errors.New("the share's key has just changed")
	}
	return putCanary(ctx, store, a.stores.Cluster, share)
}

func putCanary(ctx context.Context, store objstore.Putter, cluster string, share client.Share) error {
	body := [][]byte{[]byte("isthmus canary of share " + share.Name + "\n")}
	if err := store.PutNew(ctx, canary.WorkerKey(cluster, share.Name, share.KMSKey), body, objstore.Sum(body)); !errors.Is(err, objstore.ErrExists) {
		return err
	}
	return nil
}

// surelyUses reports whether the agent uses a share in one of its roles. Otherwise the group's grants there may be for its other roles.
func (a *Agent) surelyUses(share client.Share, role string) bool {
	return !share.Unasked && (a.stores.roleOf(share, role).ARN != "" || len(a.config.bucketRoles()) == 1 || a.stores.isOpen(share.Name, role))
}
