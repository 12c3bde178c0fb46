package raft

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// changeTimeout limits a change of the members.
const changeTimeout = 10 * time.Second

// Member is a node of the cluster.
type Member struct {
	ID, Address string
	Voter       bool // false: it only receives the log, until it has caught up
	Leader      bool // as far as this node knows
}

// Admission is what a node learns when it joins a cluster.
type Admission struct {
	ClusterID   string
	Incarnation uint32
	RaftID      string
}

func nodeOf(id hraft.ServerID) string { return quorum.NodeID(string(id)) }

func (id Identity) raftID() hraft.ServerID { return hraft.ServerID(id.Member()) }

// Member returns the id of this directory in raft's configuration.
func (id Identity) Member() string { return cmp.Or(id.RaftID, id.Node) }

func (n *Node) servers() ([]hraft.Server, error) {
	f := n.raft.GetConfiguration()
	if err := n.await(f); err != nil {
		return nil, err
	}
	return slices.Clone(f.Configuration().Servers), nil // raft uses the same slice
}

// Members returns the nodes of the cluster, as far as this node knows.
func (n *Node) Members() ([]Member, error) {
	servers, err := n.servers()
	if err != nil {
		return nil, err
	}
	leader := n.Leader()
	all := make([]Member, len(servers))
	for i, s := range servers {
		id := nodeOf(s.ID)
		all[i] = Member{ID: id, Address: string(s.Address), Voter: s.Suffrage == hraft.Voter, Leader: id == leader.ID}
	}
	return all, nil
}

// Leader returns the leader, as far as this node knows. The ID is empty if there is none.
func (n *Node) Leader() Peer {
	address, id := n.raft.LeaderWithID()
	return Peer{nodeOf(id), string(address)}
}

// Voter reports whether this node votes.
func (n *Node) Voter() bool {
	servers, err := n.servers()
	return err == nil && countVoters(servers, n.identity.raftID()) == 1
}

// countVoters counts voters, all or only those with an id.
func countVoters(servers []hraft.Server, ids ...hraft.ServerID) (count int) {
	for _, s := range servers {
		if s.Suffrage == hraft.Voter && (len(ids) == 0 || s.ID == ids[0]) {
			count++
		}
	}
	return count
}

// Applicant is a node that wants to join.
type Applicant struct {
	Peer
	Nonce  string // admits only one node; see NewNonce
	Secret string // by which that node is recognised when it tries again; empty: it can't try again
	Rules  uint32 // see control.Rules
}

// Admit lets a node join with an empty log. It replaces the node that had the same id: that one's log is lost, or an older
// copy, so it must no longer vote. The new node becomes a voter when it has caught up.
func (n *Node) Admit(ctx context.Context, p Applicant) (Admission, error) {
	n.changing.Lock()
	defer n.changing.Unlock()
	if err := ctx.Err(); err != nil { // a later attempt of the same node may have succeeded, and this one would replace it
		return Admission{}, err
	}
	if n.ledTerm.Load() == 0 {
		return Admission{}, n.notLeading()
	}
	servers, err := n.servers()
	if err != nil {
		return Admission{}, ErrNotLeader
	}
	if err := n.mayAdmit(p, servers); err != nil {
		return Admission{}, err
	}
	if err := n.becomeSeveral(servers); err != nil {
		return Admission{}, err
	}
	if err := n.useNonce(ctx, p); err != nil {
		return Admission{}, err
	}
	// Each attempt gets another id, because an earlier one may have made the node a member.
	a := Admission{ClusterID: n.identity.ClusterID, Incarnation: n.identity.Incarnation, RaftID: quorum.MemberID(p.ID, NewNonce())}
	if err := n.announce(ctx, p.ID, p.Rules); err != nil {
		return Admission{}, err
	}
	for _, id := range quorum.Former(n.seen(servers), p.ID) {
		if err := n.change(n.raft.RemoveServer(hraft.ServerID(id), 0, changeTimeout)); err != nil {
			return Admission{}, fmt.Errorf("replace node %s: %w", p.ID, err)
		}
	}
	if err := n.vacate(p.Address); err != nil {
		return Admission{}, fmt.Errorf("add node %s: %w", p.ID, err)
	}
	if err := n.change(n.raft.AddNonvoter(hraft.ServerID(a.RaftID), hraft.ServerAddress(p.Address), 0, changeTimeout)); err != nil {
		return Admission{}, fmt.Errorf("add node %s: %w", p.ID, err)
	}
	n.log.Info("node joined and is catching up", "node", p.ID, "address", p.Address)
	return a, nil
}

