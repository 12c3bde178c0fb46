package agent

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/broker"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/quota"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

const (
	// endSessionTimeout bounds the last calls to the control plane. They spare other agents a wait until the lease expires, but a
	// lease lasts only 12 s, so a control plane that does not answer is not worth a longer wait.
	endSessionTimeout = 2 * time.Second
	// loginNotice is when an agent first logs that it waits for the control plane.
	loginNotice = 2 * time.Second
)

// Deps is what an agent gets from its process.
type Deps struct {
	Log      *slog.Logger
	Registry *prometheus.Registry
	Open     func(ctx context.Context, url string, by open.Access) (objstore.Store, error) // opens a bucket
	Version  string                                                                        // of the program
	Wall     func() time.Time                                                              // the time of day; nil: time.Now
	Poison   bool                                                                          // see wire.Deps and fetch.Deps
}

func (d Deps) now() time.Time {
	if d.Wall != nil {
		return d.Wall()
	}
	return time.Now()
}

// Agent is a running agent. Its fields are in the order in which they are set.
type Agent struct {
	config  Config
	name    string // random; the same until the agent ends, and kept in --state
	log     *slog.Logger
	deps    Deps
	failed  chan error
	cancel  context.CancelFunc
	running sync.WaitGroup
	waiting atomic.Pointer[string] // what the agent waits for before it is ready; nil: nothing

	certificate *certs.Holder // proves to other agents who this one is
	keys        keyChange
	kept        *keptIdentity // nil without --state

	http   *obs.Server
	health *obs.Server // only health checks; nil: none
	meters *obs.Server // only metrics; nil: none
	kafka  net.Listener
	gossip *agentgroup.Listener
	peers  net.Listener // nil without the role fetch

	client     *client.Client
	membership *client.Membership
	grant      client.Grant // of the first login
	session    atomic.Uint64
	outage     outage
	produced   lastRequest
	fetched    lastRequest
	meter      *meter.Meter
	stores     *Stores
	group      *agentgroup.Group
	topics     *broker.TopicCache
	producer   *produce.Runner // nil without the role produce

	produceHandler *produce.Handler // the same
	fetcher        *fetch.Handler   // nil without the role fetch
	worker         *jobs.Worker     // nil without the role jobs
	chunks         *fetch.PeerServer
	server         *wire.Server
}

// Start starts an agent. It waits for the control plane until ctx ends. Clients can connect once everything else works.
func Start(ctx context.Context, config Config, deps Deps) (*Agent, error) {
	name := make([]byte, 8)
	if _, err := rand.Read(name); err != nil {
		return nil, fmt.Errorf("choose the agent's name: %w", err)
	}
	life, cancel := context.WithCancel(context.Background())
	a := &Agent{
		config: config, name: hex.EncodeToString(name), deps: deps, failed: make(chan error, 8), cancel: cancel,
		log: deps.Log, meter: meter.New(config.Group), certificate: certs.NewHolder(certs.Agent, deps.now),
	}
	a.outage.parts, a.outage.denied, a.outage.faults = map[string]bool{}, map[string]error{}, map[client.ShareFault]string{}
	if err := errors.Join(deps.Registry.Register(a.meter), a.readIdentity()); err != nil {
		cancel()
		return nil, err
	}
	for _, step := range []func(context.Context, context.Context) error{
		a.listen, a.login, a.checkRoles, a.checkFolders, a.join, a.buildRoles, a.serve,
	} {
		if err := step(ctx, life); err != nil {
			a.Kill()
			return nil, err
		}
	}
	a.waitsFor("")
	a.log.Info("agent serves", "roles", strings.Join(config.Roles, ","), "kafka", a.KafkaAddress(), "node", a.grant.NodeID, "http", a.httpAddress())
	return a, nil
}

// waitsFor sets what /readyz says the agent waits for; "" is nothing.
func (a *Agent) waitsFor(what string) {
	if what == "" {
		a.waiting.Store(nil)
		return
	}
	a.waiting.Store(&what)
}

// Ready returns nil if the agent can serve, and the reason if it can't.
func (a *Agent) Ready() error {
	if what := a.waiting.Load(); what != nil {
		return errors.New(*what)
	}
	return errors.Join(a.membership.Reachable(), a.outage.denials())
}

