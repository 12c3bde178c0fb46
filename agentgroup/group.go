package agentgroup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxSeeds limits how many seeds are tried at the same time.
const maxSeeds = 16

// Deps are the dependencies of a group. Only Log is required.
type Deps struct {
	Log        *slog.Logger
	Registerer prometheus.Registerer
	// Listener is the port that was opened before login. If it is nil, Join opens the configured port.
	Listener *Listener
	// OnChange is called after the members or their metadata have changed. It must not block. Of the Group's methods,
	// it may call only Members, Self, Leader and Owner.
	OnChange func()
	// KeyMissing is called, at most once a second, when a message can't be decrypted: this agent or the sender may lack the latest key. It
	// must not block.
	KeyMissing func()
}

// Group is this agent's membership in its group. Its methods are safe for concurrent use.
type Group struct {
	cfg        Config
	log        *slog.Logger
	start      time.Time
	onChange   func()
	keyMissing func()
	metrics    *metrics
	keys       *memberlist.Keyring
	ml         *memberlist.Memberlist
	transport  *transport
	settle     *time.Timer
	changed    chan struct{} // has a token when the members have changed
	stopped    chan struct{} // closed when left is set

	// ring is for readers. It never changes, but is replaced, under mu.
	ring atomic.Pointer[Ring]

	// mu is locked while memberlist holds its own lock. So its holder must not call memberlist.
	mu    sync.Mutex
	self  Member
	known map[string]Member // the live members by agent name, with this agent
	// refused are the known members whose processes did not listen at the last Check.
	refused map[string]bool
	// announced is the metadata that memberlist has for this agent.
	announced []byte

	checking sync.Mutex    // held during a Check; locked before mu
	checked  time.Duration // time of the last Check, guarded by checking

	announcing sync.Mutex // held during an update, because memberlist's is not safe for concurrent use; locked before mu

	ending    sync.Mutex // held during Leave and Close, because memberlist panics if it leaves after its shutdown
	keyMu     sync.Mutex // held while the keys change
	reseeding atomic.Bool
	left      atomic.Bool    // set by Leave and Close; nothing is joined or announced after that
	work      sync.WaitGroup // a goroutine is added only while left is not set, under mu
}

// Join makes the agent a member of its group. It gossips self, encrypted with the group's key of 16, 24 or 32 bytes,
// and tries the seeds. It is not an error if no seed can be reached: the first agent of a group has none, and Reseed tries
// again. An invalid configuration or a port in use is an error.
func Join(ctx context.Context, cfg Config, self Member, seeds []string, key []byte, deps Deps) (*Group, error) {
	self = self.normal()
	if err := errors.Join(cfg.Validate(), checkSelf(self)); err != nil {
		return nil, fmt.Errorf("join group %s: %w", cfg.Group, err)
	}
	log := deps.Log.With("group", cfg.Group)
	l := deps.Listener
	if l == nil {
		var err error
		if l, err = Listen(cfg, log); err != nil {
			return nil, fmt.Errorf("join group %s: %w", cfg.Group, err)
		}
	}
	g := &Group{cfg: cfg, log: log, start: time.Now(), onChange: deps.OnChange, keyMissing: deps.KeyMissing, known: make(map[string]Member)}
	g.changed, g.stopped = make(chan struct{}, 1), make(chan struct{})
	g.ring.Store(NewRing(cfg.Settle))
	self.Gossip, self.Settled, self.Slot = l.Address(), cfg.Settle == 0, 0
	g.self = self
	if err := g.open(l, key, deps.Registerer); err != nil {
		l.Close()
		return nil, fmt.Errorf("join group %s: %w", cfg.Group, err)
	}
	reached := g.joinAll(ctx, seeds)
	g.reviewSlot(false)
	g.spawn(g.keepSlot)
	g.log.Info("joined the group", "gossip", self.Gossip, "seeds", len(seeds), "reached", reached, "members", len(g.Members()))
	if !self.Settled {
		g.mu.Lock()
		g.settle = time.AfterFunc(cfg.Settle, g.settled)
		g.mu.Unlock()
	}
	return g, nil
}

