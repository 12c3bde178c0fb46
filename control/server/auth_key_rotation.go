package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// rotationTimeout is how long a step of a rotation waits for active agents that have not confirmed the last
// one. After that the others continue. Such an agent cannot gossip until it has the new key.
const rotationTimeout = 2 * time.Minute

// rotation tracks the rotations of gossip keys: which epoch each session has confirmed, and how long each group has been waiting. It is
// only in memory: after an election agents confirm again with their next heartbeat.
type rotation struct {
	mu    sync.Mutex
	ready map[uint64]uint64 // epoch by session
	since map[string]rotationStep
}

type rotationStep struct {
	epoch uint64
	since time.Duration
}

// note records the epoch that a heartbeat confirms.
func (r *rotation) note(session, epoch uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ready == nil {
		r.ready = map[uint64]uint64{}
	}
	r.ready[session] = epoch
}

// reset starts a term.
func (r *rotation) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ready, r.since = nil, nil
}

// due returns the groups that may take the next step: all their active sessions have confirmed the epoch, or
// the timeout has passed. It also forgets ended sessions.
func (r *rotation) due(groups map[string]uint64, live map[string][]uint64, now time.Duration) (steps map[string]uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	steps, since, ready := map[string]uint64{}, map[string]rotationStep{}, map[uint64]uint64{}
	for group, epoch := range groups {
		began := r.since[group]
		if began.epoch != epoch {
			began = rotationStep{epoch, now}
		}
		since[group] = began
		all := true
		for _, session := range live[group] {
			all = all && r.ready[session] >= epoch
		}
		if all || now-began.since >= rotationTimeout {
			steps[group] = epoch
		}
	}
	for _, sessions := range live {
		for _, session := range sessions {
			if epoch, ok := r.ready[session]; ok {
				ready[session] = epoch
			}
		}
	}
	r.since, r.ready = since, ready
	return steps
}

// rotate takes the next step of rotations that are due.
func (s *service) rotate(ctx context.Context) error {
	groups, live := map[string]uint64{}, map[string][]uint64{}
	s.read(func(st *control.State, visited func(int)) {
		st.EachRotation(func(group string, epoch uint64) bool {
			groups[group] = epoch
			return true
		})
		for x := range st.ActiveSessions() {
			live[x.Group] = append(live[x.Group], x.ID)
			visited(1)
		}
	})
	for group, epoch := range s.rotation.due(groups, live, s.now()) {
		_, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_RotateKeys{
			RotateKeys: &controlpb.RotateKeysCommand{Group: group, Epoch: epoch},
		}})
		if err != nil {
			return fmt.Errorf("rotate the keys of group %s: %w", group, err)
		}
		s.log.Info("advanced the key rotation of a group", "group", group, "epoch", epoch+1)
	}
	return nil
}

// keysFor returns the keys that an agent needs, or nil if it has confirmed the last epoch.
func keysFor(st *control.State, group string, epoch uint64) *controlpb.GossipKeys {
	keys, ok := st.GossipKeys(group)
	if !ok || keys.GetEpoch() == epoch {
		return nil
	}
	return keys
}

// keysEpoch returns the epoch for new certificates. A group gets its first keys with its first session.
func (s *service) keysEpoch(group string) uint64 {
	epoch := uint64(1)
	s.node.Peek(func(st *control.State) {
		if keys, ok := st.GossipKeys(group); ok {
			epoch = keys.GetEpoch()
		}
	})
	return epoch
}

// leastEpoch returns the lowest epoch of certificates that the group accepts.
func (s *service) leastEpoch(group string) (least uint64) {
	s.node.Peek(func(st *control.State) {
		if keys, ok := st.GossipKeys(group); ok {
			least = keys.GetLeastCertificate()
		}
	})
	return least
}
