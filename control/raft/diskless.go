package raft

import (
	"context"
	"crypto/cipher"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/logtable"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/statetime"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// DisklessDeps are the dependencies of a diskless node in addition to Deps.
type DisklessDeps struct {
	// Address is where other nodes reach this one, and Agents where agents do.
	Address string
	Agents  []string
	// NewSecrets returns the keys for a new cluster, encrypted like those of Deps.Secrets.
	NewSecrets func(context.Context, Identity) ([]byte, error)
	// UseSecrets gets the cluster's encrypted keys. It returns an AES key for the secrets in the journal.
	UseSecrets func(ctx context.Context, id Identity, sealed []byte) (key []byte, err error)
	// Meet sends a report to the node at an address, and returns what its methods Heard and HearsLeader return. If the machine refuses
	// the connection, the error wraps syscall.ECONNREFUSED.
	Meet func(ctx context.Context, address string, r Report) (last uint64, handsOver, leads bool, err error)
	// OpenTable opens Config.LogTable, or the table of an earlier leader.
	OpenTable logtable.Opener
}

// stateLog has the methods of Node that need neither Raft nor a disk.
type stateLog interface {
	Identity() Identity
	Propose(context.Context, ...*controlpb.Command) ([]control.Result, error)
	EnqueueFor(string, ...*controlpb.Command) (*Pending, error)
	Confirm(context.Context) error
	AwaitApplied(context.Context, uint64) error
	Peek(func(*control.State))
	Now() int64
	Applied() uint64
	Backup(context.Context, io.Writer) error
	Done() <-chan struct{}
	Err() error
	Fail(error)
}

// Diskless is a node whose only log is the journal in the bucket. It leads, or it is a standby that follows the journal. It applies only
// stored entries, so a leader that is replaced continues as a standby.
type Diskless struct {
	stateLog
	node    *Node // without Raft, a data directory or a journal.Writer
	deps    DisklessDeps
	secrets cipher.AEAD
	lists   *Addresses // in the reports of this node

	served     bool          // the bucket says that a leader has served; used by run
	journal    *journal.Log  // used by run, and during a term by those who hold its lock
	waitedAt   time.Duration // when run last logged that it waits for the table
	lacksTable atomic.Bool   // a takeover waits for it
	closing    atomic.Bool
	term       atomic.Pointer[disklessTerm] // nil: this node doesn't lead
	last       atomic.Uint64                // the last index of the journal that this node knows

	mu        sync.Mutex
	leader    journal.Turn     // the newest turn that this node knows
	leaderAt  *Addresses       // the lists that Reports last returned for the leader
	announced uint64           // the last turn for which this node has logged that it is a standby
	claiming  bool             // this node leads, or is about to
	contact   time.Duration    // when this node last led or heard the leader, by node.mono; 0: never
	answered  time.Duration    // when the bucket last answered this leader
	appending time.Duration    // since when an entry waits for the bucket; 0: none does
	standbys  map[string]heard // by address
	successor string           // the address of the standby that should take over
}

// OpenDiskless finds the cluster in the bucket, or creates it, and begins to follow its journal. It returns before the node has read the
// state; see Ready. It ignores the options of c and d that concern the disk and Raft.
func OpenDiskless(ctx context.Context, c Config, d Deps, more DisklessDeps) (*Diskless, error) {
	c.Diskless = true
	n, err := newNode(c, d)
	if err != nil {
		return nil, err
	}
	x := &Diskless{stateLog: n, node: n, deps: more, lists: &Addresses{Agents: more.Agents}, standbys: map[string]heard{}}
	if err := x.open(ctx); err != nil {
		return nil, errors.Join(err, n.release())
	}
	return x, nil
}

func (d *Diskless) open(ctx context.Context) error {
	n := d.node
	n.useIdentity(Identity{Cluster: n.deps.Cluster, ClusterID: "unknown", Incarnation: 1}) // wrong limits must fail before the prefix is claimed
	if err := n.config.Limits.Validate(); err != nil {
		return err
	}
	if err := d.enter(ctx); err != nil {
		return err
	}
	n.identity.RaftID = quorum.MemberID(n.identity.Node, NewNonce())
	n.machine = &machine{
		limits: n.config.Limits, applied: n.deps.Applied, restored: n.deps.Restored, fail: n.Fail, m: n.m, mono: n.mono, state: control.NewState(n.config.Limits),
	}
	d.journal.Begin, d.journal.Apply = d.begin, d.replay
	d.journal.OpenTable, d.journal.Waits = d.deps.OpenTable, d.waitsForTable
	n.clock = statetime.New(n.mono, n.deps.Wall)
	n.confirm = &confirmer{verify: d.verify}
	// A restore from a backup doesn't close the journal. It only takes a turn and waits.
	n.turnChecker = &turnChecker{interval: n.config.TurnLook, now: n.mono, check: d.checkTurn, pause: n.config.TurnLook / 10, spawn: n.workers.Go}
	n.proposer = newProposer(n.config, n.clock, n.m, n.turnChecker.beforeEntry, d.submit, hraft.Future.Error)
	n.setWaiting("reading the journal " + d.journal.Place.Prefix)
	for _, work := range []func(context.Context){n.proposer.run, n.proposer.answerEntries, d.run} {
		n.workers.Go(func() { work(n.ctx) })
	}
	return nil
}

// run follows and leads in turn until ctx ends.
func (d *Diskless) run(ctx context.Context) {
	n := d.node
	standby := &journal.Standby{Log: d.journal, Ask: d.ask, Saw: d.saw}
	for ctx.Err() == nil && !d.closing.Load() {
		turn, err := standby.Await(ctx)
		if err == nil {
			err = d.lead(ctx, turn)
		}
		switch {
		case err == nil, ctx.Err() != nil:
		case errors.Is(err, journal.ErrReplaced):
			n.log.Warn("another control node has taken over; this one is a standby")
		case errors.Is(err, journal.ErrClosed):
			n.Fail(d.explainClosed(ctx, err))
		case errors.Is(err, journal.ErrDamaged):
			n.Fail(fmt.Errorf("%w; bring the object back from a version or a copy, or restore what is left (isthmus control restore --diskless) or a backup", err))
		case errors.As(err, new(*objstore.Error)):
			n.log.Warn("cannot use the journal, trying again", "error", err)
			n.setWaiting("waiting for the bucket: " + err.Error())
			n.pause(ctx, time.Second)
		default:
			n.Fail(err)
		}
	}
}

// explainClosed says whether a restore or the other bucket of a pair has closed the journal. Both claim the next incarnation first.
func (d *Diskless) explainClosed(ctx context.Context, closed error) error {
	n := d.node
	var next clusterObject
	err := n.claim.retry(ctx, func(ctx context.Context) error {
		return n.claim.read(ctx, incarnationKey(n.identity.Cluster, n.identity.Incarnation+1), &next)
	})
	if err == nil && next.Copy {
		return ErrMoved
	}
	return fmt.Errorf("%w: %w; start this node again to follow the restored cluster", ErrSuperseded, closed)
}

// begin replaces the state with a snapshot of the journal, or with an empty state.
func (d *Diskless) begin(about *journal.About, from io.ReadCloser) error {
	m := d.node.machine
	if id := d.node.identity; about == nil && id.Incarnation > 1 {
		return fmt.Errorf("%w, or somebody has deleted it: %sstate/ has no snapshot, and incarnation %d began with one", journal.ErrDamaged, d.journal.Place.Prefix, id.Incarnation)
	}
	if about == nil {
		return nil // without a snapshot nothing was deleted, so this is the first call
	}
	secrets, err := d.secrets.Open(nil, nil, about.Hidden, nil)
	if err != nil {
		return errors.Join(fmt.Errorf("decrypt the secrets of snapshot %d: %w: %w", about.Index, journal.ErrDamaged, err), from.Close())
	}
	if err := m.Restore(from); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.index.Store(about.Index)
	m.term = about.Term
	d.last.Store(about.Index)
	return m.state.SetSecrets(secrets)
}

// replay applies an entry that another leader has stored.
func (d *Diskless) replay(e *journal.Entry) error {
	data, err := revealSecrets(d.secrets, e.Data)
	if err != nil {
		return fmt.Errorf("decrypt entry %d: %w: %w", e.Index, journal.ErrDamaged, err)
	}
	d.last.Store(e.Index)
	_, bytes := d.journal.Written()
	d.node.machine.bytes.Store(bytes) // the snapshots are those of the leader
	if err, failed := d.node.machine.applyEntry(&hraft.Log{Index: e.Index, Term: e.Term, Data: data}).(error); failed && !errors.Is(err, ErrNotLeader) {
		return err
	}
	return nil
}

// Close stops the node. A leader first tells the next process that it need not wait.
func (d *Diskless) Close() error {
	d.closing.Store(true)
	if t := d.term.Load(); t != nil {
		ctx, cancel := context.WithTimeout(context.Background(), journalStop)
		defer cancel()
		d.resign(ctx, t, func() {
			if err := t.leader.Stop(ctx); err != nil {
				d.node.log.Warn("the next control node will wait two seconds before it takes over", "error", err)
			}
		})
	}
	return d.node.Close()
}
