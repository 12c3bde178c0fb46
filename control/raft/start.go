package raft

import (
	"context"
	"errors"
	"fmt"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// bootstrap creates the claim and opens the log. A crash may interrupt it anywhere, because the order is fixed: the
// cluster id is on disk first, then in the bucket, then the log is created, and last the directory is marked as
// ready. A ready directory only checks them.
//
// If several empty nodes start with the same peers, the one that creates the claim founds the cluster. The others join it.
func (n *Node) bootstrap(ctx context.Context) error {
	bucket := "waiting for the bucket to confirm the cluster: " + firstClaimKey(n.deps.Cluster)
	n.setWaiting(bucket)
	defer n.setWaiting("")
	n.claim = &claim{
		store: n.deps.Store, bucket: n.deps.Bucket, key: firstClaimKey(n.deps.Cluster),
		identity: n.identity, dir: n.dir.path, log: n.log,
	}
	for _, p := range n.peers {
		n.claim.voters = append(n.claim.voters, p.String())
	}
	switch {
	case n.identity.Ready:
		n.setWaiting("reading data directory " + n.dir.path)
		if err := n.load(); err != nil {
			return err
		}
		n.setWaiting(bucket)
		if err := n.claim.verify(ctx); err != nil || !n.amongSeveral() {
			return err
		}
		return n.rejoin(ctx)
	case n.config.Join, n.identity.RaftID != "":
		return n.join(ctx, awaitsAdmission)
	}
	if err := checkFounders(len(n.peers)); err != nil {
		return err
	}
	if err := n.claim.create(ctx, n.deps.Wall()); err != nil {
		if errors.Is(err, ErrSuperseded) && n.invited(ctx) {
			return n.join(ctx, awaitsAdmission)
		}
		return err
	}
	if len(n.peers) > 1 {
		n.identity.Voters, n.identity.Several = quorum.Majority(len(n.peers)), true
	}
	return n.load()
}

// start starts raft, which replays the log after the snapshot.
func (n *Node) start() (err error) {
	logs := &logStore{
		LogStore: n.store, cut: n.store.Cut, snapshots: n.snapshotStore,
		path: n.dir.logPath(), fail: n.Fail, m: n.m, replaceable: n.replaceable,
	}
	if n.config.wrapLog != nil {
		logs.LogStore = n.config.wrapLog(n.store)
	}
	votes := newVoteStore(n.store, n.dir.logPath(), n.Fail)
	n.transport = n.openTransport()
	if self := find(n.peers, n.identity.Node); self != nil {
		n.places.Say(string(n.identity.raftID()), self.Address)
	}
	config := n.raftConfig()
	if !n.identity.Ready {
		if err := n.firstLog(config, logs, votes, n.transport, n.transport.LocalAddr()); err != nil {
			return err
		}
	}
	if n.turns == nil {
		if n.turns, err = newTurns(n.claim, n.store, n.dir); err != nil {
			return err
		}
	}
	if err := n.newRaft(config, logs, votes, n.transport); err != nil {
		return err
	}
	servers, err := n.servers()
	if err != nil {
		return fmt.Errorf("read the nodes of the cluster: %w", err)
	}
	if len(servers) == 1 && countVoters(servers, config.LocalID) == 1 { // nobody else can lead
		return n.transport.elect()
	}
	return nil
}

// firstLog writes the first entry of the log, which lists the voters.
func (n *Node) firstLog(c *hraft.Config, logs hraft.LogStore, votes hraft.StableStore, t hraft.Transport, address hraft.ServerAddress) error {
	voters := hraft.Configuration{Servers: []hraft.Server{{ID: c.LocalID, Address: address}}}
	err := hraft.BootstrapCluster(c, logs, votes, n.snapshotStore, t, voters)
	if err != nil && !errors.Is(err, hraft.ErrCantBootstrap) { // an earlier start wrote it and then crashed
		return fmt.Errorf("write first entry of %s: %w", n.dir.logPath(), err)
	}
	n.identity.Ready, n.identity.Format = true, nodeFormat
	if err := n.dir.store(n.identity); err != nil {
		return err
	}
	n.claim.identity = n.identity
	n.log.Info("cluster created", "cluster", n.identity.Cluster, "id", n.identity.ClusterID, "object", n.claim.key)
	return nil
}

// newRaft starts raft. If raft panics because it cannot store its term, newRaft returns an error.
func (n *Node) newRaft(c *hraft.Config, logs *logStore, votes *voteStore, t hraft.Transport) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("start from data directory %s: %v", n.dir.path, p)
		}
	}()
	votes.tolerate(1) // NewRaft stores its term once before it starts goroutines
	n.raft, err = hraft.NewRaft(c, installer{n.machine, n.store, n.snapshotStore}, logs, votes, n.snapshotStore, t)
	if err != nil {
		return fmt.Errorf("start from data directory %s: %w", n.dir.path, err)
	}
	return nil
}

// commitTimeout is how long a follower takes to learn that the leader has applied an entry, if no other entry follows. Raft adds a random
// time of up to as much again.
const commitTimeout = 20 * time.Millisecond

// raftConfig returns the configuration of raft. The node takes snapshots by bytes and age, so raft must not take them
// by itself: it counts entries, whose sizes differ a thousandfold.
func (n *Node) raftConfig() *hraft.Config {
	c := hraft.DefaultConfig()
	c.LocalID = n.identity.raftID()
	c.Logger = raftLogger(n.log)
	c.HeartbeatTimeout = n.config.ElectionTimeout
	c.ElectionTimeout = n.config.ElectionTimeout
	c.LeaderLeaseTimeout = n.config.ElectionTimeout
	c.CommitTimeout = commitTimeout
	c.TrailingLogs = n.config.TrailingEntries
	c.SnapshotThreshold = 1 << 62
	c.NoSnapshotRestoreOnStart = true // restore does it and gives better errors
	c.NoLegacyTelemetry = true
	return c
}

// restore reads the newest snapshot and checks that the log continues where it ends. Raft alone would start with an
// older state.
func (n *Node) restore() error {
	snapshot, err := newestSnapshot(n.snapshotStore)
	if err != nil {
		return err
	}
	if snapshot.Index > 0 {
		_, r, err := n.snapshotStore.Open(snapshot.ID)
		if err != nil {
			return err
		}
		if err := n.machine.restoreAt(snapshot, r); err != nil {
			return err
		}
	}
	return n.continueLogAt(snapshot.Index, snapshot.Term)
}
