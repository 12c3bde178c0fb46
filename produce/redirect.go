package produce

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Leader is the agent that a client should use for a partition.
type Leader struct {
	NodeID int32
	Host   string
	Port   int32
	Zone   string // may be empty
	Epoch  int32  // the partition's leader epoch
}

const (
	// A stopping agent sends clients to another agent for redirectFor in every redirectEvery, and serves them for the rest of the time.
	// franz-go asks for metadata at most every 5 s, and would wait that long if it got nothing but errors.
	redirectEvery, redirectFor = time.Second, 250 * time.Millisecond
)

// redirect is the state of a handler that sends clients to other agents.
type redirect struct {
	next  func(listener string, p topic.Partition) (Leader, bool)
	began time.Time
	asked atomic.Int64 // when the last request came, in nanoseconds since began
}

// Redirect sends clients elsewhere, because this agent is stopping. next returns another agent for a partition, if there is one. The
// returned function reports the time since the last request.
func (h *Handler) Redirect(next func(topic.Partition) (Leader, bool)) (quiet func() time.Duration) {
	return h.RedirectAt(func(_ string, p topic.Partition) (Leader, bool) { return next(p) })
}

// RedirectAt is Redirect for an agent with several listeners. next gets the name of the listener that the client uses.
func (h *Handler) RedirectAt(next func(listener string, p topic.Partition) (Leader, bool)) (quiet func() time.Duration) {
	r := &redirect{next: next, began: time.Now()}
	h.redirect.Store(r)
	return func() time.Duration { return time.Since(r.began) - time.Duration(r.asked.Load()) }
}

// redirected answers a partition with NOT_LEADER_OR_FOLLOWER (6) if this agent is stopping and sends the client to another agent. Requests
// with acks=0 are always served, because they have no answer. A partition that doesn't exist has no leader, and is refused here.
func (h *Handler) redirected(s *slot, t *topic.Topic, index int32, acks int16) bool {
	r, p := h.redirect.Load(), topic.Partition{Topic: t.ID, Index: index}
	if r == nil || acks == 0 || checkPartition(t, index) != nil {
		return false
	}
	now := time.Since(r.began)
	r.asked.Store(int64(now))
	if now%redirectEvery >= redirectFor {
		return false
	}
	leader, ok := r.next(s.p.listener, p)
	if !ok {
		return false
	}
	if aliases := h.runner.deps.Aliases; aliases != nil && !s.p.redirected {
		s.p.aliases, s.p.redirected = aliases(s.p.listener, s.p.clientID), true
	}
	leader.NodeID = s.p.aliases.Leader(p, leader.NodeID)
	s.leader = &leader
	s.answer = Answer{Code: kafka.NotLeaderForPartition, Offset: topic.NoOffset, LogStart: topic.NoOffset}
	return true
}

// hint adds the partition's new leader to the response, for clients that know the fields of KIP-951.
func (s *slot) hint(out *kmsg.ProduceResponseTopicPartition, res *kmsg.ProduceResponse) {
	if s.leader == nil {
		return
	}
	out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = s.leader.NodeID, s.leader.Epoch
	if slices.ContainsFunc(res.Brokers, func(b kmsg.ProduceResponseBroker) bool { return b.NodeID == s.leader.NodeID }) {
		return
	}
	b := kmsg.NewProduceResponseBroker()
	b.NodeID, b.Host, b.Port = s.leader.NodeID, s.leader.Host, s.leader.Port
	if s.leader.Zone != "" {
		b.Rack = &s.leader.Zone
	}
	res.Brokers = append(res.Brokers, b)
}
