package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// endSessionTimeout bounds the last calls to the control plane. They save other agents from waiting until the lease expires, but a
	// lease lasts only 12 s, so a control plane that does not answer is not worth a longer wait.
	endSessionTimeout = 2 * time.Second
	// loginNotice is how long an agent waits for the control plane before it logs that it is waiting.
	loginNotice = 2 * time.Second
)

// login logs in to the control plane, and retries while the control plane does not answer.
func (a *Agent) login(ctx, life context.Context) (err error) {
	a.config.Login.STS, a.config.Login.Certificates = a.config.Credentials.STSEndpoint, a.loaded
	config, err := a.config.Login.Client(a.config.Group, a.name, a.config.Roles)
	if err != nil {
		return err
	}
	a.useCertificates(config.Auth)
	if a.client, err = client.Dial(config, a.log, a.deps.Registry); err != nil {
		return err
	}
	request := client.LoginRequest{
		Agent: a.name, Group: a.config.Group, Roles: a.config.Roles, Zone: a.config.Zone,
		KafkaAddress: a.KafkaAddress(), GossipAddress: a.gossip.Address(), Version: a.deps.Version, Listeners: a.describeListeners(),
	}
	if a.peers != nil {
		request.PeerAddress = reachable(a.peers.Addr(), a.gossip.Address())
	}
	a.membership = client.NewMembership(a.client, request, client.Hooks{
		Granted: func(g client.Grant) { a.loggedIn(life, g) }, Ended: a.sessionEnded, Seeds: a.newSeeds, AccessChanged: a.accessChanged,
		Denied: func(err error) { a.loginDenied(life, err) },
		Keys:   func(k client.Keys) { a.changeKeys(life, k) }, Reached: func(ok bool) { a.controlReached(life, ok) },
		Served: a.usage, Metered: a.meter.Totals, Faults: a.outage.reported, HeldBack: a.heldBack.Producers,
		Rules: a.rules.set, Denials: a.rules.gate.TakeDenials, Listeners: a.listenerUse, LoginVersion: a.loginVersion,
		Topics: a.topicsChanged, Wants: a.rules.quotas.report, Parts: a.rules.quotas.setParts,
		Authorities: a.authoritiesHook(), Standby: a.standby.report, OneRegion: a.standby.oneRegion.Load,
	}, a.log)
	a.rules.gate.CatchUp = a.membership.CatchUp
	notice := time.AfterFunc(loginNotice, func() {
		a.log.Info("waiting for the control plane", "control", a.config.Login.Addresses)
	})
	defer notice.Stop()
	for {
		a.grant, err = a.membership.Grant(ctx)
		switch {
		case err == nil:
			a.config.Credentials.loggedIn(a.config.Login, a.client.LoginMethod())
			a.stores, err = newStores(storesDeps{
				Deps: a.deps, Credentials: a.config.Credentials, Cluster: a.grant.Cluster, Group: a.config.Group, Agent: a.name, Meter: a.meter,
				Life: life, Spawn: a.running.Go, Issue: a.client.BucketToken, Active: func() bool { return a.fetched.within(canaryIdle) },
				Failing:     a.outage.setFailing,
				Missing:     a.membership.BeatNow,
				Unreachable: func(share string, yes bool) { a.setSilent(life, share, yes) },
				Denied:      func(share, role string, why error) { a.setDenied(life, share, role, why) },
			}, a.grant.Shares)
			if err == nil {
				a.stores.incarnation = a.grant.Incarnation
				a.loaded.Add(a.stores.certificates)
			}
			return err
		case ctx.Err() != nil:
			return err
		case errors.Is(err, client.ErrSuspended), errors.Is(err, client.ErrDenied) && a.config.WaitForBinding:
			notice.Stop()
			a.waitsFor("not let in: " + err.Error())
			a.log.Warn("login refused, trying again", "error", err)
			if !sched.Pause(ctx, config.DeniedPause) {
				return ctx.Err()
			}
			continue
		case !errors.Is(err, client.ErrUnavailable):
			return err
		}
		a.waitsFor(fmt.Sprintf("waiting for the control plane at %v: %v", a.config.Login.Addresses, err))
		a.log.Warn("the control plane is not answering, retrying", "control", a.config.Login.Addresses, "error", err)
	}
}

