package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/hub"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
)

// Deps are the dependencies of a node.
type Deps struct {
	// Store is the bucket. The node uses only objects below <cluster>/meta/.
	Store raft.Claims
	// BucketFault returns why all uploads to Store fail, or all reads; "": they don't. It may be nil.
	BucketFault func() string
	Logger      *slog.Logger
	Registerer  prometheus.Registerer
	// Listener replaces a listener on Config.Listen; for tests and for processes that run several nodes.
	Listener net.Listener
	// Certificate replaces the server certificate from the cluster's own authority.
	Certificate func() (*tls.Certificate, error)
	// Authenticators verify proofs of identity. The node also accepts certificates of the cluster's own
	// authority, and those of TrustDomains, which other authorities sign.
	Authenticators []identity.Authenticator
	TrustDomains   map[string]*x509.CertPool
	// Issuers applies to the issuers of tokens in the state.
	Issuers IssuerOptions
	// CurrentRoots replaces the authorities of some of the TrustDomains at each login, so that they can change.
	CurrentRoots map[string]func() *x509.CertPool
	// Certificates are those that the process loads, for status and metrics. The node adds the cluster's. It may be nil.
	Certificates *expiry.Watch
	// Seal encrypts the cluster's keys for the journal in the bucket and for backups. nil: neither contains the keys.
	Seal func(ctx context.Context, clusterID string, secrets []byte) ([]byte, error)
	// Unseal decrypts what Seal has encrypted. With it an empty node can join a cluster by itself.
	Unseal func(ctx context.Context, clusterID string, sealed []byte) ([]byte, error)
	// BucketTokens issues tokens for buckets to agents. nil: they get none.
	BucketTokens BucketTokens
	// ParseAccess reads the text of the access file. Config.Access needs it.
	ParseAccess func(text []byte, cluster string) (*controlpb.AccessFile, error)
	// SecondClock and Wall replace the bucket's clock and the wall clock; for tests.
	SecondClock raft.SecondClock
	Wall        func() time.Time
	// Waiting is called when the node starts waiting for something, so that callers can show what Start is waiting for. It may be nil.
	Waiting func(what string)
	// Route replaces the address of another control node; for tests of the network between them.
	Route func(address string) string
}

// Node is a running control node.
type Node struct {
	log      *slog.Logger
	service  *service
	raft     controlLog
	grpc     *grpc.Server
	listener net.Listener
	outside  net.Listener // nil: none
	between  net.Listener // for other control nodes; nil: they use listener
	terms    sync.WaitGroup
	serving  sync.WaitGroup
	stop     context.CancelFunc
	once     sync.Once
	stopped  error
}

// Start starts a control node. It listens first, so that a busy port causes an error before anything changes.
// Then it opens the data directory, checks the claim in the bucket, replays the log and serves. It does not
// wait for an election; use Ready or WaitReady. ctx applies only to the start.
func Start(ctx context.Context, c Config, d Deps) (*Node, error) {
	c = c.aligned()
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Access != "" && d.ParseAccess == nil {
		return nil, errors.New("an access file needs Deps.ParseAccess")
	}
	listener := d.Listener
	if listener == nil {
		var err error
		if listener, err = net.Listen("tcp", c.Listen); err != nil {
			return nil, fmt.Errorf("listen for agents on %s: %w (choose another address with --listen)", c.Listen, err)
		}
	}
	n := &Node{log: d.Logger, listener: listener}
	if c.Outside != "" {
		var err error
		if n.outside, err = net.Listen("tcp", c.Outside); err != nil {
			return nil, errors.Join(fmt.Errorf("listen for agents of other machines on %s: %w", c.Outside, err), listener.Close())
		}
	}
	var err error
	if n.between, err = listenBetween(c, listener); err == nil {
		err = n.start(ctx, c, d)
	}
	if err != nil {
		for _, l := range n.listeners() {
			err = errors.Join(err, l.Close())
		}
		return nil, err
	}
	return n, nil
}