func (g *Group) open(l *Listener, key []byte, reg prometheus.Registerer) (err error) {
	if len(key) == 0 {
		return errors.New("no gossip key: agents never gossip without encryption")
	}
	if g.keys, err = memberlist.NewKeyring(nil, key); err != nil {
		return fmt.Errorf("gossip key of %d bytes: %w", len(key), err)
	}
	if err := l.take(); err != nil {
		return err
	}
	g.metrics, g.transport = newMetrics(), newTransport(l.transport, g.cfg.JoinTimeout)
	if g.ml, err = memberlist.Create(g.memberlistConfig(l)); err != nil {
		return errors.Join(err, g.transport.Shutdown())
	}
	if err := g.metrics.register(reg, g); err != nil {
		return errors.Join(err, g.ml.Shutdown())
	}
	return nil
}

func (g *Group) memberlistConfig(l *Listener) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = g.self.Agent
	c.Label = g.label()
	c.Transport = g.transport
	c.BindPort, c.AdvertiseAddr, c.AdvertisePort = l.port, l.ip.String(), l.port
	c.TCPTimeout = g.cfg.JoinTimeout
	c.ProbeInterval, c.ProbeTimeout = g.cfg.ProbeInterval, g.cfg.ProbeTimeout
	c.SuspicionMult = g.cfg.SuspicionMult
	// With more time to confirm a suspicion, removing a dead member would take longer than 2 s. A live member that was
	// declared dead corrects this within one round of gossip.
	c.SuspicionMaxTimeoutMult = 1
	c.AwarenessMaxMultiplier = 4
	c.GossipInterval, c.PushPullInterval = g.cfg.GossipInterval, g.cfg.SyncInterval
	c.EnableCompression = false // metadata is too small for it
	c.Keyring = g.keys
	d := delegate{g}
	c.Delegate, c.Events, c.Alive, c.Conflict = d, d, d, d
	c.Logger = bridge(g.log, g.keyMissing)
	return c
}

// label identifies the group. Messages with another label are dropped.
func (g *Group) label() string { return g.cfg.Cluster + "/" + g.cfg.Group }

// Self is this agent's own entry. After Leave, Members no longer includes it.
func (g *Group) Self() Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.self
}

// Members returns the live members, one for each node id, sorted by node id. The slice is shared and never changes.
func (g *Group) Members() []Member { return g.ring.Load().Members() }

// Leader is the member with the role that clients in the zone should use for a partition, see Ring.
func (g *Group) Leader(p topic.Partition, zone, role string) (Member, bool) {
	return g.ring.Load().Leader(time.Since(g.start), p, zone, role)
}

// Owner is the chunk server of the member that owns the chunk in this agent's zone. self means that this agent owns
// it, or that nobody does, so the agent reads the chunk itself.
func (g *Group) Owner(chunk string) (addr string, self bool) {
	me := g.Self()
	owner, ok := g.ring.Load().Owner(time.Since(g.start), chunk, me.Zone)
	if !ok || owner.Agent == me.Agent {
		return me.Peer, true
	}
	return owner.Peer, false
}

// LeaderOf is the chunk server of the member that clients in this agent's zone ask for a partition's records. self means that
// it is this agent, or that there is none.
func (g *Group) LeaderOf(p topic.Partition) (addr string, self bool) {
	me := g.Self()
	leader, ok := g.Leader(p, me.Zone, "fetch")
	if !ok || leader.Agent == me.Agent || leader.Zone != me.Zone {
		return me.Peer, true
	}
	return leader.Peer, false
}

// RelayTarget is the gossip address of the member that stores the batches that this agent relays. It is empty if this agent should store
// them itself.
func (g *Group) RelayTarget() string {
	target, _ := g.ring.Load().relayTarget(time.Since(g.start), g.Self())
	return target.Gossip
}

