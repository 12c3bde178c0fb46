package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/certreport"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Hooks are called, one at a time, when an agent's membership changes.
type Hooks struct {
	// Granted is called after a login.
	Granted func(Grant)
	// Ended is called when the session has ended. The agent must stop committing in it.
	Ended func(session uint64)
	// Seeds is called when the addresses of the group's active agents have changed.
	Seeds func(seeds []string)
	// AccessChanged is called when the group's rights, shares or quota may have changed. It may be nil.
	AccessChanged func(Beat)
	// Keys is called when the group's keys change. It must return quickly. Call UseKeys when the new keys are in
	// use; until then Keys is called again. It may be nil.
	Keys func(Keys)
	// Served returns how much was served of each topic since its last call. It may be nil.
	Served func() []Usage
	// Metered returns the usage of each share since the agent started. It may be nil.
	Metered func() []meter.Total
	// Faults returns the shares that the agent can't use at the moment. It may be nil.
	Faults func() []ShareFault
	// Standby returns the shares whose second buckets the agent can't use, and whether it has tried them all. It may be nil.
	Standby func() (faults []ShareFault, tried bool)
	// OneRegion reports whether the agent lacks an address of the standby's control nodes.
	OneRegion func() bool
	// HeldBack returns the producers that their own settings hold back. It may be nil.
	HeldBack func() []slowproducer.Producer
	// Listeners returns the open connections of each listener. It may be nil.
	Listeners func() []ListenerUse
	// LoginVersion is called after each heartbeat, and must return quickly. Logins with a lower UserLogin.Version may have ended: renew
	// their tickets. It may be nil.
	LoginVersion func(version uint64)
	// Authorities is called when the authorities of the group's certificate rules may have changed, with their distinguished names in
	// DER. It may be nil.
	Authorities func(names [][]byte)
	// Rules is called when the ACLs or client quotas of the group may have changed. It may be nil.
	Rules func(ClientRules)
	// Topics is called with topics that were created or changed. Unless they are complete, any other may have changed too. It may be nil.
	Topics func(changed []topic.Topic, complete bool)
	// Wants returns how much of each quota the agent could use, or false if there are no quotas. Parts gets the answer. Both may be nil.
	Wants func() ([]quota.Want, bool)
	Parts func(quota.Parts)
	// Denials returns what the ACLs have not allowed since its last call. It may be nil.
	Denials func() []acl.Denial
	// Denied is called when the control plane refuses the agent, also while its group is suspended. The agent keeps trying, because the access
	// config may change. If it is nil, Run returns an ErrDenied instead.
	Denied func(error)
	// Reached is called with false when the control plane has not answered for half a lease, and with true
	// when it answers again. It may be nil.
	Reached func(bool)
}

// Membership keeps an agent logged in.
type Membership struct {
	client  *Client
	request LoginRequest
	hooks   Hooks
	log     *slog.Logger

	// While the control plane is away, a call holds login or heartbeat until its deadline. Others that wait
	// for them give up at their own deadline.
	login     *semaphore.Weighted // held during a login
	heartbeat *semaphore.Weighted // held during a heartbeat

	mu          sync.Mutex
	grant       Grant         // Session is 0 if there is no active session
	lease       time.Duration // of the last grant
	lastAnswer  time.Time     // when the control plane last answered
	changed     chan struct{}
	hurry       chan struct{} // see BeatNow
	epoch       atomic.Uint64 // the epoch of the group's keys that the agent uses
	authorities atomic.Uint64 // the LoginVersion of the last names that Hooks.Authorities got

	unreported map[topic.ID]Usage // not acknowledged yet; guarded by heartbeat
	rules      rulesFollower      // guarded by heartbeat
	reporter   meterReporter      // guarded by heartbeat
	topics     topicsFollower     // guarded by heartbeat
	news       news

	notifying sync.Mutex // held while Reached is called
	silent    bool       // as of the last call of Reached
}

// NewMembership returns a membership. It logs in with the first call of Grant or Run.
func NewMembership(c *Client, r LoginRequest, h Hooks, log *slog.Logger) *Membership {
	return &Membership{
		client: c, request: r, hooks: h, log: log, changed: make(chan struct{}, 1), hurry: make(chan struct{}, 1), unreported: map[topic.ID]Usage{},
		login: semaphore.NewWeighted(1), heartbeat: semaphore.NewWeighted(1), news: news{asked: make(chan struct{}, 1)},
	}
}

// Grant returns the active session. It logs in if there is none.
func (m *Membership) Grant(ctx context.Context) (Grant, error) {
	if err := m.login.Acquire(ctx, 1); err != nil {
		return Grant{}, fmt.Errorf("log in as agent %s of group %s: %w during another login: %w", m.request.Agent, m.request.Group, ErrUnavailable, context.Cause(ctx))
	}
	defer m.login.Release(1)
	if g := m.live(); g.Session != 0 {
		return g, nil
	}
	g, err := m.client.Login(ctx, m.request)
	if err != nil {
		return Grant{}, err
	}
	m.setGrant(g)
	m.log.Info("logged in", "session", g.Session, "node", g.NodeID, "cluster", g.Cluster)
	m.hooks.Granted(g)
	m.answered()
	return g, nil
}

