package raft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	hraft "github.com/hashicorp/raft"
)

// transferTimeout limits a transfer of leadership with all its attempts. It leaves callers time to receive the result.
const transferTimeout = 15 * time.Second

// Transfer makes another voter the leader: the given one, or the one that is least behind.
//
// Raft gives a transfer one election timeout. On a busy machine the other node may need longer. This node then keeps leading, or loses its
// leadership a little later. So Transfer checks who leads and retries.
func (n *Node) Transfer(ctx context.Context, to string) error {
	if n.ledTerm.Load() == 0 {
		return n.notLeading()
	}
	if to == n.identity.Node {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, transferTimeout, fmt.Errorf("no other node took over within %s", transferTimeout))
	defer cancel()
	for attempt := 0; ; attempt++ {
		next, err := n.successor(to, attempt)
		if err != nil {
			return err
		}
		err = n.transferTo(ctx, next)
		if leader := n.awaitTransfer(ctx); leader != "" {
			n.log.Info("handed over leadership", "to", leader)
			if to != "" && leader != to {
				return ErrNotLeader // the caller asks the new leader
			}
			return nil
		}
		if stopped := n.Err(); stopped != nil {
			return stopped
		}
		if ctx.Err() != nil {
			return n.explainTransfer(ctx, next, err)
		}
		n.log.Info("another node did not take over in time, trying again", "node", nodeOf(next.ID), "error", err)
	}
}

// explainTransfer returns the error of a transfer whose ctx has ended. err is the result of the last attempt, and may be nil.
func (n *Node) explainTransfer(ctx context.Context, next hraft.Server, err error) error {
	goesOn := "node " + n.identity.Node + " stays leader"
	if n.ledTerm.Load() == 0 {
		goesOn = "an election decides who is next"
	}
	err = cmp.Or(err, context.Cause(ctx))
	return fmt.Errorf("hand over leadership to node %s: %w, and %s. The last attempt: %w", nodeOf(next.ID), context.Cause(ctx), goesOn, err)
}

// successor chooses the next leader among the voters that answer and have the bucket. After a failed attempt it chooses another one if it may.
func (n *Node) successor(to string, attempt int) (hraft.Server, error) {
	servers, err := n.servers()
	if err != nil {
		return hraft.Server{}, ErrNotLeader
	}
	others := slices.DeleteFunc(servers, func(s hraft.Server) bool {
		return s.Suffrage != hraft.Voter || s.ID == n.identity.raftID() || (to != "" && nodeOf(s.ID) != to)
	})
	switch {
	case len(others) == 0 && to == "":
		return hraft.Server{}, fmt.Errorf("%w: there is no other voter", ErrRefused)
	case len(others) == 0:
		return hraft.Server{}, fmt.Errorf("%w: there is no other voter %s", ErrRefused, to)
	}
	// A node without the bucket would win the election and then answer nothing, not even the reads that this one still serves.
	first := others[0]
	others = slices.DeleteFunc(others, func(s hraft.Server) bool { h, answers := n.lastHeard(s.ID); return answers && h.LacksBucket })
	if len(others) == 0 {
		return hraft.Server{}, fmt.Errorf("%w: node %s can't use the bucket, so node %s stays leader", ErrRefused, nodeOf(first.ID), n.identity.Node)
	}
	last := map[hraft.ServerID]uint64{}
	for _, s := range others {
		if h, answers := n.lastHeard(s.ID); answers {
			last[s.ID] = h.Last
		}
	}
	if len(last) == 0 && attempt > 0 { // a node that has just started has not heard from the others yet
		return hraft.Server{}, fmt.Errorf("%w: node %s does not answer", ErrRefused, nodeOf(others[0].ID))
	}
	if len(last) > 0 {
		others = slices.DeleteFunc(others, func(s hraft.Server) bool { _, answers := last[s.ID]; return !answers })
	}
	slices.SortStableFunc(others, func(a, b hraft.Server) int { return cmp.Compare(last[b.ID], last[a.ID]) })
	return others[attempt%len(others)], nil
}

// transferTo asks raft once to make another node the leader. It returns nil if this one no longer leads.
func (n *Node) transferTo(ctx context.Context, next hraft.Server) (err error) {
	// Proposals already in the log are answered here. All others are refused, and their callers ask the next leader.
	if term := n.ledTerm.Load(); term != 0 {
		n.proposer.stop()
		defer func() {
			if err != nil && n.ledTerm.Load() == term {
				n.proposer.start(term)
			}
		}()
		if err := n.awaitAnswers(ctx); err != nil {
			return err
		}
	}
	if ctx.Err() != nil { // the caller is told that this node stays leader
		return context.Cause(ctx)
	}
	done := make(chan error, 1)
	go func() { done <- n.await(n.raft.LeadershipTransferToServer(next.ID, next.Address)) }()
	select {
	case err = <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// awaitAnswers waits until the entries in the log are applied, unless they wait for a stalled journal. Then the next leader stores them, and
// their callers learn only that the outcome is unknown.
func (n *Node) awaitAnswers(ctx context.Context) error {
	if n.JournalBehind() > 0 {
		return nil // each barrier would stay in raft's queue for the state machine, and raft hangs when that is full
	}
	applied := make(chan error, 1)
	go func() { applied <- n.await(n.raft.Barrier(changeTimeout)) }()
	for n.JournalBehind() == 0 {
		select {
		case err := <-applied:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(linksInterval):
		}
	}
	return nil
}

// afterTransfer waits for a step with which a term begins, and repeats it while raft refuses it because of a transfer. If that transfer
// fails, this node must still begin to serve.
func (n *Node) afterTransfer(step func() hraft.Future) error {
	for {
		if err := n.await(step()); !errors.Is(err, hraft.ErrLeadershipTransferInProgress) {
			return err
		}
		n.pause(n.ctx, commitTimeout)
	}
}

// awaitTransfer returns which other node leads, or "" if this one still leads after an election timeout.
func (n *Node) awaitTransfer(ctx context.Context) string {
	for began := time.Now(); ctx.Err() == nil && n.Err() == nil; n.pause(ctx, time.Millisecond) {
		leader := n.Leader().ID
		if leader != "" && leader != n.identity.Node && n.ledTerm.Load() == 0 {
			return leader
		}
		if leads := n.ledTerm.Load() != 0 && leader == n.identity.Node; leads && time.Since(began) > n.config.ElectionTimeout {
			return ""
		}
	}
	return ""
}