// Update gossips changed metadata of this agent, such as a new session or address. Its name and gossip address stay
// the same.
func (g *Group) Update(self Member) error {
	g.mu.Lock()
	self.Agent, self.Gossip, self.Settled, self.Cut = g.self.Agent, g.self.Gossip, g.self.Settled, g.self.Cut
	self.Slot, self.Draining, self.Awaiting = g.self.Slot, g.self.Draining, g.self.Awaiting
	self = self.normal()
	err := checkSelf(self)
	if err == nil {
		g.self = self
	}
	g.mu.Unlock()
	if err != nil {
		return fmt.Errorf("update member %s: %w", self.Agent, err)
	}
	g.announce()
	return nil
}

// SetCut gossips whether this agent has lost the control plane or a bucket. The error is always nil.
func (g *Group) SetCut(cut bool) error {
	g.setFlag(&g.self.Cut, cut)
	return nil
}

// Drain gossips that this agent is about to stop. It stays a member, so it learns of later changes.
func (g *Group) Drain() { g.setFlag(&g.self.Draining, true) }

// SetAwaiting gossips whether members that drain should wait for clients of this agent.
func (g *Group) SetAwaiting(awaiting bool) { g.setFlag(&g.self.Awaiting, awaiting) }

func (g *Group) setFlag(flag *bool, value bool) {
	g.mu.Lock()
	changed := *flag != value
	*flag = value
	g.mu.Unlock()
	if changed {
		g.announce()
	}
}

// Layout is a hash of all that decides the leaders of partitions.
func (g *Group) Layout() uint64 { return g.ring.Load().Layout(time.Since(g.start)) }

// cutOff counts the members that have lost the control plane or a bucket.
func (g *Group) cutOff() (n int) {
	for _, m := range g.Members() {
		if m.Cut {
			n++
		}
	}
	return n
}

// PassedOver reports whether other members lead in place of this agent, in all its roles, because it has lost the
// control plane.
func (g *Group) PassedOver() bool {
	me, ring := g.Self(), g.ring.Load()
	for _, role := range me.Roles {
		if !ring.passesOver(role) {
			return false
		}
	}
	return me.Cut
}

// announce gives this agent's metadata to memberlist, which spreads it. It doesn't wait for other members, because memberlist doesn't
// always report that it has sent an update.
//
// memberlist drops an update that is overtaken by its own answer to a suspicion, which has the older metadata. So
// announce repeats the update until memberlist has the current metadata.
func (g *Group) announce() {
	g.announcing.Lock()
	defer g.announcing.Unlock()
	for !g.left.Load() && !g.isAnnounced() {
		_ = g.ml.UpdateNode(time.Nanosecond) // the only error is that the others don't know it yet
	}
}

func (g *Group) isAnnounced() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return bytes.Equal(g.announced, appendMeta(nil, g.self))
}

// settled runs once, after the settling time.
func (g *Group) settled() {
	g.mu.Lock()
	g.self.Settled = true
	g.mu.Unlock()
	g.announce()
}

// SetKeys changes the group's gossip key. To replace a key, call it three times on every member: first with the new
// key among others, then with it as primary, and last without the old key.
func (g *Group) SetKeys(primary []byte, others ...[]byte) error {
	g.keyMu.Lock()
	defer g.keyMu.Unlock()
	keep := append([][]byte{primary}, others...)
	for _, k := range keep {
		if err := g.keys.AddKey(k); err != nil {
			return fmt.Errorf("add gossip key: %w", err)
		}
	}
	if err := g.keys.UseKey(primary); err != nil {
		return fmt.Errorf("use gossip key: %w", err)
	}
	kept := func(k []byte) bool {
		return slices.ContainsFunc(keep, func(x []byte) bool { return bytes.Equal(x, k) })
	}
	// When a keyring removes a key, it moves the following keys in a slice that other goroutines may be reading. So
	// remove keys from the end, where nothing moves, and then add back those that should stay.
	ring := slices.Clone(g.keys.GetKeys())
	first := slices.IndexFunc(ring, func(k []byte) bool { return !kept(k) })
	if first < 0 {
		return nil
	}
	for _, k := range slices.Backward(ring[first:]) {
		if err := g.keys.RemoveKey(k); err != nil {
			return fmt.Errorf("remove gossip key: %w", err)
		}
	}
	for _, k := range ring[first:] {
		if kept(k) {
			if err := g.keys.AddKey(k); err != nil {
				return fmt.Errorf("add gossip key: %w", err)
			}
		}
	}
	return nil
}

