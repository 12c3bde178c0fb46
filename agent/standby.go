package agent

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

const (
	// standbyInterval is how often an agent tries a second bucket that has worked.
	standbyInterval = time.Hour
	// After a failure, it tries again after standbyRetry, and doubles the pause up to standbyRetryMax.
	standbyRetry, standbyRetryMax = 2 * time.Second, time.Minute
)

// standbyChecks holds what the agent has found at the second buckets of its shares. A fault there never affects clients.
type standbyChecks struct {
	faults atomic.Pointer[[]client.ShareFault] // nil: a bucket has yet to be tried, or there is no standby
	last   map[shareRole]standbyAttempt        // used only by checkStandby

	oneRegion atomic.Bool // see client.Hooks
}

// standbyAttempt is the last test of a second bucket in one role.
type standbyAttempt struct {
	settings settings
	fault    string // empty: it has worked
	pause    time.Duration
	at       time.Time
}

// standbyUse is a share at its second bucket, and a role in which the agent would need it.
type standbyUse struct {
	share client.Share
	role  client.ShareRole
}

func (c *standbyChecks) report() (faults []client.ShareFault, tried bool) {
	if known := c.faults.Load(); known != nil {
		return *known, true
	}
	return nil, false
}

// checkStandby tries the second buckets at the start, when their settings change, and hourly, so that status knows who could follow a
// failover.
func (a *Agent) checkStandby(ctx context.Context) error {
	var asked time.Time
	for ok := true; ok; ok = sched.Pause(ctx, time.Second) {
		uses, paired := a.standbyUses()
		if !paired {
			a.standby.faults.Store(nil)
			a.standby.last = nil
			continue
		}
		if len(uses) > 0 && time.Since(asked) >= standbyRetryMax {
			a.standby.oneRegion.Store(a.client.AllAddressesAnswer(ctx))
			asked = time.Now()
		}
		a.standby.tryDue(uses, time.Now(), func(u standbyUse) error { return a.stores.probe(ctx, u.share, u.role) })
	}
	return nil
}

// standbyUses returns what the agent would need after a failover. paired is false if its shares show that there is no standby.
func (a *Agent) standbyUses() (uses map[shareRole]standbyUse, paired bool) {
	uses = map[shareRole]standbyUse{}
	for _, share := range a.stores.granted() {
		second, ok := share.AtStandby()
		if !ok {
			return nil, false
		}
		for _, role := range a.config.bucketRoles() {
			if a.surelyUses(share, role) {
				uses[shareRole{share.Name, role}] = standbyUse{second, a.stores.roleOf(share, role)}
			}
		}
	}
	return uses, true
}

// tryDue tests the uses that are new, have changed or are due, and then publishes all faults.
func (c *standbyChecks) tryDue(uses map[shareRole]standbyUse, now time.Time, try func(standbyUse) error) {
	next := map[shareRole]standbyAttempt{}
	for key, u := range uses {
		if last, known := c.last[key]; known && last.settings == settingsOf(u.share, u.role) {
			next[key] = last
		} else {
			c.faults.Store(nil)
		}
	}
	var faults []client.ShareFault
	byName := func(a, b shareRole) int { return strings.Compare(a.share+" "+a.role, b.share+" "+b.role) }
	for _, key := range slices.SortedFunc(maps.Keys(uses), byName) {
		if u, last := uses[key], next[key]; now.Sub(last.at) >= last.pause {
			next[key] = last.next(settingsOf(u.share, u.role), now, try(u))
		}
		if fault := next[key].fault; fault != "" {
			faults = append(faults, client.ShareFault{Share: key.share, Role: key.role, Reason: fault})
		}
	}
	c.last = next
	c.faults.Store(&faults)
}

// next returns the attempt that follows this one.
func (last standbyAttempt) next(s settings, now time.Time, err error) standbyAttempt {
	switch {
	case err == nil:
		return standbyAttempt{settings: s, pause: standbyInterval, at: now}
	case last.fault == "":
		return standbyAttempt{settings: s, fault: failing.Reason(err), pause: standbyRetry, at: now}
	}
	return standbyAttempt{settings: s, fault: failing.Reason(err), pause: min(2*last.pause, standbyRetryMax), at: now}
}

var errNothingToRead = errors.New("its marker isn't there yet, which an agent with the role jobs writes and isthmus standby run copies")

// probe tries a bucket at S3, or a local one, with a session of its own. A worker's probe is the canary that readers need there.
func (s *stores) probe(ctx context.Context, share client.Share, role client.ShareRole) error {
	ctx, cancel := context.WithTimeout(ctx, accessProbeTimeout)
	defer cancel()
	by := open.Access{Region: share.Region, Owner: share.Account}
	if role.Role != "fetch" {
		by.KMSKey = share.KMSKey
	}
	spec, err := open.Parse(share.Bucket)
	if err == nil && spec.Scheme == "s3" {
		by.Credentials, err = s.provider(ctx, share, role, nil)
	}
	if err != nil {
		return err
	}
	bucket, err := s.Open(ctx, share.Bucket, by)
	if err != nil {
		return err
	}
	if role.Role == "jobs" {
		return errors.Join(putCanary(ctx, bucket, s.Cluster, share), bucket.Close())
	}
	deps := accessDeps{Cluster: s.Cluster, Agent: s.Agent, Role: role.Role, Share: share.Name, Group: s.Group, KMSKey: share.KMSKey, Canaries: bucket}
	switch err = newAccess(bucket, deps).probeOnce(ctx); {
	case errors.Is(err, objstore.ErrNotFound): // only who may read learns that
		if err = nil; share.KMSKey != "" { // nothing has used the key
			err = canary.ErrUnmarked
		}
	case err != nil && canary.Hidden(err):
		err = errNothingToRead
	}
	return errors.Join(err, bucket.Close())
}
