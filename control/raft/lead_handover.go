package raft

import (
	"context"
	"slices"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// linksInterval is how often a leader looks for a reason to compare links.
const linksInterval = 250 * time.Millisecond

// makeWay hands leadership over if another voter has the links that this one lacks. It runs from the election on, because a new leader
// may wait for the bucket before it serves.
func (n *Node) makeWay(ctx context.Context) {
	var handover quorum.Handover
	elected := n.mono()
	for n.pause(ctx, linksInterval); ctx.Err() == nil; n.pause(ctx, linksInterval) {
		waited := max(n.JournalBehind(), n.turnWait())
		if n.ledTerm.Load() == 0 {
			waited = n.mono() - elected
		}
		others := n.otherVoters()
		if len(others) == 0 || !handover.Due(waited, n.reachedBy(others)) {
			continue
		}
		began := n.mono()
		own, theirs := n.allLinks(ctx, others)
		next := handover.Compare(own, theirs)
		if at := slices.IndexFunc(others, func(s hraft.Server) bool { return string(s.ID) == next }); at >= 0 && ctx.Err() == nil {
			n.log.Warn("handing over leadership to a node with better links", "to", quorum.NodeID(next),
				"uses_bucket", own.Bucket, "reaches_majority", own.Reaches, "reached_by_majority", own.Reached)
			if err := n.transferTo(ctx, others[at]); err != nil && ctx.Err() == nil {
				n.log.Warn("the other node has not taken over", "node", quorum.NodeID(next), "error", err)
			}
		}
		n.pause(ctx, began+quorum.CompareInterval-linksInterval-n.mono())
	}
}

// allLinks lets this node and the other voters test their links at the same time.
func (n *Node) allLinks(ctx context.Context, others []hraft.Server) (own quorum.Links, theirs map[string]quorum.Links) {
	answers := make([]quorum.Links, len(others))
	var tests sync.WaitGroup
	for i, s := range others {
		tests.Go(func() { answers[i] = n.deps.LinksOf(ctx, nodeOf(s.ID)) })
	}
	own = n.Links(ctx)
	tests.Wait()
	theirs = map[string]quorum.Links{}
	for i, s := range others {
		theirs[string(s.ID)] = answers[i]
	}
	return own, theirs
}