func (n *Node) start(ctx context.Context, c Config, d Deps) (err error) {
	s := &service{
		config: c, log: d.Logger, leases: newLeases(c.Raft.Limits.Lease), awake: awake.Machine(), clock: d.Wall, born: time.Now(),
		local: isLocal(n.listener.Addr()), opened: make(chan struct{}), seal: d.Seal, unseal: d.Unseal, store: d.Store,
		bucketTokens: d.BucketTokens, bucketFault: d.BucketFault, waiting: d.Waiting, agentsAt: agentAddresses(c, n.listener),
		auditing: semaphore.NewWeighted(1), parsers: newParsers(),
	}
	if s.waiting == nil {
		s.waiting = func(string) {}
	}
	s.controlNodes.Store(&controlpb.ControlNodes{Partial: true})
	if s.clock == nil {
		s.clock = time.Now
	}
	s.certificates = cmp.Or(d.Certificates, expiry.New(s.clock))
	var listens []net.Addr
	for _, l := range n.listeners() {
		listens = append(listens, l.Addr())
	}
	if s.names, err = hosts(listens, append(hostsOf(s.agentsAt), c.Advertise...)); err != nil {
		return fmt.Errorf("list this machine's addresses for the certificate: %w", err)
	}
	s.members = certs.NewHolder(certs.Control, s.clock)
	s.layer = newNodeLayer(betweenAddress(c, n.listener), s.memberTLS())
	if d.Route != nil {
		s.layer.route = d.Route
	}
	s.peers = newPeers(func(ctx context.Context, node string) (net.Conn, error) {
		return s.node.Reach(ctx, node, func(ctx context.Context, member, address string) (net.Conn, error) {
			return s.layer.dialMember(ctx, "h2", member, address)
		})
	})
	s.stopping, n.stop = context.WithCancel(context.Background())
	s.seeds.Store(&map[string][]string{})
	n.service = s
	if s.m, err = newMetrics(d.Registerer); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	s.hub = hub.New(s.m.watchResets.Inc)
	s.tunnel = tunnel.New(backend{s}, c.Tunnel, d.Logger)
	s.tunnel.SetQuorum(s.quorumNodes)
	s.tunnel.OnDenied(s.countTunnelDenied)
	s.tunnel.OnACLDenial(s.countDenial)
	if err := s.tunnel.Register(d.Registerer); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	c.Raft.Keys = d.Unseal != nil
	s.node.controlLog, err = s.openLog(ctx, c.Raft, raft.Deps{
		Cluster: c.Cluster, Store: d.Store, Bucket: c.BucketURL, SecondClock: d.SecondClock, Wall: d.Wall, Logger: d.Logger, Registerer: d.Registerer,
		Applied: s.applied, Restored: s.hub.Lose, Secrets: s.secrets,
		Layer: s.layer, Join: s.joinCluster, Lengths: s.remembered, OthersHearLeader: s.othersHearLeader, Waiting: s.waiting,
		LinksOf: s.linksOf,
		Elected: func(term context.Context) {
			n.terms.Go(func() {
				<-s.opened
				s.lead(term)
			})
		},
	})
	if err != nil {
		return fmt.Errorf("start control node: %w", err)
	}
	n.raft = s.node.controlLog
	member := s.node.Identity().Member()
	s.layer.member.Store(&member)
	certificate, err := s.openLogins(d)
	if err != nil {
		return errors.Join(err, s.node.Close())
	}
	close(s.opened)
	s.certificates.Add(s.sharedCertificates)
	if err := errors.Join(registerGauges(d.Registerer, s.node.Peek), d.Registerer.Register(garbageMetrics{s.node.controlLog}), d.Registerer.Register(leaderMetrics{s}),
		d.Registerer.Register(sharingMetrics{s}), d.Registerer.Register(schemaMetrics{s}), d.Registerer.Register(s.certificates)); err != nil {
		return errors.Join(fmt.Errorf("register metrics: %w", err), s.node.Close())
	}
	n.grpc = newGRPC(c, s, newTransport(certificate, s.layer, s.relay, c.Insecure))
	for _, l := range n.listeners() {
		n.serving.Go(func() {
			err := n.grpc.Serve(limitConnections(markExternal(l), c.Connections))
			if err != nil && !errors.Is(err, grpc.ErrServerStopped) { // Stop may come before Serve
				n.raft.Fail(fmt.Errorf("serve agents on %s: %w", l.Addr(), err))
			}
		})
	}
	n.terms.Go(func() { s.meetOthers(s.stopping) })
	n.terms.Go(func() { s.keepContact(s.stopping) })
	n.terms.Go(func() { s.followAccessFile(s.stopping, d.ParseAccess) })
	n.log.Info("control node is up", "listen", n.listener.Addr().String(), "dir", c.Raft.Dir, "cluster", c.Cluster, "pin", s.authority.Pin())
	return nil
}

