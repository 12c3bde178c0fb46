package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
	"github.com/isthmusdata/isthmus/control/statetime"
	"github.com/isthmusdata/isthmus/internal/fair"
)

// Deps are the dependencies of a node.
type Deps struct {
	// Cluster is the name of the cluster, and the first part of its object keys.
	Cluster string
	// Store is the bucket. The node uses only objects below <cluster>/meta/.
	Store Claims
	// Bucket names the bucket in error messages.
	Bucket string
	// Applied is called with the result of every command, in order, while the state is locked.
	Applied func(*control.State, control.Result)
	// Restored is called after the whole state was replaced, while it is locked.
	Restored func()
	// Elected is called when the node leads and the term barrier is applied. It must return quickly. ctx ends with the
	// term.
	Elected func(ctx context.Context)
	// Secrets returns the cluster's keys, encrypted, for the journal and for backups. It may return none. nil: there are none.
	Secrets func(ctx context.Context) ([]byte, error)
	// Layer carries raft's messages between nodes. nil: the cluster can only ever have one node.
	Layer hraft.StreamLayer
	// Join asks the leader to admit this node with an empty log. It retries until ctx ends.
	Join func(ctx context.Context, j Joining) (Admission, error)
	// Lengths asks other nodes for the greatest length that this directory has reported to them; see Node.Remembered. It may be nil.
	// Otherwise later answers must be passed to Node.Remembers.
	Lengths func(ctx context.Context, own Identity, others []Peer) []quorum.Length
	// OthersHearLeader asks the other nodes whether one of them hears from a leader. It may be nil.
	OthersHearLeader func(ctx context.Context) bool
	// LinksOf returns what Links returns at another node, or the zero value. If it is nil, a leader never hands over by itself.
	LinksOf func(ctx context.Context, node string) quorum.Links
	// Waiting is called when the node starts waiting for something, so that callers can show what Open is waiting for. It may be nil.
	Waiting func(what string)
	// SecondClock confirms the wall clock at an election. If it is nil, the node asks the Store for its time.
	SecondClock SecondClock
	// Wall is the wall clock; the default is time.Now.
	Wall       func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Node is one voter.
type Node struct {
	config      Config
	deps        Deps
	log         *slog.Logger
	m           *metrics
	dir         *dataDir
	identity    Identity
	claim       *claim
	turns       *turns
	turnChecker *turnChecker
	store       *disk.Log
	machine     *machine
	clock       *statetime.Clock
	proposer    *proposer
	confirm     *confirmer
	raft        *hraft.Raft
	transport   *transport
	started     time.Time

	peers    []Peer
	entered  bool         // this process has taken its turn
	several  atomic.Bool  // the cluster has had several nodes
	needed   atomic.Int32 // voters that a new cluster needs before it answers; 0: it has reached that number
	changing sync.Mutex   // held while the members change
	savedMu  sync.Mutex
	saved    Identity // the content of node.json; guarded by savedMu
	heardMu  sync.Mutex
	heard    map[string]heard // by raft id; guarded by heardMu
	// witnesses is nil unless the node has restarted as a member. It is guarded by heardMu.
	witnesses *quorum.Witnesses
	written   uint64 // in the last report of this node; guarded by heardMu

	placesMu    sync.Mutex
	places      *quorum.Places    // guarded by placesMu
	reported    *Addresses        // in the last report of this node; guarded by placesMu
	unreachable map[string]string // why this node can't connect to others, by their ids; guarded by placesMu

	snapshotStore *disk.Snapshots
	showWaitingAt time.Duration                  // used only during the start
	journal       atomic.Pointer[journal.Writer] // nil: this node doesn't lead
	keptSecrets   atomic.Bool                    // the journal has a snapshot with this process's secrets; used only by writeStates

	turnAsked   atomic.Int64 // since when checks of the turns have had no answer, by mono; 0: the last one had
	lacksBucket atomic.Bool  // the last test of the bucket has failed

	ledTerm atomic.Uint64 // the term in which this node leads, after the barrier; 0: it does not lead
	waiting atomic.Pointer[string]

	ctx     context.Context // of the node's goroutines
	cancel  context.CancelFunc
	workers sync.WaitGroup
	halted  chan struct{} // closed when raft has stopped
	inOrder bool          // Close was called before any failure
	once    sync.Once
	done    chan struct{}
	err     error // set before done is closed
}

// Open locks the data directory, creates or checks the claim in the bucket, replays the log and takes part in
// elections. It returns before the node leads; see Ready.
func Open(ctx context.Context, c Config, d Deps) (*Node, error) {
	if c.Diskless {
		return nil, errors.New("a diskless node has no data directory to open")
	}
	n, err := newNode(c, d)
	if err != nil {
		return nil, err
	}
	if err := n.open(ctx); err != nil {
		return nil, errors.Join(explainNoRoom(c.Dir, err), n.release())
	}
	return n, nil
}

func newNode(c Config, d Deps) (*Node, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	m, err := newMetrics(d.Registerer)
	if err != nil {
		return nil, fmt.Errorf("register metrics: %w", err)
	}
	n := &Node{config: c, deps: d, log: d.Logger, m: m, started: time.Now(), done: make(chan struct{}), halted: make(chan struct{}), heard: map[string]heard{}, unreachable: map[string]string{}}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	if n.deps.Wall == nil {
		n.deps.Wall = time.Now
	}
	if n.deps.SecondClock == nil {
		n.deps.SecondClock = bucketClock(d.Store)
	}
	return n, nil
}

func (n *Node) open(ctx context.Context) (err error) {
	if n.peers, err = ParsePeers(n.config.Peers); err != nil {
		return err
	}
	named := map[string]string{}
	for _, p := range n.peers {
		named[p.ID] = p.Address
	}
	n.places = quorum.NewPlaces(named)
	if n.dir, err = n.openDirUnlessAtCopy(ctx); err != nil {
		return err
	}
	id, err := n.dir.identity(n.deps.Cluster, n.config.NodeID)
	if err != nil {
		return err
	}
	n.useIdentity(id)
	if err = n.config.Limits.Validate(); err != nil {
		return err
	}
	n.turnChecker = &turnChecker{interval: n.config.TurnLook, now: n.mono, check: n.checkTurn, pause: n.config.TurnLook / 10, spawn: n.workers.Go}
	if err = n.bootstrap(ctx); err != nil {
		return err
	}
	n.clock = statetime.New(n.mono, n.deps.Wall)
	n.proposer = newProposer(n.config, n.clock, n.m, n.turnChecker.beforeEntry, func(entry []byte) hraft.ApplyFuture { return n.raft.Apply(entry, 0) }, n.await)
	n.confirm = &confirmer{verify: n.verify}
	if err = n.start(); err != nil {
		return err
	}
	n.saved = n.identity
	n.several.Store(n.identity.Several)
	n.needed.Store(int32(n.identity.Voters))
	n.run()
	return nil
}

func (n *Node) useIdentity(id Identity) {
	n.identity = id
	n.config.Limits.Meta = base.Meta{Cluster: id.Cluster, ClusterID: id.ClusterID, Incarnation: id.Incarnation}
}

func (n *Node) mono() time.Duration { return time.Since(n.started) }

// Identity returns the cluster and the name of this node.
func (n *Node) Identity() Identity { return n.identity }

// Propose logs and applies commands together. It returns one result for each command. They are queued for the agent group in ctx.
func (n *Node) Propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	p, err := n.EnqueueFor(fair.Group(ctx), commands...)
	if err != nil {
		return nil, err
	}
	return p.Wait(ctx)
}

