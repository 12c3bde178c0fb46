package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/hub"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/control/internal/logins"
	"github.com/isthmusdata/isthmus/control/internal/mirrorwatch"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// service implements the gRPC services.
type service struct {
	accessFile atomic.Pointer[loadedFile] // nil until the node has tried to read it

	controlpb.UnimplementedSequencerServiceServer
	controlpb.UnimplementedIndexServiceServer
	controlpb.UnimplementedMembershipServiceServer
	controlpb.UnimplementedTunnelServiceServer
	controlpb.UnimplementedWallsServiceServer
	controlpb.UnimplementedStatusServiceServer
	controlpb.UnimplementedAuthServiceServer
	controlpb.UnimplementedJobsServiceServer
	controlpb.UnimplementedDeletedTopicsServiceServer
	controlpb.UnimplementedNodesServiceServer

	config        Config
	log           *slog.Logger
	m             *metrics
	node          node
	tunnel        *tunnel.Tunnel
	hub           *hub.Hub
	accessChanges broadcast // notifies streams when the access config has changed
	accessVersion uint64    // as of the last notification; used only by applied
	leases        *leases
	awake         *awake.Clock     // the clock of leases; ticks keep it running
	clock         func() time.Time // wall clock
	born          time.Time
	compacting    sync.Mutex // guards compactions
	compactions   *control.Compactions
	memberMemory  atomic.Pointer[[]base.LimitUse]     // see collectMemory
	seeds         atomic.Pointer[map[string][]string] // gossip addresses of active agents, by group

	store   raft.Claims
	names   []string // of the certificate
	layer   *nodeLayer
	waiting func(what string) // see Deps

	bucketFault func() string // see Deps

	agentsAt     []string // where agents reach this node
	controlNodes atomic.Pointer[controlpb.ControlNodes]

	toLeader leaderConn // of a diskless standby

	peers   *peers
	members *certs.Holder // checks the certificates of other control nodes
	contact contact
	relays  relays
	once    once
	unseal  func(ctx context.Context, clusterID string, sealed []byte) ([]byte, error)

	bucketTokens BucketTokens // nil: agents get none
	tokenFailed  atomic.Int64 // when its last failure was logged, by the clock of now

	opening sync.Mutex // guards own and shown, and authority until opened
	own     *authority.Server
	shown   *tls.Certificate // the last one of own

	opened  chan struct{} // closed when authority is set
	seal    func(ctx context.Context, clusterID string, secrets []byte) ([]byte, error)
	sealing sync.Mutex
	sealed  []byte // the authority, encrypted; guarded by sealing

	authority      *authority.Authority
	authenticators []identity.Authenticator // of the options; see loginMethods
	issuers        issuers
	ownCertified   bool // its listeners show a certificate of the cluster's own authority
	local          bool // only this machine can reach one of the listeners
	rotation       rotation
	signedOut      signedOut

	logins          *logins.Checker // of Kafka clients
	clientListeners clientListeners
	quotas          quota.Divider

	certificates       *expiry.Watch
	certificateReports certificateReports

	paired atomic.Bool // the state had a pair after the last command

	takesSecrets atomic.Bool // see checkSecret

	tableRoles  tableRoleChecks
	uncompacted uncompacted

	parsers    parsers
	registries registryReports
	mirrors    mirrorwatch.Watch

	readers    paced.Readers
	loginRates limiters // by binding
	ownerRates limiters // of owners' changes of access; they follow clock
	rowRates   limiters // by group
	streams    streams

	tally    tally.Tally
	denials  pendingDenials
	rates    tally.Rates
	flows    tally.Flows
	lagged   lagCache
	meters   meters
	notices  notices
	audited  time.Duration           // when the audit was last written; used only by ticks
	auditing *semaphore.Weighted     // held while counted events or usage are written, so that a deletion waits for them
	unqueued []*controlpb.AuditEvent // taken from the tally; guarded by auditing

	transactions    *control.TransactionTimeouts // of the term; used only by ticks
	transactionsDue time.Duration                // when to check them next

	term     atomic.Pointer[term] // nil: calls that need the leader are refused
	stopping context.Context      // ends when streams must end
}

// term is a period in which this node leads and serves.
type term struct {
	ctx    context.Context
	nonces *authority.Nonces
	calls  *calls
	// outdated is set while the cluster has a node or an agent that is too old; see versions.go.
	outdated atomic.Bool

	archive       *archive.Archive
	auditSearches *fair.Gate
	standby       standbyWatch
	backlogs      atomic.Pointer[[]finding.Finding] // see noteBacklogs
}

// leading returns the current term, or an error if this node does not lead.
func (s *service) leading() (*term, error) {
	t := s.term.Load()
	if t == nil {
		if err := s.node.Err(); err != nil {
			return nil, err
		}
		if s.node.LacksTable() {
			return nil, fmt.Errorf("node %s: %w, because it can't read the log's table: see its log, and docs/operate/recovery.md#lost-log-table",
				s.node.Identity().Node, raft.ErrNotLeader)
		}
		return nil, fmt.Errorf("node %s: %w", s.node.Identity().Node, raft.ErrNotLeader)
	}
	return t, nil
}

