package agent

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/agent/internal/logins"
	"github.com/isthmusdata/isthmus/agent/internal/registryapi"
	"github.com/isthmusdata/isthmus/agent/internal/schemacopy"
	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/kafka/broker"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/obs/tracing"
	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

// Deps is what an agent gets from its process. Log and Registry are required.
type Deps struct {
	Log      *slog.Logger
	Registry *prometheus.Registry
	Open     func(ctx context.Context, url string, by open.Access) (objstore.Store, error) // opens a bucket; nil: by its URL
	Version  string                                                                        // of the program
	Wall     func() time.Time                                                              // the time of day; nil: time.Now
	Tracer   *tracing.Tracer                                                               // nil: tracing is off
	Poison   bool                                                                          // see wire.Deps and fetch.Deps
}

func (d Deps) now() time.Time {
	if d.Wall != nil {
		return d.Wall()
	}
	return time.Now()
}

// Agent is a running agent. Start fills its fields from top to bottom.
type Agent struct {
	config  Config
	name    string // random, or from --state
	log     *slog.Logger
	deps    Deps
	failed  chan error
	cancel  context.CancelFunc
	running sync.WaitGroup
	waiting atomic.Pointer[string] // what the agent waits for before it is ready; nil: nothing
	startup *startup
	outage  outage
	meter   *meter.Meter
	sources map[string]source.Source // by name

	// The certificates that others must renew: certificates.go.
	loaded *expiry.Watch

	// Its identity: identity.go and keys.go.
	certificate *certs.Holder // proves to other agents who this one is
	keys        keyChange
	identity    *savedIdentity // nil without --state

	// Its addresses: listeners.go.
	routes obs.Servers
	kafka  []kafkaListener
	gossip *agentgroup.Listener
	peers  net.Listener // nil without the role fetch

	// The control plane and the buckets: session.go and stores.go.
	client     *client.Client
	membership *client.Membership
	grant      client.Grant // of the first login
	session    atomic.Uint64
	stores     *stores
	standby    standbyChecks

	// The other agents of its group, and the group's topics: group.go.
	group  *agentgroup.Group
	topics *broker.TopicCache

	// Moving clients between them: redirect.go, drain.go and one_address.go.
	redirects    *redirect.Server
	groupChanged chan struct{}
	seen         seenRoles
	draining     atomic.Bool
	oneAddress   oneAddress

	// Its roles. The parts of a role that it doesn't have are nil.
	producer       *produce.Runner
	produceHandler *produce.Handler
	heldBack       produce.HeldBack
	relays         *relay.Server // nil with --relay=false too
	fetcher        *fetch.Handler
	chunks         *fetch.PeerServer
	worker         *jobs.Worker
	schemaDoubts   map[string]func() error       // see mirror.Deps
	outsideSchemas map[string]*schemacopy.Values // by the name of the source
	contracts      *contract.Cache
	stopMirrors    func()        // returns once the role mirror has ended
	grantsChanged  chan struct{} // wakes tableRoles

	// Its Kafka clients: apis.go.
	hostCertificate atomic.Pointer[tls.Certificate] // host.go

	server   *wire.Server
	rules    clientRules // client_rules.go
	logins   *logins.Checker
	registry *registryapi.API // schemas.go
	produced lastRequest
	fetched  lastRequest
}

// Start starts an agent. It waits for the control plane until ctx ends. Clients can connect once everything else works.
// The configuration must have passed Validate. Stop and Kill end the agent.
func Start(ctx context.Context, config Config, deps Deps) (*Agent, error) {
	name := make([]byte, 8)
	if _, err := rand.Read(name); err != nil {
		return nil, fmt.Errorf("choose the agent's name: %w", err)
	}
	if deps.Open == nil {
		deps.Open = open.With
	}
	life, cancel := context.WithCancel(context.Background())
	a := &Agent{
		config: config, name: hex.EncodeToString(name), deps: deps, grantsChanged: make(chan struct{}, 1), failed: make(chan error, 8), cancel: cancel,
		startup: newStartup(), log: deps.Log, meter: meter.New(config.Group), certificate: certs.NewHolder(certs.Agent, deps.now),
		loaded: expiry.New(deps.now),
	}
	a.loaded.AddEnvironment()
	a.outage.parts, a.outage.denied, a.outage.faults = map[string]bool{}, map[shareRole]error{}, map[client.ShareFault]string{}
	var err error
	a.rules.gate, err = aclgate.New(a.log, deps.Registry)
	if err := errors.Join(err, deps.Registry.Register(a.meter), deps.Registry.Register(healthMetrics{a}), deps.Registry.Register(a.loaded), a.readIdentity()); err != nil {
		cancel()
		return nil, err
	}
	// ctx bounds the start. life lasts until the agent stops.
	for _, step := range []func(ctx, life context.Context) error{
		a.readSources,         // outside the cluster
		a.listen,              // on all addresses
		a.login,               // to the control plane, which names the group's shares
		a.storeKafkaAuthority, // of a server
		a.checkRoles,          // the IAM roles must not allow too much
		a.checkFolders,        // buckets in folders need a suitable file system
		a.join,                // the gossip of the group
		a.buildRoles,          // produce, fetch and jobs
		a.readClientRules,     // what clients may do
		a.serveSchemas,        // the schema registry
		a.serve,               // Kafka clients and peers
		a.startMirrors,        // the role mirror
	} {
		if err := step(ctx, life); err != nil {
			a.Kill()
			return nil, err
		}
	}
	a.waitsFor("")
	a.run(life, "reach a bucket", a.awaitBucket)
	a.log.Info("agent serves", "roles", strings.Join(config.Roles, ","), "kafka", a.KafkaAddress(), "node", a.grant.NodeID, "http", a.httpAddress())
	return a, nil
}

