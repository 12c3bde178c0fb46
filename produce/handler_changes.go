package produce

import (
	"context"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// keepRecent makes sure that the configs of topics are at most a second old.
func (h *Handler) keepRecent(ctx context.Context) {
	if c := h.runner.deps.Changes; c != nil {
		c.KeepRecent(ctx)
	}
}

// checkCurrent checks one partition's batch. Before it refuses the batch because of the topic's config, it fetches the latest config. If
// the topic has changed, checkCurrent overwrites *t with it and checks again. Clients never resend such a batch, and somebody may just have
// changed the config at another agent.
//
// If the control plane is unreachable, the refusal stays final. A client without idempotence would otherwise retry out of order.
func (h *Handler) checkCurrent(ctx context.Context, s *slot, t *topic.Topic, part *kmsg.ProduceRequestTopicPartition, now int64) *refusal {
	bad := h.check(ctx, s, t, part, now)
	if bad == nil || h.runner.deps.Changes == nil || !configCanCause(bad.code) {
		return bad
	}
	h.runner.deps.Changes.CatchUp(ctx, s.p.read)
	current, failed := h.lookup(ctx, s.p.req.Acks, t.Name)
	switch {
	case failed != nil || current.Unwritable != "":
		return bad
	case current.ID == t.ID && current.Contract == t.Contract && maps.Equal(current.Overrides, t.Overrides):
		return bad
	case current.ID != t.ID && s.p.req.Version >= topicIDVersion:
		return unknownID(t.ID)
	}
	*t = current
	return h.check(ctx, s, t, part, now)
}

// configCanCause reports whether a refusal may be due to max.message.bytes, the bounds or type of timestamps, cleanup.policy or a contract.
func configCanCause(code int16) bool {
	return code == kafka.MessageTooLarge || code == kafka.InvalidTimestamp || code == kafka.InvalidRecord
}
