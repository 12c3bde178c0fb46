package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// contactInterval is how often a node checks whether it is in contact with a leader.
	contactInterval = 50 * time.Millisecond
	// handOverTimeout limits the transfer of leadership by a stopping node.
	handOverTimeout = 3 * time.Second
)

// contact is a period in which a node knows the current state, because it leads or hears from the leader.
type contact struct {
	mu      sync.Mutex
	current *term // nil: there is no contact
	cancel  context.CancelFunc
	last    time.Time // when the node last led or followed
}

// keepContact ends the contact when the leader falls silent, until ctx ends.
func (s *service) keepContact(ctx context.Context) {
	for ctx.Err() == nil {
		s.updateContact()
		sched.Pause(ctx, contactInterval)
	}
	s.updateContact() // ends it, because the node stops
}

// updateContact starts or ends the contact, and returns it. It is nil if there is none.
func (s *service) updateContact() *term {
	c := &s.contact
	c.mu.Lock()
	defer c.mu.Unlock()
	leading := s.term.Load()
	if leading != nil || s.node.Following() {
		c.last = time.Now()
	}
	waits := s.config.Raft.JournalSync || s.paired.Load()
	alive := quorum.Informed(time.Since(c.last))
	if waits { // after an election, followers can apply entries that the journal lacks
		alive = leading != nil && leading.ctx.Err() == nil
	}
	alive = alive && s.stopping.Err() == nil
	if c.current != nil && (!alive || c.current.ctx.Err() != nil) {
		c.cancel()
		c.current = nil
	}
	if alive && c.current == nil {
		parent := s.stopping
		if waits { // a leader that hands over during a stall applies such entries at once, so the next tick is too late
			parent = leading.ctx
		}
		c.current = &term{}
		c.current.ctx, c.cancel = context.WithCancel(parent)
	}
	return c.current
}

// informed returns the current contact, or an error if this node may lack new entries. It doesn't wait for keepContact, because a node must
// serve as soon as it is ready.
func (s *service) informed() (*term, error) {
	t := s.updateContact()
	if t == nil {
		return nil, fmt.Errorf("node %s hears from no leader: %w", s.node.Identity().Node, raft.ErrNotLeader)
	}
	return t, nil
}

// confirm returns when this node has everything that was answered before the call. A follower asks the leader.
func (s *service) confirm(ctx context.Context) error {
	if s.term.Load() != nil {
		return s.node.Confirm(ctx)
	}
	leader := s.node.Leader()
	if leader.ID == "" || leader.ID == s.node.Identity().Node {
		return raft.ErrNotLeader
	}
	there, err := s.peers.node(leader.ID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, quorum.Silence)
	defer cancel()
	r, err := there.Confirm(ctx, &controlpb.ConfirmRequest{})
	if err != nil {
		return fmt.Errorf("%w, and the leader does not answer: %w", raft.ErrNotLeader, err)
	}
	if err := s.node.AwaitApplied(ctx, r.GetIndex()); err != nil {
		return fmt.Errorf("%w, and is behind: %w", raft.ErrNotLeader, err)
	}
	return nil
}