// listen opens the listeners. It comes before the login, so that an agent with a port in use never registers.
func (a *Agent) listen(_, _ context.Context) (err error) {
	c := &a.config
	a.waitsFor("waiting for the control plane at " + fmt.Sprint(c.Login.Addresses))
	if c.HTTP != "" {
		if a.http, err = obs.Serve(c.HTTP, a.deps.Registry, a.Ready, nil); err != nil {
			return err
		}
	}
	if c.Health != "" {
		if a.health, err = obs.ServeHealth(c.Health, a.Ready); err != nil {
			return err
		}
	}
	if c.Metrics != "" {
		if a.meters, err = obs.ServeMetrics(c.Metrics, a.deps.Registry); err != nil {
			return err
		}
	}
	certificate, err := c.certificate(a.log)
	if err != nil {
		return err
	}
	if a.kafka, err = wire.Listen(c.Kafka, certificate); err != nil {
		return fmt.Errorf("listen for Kafka clients on %s: %w (choose another address with --kafka)", c.Kafka, err)
	}
	gossip := agentgroup.Default()
	gossip.Bind = c.Gossip
	if a.gossip, err = agentgroup.Listen(gossip, a.log); err != nil {
		return err
	}
	if c.has("fetch") {
		if a.peers, err = net.Listen("tcp", c.peerAddress()); err != nil {
			return fmt.Errorf("listen for agents of the group on %s: %w (choose another address with --peer)", c.peerAddress(), err)
		}
	}
	return nil
}

// login logs in to the control plane, and repeats that while the control plane does not answer.
func (a *Agent) login(ctx, life context.Context) (err error) {
	a.config.Login.STS = a.config.Credentials.STSEndpoint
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
		KafkaAddress: a.KafkaAddress(), GossipAddress: a.gossip.Address(), Version: a.deps.Version,
	}
	if a.peers != nil {
		request.PeerAddress = reachable(a.peers.Addr(), a.gossip.Address())
	}
	a.membership = client.NewMembership(a.client, request, client.Hooks{
		Granted: func(g client.Grant) { a.loggedIn(life, g) }, Ended: a.sessionEnded, Seeds: a.newSeeds, Walls: a.accessChanged, Denied: a.loginDenied,
		Keys: func(k client.Keys) { a.changeKeys(life, k) }, Reached: func(ok bool) { a.setUnreachable(life, "control plane", !ok) },
		Served: a.usage, Metered: a.meter.Totals, Faults: a.outage.reported,
	}, a.log)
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
				Missing:     a.membership.BeatNow,
				Unreachable: func(share string, yes bool) { a.setSilent(life, share, yes) },
				Denied:      func(share, role string, why error) { a.setDenied(life, share, role, why) },
			}, a.grant.Shares)
			return err
		case ctx.Err() != nil:
			return err
		case !errors.Is(err, client.ErrUnavailable):
			return err
		}
		a.log.Warn("the control plane does not answer, trying again", "control", a.config.Login.Addresses, "error", err)
	}
}

// loggedIn runs after every login. Before the agent has joined its group, the first grant is all that counts.
func (a *Agent) loggedIn(life context.Context, g client.Grant) {
	a.session.Store(g.Session)
	if a.group != nil {
		a.waitsFor("")
		a.stores.setShares(g.Shares)
		a.changeKeys(life, g.Keys)
		a.setQuota(g.Quota, g.Agents)
		a.group.Reseed(g.Seeds)
		if err := a.group.Update(a.member(g)); err != nil {
			a.log.Error("cannot gossip the new session", "session", g.Session, "error", err)
		}
	}
}