// openAuthority opens the cluster's authority, or creates it in a new cluster. It does so once.
func (s *service) openAuthority(id raft.Identity) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.authority != nil {
		return nil
	}
	a, err := authority.Open(authority.Options{Dir: AuthorityDir(s.config.Raft.Dir), Cluster: id.Cluster, ClusterID: id.ClusterID, Now: s.clock, Cipher: s.cipher(id)})
	if err != nil {
		return err
	}
	return s.useAuthority(a, id.Node)
}

// useAuthority issues this node's certificate. The caller holds opening.
func (s *service) useAuthority(a *authority.Authority, node string) error {
	own, err := a.Server(node, s.names)
	if err != nil {
		return err
	}
	s.authority, s.own = a, own
	_, err = s.ownCertificate()
	return err
}

// cipher encrypts the keys of the authority on the disks of a cluster with several nodes, if there is a key for that.
func (s *service) cipher(id raft.Identity) (c authority.Cipher) {
	if s.unseal != nil {
		c.Unseal = func(key []byte) ([]byte, error) { return s.unseal(s.stopping, id.ClusterID, key) }
	}
	if s.seal != nil && id.Several {
		c.Seal = func(key []byte) ([]byte, error) { return s.seal(s.stopping, id.ClusterID, key) }
	}
	return c
}

// forgetAuthority makes the next openAuthority read the files again.
func (s *service) forgetAuthority() {
	s.opening.Lock()
	defer s.opening.Unlock()
	s.authority, s.own, s.shown = nil, nil, nil
}

// openLogins prepares the methods to log in, and returns the certificate of the listeners.
func (s *service) openLogins(d Deps) (certificate func() (*tls.Certificate, error), err error) {
	id := s.node.Identity()
	if err := s.openAuthority(id); err != nil {
		return nil, err
	}
	if err := s.openClientLogins(d.Registerer); err != nil {
		return nil, err
	}
	domains := maps.Clone(d.TrustDomains)
	if domains == nil {
		domains = map[string]*x509.CertPool{}
	}
	own := strings.ToLower(id.Cluster)
	if domains[own] != nil || d.CurrentRoots[own] != nil {
		return nil, fmt.Errorf("the trust domain %s is the cluster's own: name another one for certificates of another authority", own)
	}
	domains[own] = s.authority.Roots()
	s.authenticators = append(slices.Clone(d.Authenticators), changingMTLS{identity.NewMTLS(domains, s.clock), domains, d.CurrentRoots, s.clock})
	s.issuers.IssuerOptions, s.issuers.Insecure, s.ownCertified = d.Issuers, s.config.Insecure, d.Certificate == nil
	if d.Certificate != nil {
		return d.Certificate, nil
	}
	return s.own.Get, nil
}

// AuthorityDir returns the folder of the authority's keys in a data directory.
func AuthorityDir(data string) string { return filepath.Join(data, "ca") }

// maxAnswer is the maximum size of an answer. Anything that can grow large has its own limit, for instance control
// --max-group-bytes.
const maxAnswer = 1 << 30

func newGRPC(c Config, s *service, t credentials.TransportCredentials) *grpc.Server {
	g := grpc.NewServer(
		grpc.Creds(t), grpc.ForceServerCodecV2(newCodec(c.Raft.Limits.MaxPartitions)),
		grpc.MaxRecvMsgSize(c.MessageBytes), grpc.MaxSendMsgSize(maxAnswer), grpc.MaxConcurrentStreams(c.Streams),
		grpc.StaticStreamWindowSize(controlpb.StreamWindow), grpc.StaticConnWindowSize(controlpb.ConnectionWindow),
		grpc.ConnectionTimeout(10*time.Second), grpc.WaitForHandlers(true),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 20 * time.Second, Timeout: 10 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 2 * time.Second, PermitWithoutStream: true}),
		grpc.ChainUnaryInterceptor(s.unary), grpc.ChainStreamInterceptor(s.streaming),
	)
	controlpb.RegisterSequencerServiceServer(g, s)
	controlpb.RegisterIndexServiceServer(g, s)
	controlpb.RegisterMembershipServiceServer(g, s)
	controlpb.RegisterTunnelServiceServer(g, s)
	controlpb.RegisterStatusServiceServer(g, s)
	controlpb.RegisterAuthServiceServer(g, s)
	controlpb.RegisterWallsServiceServer(g, s)
	controlpb.RegisterJobsServiceServer(g, s)
	controlpb.RegisterDeletedTopicsServiceServer(g, s)
	controlpb.RegisterNodesServiceServer(g, s)
	controlpb.RegisterTablesServiceServer(g, &tablesService{service: s})
	controlpb.RegisterStandbyServiceServer(g, &standbyService{service: s})
	controlpb.RegisterErasuresServiceServer(g, &erasuresService{service: s})
	controlpb.RegisterTableCatalogServiceServer(g, &tableCatalogService{service: s, catalogs: map[string]time.Time{}})
	controlpb.RegisterTableRolesServiceServer(g, &tableRolesService{service: s})
	controlpb.RegisterRightsServiceServer(g, &rightsService{service: s})
	controlpb.RegisterUsersServiceServer(g, &usersService{service: s})
	controlpb.RegisterAclsServiceServer(g, &aclsService{service: s})
	controlpb.RegisterTrafficServiceServer(g, &trafficService{service: s})
	controlpb.RegisterSharingServiceServer(g, &sharingService{service: s})
	controlpb.RegisterFilesServiceServer(g, &filesService{service: s})
	controlpb.RegisterMirrorsServiceServer(g, &mirrorsService{service: s})
	controlpb.RegisterLateServiceServer(g, &lateService{service: s})
	controlpb.RegisterSearchesServiceServer(g, &searchesService{service: s})
	controlpb.RegisterSchemasServiceServer(g, &schemasService{service: s})
	controlpb.RegisterInvitationsServiceServer(g, &invitationsService{service: s})
	return g
}