// EnqueueFor proposes commands of an agent group without waiting. The commands of one group are applied in the order of the calls.
func (n *Node) EnqueueFor(group string, commands ...*controlpb.Command) (*Pending, error) {
	if err := n.Err(); err != nil {
		return nil, err
	}
	return n.proposer.enqueue(group, commands)
}

// Confirm returns nil if this node was the leader at some moment after the call. A later Peek then sees everything
// that was answered, or that a follower had applied, before Confirm was called.
func (n *Node) Confirm(ctx context.Context) error {
	n.m.reads.Inc()
	return n.confirm.confirm(ctx)
}

// View reads the state after it has checked that this node leads. read sees everything that was answered before View
// was called, and nothing that can be undone.
func (n *Node) View(ctx context.Context, read func(*control.State)) error {
	if err := n.Confirm(ctx); err != nil {
		return err
	}
	n.machine.read(read)
	return nil
}

// AwaitApplied returns when this node has applied an entry.
func (n *Node) AwaitApplied(ctx context.Context, index uint64) error {
	for !quorum.Reached(n.Applied(), index) {
		if n.pause(ctx, time.Millisecond); ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// Peek reads this node's state, which may be behind the leader's.
func (n *Node) Peek(read func(*control.State)) { n.machine.read(read) }

// Observe lets a test count the work under the state's lock. begin is called with the lock held, before each read with 0, and before each
// entry with its size. Its result is called afterwards.
func (n *Node) Observe(begin func(entryBytes int) (done func())) { n.machine.observer.Store(&begin) }

// Now returns the leader's state time in Unix milliseconds.
func (n *Node) Now() int64 { return n.clock.Now() }

// Applied returns the index of the last applied entry.
func (n *Node) Applied() uint64 { return n.machine.index.Load() }

// Ready returns nil while this node leads, or follows a leader and need not wait for its vote. Otherwise the error describes what it is
// waiting for.
func (n *Node) Ready() error {
	if err := n.Err(); err != nil {
		return err
	}
	if n.ledTerm.Load() != 0 && n.needed.Load() == 0 {
		return nil
	}
	if n.Following() {
		return n.settled()
	}
	if what := n.waiting.Load(); what != nil {
		return errors.New(*what)
	}
	return n.noLeader()
}

// Following reports whether this node gets the log from a leader.
func (n *Node) Following() bool {
	if n.raft.State() != hraft.Follower {
		return false
	}
	_, leader := n.raft.LeaderWithID()
	return leader != "" && quorum.Informed(time.Since(n.raft.LastContact()))
}

// Done is closed when the node has failed or was closed.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err returns the reason after Done is closed: ErrStopped after Close.
func (n *Node) Err() error {
	select {
	case <-n.done:
		return n.err
	default:
		return nil
	}
}

// Fail ends the node because of err, and logs err. It does not wait. The owner of the node must call Close when Done
// is closed.
func (n *Node) Fail(err error) {
	n.once.Do(func() {
		err := explainNoRoom(n.config.Dir, err)
		n.err = fmt.Errorf("%w: %w", ErrStopped, err)
		n.log.Error("control node stops", "error", err)
		close(n.done)
		n.cancel()
	})
}

// Close stops the node and releases the data directory.
func (n *Node) Close() error {
	n.once.Do(func() {
		n.stopJournal()
		n.inOrder = true
		n.err = ErrStopped
		close(n.done)
		n.cancel()
	})
	return n.release()
}

// release stops what open started, in reverse order.
func (n *Node) release() error {
	var faults []error
	n.cancel()
	n.workers.Wait()
	n.heardMu.Lock() // Remembers writes to the store, and its caller may still run
	defer n.heardMu.Unlock()
	if n.store != nil && n.turns != nil && n.several.Load() && n.inOrder {
		faults = append(faults, n.turns.end())
	}
	if n.store != nil {
		faults = append(faults, n.store.Close())
		n.store = nil
	}
	if n.dir != nil {
		faults = append(faults, n.dir.Close())
		n.dir = nil
	}
	return errors.Join(faults...)
}

// verify makes one leadership check for all waiting reads.
func (n *Node) verify() error {
	n.m.checks.Inc()
	term := n.ledTerm.Load()
	if term == 0 {
		return n.notLeading()
	}
	if err := n.await(n.raft.VerifyLeader()); err != nil {
		return n.notLeading()
	}
	// If leadership was lost and won again, the barrier of the new term may not be applied yet.
	if n.raft.CurrentTerm() != term || n.ledTerm.Load() != term {
		return ErrNotLeader
	}
	return nil
}

func (n *Node) notLeading() error {
	if err := n.Err(); err != nil {
		return err
	}
	return ErrNotLeader
}