// accessChanged runs when grants, shares or quotas may have changed. The agent asks for its topics again.
func (a *Agent) accessChanged(b client.Beat) {
	a.stores.setShares(b.Shares)
	a.topics.AccessChanged()
	a.setQuota(b.Quota, b.Agents)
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

// setQuota sets this agent's part of the group's quota.
func (a *Agent) setQuota(q client.Quota, agents int32) {
	a.server.SetQuota(quota.Limits{BytesIn: q.BytesIn, BytesOut: q.BytesOut, Requests: q.Requests, Connections: q.Connections}.Share(int(agents)))
}

// loginDenied runs when the control plane refuses the agent. The agent keeps running, because an operator may let it in again.
// Until then it forgets its topics and serves no records.
func (a *Agent) loginDenied(err error) {
	a.waitsFor("not let in: " + err.Error())
	if a.topics != nil {
		a.topics.AccessChanged()
	}
	if a.fetcher != nil {
		a.fetcher.Withdraw()
	}
}

// sessionEnded passes the end of a session to the producer, which alone depends on it.
func (a *Agent) sessionEnded(session uint64) {
	if a.producer != nil {
		a.producer.SessionEnded(session)
	}
}

func (a *Agent) newSeeds(seeds []string) {
	if a.group != nil {
		a.group.Reseed(seeds)
	}
}

// member is what the agent gossips about itself.
func (a *Agent) member(g client.Grant) agentgroup.Member {
	m := agentgroup.Member{
		NodeID: g.NodeID, Agent: a.name, Session: g.Session, Roles: a.config.Roles, Zone: a.config.Zone,
		Kafka: a.KafkaAddress(), Gossip: a.gossip.Address(),
	}
	if a.peers != nil {
		m.Peer = reachable(a.peers.Addr(), a.gossip.Address())
	}
	return m
}

// reachable returns the address of a listener as other agents of the group reach it. A listener on all addresses of the machine is
// reached where its gossip is.
func reachable(listener net.Addr, gossip string) string {
	t, ok := listener.(*net.TCPAddr)
	host, _, err := net.SplitHostPort(gossip)
	if !ok || !t.IP.IsUnspecified() || err != nil {
		return listener.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(t.Port))
}

// join joins the gossip of the group.
func (a *Agent) join(ctx, life context.Context) (err error) {
	config := agentgroup.Default()
	config.Cluster, config.Group, config.Bind = a.grant.Cluster, a.config.Group, a.config.Gossip
	deps := agentgroup.Deps{Log: a.log, Registerer: a.deps.Registry, Listener: a.gossip, KeyMissing: a.membership.BeatNow}
	if a.group, err = agentgroup.Join(ctx, config, a.member(a.grant), a.grant.Seeds, a.grant.GossipKey, deps); err != nil {
		return err
	}
	a.changeKeys(life, a.grant.Keys)
	a.topics, err = broker.NewTopicCache(broker.DefaultTopics(), a.client)
	return err
}

// run runs a part of the agent until life ends. If the part fails earlier, the agent fails.
func (a *Agent) run(life context.Context, what string, part func(context.Context) error) {
	a.running.Go(func() {
		err := part(life)
		if life.Err() == nil && err != nil {
			select {
			case a.failed <- fmt.Errorf("%s: %w", what, err):
			default: // earlier failures fill the channel, and one is enough
			}
		}
	})
}

// Failed delivers the error of an agent that can't go on. The caller must then stop it.
func (a *Agent) Failed() <-chan error { return a.failed }

// serve creates the server for clients, then starts everything that runs until the agent ends.
func (a *Agent) serve(_, life context.Context) (err error) {
	apis, err := a.apis()
	if err != nil {
		return err
	}
	config := a.config.Wire
	if a.server, err = wire.NewServer(config, wire.Deps{Log: a.log, Registerer: a.deps.Registry, Poison: a.deps.Poison}, apis); err != nil {
		return err
	}
	a.setQuota(a.grant.Quota, a.grant.Agents)
	a.run(life, "keep the session", a.membership.Run)
	if a.producer != nil {
		a.run(life, "produce", a.producer.Run)
	}
	if a.fetcher != nil {
		a.run(life, "follow the index", a.fetcher.Run)
		a.chunks = a.fetcher.PeerServer()
		a.run(life, "serve agents of the group", func(context.Context) error { return a.chunks.Serve(a.peers) })
	}
	if a.worker != nil {
		a.run(life, "work on the bucket", a.worker.Run)
	}
	a.run(life, "serve Kafka clients", func(context.Context) error {
		if err := a.server.Serve(a.kafka); !errors.Is(err, wire.ErrStopped) {
			return err
		}
		return nil
	})
	return nil
}

// Stop stops an agent gracefully: it leaves the group, so that clients go to other agents, stores and answers the requests that it
// has accepted, and ends its session.
func (a *Agent) Stop(ctx context.Context) error {
	a.waitsFor("stopping")
	a.redirectProducers(ctx)
	if err := a.group.Leave(ctx); err != nil {
		// The last agent of a group has nobody to tell. Otherwise the others notice that this one is silent.
		a.log.Info("no agent of the group has confirmed that this one leaves", "error", err)
	}
	// Both at once: as long as producers can send more, there may always be a batch without an answer.
	var drained sync.WaitGroup
	var stored error
	if a.producer != nil {
		drained.Go(func() { stored = a.producer.Drain(ctx) })
	}
	answered := a.server.Drain(ctx)
	drained.Wait()
	a.reportUsage(ctx) // before the heartbeats end: what clients fetched would count twice after a heartbeat without an answer
	a.closeParts()
	last, cancel := context.WithTimeout(ctx, endSessionTimeout)
	defer cancel()
	a.reportUsage(last) // with the bucket requests that were made until now
	a.endSession(last)
	a.closeClient()
	return errors.Join(stored, answered)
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

// Kill ends an agent as kill -9 would end its process: it finishes no request and tells nobody.
func (a *Agent) Kill() {
	a.closeParts()
	a.closeClient()
}

// closeParts ends everything but the connection to the control plane, and waits for it.
func (a *Agent) closeParts() {
	a.cancel()
	if a.server != nil {
		a.server.Close()
	}
	if a.chunks != nil {
		a.chunks.Close()
	}
	if a.fetcher != nil {
		a.fetcher.Close()
	}
	if a.kafka != nil {
		_ = a.kafka.Close() // fails if the server has closed it
	}
	if a.peers != nil {
		_ = a.peers.Close() // fails if the chunk server has closed it
	}
	if a.group != nil {
		if err := a.group.Close(); err != nil {
			a.log.Warn("close gossip", "error", err)
		}
	} else if a.gossip != nil {
		a.gossip.Close()
	}
	a.running.Wait()
}

func (a *Agent) closeClient() {
	if a.client != nil {
		if err := a.client.Close(); err != nil {
			a.log.Warn("close the connection to the control plane", "error", err)
		}
	}
	if a.stores != nil {
		a.stores.close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, pages := range []*obs.Server{a.http, a.health, a.meters} {
		if pages == nil {
			continue
		}
		if err := pages.Close(ctx); err != nil {
			a.log.Warn("close an HTTP address", "address", pages.Addr(), "error", err)
		}
	}
}

// KafkaAddress is the address that the agent gives to Kafka clients.
func (a *Agent) KafkaAddress() string {
	if a.config.Advertise != "" {
		return a.config.Advertise
	}
	address, ok := a.kafka.Addr().(*net.TCPAddr)
	if !ok || !address.IP.IsUnspecified() {
		return a.kafka.Addr().String()
	}
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	return net.JoinHostPort(host, strconv.Itoa(address.Port))
}

func (a *Agent) httpAddress() string {
	if a.http == nil {
		return ""
	}
	return a.http.Addr()
}

// Parts are the parts of an agent that others in its process look at.
type Parts struct {
	Name        string
	Config      Config
	Registry    *prometheus.Registry
	Certificate *certs.Holder
	HTTP        string // address; empty without one
	Gossip      string // address
	Peers       string // address for other agents of the group; empty without the role fetch
	Client      *client.Client
	Session     uint64
	Meter       *meter.Meter
	Stores      *Stores
	Group       *agentgroup.Group
	Producer    *produce.Runner // nil without the role produce
	Fetcher     *fetch.Handler  // nil without the role fetch
}

// Parts returns the agent's parts as they are now.
func (a *Agent) Parts() Parts {
	p := Parts{
		Name: a.name, Config: a.config, Registry: a.deps.Registry, Certificate: a.certificate, HTTP: a.httpAddress(), Gossip: a.gossip.Address(),
		Client: a.client, Session: a.session.Load(), Meter: a.meter, Stores: a.stores, Group: a.group, Producer: a.producer, Fetcher: a.fetcher,
	}
	if a.peers != nil {
		p.Peers = reachable(a.peers.Addr(), a.gossip.Address())
	}
	return p
}
