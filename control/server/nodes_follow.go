package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/controlplane/quorum"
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
}

// keepContact starts and ends the contact until ctx ends.
func (s *service) keepContact(ctx context.Context) {
	tick := time.NewTicker(contactInterval)
	defer tick.Stop()
	defer s.contact.set(nil, nil)
	var last time.Time
	for {
		if s.term.Load() != nil || s.node.Following() {
			last = time.Now()
		}
		alive, leading := quorum.Informed(time.Since(last)), s.term.Load()
		if s.config.Raft.JournalSync { // after an election, followers can apply entries that the journal lacks
			alive = leading != nil && leading.ctx.Err() == nil
		}
		switch known, _ := s.informed(); {
		case !alive:
			s.contact.set(nil, nil)
		case known != nil && known.ctx.Err() == nil:
		case s.config.Raft.JournalSync: // a leader that hands over during a stall applies such entries at once, so the next tick is too late
			within, cancel := context.WithCancel(leading.ctx)
			s.contact.set(&term{ctx: within}, cancel)
		default:
			within, cancel := context.WithCancel(ctx)
			s.contact.set(&term{ctx: within}, cancel)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (c *contact) set(t *term, cancel context.CancelFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cancel != nil {
		c.cancel()
	}
	c.current, c.cancel = t, cancel
}

// informed returns the current contact, or an error if this node may lack new entries.
func (s *service) informed() (*term, error) {
	s.contact.mu.Lock()
	defer s.contact.mu.Unlock()
	if s.contact.current == nil {
		return nil, fmt.Errorf("node %s hears from no leader: %w", s.node.Identity().Node, raft.ErrNotLeader)
	}
	return s.contact.current, nil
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
