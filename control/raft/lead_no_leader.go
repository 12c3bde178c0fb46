package raft

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

const (
	// leaderlessNotice is how long a node goes without a leader before it logs the reason. Elections are shorter.
	leaderlessNotice = 5 * time.Second
	// leaderlessRepeat is how often it logs that again.
	leaderlessRepeat = time.Minute
)

// noLeader explains why there is no leader.
func (n *Node) noLeader() error {
	servers, err := n.servers()
	if err != nil {
		return err
	}
	voters, reached := 0, 0
	var away []string
	for _, s := range servers {
		if s.Suffrage != hraft.Voter {
			continue
		}
		voters++
		if s.ID == n.identity.raftID() {
			reached++
			continue
		}
		n.placesMu.Lock()
		why := n.unreachable[nodeOf(s.ID)]
		n.placesMu.Unlock()
		if _, alive := n.lastHeard(s.ID); alive && why == "" {
			reached++
			continue
		}
		if why == "" {
			why = "not heard from, at " + string(s.Address)
		}
		away = append(away, fmt.Sprintf("node %s %s", nodeOf(s.ID), why))
	}
	if reached >= quorum.Majority(voters) {
		return errors.New("waiting for an election")
	}
	return fmt.Errorf("no leader, because this node reaches %d of %d voting control nodes and %d are needed: %s. Check that they run, and that --peers says where they are now",
		reached, voters, quorum.Majority(voters), strings.Join(away, ", "))
}

// reportNoLeader logs why there is no leader, if that lasts longer than an election.
func (n *Node) reportNoLeader(ctx context.Context) {
	var since, next time.Time
	for n.pause(ctx, time.Second); ctx.Err() == nil; n.pause(ctx, time.Second) {
		if n.ledTerm.Load() != 0 || n.waiting.Load() != nil || n.Following() {
			if !next.IsZero() && n.waiting.Load() == nil {
				n.log.Info("there is a leader again", "node", n.Leader().ID, "after", time.Since(since).Round(time.Second))
			}
			since, next = time.Time{}, time.Time{}
			continue
		}
		now := time.Now()
		if since.IsZero() {
			since = now
		}
		if now.Sub(since) >= leaderlessNotice && now.After(next) {
			next = now.Add(leaderlessRepeat)
			n.log.Warn("this node hears from no leader", "reason", n.noLeader())
		}
	}
}
