package raft

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	hraft "github.com/hashicorp/raft"
)

const (
	// quietLeader is how long a leader must be silent before a follower checks whether its process is gone. It is a few
	// heartbeats.
	quietLeader = 200 * time.Millisecond
	// candidateGap separates the elections of several followers that notice at the same time.
	candidateGap = 100 * time.Millisecond
)

// replaceDeadLeader makes this node a candidate as soon as the leader's machine refuses connections to it, because then its
// process is gone. Otherwise an election begins only after ElectionTimeout, which must be long enough for a busy machine.
func (n *Node) replaceDeadLeader(ctx context.Context) {
	last := "" // the address of the last leader; raft forgets it when another node asks for votes and loses
	for n.pause(ctx, quietLeader/4); ctx.Err() == nil; n.pause(ctx, quietLeader/4) {
		if address, id := n.raft.LeaderWithID(); id != "" {
			last = cmp.Or(n.provedAt(id), string(address))
			if id == n.identity.raftID() {
				last = ""
			}
		}
		if last == "" || !n.leaderIsQuiet() || !n.Voter() || !n.refuses(last) {
			continue
		}
		if n.pause(ctx, n.candidateDelay()); ctx.Err() != nil || !n.leaderIsQuiet() {
			continue
		}
		if n.deps.OthersHearLeader != nil && n.deps.OthersHearLeader(ctx) {
			continue // only this node can't reach it, and an election would harm the others
		}
		n.log.Info("the leader's process is gone, starting an election")
		last = ""
		if err := n.transport.elect(); err != nil {
			return // the node stops
		}
	}
}

func (n *Node) leaderIsQuiet() bool {
	return n.raft.State() == hraft.Follower && time.Since(n.raft.LastContact()) > quietLeader
}

// refuses reports whether connections to an address are refused.
func (n *Node) refuses(address string) bool {
	c, err := n.deps.Layer.Dial(hraft.ServerAddress(address), quietLeader)
	if err == nil {
		_ = c.Close() // nothing was sent
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// candidateDelay lets the voters become candidates one after the other.
func (n *Node) candidateDelay() time.Duration {
	servers, err := n.servers()
	if err != nil {
		return candidateGap
	}
	at := slices.IndexFunc(servers, func(s hraft.Server) bool { return s.ID == n.identity.raftID() })
	return time.Duration(max(at, 0)) * candidateGap
}
