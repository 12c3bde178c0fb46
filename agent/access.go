package agent

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

const (
	// canaryIdle is how long the agent must have read no object before it reads the canary. It does so only if clients fetch,
	// because requests cost money.
	canaryIdle = 30 * time.Second
	// canaryFresh is how long an answer about the canary is reused for other denied reads.
	canaryFresh = time.Second
	// While access is denied, the agent tries again after accessProbe, and doubles the pause up to accessProbeMax.
	accessProbe, accessProbeMax = time.Second, 30 * time.Second
	accessProbeTimeout          = 10 * time.Second
)

// CanaryKey is the key of a cluster's canary.
func CanaryKey(cluster string) string { return cluster + "/" + policy.Canary }

// probeKey returns a new key in the folder for probes. A lifecycle rule of the bucket deletes the objects there.
func probeKey(cluster, agent string) string {
	b := make([]byte, 12)
	_, _ = rand.Read(b) // never fails
	return cluster + "/" + policy.Probes + agent + "/" + hex.EncodeToString(b)
}

// accessDeps is what an access needs from its agent.
type accessDeps struct {
	Cluster, Agent, Role string
	Share, Group, KMSKey string
	Canaries             objstore.Getter // the same bucket. Reads through it don't count as a sign that records can be read
	Life                 context.Context
	Spawn                func(func())       // runs a part of the agent
	Active               func() bool        // reports whether clients have fetched recently
	Notify               func(denied error) // is called on every change, one call at a time; nil: access is allowed
	Log                  *slog.Logger
}

// access is a bucket as an agent reaches it in one of its roles. It notices when the bucket denies the agent access, from the
// requests that the agent makes anyway, and probes until the bucket allows access again. Denied requests fail at once.
type access struct {
	accessDeps
	inner objstore.Store

	notifying sync.Mutex // held while Notify runs

	mu       sync.Mutex
	denied   error     // nil: access is allowed, or not yet known
	notified bool      // whether the last call of Notify had an error
	ignored  bool      // see ignoreDenials
	probing  bool      // probe is running
	answered time.Time // when a request last showed that access is allowed

	canaryErr  error     // result of the last read of the canary
	canaryTime time.Time // of that read
	canarySeen bool      // the canary could be read at least once
	warned     bool      // that the canary can't be read
}

// newAccess returns the access to a bucket.
func newAccess(bucket objstore.Store, deps accessDeps) *access {
	return &access{accessDeps: deps, inner: bucket, answered: time.Now()}
}

// PutNew implements objstore.Putter.
func (a *access) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	err := a.inner.PutNew(ctx, key, body, crc32c)
	switch {
	case err == nil, errors.Is(err, objstore.ErrExists):
		a.allow()
	case errors.Is(err, objstore.ErrDenied):
		a.deny(err)
	}
	return err
}

// GetRange implements objstore.Getter. If an object is denied and the canary is not, the object does not exist (I7).
func (a *access) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	b, err := a.inner.GetRange(ctx, key, position, length)
	switch {
	case err == nil, errors.Is(err, objstore.ErrNotFound):
		a.allow()
	case errors.Is(err, objstore.ErrDenied):
		return nil, a.explain(ctx, key, err)
	}
	return b, err
}

// explain finds out what a denied read means, and returns the error for its caller.
func (a *access) explain(ctx context.Context, key string, denied error) error {
	switch err := a.readCanary(ctx); {
	case errors.Is(err, objstore.ErrDenied):
		a.deny(denied)
	case readRefused(denied): // others may be readable, so the share stays in service. Package failing reports it
	case errors.Is(err, canary.ErrUnmarked) && !canary.Hidden(denied): // no worker has written the probe yet
		return fmt.Errorf("%w; the object may be missing instead, because %w", denied, err)
	case err == nil, errors.Is(err, canary.ErrUnmarked):
		a.allow()
		return &objstore.Error{Op: "get", Name: key, Class: objstore.ErrNotFound, Cause: errors.New("access was denied, but the canary can be read, so the object does not exist")}
	}
	return denied
}

// readRefused reports whether a denial can't be the store's way to hide a missing object.
func readRefused(denial error) bool { return canary.Refused(denial) || objstore.Explained(denial) }