// EndSession ends a session. When it returns nil, the end is final.
func (m *Membership) EndSession(ctx context.Context, session uint64) error {
	if err := m.client.EndSession(ctx, session); err != nil {
		return err
	}
	m.forget(session)
	return nil
}

// Run keeps the agent logged in until ctx ends. It returns earlier only if a login can never succeed.
func (m *Membership) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var listening sync.WaitGroup
	defer listening.Wait()
	defer cancel()
	if m.hooks.Reached != nil {
		listening.Go(func() { m.watchSilence(ctx) })
	}
	for ctx.Err() == nil {
		g, err := m.Grant(ctx)
		switch {
		case err == nil:
			m.keep(ctx, g)
		case ctx.Err() != nil:
		case (errors.Is(err, ErrDenied) || errors.Is(err, ErrSuspended)) && m.hooks.Denied != nil:
			m.answered() // the refusal came from the control plane
			m.log.Warn("login refused, trying again", "error", err)
			m.hooks.Denied(err)
			_ = sleep(ctx, m.client.config.DeniedPause) // an error means that ctx has ended, and so does the loop
		case !retriable(err):
			return err
		default:
			m.log.Warn("cannot log in, trying again", "error", err)
			_ = sleep(ctx, m.client.config.BackoffMax) // an error means that ctx has ended, and so does the loop
		}
	}
	return nil
}

// keep sends heartbeats until the session or ctx ends.
func (m *Membership) keep(ctx context.Context, g Grant) {
	tick := time.NewTicker(g.Heartbeat)
	defer tick.Stop()
	m.mu.Lock()
	due := time.Since(m.lastAnswer) >= g.Heartbeat
	m.mu.Unlock()
	if due { // the agent was slow to start after its login, which must not look like a silent control plane
		m.BeatNow()
	}
	last := Beat{Seeds: g.Seeds}
	var asked quota.Bucket
	asked.Set(time.Now(), askedBeats)
	for first := true; m.live().Session == g.Session; {
		select {
		case <-ctx.Done():
			return
		case <-m.changed:
			continue
		case <-m.hurry:
		case <-m.news.asked:
			if sleep(ctx, asked.Take(time.Now(), 1)) != nil {
				return
			}
		case <-tick.C:
		}
		m.news.begin()
		beat, err := m.beat(ctx, g, false)
		if err == nil {
			m.answered()
		}
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, ErrDenied), errors.Is(err, ErrSuspended), err == nil && beat.Ended: // a restore ends all sessions
			why := "the control plane ended it"
			if err != nil {
				why = err.Error()
			}
			m.log.Warn("session ended", "session", g.Session, "reason", why)
			m.forget(g.Session)
			m.hooks.Ended(g.Session)
		case err != nil:
			m.log.Warn("heartbeat failed; the session stays active until the control plane ends it", "session", g.Session, "error", err)
		default:
			beat.Incarnation = g.Incarnation
			m.notifyChanges(last, beat, first)
			m.news.arrived()
			last, first = beat, false
		}
	}
}

// BeatNow sends the next heartbeat at once, because the control plane may have changes that this agent needs. It doesn't wait.
func (m *Membership) BeatNow() { sched.Signal(m.hurry) }

// UseKeys records that the agent uses an epoch of the group's keys. The next heartbeat confirms it.
func (m *Membership) UseKeys(epoch uint64) { m.epoch.Store(epoch) }

// notifyChanges calls the hooks for changes in a heartbeat's answer. The login does not return the value of
// AccessChanged, so the first heartbeat after it always counts as a change.
func (m *Membership) notifyChanges(last, beat Beat, first bool) {
	if !slices.Equal(last.Seeds, beat.Seeds) {
		m.hooks.Seeds(beat.Seeds)
	}
	if m.hooks.LoginVersion != nil {
		m.hooks.LoginVersion(beat.LoginVersion)
	}
	if m.hooks.Parts != nil {
		m.hooks.Parts(beat.parts)
	}
	switch {
	case m.hooks.Authorities == nil:
	case beat.authorities != nil:
		m.hooks.Authorities(beat.authorities.GetNames())
		m.authorities.Store(beat.LoginVersion)
	case m.authorities.Load() != beat.LoginVersion: // an earlier version leads, and the names may be outdated
		m.hooks.Authorities(nil)
		m.authorities.Store(0)
	}
	if m.hooks.Keys != nil && beat.Keys != nil {
		m.hooks.Keys(*beat.Keys)
	}
	if m.hooks.AccessChanged != nil && (first || last.AccessVersion != beat.AccessVersion || last.Quota != beat.Quota || last.Agents != beat.Agents) {
		m.hooks.AccessChanged(beat)
	}
}

