package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// An agent that can't reach the control plane or a bucket, or is denied access to one, sends its clients to other agents of the
// group that can.

const (
	// handOverDelay is how long other agents must have been better off before clients are sent to them. The others may notice the
	// same outage a little later, and after a common outage they may recover a little earlier.
	handOverDelay = 3 * time.Second
	// handOverInterval is how often the agent checks, and closes the connections of clients that have returned.
	handOverInterval = 500 * time.Millisecond
	// bucketSilence is how long a bucket may leave requests unanswered before it counts as unreachable.
	bucketSilence = 6 * time.Second
	// probeInterval is how often a silent bucket is probed, and probeTimeout how long one probe may take.
	probeInterval, probeTimeout = time.Second, 3 * time.Second
)

// outage is what an agent can't use at the moment.
type outage struct {
	sync.Mutex
	parts       map[string]bool  // control plane, buckets, and roles on shares
	denied      map[string]error // role on share, and why it is denied
	handingOver bool             // handOver is running

	faults map[client.ShareFault]string // the same for the control plane: reasons by share and role
}

// reported returns the shares that the agent can't use, for the control plane.
func (o *outage) reported() (all []client.ShareFault) {
	o.Lock()
	defer o.Unlock()
	for f, reason := range o.faults {
		f.Reason = reason
		all = append(all, f)
	}
	return all
}

// setFault notes why the agent can't use a share; an empty reason says that it can. The caller holds the lock.
func (o *outage) setFault(share, role, reason string) {
	if f := (client.ShareFault{Share: share, Role: role}); reason != "" {
		o.faults[f] = reason
	} else {
		delete(o.faults, f)
	}
}

// denials returns an error for each role on a share that is denied access.
func (o *outage) denials() error {
	o.Lock()
	defer o.Unlock()
	var faults []error
	for what, why := range o.denied {
		faults = append(faults, fmt.Errorf("storage_access_revoked: %s: %w", what, why))
	}
	return errors.Join(faults...)
}

// setUnreachable notes whether the agent can use a part that it needs. Other agents hear of it by gossip, and take over clients if
// they can use everything. A client repeats requests that were not answered, and the control plane gives a repeated batch the same
// offsets.
func (a *Agent) setUnreachable(life context.Context, part string, unreachable bool) {
	o := &a.outage
	o.Lock()
	defer o.Unlock()
	before := len(o.parts) > 0
	if unreachable {
		o.parts[part] = true
	} else {
		delete(o.parts, part)
	}
	now := len(o.parts) > 0
	if now == before {
		return
	}
	if err := a.group.SetCut(now); err != nil {
		a.log.Info("cannot gossip whether this agent reaches everything", "cut_off", now, "error", err)
	}
	if now && !o.handingOver {
		o.handingOver = true
		a.running.Go(func() { a.handOver(life) })
	}
}

// setSilent notes whether the bucket of a share leaves requests unanswered.
func (a *Agent) setSilent(life context.Context, share string, silent bool) {
	reason := ""
	if silent {
		reason = "the bucket does not answer"
	}
	a.outage.Lock()
	a.outage.setFault(share, "", reason)
	a.outage.Unlock()
	a.setUnreachable(life, "bucket of share "+share, silent)
}

// setDenied notes that a bucket denies the agent access in one of its roles; a nil error says that it does not any more.
func (a *Agent) setDenied(life context.Context, share, role string, why error) {
	what := role + " on share " + share
	a.outage.Lock()
	if why != nil {
		a.outage.denied[what] = why
		a.outage.setFault(share, role, why.Error())
	} else {
		delete(a.outage.denied, what)
		a.outage.setFault(share, role, "")
	}
	a.outage.Unlock()
	if why != nil {
		a.log.Error("storage_access_revoked: the bucket denies this agent access; until that ends, it acknowledges and reads nothing there", "share", share, "role", role, "error", why)
	} else {
		a.log.Info("storage access restored", "share", share, "role", role)
	}
	a.setUnreachable(life, "access to "+what, why != nil)
}

// handOver closes the connections of clients while other agents can serve them better. It repeats that, because a client with old
// metadata returns at once. An error as answer would be wrong: the control plane may still place what was accepted.
func (a *Agent) handOver(life context.Context) {
	tick := time.NewTicker(handOverInterval)
	defer tick.Stop()
	var othersLead Condition
	logged := false
	for {
		select {
		case <-life.Done():
			return
		case <-tick.C:
		}
		what := a.unreachable()
		if len(what) == 0 {
			return // setUnreachable starts it again
		}
		if !othersLead.HoldsFor(handOverDelay, a.group.PassedOver(), time.Now()) {
			continue
		}
		if clients := a.server.Disconnect(); clients > 0 && !logged {
			logged = true
			a.log.Warn("other agents reach what this one does not; sending clients to them", "what", what, "connections_closed", clients)
		}
	}
}