// readCanary reads the canary, unless it did so within canaryFresh.
func (a *access) readCanary(ctx context.Context) error {
	a.mu.Lock()
	if !a.canaryTime.IsZero() && time.Since(a.canaryTime) < canaryFresh {
		defer a.mu.Unlock()
		return a.canaryErr
	}
	a.mu.Unlock()
	err := canary.Reader{
		Cluster: a.Cluster, Share: a.Share, KMSKey: a.KMSKey, Name: policy.Canary, Body: policy.CanaryBody(a.Cluster),
		Get: func(ctx context.Context, key string) ([]byte, error) { return a.Canaries.GetRange(ctx, key, 0, -1) },
		Missing: func(err error) bool {
			return errors.Is(err, objstore.ErrDenied) || errors.Is(err, objstore.ErrNotFound)
		},
	}.Read(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	if ctx.Err() == nil {
		a.canaryTime, a.canaryErr = time.Now(), err
		a.canarySeen = a.canarySeen || err == nil || errors.Is(err, canary.ErrUnmarked)
	}
	return err
}

func (a *access) allow() {
	a.mu.Lock()
	a.answered = time.Now()
	changed := a.denied != nil
	a.denied = nil
	a.mu.Unlock()
	if changed {
		a.notify()
	}
}

func (a *access) deny(why error) {
	a.mu.Lock()
	if a.ignored || a.denied != nil {
		a.mu.Unlock()
		return
	}
	a.denied = why
	probe := !a.probing
	a.probing = true
	a.mu.Unlock()
	a.notify()
	if probe {
		a.Spawn(a.probe)
	}
}

// ignoreDenials is for a share that is no longer granted, or that the agent reaches by another role. Denials are then expected.
func (a *access) ignoreDenials() {
	a.mu.Lock()
	a.ignored, a.denied = true, nil
	a.mu.Unlock()
	a.notify()
}

// watchDenials undoes ignoreDenials.
func (a *access) watchDenials() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ignored = false
}

// notify calls Notify if access has changed since the last call.
func (a *access) notify() {
	a.notifying.Lock()
	defer a.notifying.Unlock()
	a.mu.Lock()
	why := a.denied
	changed := (why != nil) != a.notified
	a.notified = why != nil
	a.mu.Unlock()
	if changed {
		a.Notify(why)
	}
}

// probe tries the bucket until it allows access. A reader reads the canary, a writer stores a small object.
func (a *access) probe() {
	for wait := accessProbe; sched.Pause(a.Life, wait); wait = min(2*wait, accessProbeMax) {
		a.mu.Lock()
		if a.denied == nil {
			a.probing = false
			a.mu.Unlock()
			return
		}
		a.mu.Unlock()
		ctx, cancel := context.WithTimeout(a.Life, accessProbeTimeout)
		err := a.probeOnce(ctx)
		cancel()
		if err == nil || errors.Is(err, objstore.ErrNotFound) || errors.Is(err, objstore.ErrExists) || errors.Is(err, canary.ErrUnmarked) {
			a.allow()
		}
	}
}

func (a *access) probeOnce(ctx context.Context) error {
	if a.Role == "produce" {
		body := [][]byte{[]byte("isthmus probe of agent " + a.Agent + "\n")}
		// The first put needs the permission for the records' folder. The second one is always new, so it needs the KMS key.
		err := a.inner.PutNew(ctx, canary.ProducerKey(a.Cluster, a.Share, a.Group), body, objstore.Sum(body))
		if err != nil && !errors.Is(err, objstore.ErrExists) {
			return err
		}
		return a.inner.PutNew(ctx, probeKey(a.Cluster, a.Agent), body, objstore.Sum(body))
	}
	return a.readCanary(ctx)
}

// checkWhileIdle calls checkIdle until the agent stops.
func (a *access) checkWhileIdle() {
	tick := time.NewTicker(canaryIdle)
	defer tick.Stop()
	for {
		select {
		case <-a.Life.Done():
			return
		case <-tick.C:
			a.checkIdle(time.Now())
		}
	}
}

// checkIdle reads the canary if clients fetch but no object was read for a while. Otherwise clients would wait for records at an
// agent that can't read any. If the canary could never be read, a denial proves nothing.
func (a *access) checkIdle(now time.Time) {
	a.mu.Lock()
	idle := a.denied == nil && !a.ignored && now.Sub(a.answered) >= canaryIdle
	a.mu.Unlock()
	if !idle || !a.Active() {
		return
	}
	ctx, cancel := context.WithTimeout(a.Life, accessProbeTimeout)
	defer cancel()
	err := a.readCanary(ctx)
	a.mu.Lock()
	seen, warn := a.canarySeen || canary.Refused(err), !a.warned
	denied := errors.Is(err, objstore.ErrDenied)
	a.warned = a.warned || (denied && !seen)
	a.mu.Unlock()
	switch {
	case err == nil, errors.Is(err, canary.ErrUnmarked):
		a.allow()
	case denied && seen:
		a.deny(err)
	case denied && warn:
		a.Log.Warn("cannot read the canary: either nobody has written it (isthmus share canary), or access is denied; without it, a denied object cannot be told from a missing one", "error", err)
	}
}