// usedNonce is the object in the bucket that says which node has used a nonce.
type usedNonce struct {
	Peer
	SecretHash string `json:"secret_sha256,omitempty"`
}

// useNonce reserves a nonce for an applicant. The steps after it may fail, or their answer may get lost, so the same node may try again.
func (n *Node) useNonce(ctx context.Context, p Applicant) error {
	key := segment.MetaKey(n.identity.Cluster, fmt.Sprintf("%d/nodes/%s/joined", n.identity.Incarnation, quorum.MemberID(p.ID, p.Nonce)))
	own := usedNonce{Peer: p.Peer}
	if p.Secret != "" {
		own.SecretHash = fmt.Sprintf("%x", sha256.Sum256([]byte(p.Secret)))
	}
	err := n.claim.createObject(ctx, key, 1, func(int) any { return own })
	if errors.Is(err, objstore.ErrExists) {
		var first usedNonce
		if err = n.claim.read(ctx, key, &first); err == nil && (p.Secret == "" || first != own) {
			return fmt.Errorf("%w: the token was used already, by another data directory: isthmus control join prints a new one", ErrRefused)
		}
	}
	if err != nil && retryable(err) {
		return fmt.Errorf("%w: %w", ErrBucketAway, err)
	}
	return err
}

func (n *Node) mayAdmit(p Applicant, servers []hraft.Server) error {
	if p.ID == n.identity.Node {
		return fmt.Errorf("%w: node %s is the leader: give the new node another id", ErrRefused, p.ID)
	}
	var rules uint32
	n.machine.read(func(s *control.State) { rules = s.Rules() })
	if p.Rules < rules {
		return fmt.Errorf("%w: the node runs an older version than the cluster: start the version of the others", ErrRefused)
	}
	votes, busy := false, ""
	for _, s := range servers {
		h, runs := n.lastHeard(s.ID)
		if runs && nodeOf(s.ID) == p.ID && h.Address != p.Address {
			return fmt.Errorf("%w: node %s runs at %s: stop it, or give the new node another id", ErrOverloaded, p.ID, h.Address)
		}
		if runs && nodeOf(s.ID) != p.ID && n.provedAt(s.ID) == p.Address {
			return fmt.Errorf("%w: node %s runs at %s: give the new node an address of its own", ErrOverloaded, nodeOf(s.ID), p.Address)
		}
		switch {
		case nodeOf(s.ID) == p.ID:
			votes = s.Suffrage == hraft.Voter
		case s.Suffrage != hraft.Voter:
			busy = nodeOf(s.ID)
		}
	}
	if votes && busy != "" { // one at a time, so that enough nodes always have the log
		return fmt.Errorf("%w: node %s must catch up before node %s is replaced", ErrOverloaded, busy, p.ID)
	}
	return nil
}

// becomeSeveral prepares a cluster of one node for others: they must reach this one, and the next start must expect them.
func (n *Node) becomeSeveral(servers []hraft.Server) error {
	if !n.several.Load() {
		if err := n.saveIdentity(func(id *Identity) { id.Several = true }); err != nil {
			return err
		}
		n.several.Store(true)
	}
	if len(servers) > 1 { // correctAddresses does it
		return nil
	}
	return n.setAddress(servers, string(n.identity.raftID()), string(n.transport.LocalAddr()))
}

// vacate frees an address for a new member if the log still assigns it to one that has moved. The caller holds changing.
func (n *Node) vacate(address string) error {
	servers, err := n.servers()
	if err != nil {
		return ErrNotLeader
	}
	if id := quorum.Occupant(n.seen(servers), "", address); id != "" {
		return n.setAddress(servers, id, quorum.Nowhere(id))
	}
	return nil
}

// saveIdentity changes what the next start reads. Identity still returns what this start read.
func (n *Node) saveIdentity(change func(*Identity)) error {
	n.savedMu.Lock()
	defer n.savedMu.Unlock()
	next := n.saved
	change(&next)
	if err := n.dir.store(next); err != nil {
		return err
	}
	n.saved = next
	return nil
}

// change waits until a membership change is committed.
func (n *Node) change(f hraft.IndexFuture) error {
	err := n.await(f)
	if errors.Is(err, hraft.ErrNotLeader) || errors.Is(err, hraft.ErrLeadershipLost) || errors.Is(err, hraft.ErrEnqueueTimeout) ||
		errors.Is(err, hraft.ErrLeadershipTransferInProgress) {
		return ErrNotLeader // the caller asks the next leader, which knows the outcome
	}
	return err
}

// NewNonce returns a nonce for an applicant.
func NewNonce() string { return strings.ToLower(rand.Text()[:12]) }