// Reseed gets the gossip addresses of agents that are alive according to the control plane. It joins through those
// that are not members here, for example after a network partition. It returns at once, and does nothing while an
// earlier attempt is in progress.
func (g *Group) Reseed(seeds []string) {
	lost := g.lost(seeds)
	if len(lost) == 0 || !g.reseeding.CompareAndSwap(false, true) {
		return
	}
	started := g.spawn(func() {
		defer g.reseeding.Store(false)
		reached := g.joinAll(context.Background(), lost)
		g.log.Info("rejoined lost members", "seeds", len(lost), "reached", reached, "members", len(g.Members()))
	})
	if !started {
		g.reseeding.Store(false)
	}
}

// spawn runs f in a goroutine, unless the agent is leaving the group.
func (g *Group) spawn(f func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.left.Load() {
		return false
	}
	g.work.Go(f)
	return true
}

// lost returns the seeds that are neither this agent nor a member.
func (g *Group) lost(seeds []string) []string {
	here := map[string]bool{g.Self().Gossip: true}
	for _, m := range g.Members() {
		here[m.Gossip] = true
	}
	var lost []string
	for _, s := range seeds {
		if !here[s] && len(lost) < maxSeeds {
			here[s] = true
			lost = append(lost, s)
		}
	}
	return lost
}

// joinAll tries all seeds at the same time. It counts those reached before ctx or the timeout ends. Other attempts
// continue after that.
func (g *Group) joinAll(ctx context.Context, seeds []string) (reached int) {
	seeds = g.lost(seeds)
	ctx, cancel := context.WithTimeout(ctx, g.cfg.JoinTimeout)
	defer cancel()
	results := make(chan error, len(seeds))
	started := 0
	for _, seed := range seeds {
		if g.spawn(func() {
			_, err := g.ml.Join([]string{seed})
			results <- err
		}) {
			started++
		}
	}
	for range started {
		select {
		case err := <-results:
			if err != nil {
				g.metrics.joins.WithLabelValues("failed").Inc()
				g.log.Debug("cannot reach a seed", "error", err)
				continue
			}
			g.metrics.joins.WithLabelValues("ok").Inc()
			reached++
		case <-ctx.Done():
			return reached
		}
	}
	return reached
}

// Leave tells the other members that this agent is leaving, so that they remove it at once. It returns when one of them
// knows. The agent still listens, because others may send requests. Close ends that.
func (g *Group) Leave(ctx context.Context) error {
	timeout := g.cfg.LeaveTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = max(time.Millisecond, min(timeout, time.Until(deadline)))
	}
	g.ending.Lock()
	defer g.ending.Unlock()
	if g.stop() {
		return nil
	}
	if err := g.ml.Leave(timeout); err != nil {
		return fmt.Errorf("leave group %s: %w", g.cfg.Group, err)
	}
	return nil
}

// Close stops gossip and closes the port. Without an earlier Leave, this looks like a crash to other members.
func (g *Group) Close() error {
	g.ending.Lock()
	defer g.ending.Unlock()
	g.stop()
	err := g.ml.Shutdown()
	g.work.Wait()
	return err
}

// stop stops the group's background work. It reports whether that had stopped already.
func (g *Group) stop() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.settle != nil {
		g.settle.Stop()
	}
	stopped := g.left.Swap(true)
	if !stopped {
		close(g.stopped)
	}
	return stopped
}
