package produce

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// redirected answers a partition with NOT_LEADER_OR_FOLLOWER (6) if the client should write it at another agent.
//
// The answer doesn't name that agent (KIP-951). Clients ignore such a hint unless it raises the leader epoch, and franz-go then doesn't
// even ask for Metadata.
func (h *Handler) redirected(ctx context.Context, s *slot, t *topic.Topic, part *kmsg.ProduceRequestTopicPartition) bool {
	if checkPartition(t, part.Partition) != nil || len(part.Records) < record.HeaderSize {
		return false // no other agent would accept it either
	}
	p, use := topic.Partition{Topic: t.ID, Index: part.Partition}, redirect.Idempotent
	if s.p.req.Acks == 0 {
		use = redirect.NoAcks
	} else if record.Batch(part.Records).ProducerID() < 0 {
		use = redirect.Plain
	}
	if !s.p.redirects.NotLeader(ctx, use, p) {
		return false
	}
	s.answer = refused(kafka.NotLeaderForPartition, "")
	return true
}