// buildRoles creates the parts that only one role needs. An agent without the role fetch can't read objects, and one without the
// role produce can't write them, unless it has the role mirror.
func (a *Agent) buildRoles(_, _ context.Context) (err error) {
	if a.config.has("produce") || a.config.has("mirror") {
		a.contracts = a.newContracts()
		a.producer, err = produce.NewRunner(a.config.Produce, produce.Deps{
			Sequencer: sequencer{a.client, a.membership, a.config.Group}, Uploader: a.stores.putter, Log: a.log, Metrics: a.deps.Registry, Meter: a.meter, Wall: a.deps.Wall,
			Transactions: a.client, Group: a.config.Group, ACLs: a.rules.gate, Tracer: a.deps.Tracer, Peers: relayPeers{a}, Changes: a.membership,
			Contracts: a.contracts, HeldBack: &a.heldBack, Redirects: a.redirects,
		})
		if err != nil {
			return err
		}
	}
	if a.config.has("fetch") || a.config.has("mirror") {
		a.fetcher, err = fetch.New(a.config.Fetch, fetch.Deps{
			Cluster: a.grant.Cluster, Group: a.config.Group, Incarnation: a.incarnation, Index: index{a.client}, Topics: a.topics, OffsetsTopic: offsetsTopic{a.client},
			PeerTLS: a.certificate.TLS(), PeerCheck: a.certificate.Check, Meter: a.meter, Stores: a.stores.getter, Owners: a.chunkOwners(), Log: a.log, Registry: a.deps.Registry,
			Poison: a.deps.Poison, Tracer: a.deps.Tracer, ACLs: a.rules.gate, Queues: queues{a.client}, Redirects: a.redirects, OneAddress: a.oneAddress.any.Load,
		})
		if err != nil {
			return err
		}
	}
	if a.config.has("jobs") {
		var schemas *columns.RegistryClient
		if schemas, err = a.config.schemas(); err != nil {
			return err
		}
		a.worker, err = jobs.New(a.config.Jobs, jobs.Deps{
			Cluster: a.grant.Cluster, ClusterID: a.grant.ClusterID, Control: taskSource{a.client, a.config.Group, a.incarnation}, Stores: a.taskStore,
			Busy: func() bool { return a.produced.within(busyFor) || a.fetched.within(busyFor) }, Schemas: schemas, Log: a.log, Registry: a.deps.Registry,
			TopicSchemas: a.tableSchemas,
		})
	}
	return err
}

// busyFor is how long after a client's last request jobs still yield to clients.
const busyFor = time.Second

// serve creates the server for clients, then starts everything that runs until the agent ends.
func (a *Agent) serve(_, life context.Context) (err error) {
	apis, err := a.apis()
	if err != nil {
		return err
	}
	config := a.config.Wire
	if a.config.has("produce") {
		config.MaxWithProduce = produce.MaxInFlight
	}
	if a.server, err = wire.NewServer(config, wire.Deps{Log: a.log, Registerer: a.deps.Registry, Poison: a.deps.Poison, HTTP: a.registry}, apis); err != nil {
		return err
	}
	if err := a.prepareLogins(); err != nil {
		return err
	}
	a.rules.quotas.serve(a.server)
	a.setQuota(a.grant.Quota, a.grant.Agents)
	a.run(life, "keep the session", a.membership.Run)
	if a.producer != nil {
		a.run(life, "produce", a.producer.Run)
		a.acceptRelays()
	}
	if a.fetcher != nil {
		a.run(life, "follow the index", a.fetcher.Run)
	}
	if a.config.has("fetch") {
		a.chunks = a.fetcher.PeerServer()
		a.run(life, "serve agents of the group", func(context.Context) error { return a.chunks.Serve(a.peers) })
	}
	if a.worker != nil {
		a.run(life, "work on the bucket", a.worker.Run)
		a.run(life, "write the canaries of shares", a.writeCanaries)
		roles := tableRoles{cluster: a.grant.Cluster, ask: a.client.TableRoles, open: a.stores.roleTags, changed: a.grantsChanged, log: a.log}
		a.run(life, "end the access of table roles", roles.run)
	}
	a.run(life, "test idle buckets", a.checkIdleBuckets)
	a.run(life, "test the standby's buckets", a.checkStandby)
	a.serveClients(life)
	a.run(life, "redirect clients", a.redirectClients)
	return nil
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

// Failed delivers the error of an agent that can't continue. The caller must then stop it.
func (a *Agent) Failed() <-chan error { return a.failed }

// waitsFor sets the reason that /readyz reports; "" means that the agent waits for nothing.
func (a *Agent) waitsFor(what string) {
	if what == "" {
		a.waiting.Store(nil)
		return
	}
	a.waiting.Store(&what)
}

// ready returns nil if the agent can serve, and the reason if it can't.
func (a *Agent) ready() error {
	if a.draining.Load() {
		return errors.New("stopping")
	}
	if what := a.waiting.Load(); what != nil {
		return errors.New(*what)
	}
	return errors.Join(a.membership.Reachable(), a.outage.denials(a.stores.granted()))
}