// applied is called for every command, while the state is locked.
func (s *service) applied(st *control.State, r control.Result) {
	if s.term.Load() != nil { // false while the log is replayed
		s.m.placed(r.Events)
		s.countPlaced(st, r)
	}
	s.hub.PublishLater(r.Events)
	s.paired.Store(st.Pair() != nil)
	if now := st.AccessVersion(); now != s.accessVersion {
		s.accessVersion = now
		s.accessChanges.notify()
	}
}

// lead serves one term until ctx ends. It is called after the term barrier is applied.
func (s *service) lead(ctx context.Context) {
	s.rates.Reset(s.now())
	s.flows.Reset(s.now())
	for err := s.prepareTerm(ctx); err != nil; err = s.prepareTerm(ctx) {
		if ctx.Err() == nil && !errors.Is(err, raft.ErrNotLeader) {
			s.node.Fail(err)
			return
		}
		// The term of a diskless node continues if the bucket fails to confirm it once. Nobody else would serve.
		if !sched.Pause(ctx, contactInterval) {
			return
		}
	}
	s.leases.reset(s.activeSessions(), s.now()) // only now can agents renew them
	s.collectSeeds()
	uptime := func() time.Duration { return time.Since(s.born) }
	nonces, err := authority.NewNonces(uptime)
	if err != nil {
		s.node.Fail(err)
		return
	}
	s.rotation.reset()
	s.registries.reset(s.now())
	s.mirrors.Reset(s.node.Now())
	s.transactions = control.NewTransactionTimeouts()
	s.compacting.Lock()
	s.compactions = control.NewCompactions(s.config.Compaction)
	s.compacting.Unlock()
	t := &term{ctx: ctx, nonces: nonces, calls: newCalls(uptime), archive: archive.New(s.store, s.node.Identity().Cluster), auditSearches: fair.NewGate(1)}
	t.standby.reading = semaphore.NewWeighted(1)
	t.outdated.Store(s.hasOldProcesses())
	s.term.Store(t)
	var background sync.WaitGroup
	defer background.Wait()
	if s.awaitUpgrades(t) {
		background.Go(func() { s.runArchive(t) })
		background.Go(func() { s.runNotices(ctx) })
		background.Go(func() { s.runBacklogs(t) })
		background.Go(func() { s.runComparisons(ctx) })
		background.Go(func() { s.runBucketChecks(ctx) })
		background.Go(func() { s.watchStandby(t) })
		background.Go(func() { s.runSurveys(ctx) })
		s.warnIfOpen()
		s.runTicks(ctx)
	}
	s.term.Store(nil)
	s.tunnel.Resigned()
}

func (s *service) activeSessions() (ids []uint64) {
	s.read(func(st *control.State, visited func(int)) {
		for x := range st.ActiveSessions() {
			ids = append(ids, x.ID)
			visited(1)
		}
	})
	return ids
}

// prepareTerm creates the default share, enforces grants and starts the coordinator.
func (s *service) prepareTerm(ctx context.Context) error {
	if err := s.ensureShare(ctx); err != nil {
		return err
	}
	if err := s.enforceGrants(ctx); err != nil {
		return err
	}
	if err := s.tunnel.Elected(ctx); err != nil {
		return fmt.Errorf("read consumer groups: %w", err)
	}
	return nil
}

// defaultBucket returns the bucket of the default share, or "" before the first leader has created it.
func (s *service) defaultBucket() (found string) {
	s.node.Peek(func(st *control.State) {
		st.EachShare(func(name, bucket string) bool {
			if name == topic.DefaultShare {
				found = bucket
			}
			return found == ""
		})
	})
	return found
}

// ensureShare creates the default share. The bucket of a share cannot change, because its objects are there.
func (s *service) ensureShare(ctx context.Context) error {
	found := s.defaultBucket()
	switch {
	case found == s.config.BucketURL:
		return nil
	case s.paired.Load() && place.Of(found) == place.Of(s.config.BucketURL): // another spelling must not first show during a failover
		return nil
	case found == "":
	default:
		return fmt.Errorf("share %q is in bucket %s, not in %s: start with --bucket %s, or use another data directory and bucket prefix for another cluster; to move to a copy of the bucket, run isthmus control restore", topic.DefaultShare, found, s.config.BucketURL, shell.Quote(found))
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_CreateShare{
		CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: topic.DefaultShare, Bucket: s.config.BucketURL}},
	}})
	if err != nil {
		return fmt.Errorf("create share %q: %w", topic.DefaultShare, err)
	}
	if results[0].Code != 0 {
		return fmt.Errorf("create share %q in bucket %s: refused with code %d (a name has letters, digits, . _ and -, a bucket URL at most 512 characters)", topic.DefaultShare, s.config.BucketURL, results[0].Code)
	}
	return nil
}

// now is the clock of leases. It stops while the machine sleeps, because this process cannot receive
// heartbeats then.
func (s *service) now() time.Duration { return s.awake.Now() }