func (n *Node) listeners() []net.Listener {
	all := []net.Listener{n.listener}
	for _, l := range []net.Listener{n.outside, n.between} {
		if l != nil {
			all = append(all, l)
		}
	}
	return all
}

// OutsideAddr returns the address of the second listener, for callers from other machines, or nil.
func (n *Node) OutsideAddr() net.Addr {
	if n.outside == nil {
		return nil
	}
	return n.outside.Addr()
}

// Pin returns the fingerprint by which clients recognise the cluster's authority.
func (n *Node) Pin() string { return n.service.authority.Pin() }

// Addr returns the address of the listener.
func (n *Node) Addr() net.Addr { return n.listener.Addr() }

// Identity returns the cluster and the name of this node.
func (n *Node) Identity() raft.Identity { return n.raft.Identity() }

// Ready returns nil while the node leads and serves, or follows a leader and need not wait for its vote. Otherwise the error describes what
// it is waiting for.
func (n *Node) Ready() error {
	if err := n.raft.Ready(); err != nil {
		return err
	}
	switch {
	case n.service.term.Load() != nil:
		return nil
	case !n.raft.Following():
		return errors.New("waiting for the term to be set up")
	case n.service.defaultBucket() == "": // a new cluster answers when a majority votes
		return errors.New("waiting for the first leader of the cluster, and for its log")
	}
	return nil
}

// Leads reports whether the node leads and serves.
func (n *Node) Leads() bool { return n.service.term.Load() != nil }

// WaitReady waits until the node serves. It returns an error if the node fails or ctx ends.
func (n *Node) WaitReady(ctx context.Context) error {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		err := n.Ready()
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-n.raft.Done():
			return n.raft.Err()
		case <-ctx.Done():
			return fmt.Errorf("control node is not ready: %w: %w", context.Cause(ctx), err)
		}
	}
}

// Warnings returns what an operator should look at while the node serves.
func (n *Node) Warnings() (warnings []string) {
	if n.service.term.Load() == nil {
		return nil
	}
	return n.service.warnings()
}

// Done is closed when the node has failed or was stopped. The process must then call Stop and exit.
func (n *Node) Done() <-chan struct{} { return n.raft.Done() }

// Peek reads this node's state; for tools in the same process.
func (n *Node) Peek(read func(*control.State)) { n.raft.Peek(read) }

// Snapshot writes the state to disk and shortens the log.
func (n *Node) Snapshot(ctx context.Context) error { return n.raft.Snapshot(ctx) }

// Stop hands leadership over if there are other voters, ends streams, waits for calls until ctx ends, closes the log and releases
// the data directory. If the node had failed, Stop returns that error too.
func (n *Node) Stop(ctx context.Context) error {
	n.once.Do(func() {
		failed := n.raft.Err()
		n.service.handOver(ctx)
		n.stop()
		finished := make(chan struct{})
		go func() {
			n.grpc.GracefulStop()
			close(finished)
		}()
		select {
		case <-finished:
		case <-ctx.Done():
			n.grpc.Stop()
			<-finished
		}
		n.serving.Wait()
		n.service.lastAudit()
		n.stopped = errors.Join(failed, n.service.peers.close(), n.raft.Close())
		n.service.toLeader.close()
		n.terms.Wait()
		n.log.Info("control node has stopped")
	})
	return n.stopped
}