// Session returns the agent's connection to the control plane, and the id of its current session.
func (a *Agent) Session() (*client.Client, uint64) { return a.client, a.session.Load() }

// loggedIn runs after every login. Before the agent has joined its group, only the first grant is used.
func (a *Agent) loggedIn(life context.Context, g client.Grant) {
	a.session.Store(g.Session)
	if a.group != nil {
		a.waitsFor("")
		a.setUnreachable(life, loginPart, false)
		a.stores.follow(g.Incarnation, a.stores.beginSession, g.Shares)
		a.changeKeys(life, g.Keys)
		a.setQuota(g.Quota, g.Agents)
		a.membership.BeatNow() // ACLs may have changed while the agent had no session
		a.group.Reseed(g.Seeds)
		if err := a.group.Update(a.member(g)); err != nil {
			a.log.Error("cannot gossip the new session", "session", g.Session, "error", err)
		}
	}
}

// accessChanged runs when grants, shares or quotas may have changed. The agent asks for its topics again.
func (a *Agent) accessChanged(b client.Beat) {
	a.stores.follow(b.Incarnation, a.stores.setShares, b.Shares)
	a.topics.AccessChanged()
	a.registry.AccessChanged()
	a.setQuota(b.Quota, b.Agents)
	sched.Signal(a.grantsChanged)
}

// topicsChanged runs when a heartbeat brings changes of topics.
func (a *Agent) topicsChanged(changed []topic.Topic, complete bool) {
	if !complete {
		a.topics.AccessChanged()
		a.registry.AccessChanged()
	}
	a.topics.Changed(changed)
	for _, t := range changed {
		a.registry.TopicChanged(t.Name)
	}
}

// controlReached runs when the control plane stops answering, or answers again.
func (a *Agent) controlReached(life context.Context, ok bool) {
	if !ok {
		a.rules.quotas.setParts(nil) // the leader may give them to other agents now
	}
	if a.topics != nil {
		a.topics.Reached(ok)
	}
	a.setUnreachable(life, controlPart, !ok)
}

// loginDenied runs when the control plane refuses the agent. The agent keeps running, because an operator may let it in again.
// Until then it forgets its topics and serves no records.
func (a *Agent) loginDenied(life context.Context, err error) {
	a.waitsFor("not let in: " + err.Error())
	if a.oneAddress.any.Load() { // its clients can't avoid it, so it must close their connections if another agent is let in
		a.setUnreachable(life, loginPart, true)
	}
	if a.topics != nil {
		a.topics.AccessChanged()
	}
	a.registry.Withdraw()
	if a.fetcher != nil {
		a.fetcher.Withdraw()
	}
}

// sessionEnded passes the end of a session to the producer, the only part that depends on it.
func (a *Agent) sessionEnded(session uint64) {
	if a.producer != nil {
		a.producer.SessionEnded(session)
	}
}

// setQuota sets this agent's portion of the group's quota.
func (a *Agent) setQuota(q client.Quota, agents int32) {
	a.rules.quotas.setGroup(quota.Limits{BytesIn: q.BytesIn, BytesOut: q.BytesOut, Requests: q.Requests, Connections: q.Connections}, int(agents))
}

// usage returns what clients have fetched of each topic since the last call.
func (a *Agent) usage() []client.Usage {
	if a.fetcher == nil {
		return nil
	}
	var all []client.Usage
	for _, u := range a.fetcher.TakeUsage() {
		all = append(all, client.Usage(u))
	}
	return all
}

// reportUsage reports the usage outside the regular heartbeats.
func (a *Agent) reportUsage(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, endSessionTimeout)
	defer cancel()
	if err := a.membership.Report(ctx); err != nil {
		a.log.Info("cannot report the last usage to the control plane", "error", err)
	}
}

// endSession does not go through the membership, which would log in again.
func (a *Agent) endSession(ctx context.Context) {
	if err := a.client.EndSession(ctx, a.session.Load()); err != nil {
		a.log.Info("cannot end the session; it ends when its lease expires", "error", err)
	}
}

// refuseStart ends the session of an agent that must not serve, so that nobody waits for its lease, and returns the reason.
func (a *Agent) refuseStart(ctx context.Context, reason error) error {
	ctx, cancel := context.WithTimeout(ctx, endSessionTimeout)
	defer cancel()
	a.endSession(ctx)
	return reason
}