// beat sends a heartbeat. The last one reports all usage without a pause.
func (m *Membership) beat(ctx context.Context, g Grant, last bool) (Beat, error) {
	ctx, cancel := context.WithTimeout(ctx, g.Lease)
	defer cancel()
	if err := m.heartbeat.Acquire(ctx, 1); err != nil {
		return Beat{}, fmt.Errorf("keep session %d: %w during another heartbeat: %w", g.Session, ErrUnavailable, context.Cause(ctx))
	}
	defer m.heartbeat.Release(1)
	if m.hooks.Served != nil {
		for _, u := range m.hooks.Served() {
			sum := m.unreported[u.Topic]
			m.unreported[u.Topic] = Usage{u.Topic, sum.Bytes + u.Bytes, sum.Records + u.Records}
		}
	}
	request := &controlpb.HeartbeatRequest{Session: g.Session, KeysEpoch: m.epoch.Load(), Acls: m.rules.report(g.Session, &m.hooks)}
	request.Topics, request.QuotaWants = m.topics.report(g.Session, &m.hooks), quotaWants(&m.hooks)
	if m.hooks.Listeners != nil {
		request.Users = usersReport(m.hooks.Listeners())
		if m.hooks.Authorities != nil {
			request.Users.AuthoritiesVersion = new(m.authorities.Load())
		}
	}
	if m.hooks.Metered != nil {
		request.Metered = m.reporter.due(time.Now(), g.Session, m.hooks.Metered(), last)
	}
	request.HeldProducers, request.Standby = heldReport(&m.hooks), standbyCheck(&m.hooks)
	request.Certificates = certreport.Write(m.client.Certificates().Due())
	var faults []ShareFault
	if m.hooks.Faults != nil {
		faults = m.hooks.Faults()
	}
	usage := slices.Collect(maps.Values(m.unreported))
	usage = usage[:min(len(usage), controlpb.MostUsage)] // the others go with the next heartbeats
	beat, err := m.client.heartbeat(ctx, request, usage, faults)
	if err == nil && !beat.Ended {
		m.reporter.acknowledge(time.Now(), request.GetMetered())
		for _, u := range usage { // after a lost answer, usage is reported again
			delete(m.unreported, u.Topic)
		}
		err = errors.Join(m.rules.answered(g.Session, beat.rules, &m.hooks), m.topics.answered(g.Session, beat.topics, &m.hooks))
	}
	return beat, err
}

// Report reports the usage at once, for an agent that stops. Without a session it does nothing.
func (m *Membership) Report(ctx context.Context) error {
	g := m.live()
	if g.Session == 0 {
		return nil
	}
	_, err := m.beat(ctx, g, true)
	return err
}

// answered records that the control plane has answered.
func (m *Membership) answered() {
	m.mu.Lock()
	m.lastAnswer = time.Now()
	m.mu.Unlock()
	m.notifyReached()
}

// notifyReached calls Reached after a change. It reads the state under the lock notifying, so the last call
// has the current state.
func (m *Membership) notifyReached() {
	if m.hooks.Reached == nil {
		return
	}
	m.notifying.Lock()
	defer m.notifying.Unlock()
	m.mu.Lock()
	silent := m.lease > 0 && time.Since(m.lastAnswer) >= m.lease/2
	m.mu.Unlock()
	if silent != m.silent {
		m.silent = silent
		m.hooks.Reached(!silent)
	}
}

// Reachable returns an error if no leader of the control plane has answered for half a lease. Elections are shorter. Hooks.Reached is
// called after the same time.
func (m *Membership) Reachable() error {
	m.mu.Lock()
	silence, lease := time.Since(m.lastAnswer), m.lease
	m.mu.Unlock()
	if lease == 0 || silence < lease/2 {
		return nil
	}
	return fmt.Errorf("no leader of the control plane has answered for %s: %s", silence.Round(time.Second), cmp.Or(m.client.whyNoLeader(), "heartbeats get no answer"))
}

// watchSilence notices when the control plane does not answer.
func (m *Membership) watchSilence(ctx context.Context) {
	for {
		m.mu.Lock()
		wait := max(m.lease/12, 10*time.Millisecond)
		m.mu.Unlock()
		if sleep(ctx, wait) != nil {
			return
		}
		m.notifyReached()
	}
}

func (m *Membership) live() Grant {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.grant
}

func (m *Membership) setGrant(g Grant) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.grant, m.lease, m.lastAnswer = g, g.Lease, time.Now()
}

// forget drops the active session if it is this one, and wakes keep.
func (m *Membership) forget(session uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.grant.Session != session {
		return
	}
	m.grant = Grant{}
	sched.Signal(m.changed)
}