// unreachable lists the parts that the agent can't use. If there are none, handOver must end.
func (a *Agent) unreachable() []string {
	o := &a.outage
	o.Lock()
	defer o.Unlock()
	o.handingOver = len(o.parts) > 0
	return slices.Sorted(maps.Keys(o.parts))
}

// Condition remembers since when a condition holds.
type Condition struct{ since time.Time }

// HoldsFor reports whether the condition has held at every call for at least d.
func (c *Condition) HoldsFor(d time.Duration, holds bool, now time.Time) bool {
	switch {
	case !holds:
		c.since = time.Time{}
	case c.since.IsZero():
		c.since = now
	}
	return holds && now.Sub(c.since) >= d
}

// watchedStore notices that a bucket does not answer. It learns that from the requests of the agent, and probes the bucket only
// while it is silent. A refusal is an answer, too.
type watchedStore struct {
	objstore.Store
	life   context.Context        // of the agent
	spawn  func(func())           // runs a part of the agent
	notify func(unreachable bool) // is called on every change, one call at a time

	mu          sync.Mutex
	probing     bool      // probe is running
	silent      time.Time // start of the first request without an answer; zero: the bucket answers
	unreachable bool      // what notify was called with last
}

// WatchBucket returns a store that calls notify when the bucket becomes unreachable, and when it answers again. It uses spawn to run
// probes, which end with life.
func WatchBucket(life context.Context, bucket objstore.Store, spawn func(func()), notify func(unreachable bool)) objstore.Store {
	return &watchedStore{Store: bucket, life: life, spawn: spawn, notify: notify}
}

// PutNew implements objstore.Putter.
func (s *watchedStore) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	start := time.Now()
	err := s.Store.PutNew(ctx, key, body, crc32c)
	s.record(start, err)
	return err
}

// GetRange implements objstore.Getter.
func (s *watchedStore) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	start := time.Now()
	bytes, err := s.Store.GetRange(ctx, key, position, length)
	s.record(start, err)
	return bytes, err
}

// Clock implements objstore.Clocked.
func (s *watchedStore) Clock(ctx context.Context) (time.Time, error) {
	return objstore.Clock(ctx, s.Store)
}

// WriteInterval implements objstore.Limited.
func (s *watchedStore) WriteInterval() time.Duration { return objstore.WriteInterval(s.Store) }

// unanswered reports whether a request ended without an answer of the bucket.
func unanswered(err error) bool {
	return errors.Is(err, objstore.ErrUnavailable) || errors.Is(err, objstore.ErrUnknownOutcome) || errors.Is(err, context.DeadlineExceeded)
}

// record records the result of a request, and starts to probe a bucket that has not answered it.
func (s *watchedStore) record(start time.Time, err error) {
	if errors.Is(err, context.Canceled) {
		return // says nothing about the bucket
	}
	s.mu.Lock()
	switch {
	case !unanswered(err):
		s.silent = time.Time{}
	case s.silent.IsZero():
		s.silent = start
	}
	probe := !s.silent.IsZero() && !s.probing
	s.probing = s.probing || probe
	s.mu.Unlock()
	if probe {
		s.spawn(s.probe)
	}
}

// probe asks a silent bucket for its time until it answers.
func (s *watchedStore) probe() {
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for {
		select {
		case <-s.life.Done():
			return
		case <-tick.C:
		}
		start := time.Now()
		ctx, cancel := context.WithTimeout(s.life, probeTimeout)
		_, err := s.Clock(ctx)
		cancel()
		s.record(start, err)
		s.mu.Lock()
		unreachable := !s.silent.IsZero() && (s.unreachable || time.Since(s.silent) >= bucketSilence)
		changed := unreachable != s.unreachable
		s.unreachable = unreachable
		s.mu.Unlock()
		if changed {
			s.notify(unreachable)
		}
		s.mu.Lock()
		s.probing = unreachable || !s.silent.IsZero() // a request may have failed since
		probing := s.probing
		s.mu.Unlock()
		if !probing {
			return
		}
	}
}
