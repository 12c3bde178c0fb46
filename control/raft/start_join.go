package raft

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// amongSeveral reports whether the cluster may have other nodes. If so, this node takes its turn before it takes part in anything, not when
// it first leads.
func (n *Node) amongSeveral() bool {
	return len(n.peers) > 1 || n.identity.Several || n.identity.RaftID != ""
}

// rejoin starts a node that has been a member before. An older copy of a data directory lacks entries that the cluster believes
// to be there, and may have forgotten a vote. Such a node joins again with an empty log, and votes only when it has caught up.
func (n *Node) rejoin(ctx context.Context) error {
	if err := n.claim.checkNewer(ctx); err != nil {
		return err
	}
	turns, err := newTurns(n.claim, n.store, n.dir)
	if err != nil {
		return err
	}
	marked, err := loadNumber(n.store, markedKey)
	if err != nil {
		return err
	}
	d := quorum.Directory{Copied: turns.copied(), Marked: marked > 0, Log: quorum.LengthOf(n.store.Extent())}
	if !d.Older() {
		if err = n.enter(ctx); err != nil && !errors.Is(err, errOlderCopy) {
			return err
		}
		d.Superseded = err != nil
	}
	if !d.Older() {
		if d.Remembered, err = n.askLengths(ctx); err != nil {
			return err
		}
	}
	if d.Proved() {
		if err := n.markOlderCopy(); err != nil {
			return err
		}
	}
	if !d.Older() {
		if n.deps.Lengths != nil {
			n.witnesses = &quorum.Witnesses{}
		}
		return nil
	}
	n.log.Warn(olderCopy, "dir", n.dir.path, "about", fmt.Sprintf("%+v", d))
	return n.join(ctx, olderCopy)
}

// askLengths asks the other nodes how long this node's log was.
func (n *Node) askLengths(ctx context.Context) ([]quorum.Length, error) {
	others, err := n.contacts()
	if err != nil || n.deps.Lengths == nil {
		return nil, err
	}
	return n.deps.Lengths(ctx, n.identity, others), nil
}

// These are the reasons for which a node waits for a leader.
const (
	awaitsAdmission = "waiting for a control node that leads and lets this one join"
	olderCopy       = "this data directory is an older copy: the node can't vote until it has got the log from a leader. " +
		"Start the other control nodes. If they can't elect a leader, see docs/operate/recovery.md#lost-quorum"
)

// enter takes this process's turn. If the data directory has moved, it waits until a process at the old place has noticed.
func (n *Node) enter(ctx context.Context) (err error) {
	if n.turns, err = newTurns(n.claim, n.store, n.dir); err != nil {
		return err
	}
	if err := n.takeTurn(ctx, 0); err != nil {
		return err
	}
	n.entered = true
	n.setWaiting("")
	return nil
}

// contacts returns the other nodes of the newest configuration in the data directory, each with all its possible addresses.
func (n *Node) contacts() ([]Peer, error) {
	var c hraft.Configuration
	before, i := n.store.Span()
	for ; i > before; i-- {
		var l hraft.Log
		if err := n.store.GetLog(i, &l); err != nil {
			return nil, err
		}
		if l.Type == hraft.LogConfiguration {
			c = hraft.DecodeConfiguration(l.Data)
			break
		}
	}
	if i == before {
		list, err := n.snapshotStore.List()
		if err != nil {
			return nil, err
		}
		if len(list) > 0 {
			c = list[0].Configuration
		}
	}
	var others []Peer
	for _, s := range c.Servers {
		if s.ID == n.identity.raftID() {
			continue
		}
		for _, address := range n.places.Of(string(s.ID), string(s.Address)) { // nothing else runs yet
			others = append(others, Peer{nodeOf(s.ID), address})
		}
	}
	return others, nil
}

// Joining is a node that wants to join a cluster.
type Joining struct {
	Self     Peer
	Known    Identity // of its data directory. If it is Ready, it has been a member
	Contacts []Peer   // nodes that may know the leader
	Waiting  string   // what to show until it has joined
}

// join makes this node a member with an empty log. If it crashes midway, the next start joins again.
func (n *Node) join(ctx context.Context, waiting string) error {
	if n.deps.Join == nil || n.deps.Layer == nil {
		return fmt.Errorf("%w: data directory %s can't join the cluster without a connection to it", ErrSuperseded, n.dir.path)
	}
	if !n.identity.Ready && n.identity.JoinSecret == "" {
		n.identity.JoinSecret = rand.Text()
		if err := n.dir.store(n.identity); err != nil {
			return err
		}
	}
	self := Peer{n.config.NodeID, n.deps.Layer.Addr().String()}
	j := Joining{Self: self, Known: n.identity, Waiting: waiting}
	if n.identity.Ready {
		var err error
		if j.Contacts, err = n.contacts(); err != nil {
			return err
		}
	}
	for _, p := range n.peers {
		if p.ID != self.ID && find(j.Contacts, p.ID) == nil {
			j.Contacts = append(j.Contacts, p)
		}
	}
	n.setWaiting(waiting)
	a, err := n.deps.Join(ctx, j)
	if err != nil {
		return fmt.Errorf("join the cluster: %w", err)
	}
	id := n.identity
	id.ClusterID, id.Incarnation, id.RaftID, id.Several, id.Ready, id.Voters, id.Format = a.ClusterID, a.Incarnation, a.RaftID, true, false, 0, nodeFormat
	if err := n.dir.store(id); err != nil {
		return err
	}
	if err := n.dropLog(); err != nil {
		return fmt.Errorf("empty data directory %s: %w", n.dir.path, err)
	}
	n.useIdentity(id)
	n.claim.identity = id
	if err := n.load(); err != nil {
		return err
	}
	id.Ready, id.JoinSecret = true, ""
	if err := n.dir.store(id); err != nil {
		return err
	}
	n.useIdentity(id)
	n.claim.identity = id
	return n.enter(ctx)
}

func (n *Node) dropLog() error {
	if n.store != nil {
		if err := n.store.Close(); err != nil {
			return err
		}
		n.store = nil
	}
	return errors.Join(os.RemoveAll(n.dir.logPath()), os.RemoveAll(n.dir.snapshotPath()), n.dir.sync())
}

// invited reports whether an empty node may try to join the cluster in the bucket. It may if it was among the founding peers, or if it has
// the cluster's key.
func (n *Node) invited(ctx context.Context) bool {
	self := find(n.peers, n.config.NodeID)
	if self == nil || len(n.peers) == 1 {
		return false
	}
	if n.config.Keys {
		return true
	}
	var found clusterObject
	err := n.claim.retry(ctx, func(ctx context.Context) error { return n.claim.read(ctx, n.claim.key, &found) })
	return err == nil && slices.Contains(found.Voters, self.String())
}
