package raft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/quorum"
)

const (
	// promoteInterval is how often the leader looks for nodes that have caught up.
	promoteInterval = 50 * time.Millisecond
	// promoteLag is how many entries a node may be behind when it becomes a voter.
	promoteLag = 256
)

// seen returns the members in the form that package quorum needs.
func (n *Node) seen(servers []hraft.Server) []quorum.Member {
	all := make([]quorum.Member, len(servers))
	for i, s := range servers {
		h, ok := n.lastHeard(s.ID)
		all[i] = quorum.Member{ID: string(s.ID), Voter: s.Suffrage == hraft.Voter, CaughtUp: ok && h.Last+promoteLag >= n.raft.LastIndex(), Address: string(s.Address)}
	}
	return all
}

// manageMembers makes nodes voters once they have caught up, and announces their rules.
func (n *Node) manageMembers(ctx context.Context) {
	for ; ctx.Err() == nil; n.pause(ctx, promoteInterval) {
		servers, err := n.servers()
		if err != nil || len(servers) == 1 {
			continue
		}
		if err := n.updateMembers(ctx, servers); err != nil && ctx.Err() == nil && !errors.Is(err, ErrNotLeader) {
			n.log.Warn("cannot update the members of the cluster, trying again", "error", err)
			n.pause(ctx, time.Second)
		}
	}
}

func (n *Node) updateMembers(ctx context.Context, servers []hraft.Server) error {
	for _, s := range servers {
		h, ok := n.lastHeard(s.ID)
		if !ok || s.ID == n.identity.raftID() {
			continue
		}
		if err := n.announce(ctx, nodeOf(s.ID), h.Rules); err != nil {
			return err
		}
	}
	ready := quorum.NewVoters(n.seen(servers), n.needed.Load() > 0)
	if len(ready) == 0 {
		return nil
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	for _, s := range servers {
		if !slices.Contains(ready, string(s.ID)) {
			continue
		}
		if err := n.change(n.raft.AddVoter(s.ID, s.Address, 0, changeTimeout)); err != nil {
			return err
		}
		n.log.Info("node caught up and now votes", "node", nodeOf(s.ID))
	}
	return nil
}

// settled returns an error while this follower is about to vote, or is behind. A rolling restart must wait for that.
func (n *Node) settled() error {
	servers, err := n.servers()
	if err != nil {
		return err
	}
	return quorum.FollowerReady(n.seen(servers), string(n.identity.raftID()), n.transport.lag.get(), n.mono())
}

// announce stores which rules another node knows, because the log may only follow rules that all nodes know.
func (n *Node) announce(ctx context.Context, node string, rules uint32) error {
	known, there := uint32(0), false
	n.machine.read(func(s *control.State) { known, there = s.NodeRules(node) })
	if there && known == rules {
		return nil
	}
	_, err := n.Propose(ctx, announcement(&controlpb.AnnounceNodeCommand{Node: node, Rules: rules}))
	return err
}

func announcement(a *controlpb.AnnounceNodeCommand) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_AnnounceNode{AnnounceNode: a}}
}

// awaitVoters waits until a new cluster has a majority of its nodes. Until then, it answers no calls.
func (n *Node) awaitVoters(ctx context.Context) bool {
	for needed := int(n.needed.Load()); needed > 0; {
		servers, err := n.servers()
		if err == nil && countVoters(servers) >= needed {
			if err := n.saveIdentity(func(id *Identity) { id.Voters = 0 }); err != nil {
				n.Fail(err)
				return false
			}
			n.needed.Store(0)
			break
		}
		n.setWaiting(fmt.Sprintf("waiting for the other nodes of --peers: %d of %d vote, and %d are needed", countVoters(servers), len(n.peers), needed))
		if n.pause(ctx, promoteInterval/2); ctx.Err() != nil {
			return false
		}
	}
	return ctx.Err() == nil
}
